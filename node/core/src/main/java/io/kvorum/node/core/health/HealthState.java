package io.kvorum.node.core.health;

import java.util.Optional;

/// What a member thinks of its own health.
///
/// @param evidence that of its most severe symptom. Present unless the step is `HEALTHY`
/// @param needsConfirmation whether the member is cut off, and cannot tell if the others serve
/// @param stuck whether it has drained its clients for a minute without applying an entry. Those
///   that stay can neither see that they have got a lock nor release it, so it renews no leases
public record HealthState(
    Step step, Optional<Evidence> evidence, boolean needsConfirmation, boolean stuck) {
  public static final HealthState HEALTHY =
      new HealthState(Step.HEALTHY, Optional.empty(), false, false);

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

  /// The evidence in words, if it is bad enough to make the member unready.
  public Optional<String> degradation() {
    return step.isReady() ? Optional.empty() : evidence.map(Evidence::description);
  }
}
