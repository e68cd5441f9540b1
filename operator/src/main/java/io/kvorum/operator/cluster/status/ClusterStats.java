package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The values behind one cluster's gauges: its status, and numbers that the status lacks.
///
/// @param wanted the number of voters in the spec
/// @param zones the number of zones with a ready voter
/// @param changes the number of changes that have begun
/// @param expiries when the certificate of each TLS plane expires
public record ClusterStats(
    StoreClusterStatus status,
    int wanted,
    boolean paused,
    long zones,
    long changes,
    Map<Plane, Instant> expiries) {

  /// The reasons of `Available` that mean the cluster is not expected to serve.
  private static final Set<Reason> NOT_IN_SERVICE = Set.of(Reason.FORMING, Reason.HIBERNATED);

  public static ClusterStats of(
      DesiredState desired, ObservedState observed, StoreClusterStatus status) {
    long zones =
        observed.members().stream()
            .filter(ClusterStats::isReadyVoter)
            .map(ObservedMember::zone)
            .filter(zone -> !zone.isEmpty())
            .distinct()
            .count();
    return new ClusterStats(
        status,
        desired.replicas(),
        desired.paused(),
        zones,
        observed.clusterRecord().lastChangeId(),
        observed.certificates().expiries());
  }

  private static boolean isReadyVoter(ObservedMember member) {
    return member.seesLeader() && member.health() instanceof MemberHealth.Up up && !up.learner();
  }

  ClusterStats with(StoreClusterStatus newer) {
    return new ClusterStats(newer, wanted, paused, zones, changes, expiries);
  }

  List<Condition> conditions() {
    return Objects.requireNonNullElse(status.conditions(), List.of());
  }

  /// Whether the cluster is expected to serve, so that a failure should raise an alert.
  boolean isInService() {
    return !paused
        && ConditionList.finding(status.conditions(), ConditionType.AVAILABLE)
            .filter(available -> !NOT_IN_SERVICE.contains(available.reason()))
            .isPresent();
  }
}
