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
/// @param wanted the voters that the spec asks for
/// @param zones how many zones have a voter that is ready
/// @param expiries when the certificate of each encrypted plane expires
public record ClusterFigures(
    StoreClusterStatus status,
    int wanted,
    boolean paused,
    long zones,
    Map<Plane, Instant> expiries) {

  /// The reasons of `Available` while nobody can count on the cluster.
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

  /// Whether a failure of the cluster is worth waking somebody.
  boolean isInService() {
    return !paused
        && conditions().stream()
            .anyMatch(each ->
                each.getType().equals("Available") && !NOT_IN_SERVICE.contains(each.getReason()));
  }
}
