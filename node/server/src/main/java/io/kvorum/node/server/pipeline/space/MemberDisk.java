package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.replica.LogRetention;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.disk.DiskSpace;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.nio.file.Path;

/// The disk space that a member has for new data.
///
/// A deletion takes space until a compaction. So the space for the deletion of all keys does not
/// count as free, or a full store could not be emptied.
public final class MemberDisk {
  /// A large store does not give up half of its disk. It may have to be emptied in parts.
  private static final long MAX_DELETION_BYTES = 1 << 30;

  /// The log keeps entries for slow followers in up to one part in this many of its disk.
  private static final int LOGS_PER_DISK = 16;

  /// From this size on, a follower that was restarted should not need a snapshot.
  private static final long LARGE_STATE_BYTES = 1 << 30;

  /// Applying a log of one part in this many of the state costs about as much as a snapshot.
  private static final int LOGS_PER_STATE = 4;

  /// The index of such a log takes about a twentieth of the heap.
  private static final long MAX_LOG_BYTES = 32 * Runtime.getRuntime().maxMemory();

  private final Path state;
  private final Path log;
  private final StateHolder stateHolder;
  private final DiskReserve reserve;
  private volatile Measurement latest;

  /// @param actual the state's disk as it is
  /// @param usable the fuller disk of state and log, without the space for deletions
  /// @param temporaryBytes see [RocksStore#temporaryBytes]; measured only within the margin
  record Measurement(
      DiskSpace actual,
      DiskSpace usable,
      DeletionCost deletion,
      long reserveBytes,
      long temporaryBytes) {
    /// Whether half of the margin is gone. A RocksDB compaction returns its space in a moment, so
    /// that counts as free as far as the reserve can stand in for it.
    boolean isNearlyFull() {
      return actual.freeBytes() + Math.min(temporaryBytes, reserveBytes) < actual.marginBytes() / 2;
    }
  }

  public MemberDisk(
      DataDirectory.Directories directories, StateHolder stateHolder, DiskReserve reserve) {
    state = directories.state();
    log = directories.log();
    this.stateHolder = stateHolder;
    this.reserve = reserve;
    DiskSpace actual = DiskSpace.of(state);
    latest = new Measurement(actual, actual, DeletionCost.NONE, 0, 0);
  }

  /// The space for new data, as last measured.
  public DiskSpace latest() {
    return latest.usable();
  }

  /// Whether the disk has no room for new data.
  boolean isFull() {
    return latest().spareBytes() < 0;
  }

  /// The size of the store's files.
  public long storeBytes() {
    return stateHolder.current().store().bytesOnDisk();
  }

  /// Which entries of the log exceed its share of the disk.
  ///
  /// @param stateBytes the size of the state, before compression
  public LogRetention.Excess excess(Log entries, long stateBytes) {
    DiskSpace disk = DiskSpace.of(log);
    long usual = Math.min(disk.totalBytes() / LOGS_PER_DISK, disk.freeBytes() / 2);
    long spare = Math.min(disk.spareBytes(), latest().spareBytes());
    long most = Math.min(Math.max(usual, spare), MAX_LOG_BYTES);
    long lagging = Math.min(Math.min(usual, most), stateBytes / LOGS_PER_STATE);
    return new LogRetention.Excess(
        entries.excessIndex(usual),
        stateBytes < LARGE_STATE_BYTES ? Long.MAX_VALUE : entries.excessIndex(lagging),
        entries.excessIndex(most));
  }

  /// @param keyBytes the size of the current keys, before compression
  Measurement measure(long keyBytes) {
    RocksStore store = stateHolder.current().store();
    DiskSpace actual = DiskSpace.of(state);
    long temporary = 0;
    if (actual.spareBytes() < 0) {
      temporary = store.temporaryBytes();
      // The compaction may have ended in between.
      actual = DiskSpace.of(state);
    }
    long reserveBytes = reserve.bytes();
    store.limitCompactions(
        actual.freeBytes()
            + reserveBytes
            - Math.min(actual.flushBytes(), (actual.freeBytes() + reserveBytes) / 4));
    DeletionCost deletion =
        DeletionCost.of(keyBytes, store.bytesOnDisk(KeyRange.ALL), store.bytesOnDisk());
    // A deletion may use the reserve.
    long kept = Math.max(0, Math.min(deletion.ofAllKeys(), MAX_DELETION_BYTES) - reserveBytes);
    var ofState = new DiskSpace(Math.max(0, actual.freeBytes() - kept), actual.totalBytes());
    DiskSpace ofLog = DiskSpace.of(log);
    boolean isLogFuller =
        ofLog.spareBytes() < ofLog.marginBytes() && ofLog.spareBytes() < ofState.spareBytes();
    var now =
        new Measurement(actual, isLogFuller ? ofLog : ofState, deletion, reserveBytes, temporary);
    latest = now;
    return now;
  }

  void maybeGrowReserve(long stateBytes) {
    reserve.maybeGrow(stateBytes);
  }

  /// Whether the disk can take the rows that the deletions of a command write.
  boolean hasRoomForDeletions(Command command) {
    Measurement now = latest;
    long room = now.actual().freeBytes() + now.reserveBytes();
    // RocksDB compactions need room too, or the deleted values would stay on the disk.
    long limit = Math.max(room / 4, room - now.actual().marginBytes() + now.actual().flushBytes());
    return now.deletion().ofAllKeys() <= limit
        || now.deletion().ofRange(deletedBytes(command)) <= limit;
  }

  private long deletedBytes(Object request) {
    return switch (request) {
      case Command.OnBehalf(_, Command inner) -> deletedBytes(inner);
      case Command.DeleteRange(Bytes key, Bytes rangeEnd, _) ->
          stateHolder.current().store().bytesOnDisk(KeyRange.of(key, rangeEnd));
      case Command.Txn txn ->
          Math.max(
              txn.success().stream().mapToLong(this::deletedBytes).sum(),
              txn.failure().stream().mapToLong(this::deletedBytes).sum());
      default -> 0;
    };
  }
}
