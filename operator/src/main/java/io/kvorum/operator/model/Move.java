package io.kvorum.operator.model;

import io.kvorum.operator.model.ClusterRecord.Replacement;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// The replacement of a voter that still works. Its successor joins before it leaves.
///
/// @param member the successor
public record Move(String member, Replacement old, Motive motive) implements Change {
  /// How long a successor waits for a node of its own. An autoscaler adds one in less.
  public static final Duration NEW_NODE_LIMIT = Duration.ofMinutes(3);

  /// The time between a move that was given up and the next attempt.
  private static final Duration RETRY_INTERVAL = Duration.ofHours(1);

  /// Where the Pod of a member that does not vote yet must not run.
  static Spread.Avoided avoidedBy(Situation s, ObservedMember joining) {
    return predecessor(s, joining)
        .map(old ->
            s.move()
                .map(move -> move.motive().avoided(s, old))
                .orElseGet(() ->
                    s.remediation(old).isDisplaced() && s.operationIsYoungerThan(NEW_NODE_LIMIT)
                        ? s.spread().awayFromOthers(old)
                        : Spread.Avoided.NOTHING))
        .orElse(Spread.Avoided.NOTHING);
  }

  /// The member whose place this one is to take, while that still exists.
  static Optional<ObservedMember> predecessor(Situation s, ObservedMember joining) {
    return s.replacement()
        .filter(_ -> s.isSuccessor(joining.name()))
        .map(running -> s.member(running.member()));
  }

  /// When optional moves are tried again, if the last one was given up a short while ago.
  public static Optional<Instant> nextAttempt(Situation s) {
    return Optional.ofNullable(s.clusterRecord().lastFailedMove())
        .filter(failed ->
            Duration.between(failed, s.observed().now()).abs().compareTo(RETRY_INTERVAL) < 0)
        .map(failed -> failed.plus(RETRY_INTERVAL));
  }
}
