package io.kvorum.operator.status;

import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.plan.MissingVoter;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.RecoveryRecord;
import io.kvorum.operator.pods.Labels;
import java.util.List;
import java.util.stream.Collectors;

/// The messages about a lost quorum, and about the data that a recovery may have lost.
final class RescueProblems {

  private RescueProblems() {}

  /// Adds who is missing to the finding that there is no quorum. Members that are down on purpose
  /// are not missed.
  static String lostQuorum(ClusterHealth cluster, String finding) {
    boolean planned =
        !cluster.wasFullyFormed()
            || cluster.settings().replicas() == 0
            || cluster.clusterRecord().origin().recovery() != null;
    List<MissingVoter> missing =
        planned
            ? List.of()
            : MissingVoter.of(cluster.settings().desired(), cluster.view().observed());
    if (missing.isEmpty()) {
      return finding;
    }
    Naming naming = cluster.settings().naming();
    return "%s. %s. If too few can return, see what is left with kubectl kvorum recover %s -n %s"
        .formatted(
            finding,
            missing.stream().map(voter -> line(cluster, voter)).collect(Collectors.joining(". ")),
            naming.cluster(),
            naming.namespace());
  }

  private static String line(ClusterHealth cluster, MissingVoter voter) {
    ClusterView.Details details = cluster.details(voter.member());
    return "%s%s is missing: %s%s; %s"
        .formatted(
            voter.member().name(),
            details.node().isEmpty() ? "" : " on " + details.node(),
            voter.why(),
            details.trouble().isEmpty() ? "" : " (" + details.trouble() + ")",
            voter.remedy());
  }

  static String dataLoss(ClusterHealth cluster, RecoveryRecord recovery) {
    Naming naming = cluster.settings().naming();
    return "the cluster was recovered from a lost quorum: %s. To acknowledge that, run kubectl annotate --overwrite kvc %s -n %s %s=%s"
        .formatted(
            recovery.loss(),
            naming.cluster(),
            naming.namespace(),
            Labels.DATA_LOSS_ACKNOWLEDGED,
            cluster.clusterRecord().clusterId());
  }
}
