package io.kvorum.operator.cluster.status;

import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.RecoveryRecord;
import java.util.List;
import java.util.stream.Collectors;

/// The messages about a lost quorum, and about the data that a recovery may have lost.
final class QuorumMessages {

  private QuorumMessages() {}

  /// Adds who is missing to the finding that there is no quorum. Members that are down on purpose
  /// are not missed.
  static String lostQuorum(ClusterHealth cluster) {
    String finding = cluster.whyNoQuorum();
    boolean planned =
        !cluster.wasFullyFormed()
            || cluster.settings().replicas() == 0
            || cluster.clusterRecord().origin().recovery() != null;
    List<ObservedMember> missing =
        cluster.observed().members().stream()
            .filter(member -> !planned && member.record().phase().votes() && !member.answers())
            .toList();
    if (missing.isEmpty()) {
      return finding;
    }
    Naming naming = cluster.settings().naming();
    return "%s. %s. If too few can return, see what is left with kubectl kvorum recover %s -n %s"
        .formatted(
            finding,
            missing.stream()
                .map(new MemberProblems(cluster)::message)
                .collect(Collectors.joining(". ")),
            naming.cluster(),
            naming.namespace());
  }

  static String dataLoss(ClusterHealth cluster, RecoveryRecord recovery) {
    return "the cluster was recovered from a lost quorum: %s. To acknowledge that, set spec.dataLossAcknowledgedFor to \"%s\""
        .formatted(recovery.loss(), cluster.clusterRecord().clusterId());
  }
}
