package io.kvorum.operator.cluster.status;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.members.SuspensionRules;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// What the owner should know although the operator goes on. Each reason occurs at most once.
final class Warnings {
  private Warnings() {}

  static List<Finding> of(ClusterHealth cluster) {
    ClusterSettings settings = cluster.settings();
    List<String> zones = settings.unknownZones();
    return Stream.of(
            cluster.alarm(),
            cluster.whyUnreachable().map(why -> new Finding(Reason.UNREACHABLE, why)),
            otherCluster(cluster),
            SuspensionRules.refusal(settings.desired(), cluster.observed())
                .map(
                    why -> new Finding(Reason.SUSPENSION_REFUSED, "spec.suspendedMembers: " + why)),
            zones.stream()
                .findFirst()
                .map(_ ->
                    new Finding(
                        Reason.UNKNOWN_TIME_ZONE,
                        "spec.maintenanceWindows: unknown time zone %s; using UTC"
                            .formatted(String.join(", ", zones)))),
            cluster
                .clusterRecord()
                .origin()
                .latestData()
                .map(RestoredData::warning)
                .map(why -> new Finding(Reason.RESTORED_WITH_WARNING, why)))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<Finding> otherCluster(ClusterHealth cluster) {
    return cluster.observed().members().stream()
        .flatMap(member ->
            member.health() instanceof MemberHealth.WrongCluster(var id)
                ? Stream.of(
                    new Finding(
                        Reason.CLUSTER_ID_MISMATCH,
                        "Pod %s belongs to a different cluster (ID %s)"
                            .formatted(member.name(), id)))
                : Stream.empty())
        .findFirst();
  }
}
