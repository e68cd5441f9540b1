package io.kvorum.node.datadir;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.limits.OpenFiles;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Holds the member's open state. A received snapshot replaces it without blocking readers.
public final class StateHolder {
  private static final Logger LOG = LoggerFactory.getLogger(StateHolder.class);

  /// How long to wait for the readers of a replaced state. A slow client holds its view for minutes
  /// in a range, and for hours in a backup.
  private static final long RETIRE_TIMEOUT_MILLIS = Duration.ofDays(1).toMillis();

  private final StateDirectory directory;
  private final StoreSettings settings;
  private final long applyBytes;
  private final Consumer<StoreFailure> onFailure;
  private final List<Opened> replaced = new ArrayList<>();
  private volatile Opened current;

  /// An open generation.
  ///
  /// @param id differs each time, because RocksDB may reuse the names of files after a crash
  public record Opened(long id, Path path, RocksStore store, KvStateMachine kv) {}

  /// For an offline command, which has the heap of its process to itself.
  public StateHolder(Path directory, StoreSettings settings, Consumer<StoreFailure> onFailure) {
    this(directory, settings, HeapBudget.ofProcess(), onFailure);
  }

  public StateHolder(
      Path directory, StoreSettings settings, HeapBudget heap, Consumer<StoreFailure> onFailure) {
    this.applyBytes = heap.applyBytes();
    this.directory = new StateDirectory(directory);
    this.settings = settings.withMaxOpenFiles(OpenFiles.ofProcess().share());
    this.onFailure = onFailure;
    this.current =
        open(this.directory.newest(), onFailure, store -> load(store, settings.recentBytes()));
  }

  private KvStateMachine load(KvStore store, int cacheBytes) {
    return KvStateMachine.open(store, ApplyBounds.within(applyBytes, cacheBytes));
  }

  private Opened open(
      Path path, Consumer<StoreFailure> listener, Function<KvStore, KvStateMachine> load) {
    RocksStore store = RocksStore.open(path, settings, listener);
    try {
      return new Opened(new SecureRandom().nextLong(), path, store, load.apply(store));
    } catch (RuntimeException | Error unusable) {
      store.close();
      throw unusable;
    }
  }

  public Opened current() {
    return current;
  }

  /// Reads the member list from a view.
  public static Cluster cluster(ReadView view) {
    return Cluster.read(
        new Cluster.RecordSource() {
          @Override
          public List<NamedRecord> records(Bytes prefix) {
            return view.records(prefix);
          }

          @Override
          public Optional<Bytes> record(Bytes name) {
            return view.record(name);
          }
        });
  }

  /// Opens a received state, reads its position and members, and closes it. Damage in it does not
  /// stop this member.
  public Content inspect(Path received) {
    Opened opened = open(received, _ -> {}, store -> load(store, 0));
    try (ReadView view = opened.kv().view()) {
      return new Content(
          opened.kv().appliedIndex(), opened.kv().appliedTerm(), cluster(view), Lineage.of(view));
    } finally {
      opened.store().flush();
      opened.store().close();
    }
  }

  /// The log position, the members and the lineage of a state.
  public record Content(long appliedIndex, long appliedTerm, Cluster cluster, Lineage lineage) {}

  /// Switches to a received state at a position. The old state stays open until [#retireReplaced].
  /// The log must be reset; see [#logFollows]. Only the thread that applies entries may call it.
  public synchronized Opened replaceBy(Path received, LogPosition position) {
    replaced.add(current);
    current = open(directory.install(received, position), onFailure, current.kv()::replacedBy);
    return current;
  }

  /// Returns the last durable index of the open state. The lock prevents a concurrent replacement.
  public synchronized long persistedIndex() {
    return current.kv().persistedIndex();
  }

  /// Requests a background flush of the open state.
  public synchronized void requestFlush() {
    current.store().requestFlush();
  }

  /// See [RocksStore#isSlowedByDeadRows].
  public synchronized boolean isSlowedByDeadRows() {
    return current.store().isSlowedByDeadRows();
  }

  /// Whether an early flush of the open state pays, see [RocksStore#isWorthFlushing].
  public synchronized boolean isWorthFlushing() {
    return current.store().isWorthFlushing();
  }

  /// Returns the position of the installed snapshot, if the log may not have been reset to it yet.
  public Optional<LogPosition> installedAt() {
    return StateDirectory.installedAt(current.path());
  }

  /// Records that the log durably starts after a snapshot. From now on it must not end before the
  /// state. If a later snapshot was installed meanwhile, its marker stays.
  public synchronized void logFollows(LogPosition position) {
    if (installedAt().equals(Optional.of(position))) {
      StateDirectory.unmark(current.path());
    }
  }

  /// Closes and deletes the replaced states once their last readers finish. They get no new
  /// readers.
  public synchronized void retireReplaced() {
    for (Opened old : replaced) {
      Thread.ofVirtual().name("retire-state").start(() -> retire(old));
    }
    replaced.clear();
  }

  private static void retire(Opened old) {
    if (old.store().maybeClose(RETIRE_TIMEOUT_MILLIS)) {
      StateDirectory.delete(old.path());
    } else {
      LOG.warn("cannot delete the replaced state in {}; the next start will retry", old.path());
    }
  }

  public void close() {
    current.store().close();
  }
}
