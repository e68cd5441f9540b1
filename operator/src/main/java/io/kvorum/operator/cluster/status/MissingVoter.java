package io.kvorum.operator.cluster.status;

import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import java.util.List;

/// A voter that does not respond, why, and what would bring it back.
record MissingVoter(ObservedMember member, String why, String remedy) {

  /// The voters that a cluster without a quorum is missing.
  public static List<MissingVoter> of(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    return observed.members().stream()
        .filter(member -> member.record().phase().votes() && !member.answers())
        .map(member -> of(member, s.failureDetector().of(member)))
        .toList();
  }

  private static MissingVoter of(ObservedMember member, MemberDiagnosis diagnosis) {
    String remedy =
        diagnosis instanceof MemberDiagnosis.DataGone
            ? "it cannot come back"
            : switch (member.pod()) {
              case PodState.Absent() -> "it returns when the operator has created its Pod";
              case PodState.Present pod -> remedy(member, pod);
            };
    return new MissingVoter(member, diagnosis.why(), remedy);
  }

  private static String remedy(ObservedMember member, PodState.Present pod) {
    if (member.isSuspended()) {
      return "it returns after kubectl kvorum resume " + member.name();
    }
    if (pod.node() == PodState.NodeState.NOT_READY) {
      return "it returns with its node";
    }
    if (pod.node() == PodState.NodeState.GONE) {
      return "it returns if another node can attach its volume";
    }
    return switch (pod.trouble()) {
      case UNSCHEDULABLE -> "it returns when a node can take its Pod and its volume";
      case IMAGE -> "it returns when spec.version, spec.image or the pull Secret is fixed";
      case OUT_OF_MEMORY -> "it returns with a higher spec.resources.limits.memory";
      case EVICTED -> "it returns when the operator has created another Pod";
      case CONFIGURATION, STUCK -> "kubectl describe pod " + member.name() + " shows what to fix";
      case NONE ->
          pod.ready()
              ? "check its node, and the network from the operator to it"
              : pod.restarts() == 0
                  ? "it should return by itself"
                  : "kubectl logs --previous " + member.name() + " shows what to fix";
    };
  }
}
