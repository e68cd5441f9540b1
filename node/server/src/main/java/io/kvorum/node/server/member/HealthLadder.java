package io.kvorum.node.server.member;

import io.kvorum.node.core.health.Evidence;
import io.kvorum.node.core.health.Symptom;
import io.kvorum.node.core.health.Verdict;
import io.kvorum.node.core.replica.Replica;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.front.ClientFront;
import io.kvorum.node.server.status.LocalStatus.Probe;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does what the member's [Verdict] on its own health asks for. It runs on the Raft loop.
///
/// A sick member keeps accepting connections, because a client may know no other.
final class HealthLadder {
  private static final Logger LOG = LoggerFactory.getLogger(HealthLadder.class);

  /// Clients come back until their load balancer has dropped the member. So they are sent away
  /// again, after pauses that double, for about a minute.
  private static final int ROUNDS = 6;

  private static final long FIRST_PAUSE_MILLIS = 2_000;

  /// A client must have read the GOAWAY before its call ends, or it repeats the call here.
  private static final long GOAWAY_MILLIS = 200;

  /// The verdict outlasts a partition. A read that succeeds in this time shows that it is over.
  private static final long RECONNECTED_READ_MILLIS = 500;

  /// A probe that waited fails with the verdict, the overdue one next, and a third within a second.
  /// The Service gets another second.
  private static final long PROBE_MILLIS = 2_000;

  private final MemberParts parts;
  private final ClientFront front;
  private final long requestTimeoutMillis;

  /// Counts the changes of the step. Each cancels what was planned before it.
  private long changes;

  /// Since when the member has wanted a witness, if it does.
  private long cutOffNanos;

  HealthLadder(MemberParts parts, ClientFront front, long requestTimeoutMillis) {
    this.parts = parts;
    this.front = front;
    this.requestTimeoutMillis = requestTimeoutMillis;
  }

  void follow(Verdict verdict) {
    Verdict.Step before = parts.backend.verdict().step();
    if (!parts.backend.verdict().wantsWitness()) {
      cutOffNanos = System.nanoTime();
    }
    parts.backend.publish(verdict);
    parts.network.seekWitnesses(verdict.wantsWitness());
    if (verdict.step() == before) {
      return;
    }
    changes++;
    if (verdict.step() != Verdict.Step.HEALTHY) {
      parts.backend.counters().healthSteps.increment();
    }
    String why = verdict.evidence().map(Evidence::describe).orElse("");
    switch (verdict.step()) {
      case HEALTHY -> LOG.info("this member no longer counts as sick");
      case HAND_OVER ->
          LOG.warn("this member is sick, and leaves the leadership to others: {}", why);
      case UNREADY -> {
        LOG.warn("this member is sick, and is not ready: {}", why);
        if (verdict.wantsWitness()) {
          sendAwayEarly();
        }
      }
      case SEND_AWAY -> {
        LOG.warn("this member is sick, and sends its clients away: {}", why);
        sendAway(0);
      }
    }
  }

  /// Its clients were not served while it waited for a witness, so that time counts.
  private void sendAwayEarly() {
    long waitedMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - cutOffNanos);
    after(
        Math.max(PROBE_MILLIS, Verdict.UNREADY_MILLIS - waitedMillis),
        () -> {
          if (parts.backend.verdict().wantsWitness()) {
            sendAway(0);
          }
        });
  }

  private void sendAway(int round) {
    front.drain(0);
    after(GOAWAY_MILLIS, this::endCalls);
    if (round + 1 < ROUNDS) {
      after(FIRST_PAUSE_MILLIS << round, () -> sendAway(round + 1));
    }
  }

  /// A member that still serves finishes the calls that a client would not resume.
  private void endCalls() {
    parts.streams.endResumable();
    Symptom symptom = parts.backend.verdict().evidence().orElseThrow().symptom();
    var read = parts.backend.probe(true);
    after(
        symptom == Symptom.PARTITIONED ? RECONNECTED_READ_MILLIS : requestTimeoutMillis,
        () -> {
          if (!read.isDone() || read.join() instanceof Probe.Unhealthy) {
            giveUpCalls();
          }
        });
  }

  private void giveUpCalls() {
    parts.streams.endAll();
    parts.admission.timeOutAll();
    parts.raftStage.post(Replica::timeOutAll);
    parts.apply.timeOutAll();
  }

  private void after(long millis, Runnable task) {
    long planned = changes;
    Timers.after(
        parts.raftStage.loop(),
        millis,
        TimeUnit.MILLISECONDS,
        () -> {
          if (planned == changes) {
            task.run();
          }
        });
  }
}
