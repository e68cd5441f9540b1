package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.replica.LogRetention;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.node.storage.rocksdb.RocksStore;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Measures a member's disk for its [DiskBudget], and keeps the log and RocksDB within it.
public final class MemberDisk {
  /// From this size on, a follower that was restarted should not need a snapshot.
  private static final long LARGE_STATE_BYTES = 1 << 30;

  /// Applying a log of one part in this many of the state costs about as much as a snapshot.
  private static final int LOGS_PER_STATE = 4;

  private final long maxLogBytes;
  private final Path state;
  private final Path log;
  private final StateHolder stateHolder;
  private final DiskReserve reserve;
  private final DiskBudget budget;
  private volatile @Nullable Shortage shortage;

  public MemberDisk(
      DataDirectory.Directories directories,
      StateHolder stateHolder,
      DiskReserve reserve,
      DiskBudget budget,
      HeapBudget heap) {
    maxLogBytes = heap.maxLogBytes();
    state = directories.state();
    log = directories.log();
    this.stateHolder = stateHolder;
    this.reserve = reserve;
    this.budget = budget;
  }

  public DiskBudget budget() {
    return budget;
  }

  /// What kept the member from writing at the last measurement, if anything.
  @Nullable Shortage shortage() {
    return shortage;
  }

  /// The size of the store's files.
  public long storeBytes() {
    return stateHolder.current().store().bytesOnDisk();
  }

  /// Which entries of the log exceed its share of the disk.
  ///
  /// @param stateBytes the size of the state, before compression
  public LogRetention.Excess excess(Log entries, long stateBytes) {
    Disk disk = DiskReserve.diskOf(log);
    long usual = disk.logBytes();
    long spare = Math.min(disk.spareBytes(), budget.usable().spareBytes());
    long most = Math.min(Math.max(usual, spare), maxLogBytes);
    long lagging = Math.min(Math.min(usual, most), stateBytes / LOGS_PER_STATE);
    return new LogRetention.Excess(
        entries.excessIndex(usual),
        stateBytes < LARGE_STATE_BYTES ? Long.MAX_VALUE : entries.excessIndex(lagging),
        entries.excessIndex(most));
  }

  /// The reserve counts as free, and unflushed data does not.
  void measure(ReadView view, Membership members, long nowNanos) {
    RocksStore store = stateHolder.current().store();
    long storeBytes = store.bytesOnDisk();
    reserve.maybeGrow(storeBytes);
    long extraBytes = reserve.bytes() - store.unflushedBytes();
    Disk ofState = DiskReserve.diskOf(state).plus(extraBytes);
    Disk ofLog = DiskReserve.diskOf(log).plus(extraBytes);
    store.limitCompactions(
        ofState.compactionBytes(view.bytesInUse() + view.archive().heldBytes()),
        ofState.deadHistoryBytes(view.bytesInUse(), storeBytes));
    Disk fuller = ofLog.ampleBytes() < Math.min(0, ofState.ampleBytes()) ? ofLog : ofState;
    shortage = reserve.shortage();
    budget.measured(
        shortage != null ? new Disk(0, fuller.totalBytes()) : fuller,
        Math.min(view.liveKeyBytes(), storeBytes),
        members,
        nowNanos);
  }
}
