package io.kvorum.operator.cluster;

import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import java.util.stream.Collectors;

/// A step as golden scripts show it.
final class StepText {

  private StepText() {}

  static String of(Step step) {
    return subject(step) + " — " + step.reason();
  }

  private static String subject(Step step) {
    return switch (step) {
      case Step.ApplyDisruptionBudget s -> "ApplyDisruptionBudget " + s.minAvailable();
      case Step.ApplyBootstrapState s -> "ApplyBootstrapState " + s.state();
      case Step.UpdateClusterState s -> "UpdateClusterState " + clusterRecord(s.clusterRecord());
      case Step.CreateStoreMember s ->
          "CreateStoreMember " + s.member() + (s.seed() ? " seed " : " ") + s.peerUrl();
      case Step.UpdateMemberState s ->
          "UpdateMemberState " + s.member() + " " + s.record().phase().text();
      case Step.UpdateOperationStatus s -> "UpdateOperationStatus " + s.progress().reason().text();

      case Step.ExpandVolume s -> "ExpandVolume " + s.member() + " to " + s.bytes();

      case Step.CreatePod s ->
          "CreatePod %s %s %s [%s]%s"
                  .formatted(
                      s.member(),
                      s.role().text(),
                      s.startsAs() == Step.StartsAs.EXISTING ? "existing" : "as-told",
                      s.initialCluster().stream()
                          .map(i -> i.name() + "=" + i.peerUrl().replaceFirst("://.*", ""))
                          .collect(Collectors.joining(" ")),
                      s.predecessor().isEmpty() ? "" : " for " + s.predecessor())
              + (s.settings() instanceof Step.PodSettings.Proven ? " proven" : "")
              + (s.avoided().equals(Spread.Avoided.NOTHING)
                  ? ""
                  : " not on "
                      + String.join(",", s.avoided().nodes())
                      + s.avoided().zones().stream()
                          .map(","::concat)
                          .collect(Collectors.joining()));

      case Step.ConfirmVolume s -> "ConfirmVolume " + s.member();
      case Step.MarkOtherData s -> "MarkOtherData " + s.member();
      case Step.RetainVolume s -> "RetainVolume " + s.member();
      case Step.LabelPod s -> "LabelPod " + s.member() + " " + s.role().text();

      case Step.CreateFencedVolume s -> subject(s.volume()) + " fenced";
      case Step.CreateFencedPod s -> subject(s.pod()) + " fenced";
      case Step.FencePod s -> (s.fenced() ? "FencePod " : "UnfencePod ") + s.member();

      case Step.Compact s -> "Compact " + s.revision();
      case Step.Disarm s -> "Disarm " + s.alarm().type() + " of " + s.alarm().memberId();
      case Step.MoveLeader s -> "MoveLeader " + s.from() + " to " + s.to();

      case Step.UpdatePeerUrl s -> "UpdatePeerUrl " + s.member() + " " + s.peerUrl();
      default -> (step.action().text() + " " + step.member()).strip();
    };
  }

  private static String clusterRecord(ClusterRecord clusterRecord) {
    ChangeRecord change = clusterRecord.change();
    return change == null ? "no change" : change.type().text() + " " + change.target();
  }
}
