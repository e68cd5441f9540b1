package io.kvorum.node.core.health;

import io.kvorum.node.core.health.Verdict.Step;
import java.util.Optional;

/// When a member takes the next step, and when it counts as recovered.
final class Escalation {
  /// A partition must last this long. After an election or a pause, a peer's report may arrive just
  /// before the leader's first message.
  private static final long CONFIRM_PARTITION_MILLIS = 1_000;

  /// A slowdown must last this long. That is time to measure an idle disk again.
  private static final long CONFIRM_SLOWDOWN_MILLIS = 3_000;

  /// The time to see whether giving up the leadership was enough.
  private static final long HAND_OVER_MILLIS = 3_000;

  /// How long a member is unready before it drains its clients. The kubelet's probe and the Service
  /// must drop it in this time, or the clients come back.
  private static final long UNREADY_MILLIS = 4_000;

  /// A probe that waited fails with the verdict, the overdue one next, and a third within a second.
  /// The Service gets another second.
  private static final long PROBE_MILLIS = 2_000;

  private static final long FIRST_ROUND_MILLIS = 2_000;

  /// How long a partition must be over. Each relapse doubles it.
  private static final long RECONNECTED_MILLIS = 3_000;

  /// How long a slowdown must be over. Each relapse makes it four times as long, because a member
  /// may look well only while it has no clients.
  private static final long RECOVERED_MILLIS = 10_000;

  /// How long a lossy link may be silent: its connection times out, and so does the next.
  private static final long GAP_MILLIS = 15_000;

  private static final int MAX_RELAPSES = 3;

  /// After this long in good health, becoming degraded is not a relapse.
  private static final long RELAPSE_MILLIS = 600_000;

  /// Clients get this long to leave a member that makes no progress, before they lose their leases.
  private static final long STUCK_MILLIS = 60_000;

  private Step step = Step.HEALTHY;
  private Optional<Evidence> evidence = Optional.empty();
  private long stepMillis;
  private long noFindingMillis;
  private long symptomMillis;
  private int relapses;
  private int round;
  private boolean wantsWitness;

  /// When the member last passed its probes. They wait while it waits for a witness.
  private long readyMillis;

  /// A lossy link holds up the reports that prove it. So its findings may have gaps.
  private long gapUntilMillis;

  /// How long the member has been at `DRAIN` without progress.
  private long standstillMillis;

  /// Precedes each move.
  void setWantsWitness(long nowMillis, boolean wanted) {
    if (!wantsWitness && !step.isAtLeast(Step.UNREADY)) {
      readyMillis = nowMillis;
    }
    wantsWitness = wanted;
  }

  /// Moves a healthy member.
  void maybeEnter(long nowMillis, Optional<Evidence> finding) {
    if (finding.isPresent() && finding.get().symptom() == Symptom.LOSSY_LINK) {
      gapUntilMillis = nowMillis + CONFIRM_SLOWDOWN_MILLIS;
    }
    if (finding.isEmpty()) {
      noFindingMillis = nowMillis < gapUntilMillis ? noFindingMillis : nowMillis;
    } else if (nowMillis - noFindingMillis >= confirmationMillis(finding.get())) {
      relapses = nowMillis - stepMillis < RELAPSE_MILLIS ? relapses : 0;
      evidence = finding;
      symptomMillis = nowMillis;
      take(isPartitioned() ? Step.UNREADY : Step.TRANSFER_LEADERSHIP, nowMillis);
    }
  }

  private static long confirmationMillis(Evidence finding) {
    return finding.symptom() == Symptom.PARTITIONED
        ? CONFIRM_PARTITION_MILLIS
        : CONFIRM_SLOWDOWN_MILLIS;
  }

  /// Moves a degraded member. Every further step needs a finding of its own.
  ///
  /// @param lingers whether the symptom of the evidence still shows, if only weakly
  void move(long nowMillis, Optional<Evidence> finding, boolean lingers) {
    if (lingers || finding.isPresent()) {
      symptomMillis = nowMillis;
    }
    boolean isDue = nowMillis >= dueMillis();
    if (finding.isPresent() && step != Step.DRAIN && isDue) {
      adopt(finding.get());
      take(step == Step.TRANSFER_LEADERSHIP ? Step.UNREADY : Step.DRAIN, nowMillis);
    } else if (finding.isPresent() && !lingers) {
      adopt(finding.get());
    } else if (nowMillis - symptomMillis >= recoveryMillis()) {
      relapses = Math.min(relapses + 1, MAX_RELAPSES);
      leave(nowMillis);
    } else if (step == Step.DRAIN && round < Verdict.LAST_ROUND && isDue) {
      take(Step.DRAIN, nowMillis);
    }
  }

  /// When the next step or round may follow.
  private long dueMillis() {
    return switch (step) {
      case HEALTHY, TRANSFER_LEADERSHIP -> stepMillis + HAND_OVER_MILLIS;
      case UNREADY -> Math.max(stepMillis + PROBE_MILLIS, readyMillis + UNREADY_MILLIS);
      case DRAIN -> stepMillis + (FIRST_ROUND_MILLIS << (round - 1));
    };
  }

  /// A gap is part of a lossy link. As a partition, its end would count as a recovery.
  private void adopt(Evidence finding) {
    boolean isGap = finding.symptom() == Symptom.PARTITIONED && finding.ownMillis() < GAP_MILLIS;
    if (!isGap || evidence.orElseThrow().symptom() != Symptom.LOSSY_LINK) {
      evidence = Optional.of(finding);
    }
  }

  private long recoveryMillis() {
    return isPartitioned() ? RECONNECTED_MILLIS << relapses : RECOVERED_MILLIS << (2 * relapses);
  }

  private boolean isPartitioned() {
    return evidence.orElseThrow().symptom() == Symptom.PARTITIONED;
  }

  void leave(long nowMillis) {
    evidence = Optional.empty();
    noFindingMillis = nowMillis;
    take(Step.HEALTHY, nowMillis);
  }

  /// The process did not run for this long, so the time confirms nothing.
  void paused(long millis) {
    noFindingMillis += millis;
  }

  private void take(Step next, long nowMillis) {
    step = next;
    round = next == Step.DRAIN ? round + 1 : 0;
    stepMillis = nowMillis;
  }

  /// Follows each move. It counts ticks, because a pause of the process proves nothing.
  void countStandstill(long tickMillis, boolean progressed) {
    standstillMillis = step == Step.DRAIN && !progressed ? standstillMillis + tickMillis : 0;
  }

  long standstillMillis() {
    return standstillMillis;
  }

  /// @param stallTimeoutMillis how long a slow member may stand still before it ends calls
  Verdict verdict(long stallTimeoutMillis) {
    boolean mayEndCalls =
        step == Step.DRAIN && (isPartitioned() || standstillMillis >= stallTimeoutMillis);
    return new Verdict(
        step, evidence, wantsWitness, round, mayEndCalls, standstillMillis >= STUCK_MILLIS);
  }

  Optional<Evidence> evidence() {
    return evidence;
  }
}
