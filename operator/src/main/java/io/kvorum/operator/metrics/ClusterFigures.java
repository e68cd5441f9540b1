package io.kvorum.operator.metrics;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.plan.DesiredState;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.pods.Plane;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The values behind one cluster's gauges: its status, and numbers that the status lacks.
///
/// @param wanted the number of voters in the spec
/// @param zones the number of zones with a ready voter
/// @param expiries when the certificate of each TLS plane expires
public record ClusterFigures(
    StoreClusterStatus status,
    int wanted,
    boolean paused,
    long zones,
    Map<Plane, Instant> expiries) {

  /// The reasons of `Available` that mean the cluster is not expected to serve.
  private static final Set<String> NOT_IN_SERVICE = Set.of("Forming", "Hibernated");

  public static ClusterFigures of(
      DesiredState desired, ClusterView view, StoreClusterStatus status) {
    long zones =
        view.observed().members().stream()
            .filter(ClusterFigures::isReadyVoter)
            .map(ObservedMember::zone)
            .filter(zone -> !zone.isEmpty())
            .distinct()
            .count();
    return new ClusterFigures(
        status, desired.replicas(), desired.paused(), zones, view.encryption().expiries());
  }

  private static boolean isReadyVoter(ObservedMember member) {
    return member.seesLeader() && member.health() instanceof MemberHealth.Up up && !up.learner();
  }

  ClusterFigures with(StoreClusterStatus newer) {
    return new ClusterFigures(newer, wanted, paused, zones, expiries);
  }

  List<Condition> conditions() {
    return Objects.requireNonNullElse(status.conditions(), List.of());
  }

  /// Whether the cluster is expected to serve, so that a failure should raise an alert.
  boolean isInService() {
    return !paused
        && conditions().stream()
            .anyMatch(each ->
                each.getType().equals("Available") && !NOT_IN_SERVICE.contains(each.getReason()));
  }
}
