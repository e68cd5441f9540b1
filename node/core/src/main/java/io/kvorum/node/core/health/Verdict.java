package io.kvorum.node.core.health;

import java.util.Optional;

/// What a member thinks of its own health.
///
/// @param evidence what was measured when the step was taken. Present unless the step is `HEALTHY`
/// @param wantsWitness whether the member is cut off, and cannot tell if the others still serve
public record Verdict(Step step, Optional<Evidence> evidence, boolean wantsWitness) {
  public static final Verdict HEALTHY = new Verdict(Step.HEALTHY, Optional.empty(), false);

  /// How long a member is unready before it sends its clients away. The kubelet's probe and the
  /// Service must drop it in this time, or the clients come back.
  public static final long UNREADY_MILLIS = 4_000;

  /// How long a witness's word counts.
  public static final long WITNESS_MILLIS = 10_000;

  /// The steps of the ladder. Each includes those before it. A member may skip `HAND_OVER`, and
  /// returns from any step straight to `HEALTHY`.
  public enum Step {
    HEALTHY,
    /// The member gives up its leadership, and leaves elections to the others.
    HAND_OVER,
    /// The member fails its readiness check.
    UNREADY,
    /// The member asks its clients to connect again.
    SEND_AWAY;

    public boolean isAtLeast(Step other) {
      return compareTo(other) >= 0;
    }
  }

  /// The evidence in words, if it is bad enough to make the member unready.
  public Optional<String> sickness() {
    return evidence.filter(_ -> step.isAtLeast(Step.UNREADY)).map(Evidence::describe);
  }
}
