package io.kvorum.node.server.member;

import io.kvorum.node.core.replica.LogRetention;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.server.pipeline.RaftStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps the log short. It tells Raft up to which entry the state is durable, and flushes the state
/// when the log has grown long, or dead rows slow the reads. It also gives memory back: it flushes
/// a small store that is written slowly.
final class LogTrimmer {
  /// A restart applies this many entries in a few seconds.
  private static final long MAX_UNFLUSHED_ENTRIES = 200_000;

  /// A busy store flushes by itself within this many intervals. Smaller flushes would only cost it
  /// more RocksDB compactions.
  private static final int EARLY_FLUSH_INTERVALS = 20;

  private final StateHolder stateHolder;
  private final RaftStage raftStage;
  private final Supplier<LogRetention.Excess> excessIndex;
  private final LongSupplier appliedIndex;
  private final Consumer<Throwable> onFailure;
  private long lastPersisted;
  private long lastApplied;
  private long intervalsSinceFlush;

  /// @param excessIndex the index up to which the disk has no room for the log
  LogTrimmer(
      StateHolder stateHolder,
      RaftStage raftStage,
      LongSupplier appliedIndex,
      Supplier<LogRetention.Excess> excessIndex,
      Consumer<Throwable> onFailure) {
    this.stateHolder = stateHolder;
    this.raftStage = raftStage;
    this.appliedIndex = appliedIndex;
    this.excessIndex = excessIndex;
    this.onFailure = onFailure;
  }

  /// Call it at intervals of a second.
  void poll() {
    try {
      long persisted = stateHolder.persistedIndex();
      long applied = appliedIndex.getAsLong();
      intervalsSinceFlush = persisted > lastPersisted ? 0 : intervalsSinceFlush + 1;
      LogRetention.Excess excess = excessIndex.get();
      if (persisted > lastPersisted || applied > lastApplied || excess.recent() > 0) {
        lastPersisted = persisted;
        lastApplied = applied;
        raftStage.post(replica -> replica.flushed(persisted, excess));
      }
      if (applied - persisted > MAX_UNFLUSHED_ENTRIES
          || Math.min(excess.recent(), applied) > persisted
          || stateHolder.isSlowedByDeadRows()
          || (intervalsSinceFlush >= EARLY_FLUSH_INTERVALS && stateHolder.isWorthFlushing())) {
        intervalsSinceFlush = 0;
        stateHolder.requestFlush();
      }
    } catch (RuntimeException failure) {
      onFailure.accept(failure);
    }
  }
}
