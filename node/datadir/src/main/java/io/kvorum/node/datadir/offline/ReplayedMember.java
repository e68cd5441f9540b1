package io.kvorum.node.datadir.offline;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.ReadOnlyLog;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.replica.EntryApplier;
import io.kvorum.node.datadir.ReadOnlyDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.datadir.offline.OfflineFailure.Reason;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentDirectory;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A member's state with its whole log applied. Entries that the member does not know to be
/// committed are included, because they may have been acknowledged.
///
/// The member's directory is only read. The entries are applied to a copy of the state in a
/// temporary directory, which needs room for their changes alone.
///
/// @param view the state after the last entry
/// @param appliedIndex the last entry in the state on disk
record ReplayedMember(ReadView view, HardState hardState, long appliedIndex) {
  private static final long HEAP_BYTES = HeapBudget.ofProcess().heapBytes();

  /// Where to read a member from.
  ///
  /// @param running whether the member is writing to the directory
  /// @param workDirectory where the temporary directory goes
  record Source(ReadOnlyDirectory directory, boolean running, Path workDirectory) {}

  /// Replays the member and passes it to `reader`. The view is closed afterwards.
  static <T> T read(Source source, OfflineProgress progress, Function<ReplayedMember, T> reader) {
    Path states = source.directory().directories().state();
    Path state =
        new StateDirectory(states).findNewest().orElseThrow(() -> missing("state", states));
    // The mark is read first and the log last: a running member changes them in the other order.
    LogPosition installed = StateDirectory.installedAt(state).orElse(null);
    Path work = temporaryDirectory(source.workDirectory());
    try {
      RocksStore store =
          RocksStore.openCopy(state, work.resolve("state"), StoreSettings.forHeap(HEAP_BYTES));
      try {
        progress.begin("checking the state's files");
        store.checkTables();
        ReplayedMember member = replay(source, store, installed, progress);
        try (ReadView _ = member.view()) {
          return reader.apply(member);
        }
      } finally {
        store.close();
      }
    } finally {
      StateDirectory.delete(work);
    }
  }

  /// The time of the revision clock's last sample. Every write that was acknowledged before it is
  /// earlier in the log. The files' times say nothing: an election or a stop changes them.
  Optional<Instant> completeUntil() {
    return view.archive().newestSample().map(note -> Instant.ofEpochMilli(note.unixMillis()));
  }

  private static ReplayedMember replay(
      Source source, RocksStore store, @Nullable LogPosition installed, OfflineProgress progress) {
    KvStateMachine kv =
        KvStateMachine.open(store, ApplyBounds.within(HeapBudget.ofProcess().applyBytes(), 0));
    var applied = new LogPosition(kv.appliedTerm(), kv.appliedIndex());
    EntryApplier applier;
    try (ReadView view = kv.view()) {
      applier = new EntryApplier(kv, StateHolder.cluster(view));
    }
    progress.begin("reading the log");
    try (ReadOnlyLog log = openLog(source)) {
      progress.begin("applying the log", log.recovered().last().index() - applied.index());
      HardState hardState =
          log.replay(
              applied,
              installed,
              entries -> {
                applier.apply(entries).applied().view().close();
                progress.advance(entries.size());
              });
      return new ReplayedMember(kv.view(), hardState, applied.index());
    }
  }

  private static ReadOnlyLog openLog(Source source) {
    ReadOnlyDirectory directory = source.directory();
    Path dir = directory.directories().log();
    if (!Files.isDirectory(dir) || !DiskLog.isIn(dir)) {
      throw missing("log (a member that ran with --wal-dir needs that flag here)", dir);
    }
    var identity =
        new LogIdentity(directory.identity().clusterId(), directory.identity().memberId());
    return new ReadOnlyLog(SegmentDirectory.forReading(dir), identity, source.running());
  }

  static OfflineFailure missing(String what, Path dir) {
    return new OfflineFailure(
        Reason.DAMAGED,
        "%s holds no %s: use another member's directory, or a backup".formatted(dir, what));
  }

  private static Path temporaryDirectory(Path parent) {
    try {
      return Files.createTempDirectory(Files.createDirectories(parent), "kvorum-replay");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot write to %s: %s; choose another --work-dir".formatted(parent, e), e);
    }
  }
}
