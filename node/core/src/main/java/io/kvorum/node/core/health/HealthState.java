package io.kvorum.node.core.health;

import java.util.Optional;

/// What a member thinks of its own health.
///
/// @param evidence that of its most severe symptom. Present unless the step is `HEALTHY`
/// @param needsConfirmation whether the member is cut off, and cannot tell if the others serve
/// @param stuck whether it has drained its clients for a minute without applying an entry. Those
///   that stay can neither see that they have got a lock nor release it, so it renews no leases
/// @param partitioned whether a partition shows now. Its evidence lasts longer
/// @param stall why the member can apply no entries, whatever its peers do. It then fails its
///   health checks, but takes no step for that: the others may be no better
public record HealthState(
    Step step,
    Optional<Evidence> evidence,
    boolean needsConfirmation,
    boolean stuck,
    boolean partitioned,
    Optional<String> stall) {
  public static final HealthState HEALTHY =
      new HealthState(Step.HEALTHY, Optional.empty(), false, false, false, Optional.empty());

  /// The steps of the escalation. Each includes those before it.
  public enum Step {
    HEALTHY,
    /// The member gives up its leadership, and leaves elections to the others.
    TRANSFER_LEADERSHIP,
    /// The member fails its readiness check, so it gets no new clients.
    UNREADY,
    /// The member sends its clients away, by [DrainAction]s.
    DRAIN;

    public boolean isAtLeast(Step other) {
      return compareTo(other) >= 0;
    }

    boolean isReady() {
      return !isAtLeast(UNREADY);
    }
  }

  /// Whether the member takes a new call. It sends the others to their clients' other endpoints.
  ///
  /// @param followsLeader whether Raft knows a leader. That one may not hear this member
  /// @param foundLeader whether the member hears no leader, but one has answered its search
  public boolean serves(Need need, boolean followsLeader, boolean foundLeader) {
    return step != Step.DRAIN
        || switch (need) {
          case MEMBER -> true;
          case DATA -> !evidence.orElseThrow().symptom().isFatal();
          case LEADER -> !stuck && (followsLeader ? !partitioned : foundLeader);
          case LOG -> false;
        };
  }

  /// The evidence in words, if it is bad enough to make the member unready.
  public Optional<String> degradation() {
    return step.isReady() ? Optional.empty() : evidence.map(Evidence::description);
  }
}
