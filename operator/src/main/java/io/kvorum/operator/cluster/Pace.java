package io.kvorum.operator.cluster;

import static com.google.common.collect.Comparators.max;
import static com.google.common.collect.Comparators.min;

import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Decides how long one cluster's loop pauses after a pass.
///
/// A change of a watched object or of a member's answer ends any pause. So its length matters only
/// for what causes no event: the passing of time, and what the operator has to poll. A wait backs
/// off in proportion to how long nothing has changed.
final class Pace {
  /// The time until the next pass, and between two [checks][MemberChecks] of the members until
  /// then.
  record Pause(Duration length, Duration betweenChecks) {
    /// After a write, the next step follows immediately.
    static final Pause NONE = of(Duration.ofMillis(1));

    /// The source's clients wait for the operator to see the next phase.
    static final Pause DURING_A_FENCE = of(Duration.ofMillis(50));

    /// The users' loops work meanwhile.
    static final Pause FOR_USERS = of(Duration.ofMillis(100));

    /// For an import's cut-over or rollback, which has no events.
    static final Pause SHORT = of(Duration.ofMillis(500));

    /// The watch ends it, as a rule. [RejectedSteps] gives up after a few attempts.
    static final Pause AFTER_A_CONFLICT = of(LONGEST_RETRY);

    /// A pause without checks.
    static Pause of(Duration length) {
      return new Pause(length, length);
    }
  }

  /// The longest time in which a failed member, or anything else that is polled, goes unnoticed.
  static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

  /// Each check of a starting member opens a connection, with CPU time that the start may lack.
  private static final Duration SHORTEST_CHECK = Duration.ofMillis(200);

  private static final Duration SHORTEST_RETRY = Duration.ofMillis(50);
  private static final Duration SHORTEST_POLL = Duration.ofMillis(100);
  private static final Duration SHORTEST_WAIT = Duration.ofSeconds(1);
  private static final Duration LONGEST_RETRY = Duration.ofSeconds(1);

  /// An outage must be written within half a minute once that is due.
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(20);

  /// The end of a wait is seen after at most this fraction of its length.
  private static final int POLLS_PER_WAIT = 50;

  /// The same for passes that nothing is known to need, and for retries.
  private static final int PASSES_PER_WAIT = 4;

  /// How closely a pass follows the time at which a rule becomes due.
  private static final Duration PRECISION = Duration.ofMillis(250);

  /// What the last pass without a step saw, and since when it has been the same.
  private List<?> state = List.of();

  private Instant unchangedSince = Instant.EPOCH;
  private @Nullable Instant refusedSince;

  Pause afterWrite() {
    refusedSince = null;
    return Pause.NONE;
  }

  /// The pause after an attempt that came too early. A learner catches up within moments, but etcd
  /// refuses a change of its members for seconds after the last.
  Pause afterRefusal(Instant now) {
    refusedSince = refusedSince == null ? now : refusedSince;
    Duration refused = Duration.between(refusedSince, now).abs();
    return Pause.of(clamp(refused.dividedBy(PASSES_PER_WAIT), SHORTEST_RETRY, LONGEST_RETRY));
  }

  /// The pause after a pass that had nothing to write.
  ///
  /// @param limit when the caller needs the next pass for something of its own
  /// @param outcome what a pass at that time would conclude from this observation
  Pause atRest(Situation s, Step step, Duration limit, Function<Instant, ?> outcome) {
    Instant now = s.observed().now();
    Duration unchanged = unchanged(s.observed(), step);
    Duration longest = needsPasses(s) ? min(limit, POLL_INTERVAL) : limit;
    if (step instanceof Step.Done) {
      return new Pause(untilDue(now, max(longest, POLL_INTERVAL), outcome), POLL_INTERVAL);
    }
    Duration poll = clamp(unchanged.dividedBy(POLLS_PER_WAIT), SHORTEST_POLL, POLL_INTERVAL);
    Duration length =
        awaitsUnwatched(s)
            ? poll
            : clamp(
                min(unchanged.dividedBy(PASSES_PER_WAIT), longest), SHORTEST_WAIT, LONGEST_WAIT);
    return new Pause(untilDue(now, length, outcome), max(poll, SHORTEST_CHECK));
  }

  /// The words of a wait do not count, because they may tell its progress.
  private Duration unchanged(ObservedState observed, Step step) {
    refusedSince = null;
    List<?> seen =
        List.of(
            step.action(),
            observed.generation(),
            observed.clusterRecord(),
            observed.recovery().job().getClass(),
            observed.members().stream()
                .map(member -> List.of(member.pod(), member.answers(), member.seesLeader()))
                .toList());
    if (!seen.equals(state)) {
      state = seen;
      unchangedSince = observed.now();
    }
    // The clock may have been set back.
    return Duration.between(unchangedSince, observed.now()).abs();
  }

  /// The time until the outcome changes by itself, or `length` if it does not. The planner is pure,
  /// so it can be asked about the future, and no rule has to announce its deadline.
  private static Duration untilDue(Instant now, Duration length, Function<Instant, ?> outcome) {
    if (length.compareTo(SHORTEST_WAIT) <= 0) {
      return length;
    }
    Object present = outcome.apply(now);
    Duration same = present.equals(outcome.apply(now.plus(length))) ? length : Duration.ZERO;
    Duration changed = length;
    while (changed.minus(same).compareTo(PRECISION) > 0) {
      Duration middle = same.plus(changed).dividedBy(2);
      if (present.equals(outcome.apply(now.plus(middle)))) {
        same = middle;
      } else {
        changed = middle;
      }
    }
    return max(changed, PRECISION);
  }

  /// Whether a wait may be for something that is in no cache: a Job, the Pod of a recovery, an
  /// import, or the last backup of a hibernation.
  private static boolean awaitsUnwatched(Situation s) {
    ObservedState observed = s.observed();
    return !(observed.recovery().job() instanceof RestoreJobState.Absent)
        || observed.recovery().candidate() != null
        || s.importStage() == DataOrigin.ImportStage.STANDBY
        || !observed.standby().agents().isEmpty()
        || (s.desired().replicas() == 0 && s.listKnown());
  }

  /// Whether events and checks are not enough, because a pass has to poll or to repeat something.
  private static boolean needsPasses(Situation s) {
    ObservedState observed = s.observed();
    return awaitsUnwatched(s)
        || !observed.requests().isEmpty()
        || !observed.rejected().equals(ObservedState.Rejected.NOTHING)
        || (s.listKnown()
            ? s.listedMembers().stream().anyMatch(listed -> listed.member() == null)
            : observed.members().stream().anyMatch(ObservedMember::answers))
        || observed.members().stream().anyMatch(member -> needsPasses(s, member));
  }

  /// A member in trouble is probed, or told of the quorum. The operator compacts etcd by the age of
  /// its revisions. A member that must leave its node depends on the other nodes, and one that
  /// waits for a node of its own on an autoscaler.
  private static boolean needsPasses(Situation s, ObservedMember member) {
    NodeView node = s.observed().nodes().get(member.node());
    return (node != null && !node.open())
        || (member.has(PodState.Problem.UNSCHEDULABLE)
            && member.pod() instanceof PodState.Present pod
            && pod.placement().restricted())
        || (member.health() instanceof MemberHealth.Up up
            && (up.leaderId().isEmpty()
                || up.closed()
                || !up.degradation().isEmpty()
                || !up.alarms().isEmpty()
                || !up.incompatiblePeers().isEmpty()
                || (s.desired().runsEtcd() && SpaceRules.isUnderPressure(s, up.space()))));
  }

  private static Duration clamp(Duration time, Duration shortest, Duration longest) {
    return min(max(time, shortest), longest);
  }
}
