package io.kvorum.node.server.member;

import io.kvorum.node.config.Retention;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.status.RaftStatus;
import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes the compactions that [AutoCompaction] finds due. It runs on the Raft loop.
final class AutoCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);

  private final RaftStatus raft;
  private final LatestView views;
  private final Proposer proposer;
  private final AutoCompaction compaction;
  private boolean underWay;

  private AutoCompactor(
      RaftStatus raft, LatestView views, Proposer proposer, AutoCompaction compaction) {
    this.raft = raft;
    this.views = views;
    this.proposer = proposer;
    this.compaction = compaction;
  }

  /// Starts the compactor, unless history is retained for ever or until space is short.
  static void start(
      Retention retention, RaftStatus raft, LatestView views, Proposer proposer, EventLoop loop) {
    AutoCompaction rule =
        switch (retention) {
          case Retention.Everything _, Retention.Pressure _ -> null;
          case Retention.Revisions(long count) ->
              new AutoCompaction.Revisions(count, System.nanoTime());
          case Retention.Period(var period) ->
              new AutoCompaction.Periodic(period, System.nanoTime());
        };
    if (rule != null) {
      new AutoCompactor(raft, views, proposer, rule).schedule(loop);
    }
  }

  private void schedule(EventLoop loop) {
    long pace = compaction.pace().toNanos();
    Timers.after(loop, 0, TimeUnit.NANOSECONDS, this::poll);
    Timers.every(loop, pace, TimeUnit.NANOSECONDS, this::poll);
  }

  private void poll() {
    compaction
        .step(System.nanoTime(), views.revision(), raft.isLeader() && !underWay)
        .ifPresent(this::compact);
  }

  private void compact(long revision) {
    underWay = true;
    proposer.propose(
        new Command.Compact(revision),
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            ended(revision, answer);
          }
        });
  }

  private void ended(long revision, Answer answer) {
    underWay = false;
    if (answer instanceof Answer.Applied(Outcome outcome)
        && (outcome instanceof Outcome.Compacted || outcome instanceof Outcome.RevisionCompacted)) {
      LOG.info("auto compaction compacted to revision {}", revision);
      compaction.compacted(System.nanoTime(), revision);
    } else {
      LOG.warn("auto compaction to revision {} failed and will be retried: {}", revision, answer);
    }
  }
}
