package io.kvorum.node.server.member;

import io.kvorum.node.core.health.Evidence;
import io.kvorum.node.core.health.Symptom;
import io.kvorum.node.core.health.Verdict;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.status.LocalStatus.Probe;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does what the member's [Verdict] on its own health asks for. It runs on the Raft loop.
///
/// A degraded member keeps accepting connections, because a client may know no other.
final class HealthEscalation {
  private static final Logger LOG = LoggerFactory.getLogger(HealthEscalation.class);

  /// A client must have read the GOAWAY before its call ends, or it repeats the call here. Progress
  /// notifications get the same time.
  private static final long GOAWAY_MILLIS = 200;

  /// The verdict outlasts a partition. A read that succeeds in this time shows that it is over.
  private static final long RECONNECTED_READ_MILLIS = 500;

  /// A Lock call that is ended first tries to delete its key. That write must time out too.
  private static final long LEAVE_MILLIS = 100;

  /// The next read must not be timed out with the calls that were given up.
  private static final long NEXT_READ_MILLIS = GOAWAY_MILLIS + 5 * LEAVE_MILLIS;

  private final MemberComponents parts;
  private final LocalComponents local;
  private final PeerComponents peers;
  private final ClientListeners listeners;
  private final long requestTimeoutMillis;

  /// Counts the changes of the step. Each cancels what was planned before it.
  private long changes;

  HealthEscalation(MemberComponents parts, ClientListeners listeners, long requestTimeoutMillis) {
    this.parts = parts;
    local = parts.local;
    peers = parts.peers;
    this.listeners = listeners;
    this.requestTimeoutMillis = requestTimeoutMillis;
  }

  void follow(Verdict verdict) {
    Verdict before = local.backend.verdict();
    local.backend.publish(verdict);
    peers.network.seekWitnesses(verdict.wantsWitness());
    peers.leases.setRenewing(!verdict.stuck());
    if (verdict.step() != before.step()) {
      changes++;
      report(verdict);
    }
    if (verdict.round() > before.round()) {
      listeners.drain(0);
      local.hub.prepareResumption();
      after(GOAWAY_MILLIS, this::endCalls);
    }
  }

  private void report(Verdict verdict) {
    if (verdict.step() != Verdict.Step.HEALTHY) {
      local.backend.counters().healthSteps.increment();
    }
    String why = verdict.evidence().map(Evidence::describe).orElse("");
    switch (verdict.step()) {
      case HEALTHY -> LOG.info("this member no longer counts as degraded");
      case TRANSFER_LEADERSHIP ->
          LOG.warn("this member is degraded, and leaves the leadership to others: {}", why);
      case UNREADY -> LOG.warn("this member is degraded, and is not ready: {}", why);
      case DRAIN -> LOG.warn("this member is degraded, and drains its clients: {}", why);
    }
  }

  /// A member that still serves finishes the calls that a client would not resume.
  private void endCalls() {
    local.streams.endResumable(local.backend.verdict().round() == 1);
    Symptom symptom = local.backend.verdict().evidence().orElseThrow().symptom();
    requireRead(symptom == Symptom.PARTITIONED ? RECONNECTED_READ_MILLIS : requestTimeoutMillis);
  }

  /// Calls can outlast the rounds while their clients renew leases elsewhere. So the last check
  /// repeats.
  private void requireRead(long millis) {
    boolean repeats = local.backend.verdict().round() == Verdict.LAST_ROUND;
    var read = local.backend.probe(true);
    after(
        millis,
        () -> {
          boolean failed = !read.isDone() || read.join() instanceof Probe.Unhealthy;
          if (failed && local.backend.verdict().mayEndCalls()) {
            giveUpCalls();
            if (repeats) {
              after(NEXT_READ_MILLIS, () -> requireRead(requestTimeoutMillis));
            }
          } else if (repeats) {
            requireRead(requestTimeoutMillis);
          }
        });
  }

  private void giveUpCalls() {
    // Clients that have left may share their address with one that has come back.
    if (local.backend.verdict().round() == Verdict.LAST_ROUND) {
      local.hub.prepareResumption();
      after(GOAWAY_MILLIS, () -> giveUp(local.streams::endAll));
    } else {
      giveUp(local.streams::endLeftBehind);
    }
  }

  private void giveUp(Runnable endStreams) {
    endStreams.run();
    after(LEAVE_MILLIS, parts::timeOutRequests);
  }

  private void after(long millis, Runnable task) {
    long planned = changes;
    Timers.after(
        local.raftStage.loop(),
        millis,
        TimeUnit.MILLISECONDS,
        () -> {
          if (planned == changes) {
            task.run();
          }
        });
  }
}
