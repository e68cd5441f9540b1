package io.kvorum.node.server.member;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.server.api.Departures;
import io.kvorum.node.server.api.OpenStreams;
import io.kvorum.node.server.api.standby.StandbyService;
import io.kvorum.node.server.cluster.peer.PeerClient;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.RaftStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What a member does before it stops or is removed, so that no call fails.
final class Departure implements Departures {
  private static final Logger LOG = LoggerFactory.getLogger(Departure.class);

  /// How long a removal waits for the member's clients. etcdctl waits five seconds in all.
  private static final long DRAIN_MILLIS = 2_500;

  /// The other members take this many streams at once.
  private static final int FEW_STREAMS = 20;

  private static final long SPREAD_MILLIS_PER_STREAM = 10;

  /// Below [#DRAIN_MILLIS]. A client that knows no other member waits this much longer for a
  /// restart.
  private static final long MAX_SPREAD_MILLIS = 2_000;

  /// How much longer a removal waits for another member's answer.
  private static final long ANSWER_MILLIS = 500;

  /// Well below the time limit of a graceful stop.
  private static final long CUT_OVER_MILLIS = 10_000;

  private static final long POLL_MILLIS = 5;

  private final MemberConfig config;
  private final Parts parts;
  private final ClientListeners listeners;

  /// The parts that a departure works with.
  record Parts(
      RaftStage raftStage,
      RaftStatus raft,
      LatestView views,
      PeerClient peers,
      OpenStreams streams) {}

  Departure(MemberConfig config, Parts parts, ClientListeners listeners) {
    this.config = config;
    this.parts = parts;
    this.listeners = listeners;
  }

  @Override
  public void before(MemberId member, Runnable removal) {
    parts
        .raftStage()
        .post(replica -> {
          if (replica.mayRemoveRunning(member)) {
            var _ = drain(member).whenComplete((_, _) -> removal.run());
          } else {
            removal.run();
          }
        });
  }

  private CompletableFuture<?> drain(MemberId member) {
    return member.value() == config.identity().memberId()
        ? drain(true)
        : parts.peers().drain(member, DRAIN_MILLIS + ANSWER_MILLIS);
  }

  /// Gives up leadership and sends this member's clients to the others. If no removal follows, the
  /// member takes clients again after the request timeout.
  ///
  /// @param byOwnClient whether the removal is itself a call to this member, and so stays open
  CompletableFuture<?> drain(boolean byOwnClient) {
    return CompletableFuture.runAsync(
        () -> {
          LOG.info("this member is about to be removed; sending its clients to the others");
          long deadline = deadlineAfter(DRAIN_MILLIS);
          listeners.drain(DRAIN_MILLIS + config.timing().requestTimeoutMillis());
          handOver();
          spread(parts.streams());
          BooleanSupplier drained =
              () -> {
                parts.streams().endAll();
                return listeners.isDrained(byOwnClient);
              };
          if (!await(deadline, drained)) {
            LOG.warn("some clients have not left in time; the removal may end their calls");
          }
        },
        Thread.ofVirtual().name("departure")::start);
  }

  /// Ends many streams gradually, after their connections were drained. In the first half of the
  /// time, clients connect elsewhere and still renew their leases here.
  static void spread(OpenStreams streams) {
    spread(streams, System::nanoTime, LockSupport::parkNanos);
  }

  static void spread(OpenStreams streams, LongSupplier clock, LongConsumer pauseNanos) {
    long count = streams.size();
    long millis = Math.min((count - FEW_STREAMS) * SPREAD_MILLIS_PER_STREAM, MAX_SPREAD_MILLIS);
    long deadline = clock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(millis);
    for (long left = millis; left > 0 && streams.size() > 0; ) {
      pauseNanos.accept(TimeUnit.MILLISECONDS.toNanos(SPREAD_MILLIS_PER_STREAM));
      left = TimeUnit.NANOSECONDS.toMillis(deadline - clock.getAsLong());
      streams.endAllBut(2 * count * left / millis);
    }
  }

  /// A deleted namespace stops all members and agents at once. The agents need this cluster's log
  /// to lift the source's fence.
  void awaitCutOver() {
    if (holdsFence()) {
      LOG.info("waiting for the cut-over to end");
      if (!await(deadlineAfter(CUT_OVER_MILLIS), () -> !holdsFence())) {
        LOG.warn("the cut-over has not ended, so its source may still be fenced");
      }
    }
  }

  /// Transfers leadership, so that clients hardly notice when this member is gone.
  void handOver() {
    if (!parts.raft().isLeader()) {
      return;
    }
    if (parts.raft().cluster().membership().voters().size() == 1) {
      LOG.info("skipped leadership transfer for single voting member cluster");
      return;
    }
    LOG.info("leadership transfer starting");
    parts.raftStage().post(Replica::maybeHandOver);
    long electionMillis = (long) config.timing().electionTicks() * config.timing().tickMillis();
    if (await(deadlineAfter(electionMillis), () -> !parts.raft().isLeader())) {
      LOG.info("leadership transfer finished");
    } else {
      LOG.warn("leadership transfer failed");
    }
  }

  private boolean holdsFence() {
    return StandbyService.holdsFence(parts.raft().clusterId(), parts.views());
  }

  private static long deadlineAfter(long millis) {
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static boolean await(long deadlineNanos, BooleanSupplier done) {
    while (!done.getAsBoolean()) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
    }
    return true;
  }
}
