package io.kvorum.node.core.health;

import java.util.Optional;

/// What a member thinks of its own health.
///
/// @param evidence what was measured when the step was taken. Present unless the step is `HEALTHY`
/// @param wantsWitness whether the member is cut off, and cannot tell if the others still serve
/// @param round how often the clients have been due to be drained; 0 before `DRAIN`
/// @param mayEndCalls whether a failed read is its own fault: it is cut off, or stands still
/// @param stuck whether it has sent its clients away for a minute without any progress. Those that
///   stay can neither see that they have got a lock nor release it, so it renews no leases
public record Verdict(
    Step step,
    Optional<Evidence> evidence,
    boolean wantsWitness,
    int round,
    boolean mayEndCalls,
    boolean stuck) {
  public static final Verdict HEALTHY =
      new Verdict(Step.HEALTHY, Optional.empty(), false, 0, false, false);

  /// Clients come back until their load balancer has dropped the member. So they are drained again,
  /// after pauses that double, for about a minute.
  public static final int LAST_ROUND = 6;

  /// How long a witness's word counts.
  public static final long WITNESS_MILLIS = 10_000;

  /// The steps of the escalation. Each includes those before it. A member may skip
  /// `TRANSFER_LEADERSHIP`, and returns from any step straight to `HEALTHY`.
  public enum Step {
    HEALTHY,
    /// The member gives up its leadership, and leaves elections to the others.
    TRANSFER_LEADERSHIP,
    /// The member fails its readiness check.
    UNREADY,
    /// The member asks its clients to connect again.
    DRAIN;

    public boolean isAtLeast(Step other) {
      return compareTo(other) >= 0;
    }
  }

  /// The evidence in words, if it is bad enough to make the member unready.
  public Optional<String> degradation() {
    return evidence.filter(_ -> step.isAtLeast(Step.UNREADY)).map(Evidence::describe);
  }
}
