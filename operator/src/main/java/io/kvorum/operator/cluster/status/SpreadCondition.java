package io.kvorum.operator.cluster.status;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Spread;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.ToIntFunction;

/// Says where voters would fail together, and what the operator does about it.

record SpreadCondition(Situation s) {
  /// The fullest node or zone, if it has too many voters.
  Optional<Finding> problem() {
    Spread spread = s.spread();
    return fullest(member -> spread.onNode(member.node()))
        .map(member ->
            finding(Reason.SHARED_NODE, "node " + member.node(), spread.onNode(member.node())))
        .or(() ->
            fullest(member -> spread.inZone(member.zone()))
                .filter(member -> spread.isFatal(spread.inZone(member.zone())))
                .map(member ->
                    finding(
                        Reason.QUORUM_IN_ONE_ZONE,
                        "zone " + member.zone(),
                        spread.inZone(member.zone()))));
  }

  /// Whether one node's loss would stop a store that is meant to survive it. A Kubernetes with a
  /// single node is not meant for that.
  boolean dependsOnOneNode() {
    Spread spread = s.spread();
    return spread.voters().size() > 2
        && spread.nodes().size() != 1
        && spread.voters().stream()
            .anyMatch(member -> spread.isFatal(spread.onNode(member.node())));
  }

  private Optional<ObservedMember> fullest(ToIntFunction<ObservedMember> count) {
    return s.spread().voters().stream()
        .max(Comparator.comparingInt(count))
        .filter(member -> count.applyAsInt(member) > 1);
  }

  private Finding finding(Reason reason, String domain, int voters) {
    return new Finding(
        reason,
        "%s has %d of %d voters%s; %s"
            .formatted(
                domain,
                voters,
                s.voters().size(),
                s.spread().isFatal(voters) ? ", and the store stops if it fails" : "",
                next()));
  }

  private String next() {
    if (s.move().isPresent()) {
      return "the operator is moving a member";
    }
    if (s.ownVoters().size() != s.size()) {
      return "the number of voters is changing to %d".formatted(s.size());
    }
    if (!s.desired().failurePolicy().replaceAutomatically()) {
      return "no member is moved because spec.failurePolicy.mode is Manual";
    }
    return Move.nextAttempt(s)
        .map(time ->
            "a move has failed, and the operator tries again at "
                + time.truncatedTo(ChronoUnit.SECONDS))
        .orElse("the operator moves a member when all are healthy and there is a better node");
  }
}
