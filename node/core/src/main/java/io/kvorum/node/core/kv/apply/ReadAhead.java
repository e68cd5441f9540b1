package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.read.HistoryRow;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The keys that coming entries need, read by other threads so that applying does not wait for the
/// disk key by key. Thread-safe. The applier never waits for a reader: what is missing, it reads
/// itself.
///
/// Invariant: when the applier looks, a read in `reads` equals the key's row in the store. A read
/// is registered before it starts. Only the applier changes keys, and after each write it drops
/// their reads. So the entries are mere hints, and need not be committed.
///
/// Another thread costs more than a cached row. So keys are read ahead only on credit, which each
/// slow read earns.
public final class ReadAhead {
  private static final int KEYS_PER_SLOW_READ = 16;
  private static final int MAX_CREDIT = 4_096;

  /// No further entry is decoded while this many keys wait.
  private static final int MAX_UNREAD = 256;

  /// The memory of a read or an entry, in addition to its data.
  private static final int OVERHEAD_BYTES = 256;

  /// A reader holds a value twice. Larger ones are limited by the disk's throughput anyway.
  private static final int MAX_VALUE_BYTES = 128 << 10;

  /// The read of one key.
  static final class Read {
    private final Bytes key;
    private final long index;
    private final boolean needsValue;
    private boolean isOvertaken;
    private boolean isDone;
    private long bytes;

    /// Null if the key does not exist.
    @Nullable StoredVersion version;

    private Read(Bytes key, long index, boolean needsValue) {
      this.key = key;
      this.index = index;
      this.needsValue = needsValue;
      bytes = OVERHEAD_BYTES + (long) key.length();
    }
  }

  private final KvStore store;

  /// The limit for the entries, which Raft holds too. The reads may take a quarter of it.
  private final long maxBytes;

  private final ArrayDeque<Committed.CommandEntry> entries = new ArrayDeque<>();
  private final ArrayDeque<Read> unread = new ArrayDeque<>();

  /// The keys that the applier is deleting, last first. These reads only fill the store's cache.
  private final ArrayDeque<Read> deleting = new ArrayDeque<>();

  private final LinkedHashMap<Bytes, Read> reads = new LinkedHashMap<>();
  private long entryBytes;
  private long readBytes;
  private long credit;
  private boolean isDecoding;
  private volatile Runnable wakeReaders = () -> {};

  /// The keys whose events need the previous value.
  private final KeyFilter previousWanted;

  /// The keys that need no read.
  private final RecentVersions recent;

  /// The slow reads that have earned their credit.
  private volatile long slowReads;

  ReadAhead(KvStore store, ApplyBounds bounds, RecentVersions recent, KeyFilter previousWanted) {
    this.store = store;
    maxBytes = bounds.writeBytes();
    this.recent = recent;
    this.previousWanted = previousWanted;
  }

  /// Sets what is called when a further reader may find work.
  public void wakeReadersBy(Runnable wake) {
    wakeReaders = wake;
  }

  /// Queues an entry that will probably be applied soon; false if there is no room.
  public synchronized boolean maybeAdd(Committed.CommandEntry entry) {
    if (entryBytes > maxBytes) {
      return false;
    }
    // Decoding may copy an entry.
    if (entry.data().length <= maxBytes / 4) {
      entries.add(entry);
      entryBytes += OVERHEAD_BYTES + entry.data().length;
    }
    return true;
  }

  /// How many readers would find work.
  public synchronized int waiting() {
    return credit <= 0 ? 0 : deleting.size() + unread.size() + (isDecoding ? 0 : entries.size());
  }

  /// Reads the next key, if there is one. It may wait for the disk.
  public void readNext() {
    Committed.CommandEntry entry = maybeStartDecoding();
    if (entry != null) {
      var needed = new LinkedHashMap<Bytes, Boolean>();
      if (CommandCodec.read(entry.data()) instanceof CommandCodec.Content.Valid(Command command)) {
        collect(command, (key, needsValue) -> needed.merge(key, needsValue, Boolean::logicalOr));
      }
      int keys = needed.size();
      needed.entrySet().removeIf(each -> isCached(each.getKey(), each.getValue()));
      register(entry.index(), needed, keys);
    }
    Read read = maybeStartRead();
    if (read != null) {
      wakeReaders.run();
      byte[] row = store.latest().get(Space.LIVE, read.key.array());
      StoredVersion version = row == null ? null : Rows.live(row);
      if (version != null && read.needsValue && version.valueLength() <= MAX_VALUE_BYTES) {
        version = HistoryRow.maybeWithValue(store.latest(), version);
      }
      finish(read, version);
    }
  }

  private boolean isCached(Bytes key, boolean needsValue) {
    StoredVersion cached = recent.find(key);
    return cached != null && !(needsValue && cached.lacksValue());
  }

  private synchronized Committed.@Nullable CommandEntry maybeStartDecoding() {
    if (isDecoding || entries.isEmpty() || unread.size() >= MAX_UNREAD) {
      return null;
    }
    isDecoding = true;
    return removeEntry();
  }

  private Committed.CommandEntry removeEntry() {
    entryBytes -= OVERHEAD_BYTES + entries.element().data().length;
    return entries.remove();
  }

  /// Visits the single keys of a command or operation, and whether it needs their values.
  private void collect(Object command, BiConsumer<Bytes, Boolean> keys) {
    switch (command) {
      case Command.OnBehalf(_, Command inner) -> collect(inner, keys);
      case Command.Put put ->
          keys.accept(
              put.key(),
              put.previousWanted() || put.ignoreValue() || previousWanted.wants(put.key()));
      case Command.DeleteRange(Bytes key, Bytes end, boolean shows) when end.isEmpty() ->
          keys.accept(key, shows || previousWanted.wants(key));
      case RangeQuery range when range.rangeEnd().isEmpty() ->
          keys.accept(range.key(), !range.keysOnly() && !range.countOnly());
      case Command.Txn txn -> {
        txn.compares()
            .forEach(
                compare -> keys.accept(compare.key(), compare.target() == Compare.Target.VALUE));
        // Compares mostly hold, so reads for the other branch would be wasted.
        txn.success().forEach(operation -> collect(operation, keys));
      }
      case StandbyCommand copy -> copy.changes().forEach(kv -> keys.accept(kv.key(), false));
      default -> {}
    }
  }

  /// A read that finds no room still fills the store's cache. An entry that needs no read was
  /// decoded in vain, and costs credit for all its `keys`.
  private synchronized void register(long index, Map<Bytes, Boolean> needed, int keys) {
    isDecoding = false;
    credit -= needed.isEmpty() ? Math.max(1, keys) : 0;
    needed.forEach((key, needsValue) -> {
      var read = new Read(key, index, needsValue);
      unread.add(read);
      if (readBytes < maxBytes / 4 && reads.putIfAbsent(key, read) == null) {
        readBytes += read.bytes;
      }
    });
  }

  private synchronized @Nullable Read maybeStartRead() {
    Read read = deleting.isEmpty() ? unread.poll() : deleting.pop();
    credit -= read == null ? 0 : 1;
    return read == null || read.isOvertaken ? null : read;
  }

  private synchronized void finish(Read read, @Nullable StoredVersion version) {
    earn();
    if (readBytes < maxBytes / 4 && read.equals(reads.get(read.key))) {
      int valueBytes = version == null ? 0 : version.value().heldBytes();
      read.version = version;
      read.isDone = true;
      read.bytes += valueBytes;
      readBytes += valueBytes;
    }
  }

  private synchronized void earn() {
    long now = store.slowReads();
    credit = Math.clamp(credit + KEYS_PER_SLOW_READ * (now - slowReads), 0, MAX_CREDIT);
    slowReads = now;
  }

  // ---- For the applier

  /// The finished read of a key, or null.
  ///
  /// @param readsItself whether the caller reads the key otherwise
  synchronized @Nullable Read find(Bytes key, boolean readsItself) {
    Read read = reads.isEmpty() ? null : reads.get(key);
    if (read == null) {
      return null;
    }
    read.isOvertaken |= readsItself;
    return read.isDone ? read : null;
  }

  /// Names the next keys of a large deletion.
  synchronized void deleting(List<Bytes> keys, KeyFilter needsValue) {
    deleting.clear();
    keys.forEach(key -> deleting.push(new Read(key, 0, needsValue.wants(key))));
  }

  /// Wakes the readers if a read has been slow since the last call.
  void maybeWakeReaders() {
    if (store.slowReads() > slowReads) {
      earn();
      wakeReaders.run();
    }
  }

  /// Must follow each write to the store, with at least the keys that it has changed.
  synchronized void written(Collection<Bytes> keys, long appliedIndex) {
    deleting.clear();
    while (!entries.isEmpty() && entries.element().index() <= appliedIndex) {
      var _ = removeEntry();
    }
    while (!unread.isEmpty() && unread.element().index <= appliedIndex) {
      unread.remove();
    }
    while (!reads.isEmpty() && reads.firstEntry().getValue().index <= appliedIndex) {
      readBytes -= reads.pollFirstEntry().getValue().bytes;
    }
    for (Bytes key : reads.isEmpty() ? List.<Bytes>of() : keys) {
      Read stale = reads.remove(key);
      readBytes -= stale == null ? 0 : stale.bytes;
    }
  }
}
