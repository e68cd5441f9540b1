package io.kvorum.operator.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.HoldRules;
import io.kvorum.operator.plan.MaintenanceWindow;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.RecoveryRecord;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.tls.TlsState;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The conditions of a StoreCluster, one method each, and the verdict that sums them up.
/// `docs/run/conditions.md` explains them to users.
final class Conditions {

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;
  private final Step step;
  private final MemberProblems members;
  private final StallDetector stalls;
  private final @Nullable Problem stall;

  Conditions(ClusterHealth cluster, MemberProblems members) {
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.view().observed();
    this.step = cluster.result().step();
    this.members = members;
    this.stalls = new StallDetector(cluster, members);
    this.stall = stalls.findStall().orElse(null);
  }

  List<Condition> conditions(@Nullable Long generation) {
    var conditions =
        List.of(
            ready(),
            reconciling(),
            stalled(),
            available(),
            quorumHealthy(),
            progressing(),
            degraded(),
            upToDate(),
            clusterId(),
            alarmsClear(),
            reaches(),
            specAccepted(),
            certificatesReady(),
            survivesZoneLoss(),
            dataLossPossible());
    conditions.forEach(condition -> condition.setObservedGeneration(generation));
    conditions.forEach(this::keepTransitionTime);
    return conditions;
  }

  /// A one-word summary of the cluster's state.
  String verdict() {
    if (cluster.isHibernated()) {
      return "Hibernated";
    }
    if (!cluster.hasQuorum() && cluster.wasFullyFormed() && settings.replicas() > 0) {
      return cluster.isOutOfReach() ? "Unknown" : "Down";
    }
    if (stall().isPresent()) {
      return "Stalled";
    }
    if (members.troubles().findAny().isPresent() || !cluster.alarms().isEmpty()) {
      return "Degraded";
    }
    return notReady().isEmpty() ? "Healthy" : "Working";
  }

  /// True when the cluster is serving and matches its spec.
  private Condition ready() {
    return notReady()
        .map(trouble -> isNot("Ready", trouble.reason(), trouble.message()))
        .orElseGet(() ->
            is(
                "Ready",
                "AsDesired",
                "%d of %d members are healthy"
                    .formatted(cluster.healthyVoters(), cluster.voters())));
  }

  private Optional<Problem> notReady() {
    if (settings.replicas() == 0) {
      return Optional.of(new Problem("Hibernated", "spec.replicas is 0"));
    }
    if (cluster.isOutOfReach()) {
      return Optional.of(
          new Problem("Unreachable", firstProblem().orElse(cluster.whyOutOfReach())));
    }
    if (!cluster.hasQuorum()) {
      return Optional.of(
          new Problem(
              cluster.clusterRecord().bootstrapped() ? "NoQuorum" : "Forming",
              firstProblem().orElse(cluster.activity())));
    }
    if (stall != null) {
      return stall();
    }
    if (!cluster.alarms().isEmpty()) {
      return Optional.of(new Problem("Alarm", String.join("; ", cluster.alarms())));
    }
    boolean whole =
        cluster.healthyVoters() == cluster.voters() && cluster.ownVoters() == settings.replicas();
    if (whole
        && cluster.clusterRecord().operation() == null
        && !cluster.outdatedMembers().isEmpty()) {
      return Optional.of(new Problem("OlderTemplate", upToDate().getMessage()));
    }
    if (!whole || cluster.clusterRecord().operation() != null) {
      return Optional.of(new Problem("Changing", firstProblem().orElse(cluster.activity())));
    }
    if (!cluster.view().encryption().waiting().isEmpty()) {
      return Optional.of(new Problem("NewCertificates", cluster.view().encryption().waiting()));
    }
    return observed.members().stream()
        .filter(member -> cluster.isHealthyVoter(member) && !member.isReady())
        .findFirst()
        .map(member -> new Problem("PodNotReady", "Pod %s is not ready".formatted(member.name())))
        .or(stalls::volumeGrows);
  }

  private Optional<String> firstProblem() {
    return stall().or(() -> members.troubles().findFirst()).map(Problem::message);
  }

  /// True while the operator is changing the cluster and needs no intervention.
  private Condition reconciling() {
    boolean atRest = notReady().isEmpty() || settings.desired().paused() || cluster.isHibernated();
    return atRest || stall().isPresent()
        ? isNot("Reconciling", atRest ? "AtRest" : "Stalled", "no change is in progress")
        : is(
            "Reconciling",
            "Working",
            step instanceof Step.Done ? notReady().orElseThrow().message() : cluster.activity());
  }

  /// True when a user has to fix something.
  private Condition stalled() {
    return stall()
        .map(trouble -> is("Stalled", trouble.reason(), trouble.message()))
        .orElseGet(() -> isNot("Stalled", "NothingInTheWay", "no action is required"));
  }

  private Optional<Problem> stall() {
    return Optional.ofNullable(stall);
  }

  /// True while a quorum responds, once the cluster has been fully formed for the first time.
  private Condition available() {
    if (settings.replicas() == 0) {
      return isNot("Available", "Hibernated", "spec.replicas is 0");
    }
    if (!cluster.hasQuorum() && cluster.isOutOfReach()) {
      return condition("Available", "Unknown", "Unreachable", cluster.whyOutOfReach());
    }
    if (!cluster.hasQuorum()) {
      return cluster.clusterRecord().bootstrapped()
          ? isNot(
              "Available", cluster.wasFullyFormed() ? "NoQuorum" : "Forming", cluster.activity())
          : isNot("Available", "Forming", cluster.activity());
    }
    if (!cluster.wasFullyFormed() && cluster.healthyVoters() < settings.replicas()) {
      return isNot(
          "Available",
          "Forming",
          "%d of %d members have joined as voters"
              .formatted(cluster.healthyVoters(), settings.replicas()));
    }
    return stalls
        .writesRefused()
        .map(alarm -> isNot("Available", alarm.reason(), alarm.message()))
        .orElseGet(
            () -> is("Available", "QuorumAnswers", "the cluster is serving reads and writes"));
  }

  private Condition quorumHealthy() {
    if (cluster.hasQuorum()) {
      return is(
          "QuorumHealthy",
          "Quorum",
          "the cluster has quorum, which requires %d of %d voters"
              .formatted(cluster.voters() / 2 + 1, cluster.voters()));
    }
    if (cluster.isOutOfReach()) {
      return condition("QuorumHealthy", "Unknown", "Unreachable", cluster.whyOutOfReach());
    }
    return cluster.listKnown()
        ? isNot(
            "QuorumHealthy",
            "TooFewVoters",
            RescueProblems.lostQuorum(
                cluster,
                "only %d of %d voters are healthy"
                    .formatted(cluster.healthyVoters(), cluster.voters())))
        : isNot(
            "QuorumHealthy", "NoAnswer", RescueProblems.lostQuorum(cluster, cluster.whyUnknown()));
  }

  private Condition progressing() {
    ClusterRecord.Operation operation = cluster.clusterRecord().operation();
    if (operation != null) {
      return is(
          "Progressing",
          operation.kind().text(),
          operation.target() + ": " + operation.reason() + "; current step: " + cluster.activity());
    }
    return step instanceof Step.Done
        ? isNot("Progressing", "AsDesired", step.reason())
        : is("Progressing", step instanceof Step.Wait ? "Waiting" : "Working", cluster.activity());
  }

  private Condition degraded() {
    return members
        .troubles()
        .findFirst()
        .or(() -> stall().filter(_ -> !cluster.hasQuorum() && settings.replicas() > 0))
        .map(trouble -> is("Degraded", trouble.reason(), trouble.message()))
        .orElseGet(() -> isNot("Degraded", "AllWell", "no member has a problem"));
  }

  private Condition upToDate() {
    List<String> behind = cluster.outdatedMembers();
    if (behind.isEmpty()) {
      return is("MembersUpToDate", "SameTemplate", "all Pods match the spec");
    }
    String pods = "Pods " + String.join(", ", behind);
    return MaintenanceWindow.isOpen(settings.desired().maintenanceWindows(), observed.now())
        ? isNot("MembersUpToDate", "OlderTemplate", pods)
        : isNot(
            "MembersUpToDate",
            "Waiting",
            pods + " are waiting for a maintenance window (spec.maintenanceWindows)");
  }

  private Condition clusterId() {
    for (ObservedMember member : observed.members()) {
      if (member.health() instanceof MemberHealth.WrongCluster(var id)) {
        return isNot(
            "ClusterIDConsistent",
            "OtherCluster",
            "Pod %s belongs to a different cluster (ID %s)".formatted(member.name(), id));
      }
    }
    return is("ClusterIDConsistent", "OneCluster", "no member reports a different cluster ID");
  }

  private Condition alarmsClear() {
    return cluster.alarms().isEmpty()
        ? is("AlarmsClear", "NoAlarm", "no alarms are active")
        : isNot("AlarmsClear", "Alarm", String.join("; ", cluster.alarms()));
  }

  private Condition reaches() {
    String why = cluster.whyUnreachable();
    if (!why.isEmpty()) {
      return isNot("OperatorReachesMembers", "Unreachable", why);
    }
    return is("OperatorReachesMembers", "Reachable", "the operator can reach every ready Pod");
  }

  /// Reports errors in the spec that the CRD's validation cannot detect.
  private Condition specAccepted() {
    long wanted = settings.desired().volumeBytes();
    for (ObservedMember member : observed.members()) {
      if (member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
          && volume.bytes() > wanted) {
        return isNot(
            "SpecAccepted",
            "StorageSize",
            ("spec.storage.size: PersistentVolumeClaim %s is already larger, and volumes"
                    + " cannot shrink")
                .formatted(member.name()));
      }
    }
    Optional<Problem> refusal = stalls.refusal();
    if (refusal.isPresent()) {
      return isNot("SpecAccepted", refusal.get().reason(), refusal.get().message());
    }
    Optional<String> notHeld = HoldRules.refusal(settings.desired(), observed);
    if (notHeld.isPresent()) {
      return isNot(
          "SpecAccepted", "HoldRefused", "annotation " + Labels.HOLD + ": " + notHeld.get());
    }
    String zones = settings.unknownZones();
    if (!zones.isEmpty()) {
      return isNot(
          "SpecAccepted",
          "TimeZone",
          "spec.maintenanceWindows: unknown time zone %s; using UTC".formatted(zones));
    }
    String reserved = settings.reservedKeys();
    return reserved.isEmpty()
        ? is("SpecAccepted", "Valid", "the spec is valid")
        : isNot(
            "SpecAccepted",
            "ReservedKey",
            "spec.podTemplate.metadata: %s is reserved for the operator and is ignored"
                .formatted(reserved));
  }

  private Condition certificatesReady() {
    TlsState tls = cluster.view().encryption();
    if (!tls.fault().isEmpty()) {
      return isNot("CertificatesReady", "Unusable", tls.fault());
    }
    if (!tls.waiting().isEmpty()) {
      return isNot("CertificatesReady", "Changing", tls.waiting());
    }
    return tls.expires().equals(Instant.MAX)
        ? is("CertificatesReady", "NoneInUse", "TLS is disabled")
        : is("CertificatesReady", "Valid", "the earliest certificate expires at " + tls.expires());
  }

  private Condition survivesZoneLoss() {
    var zones = new TreeMap<String, Integer>();
    observed.members().stream()
        .filter(cluster::isHealthyVoter)
        .forEach(member -> zones.merge(member.zone(), 1, Integer::sum));
    if (!cluster.hasQuorum() || zones.isEmpty() || zones.containsKey("")) {
      return condition(
          "SurvivesZoneLoss",
          "Unknown",
          "ZonesUnknown",
          observed.members().stream().anyMatch(Conditions::isOnUnknownNode)
              ? "zones are unknown because the operator has no permission to read Nodes"
              : "not every voter runs on a node with the label " + PodTemplate.ZONE);
    }
    var fullest = Collections.max(zones.entrySet(), Map.Entry.comparingByValue());
    return cluster.healthyVoters() - fullest.getValue() > cluster.voters() / 2
        ? is("SurvivesZoneLoss", "Spread", "the cluster keeps quorum if any one zone fails")
        : isNot(
            "SurvivesZoneLoss",
            "OneZoneDecides",
            "zone %s has %d of %d voters; the cluster loses quorum if that zone fails"
                .formatted(fullest.getKey(), fullest.getValue(), cluster.voters()));
  }

  private Condition dataLossPossible() {
    RecoveryRecord recovery = cluster.clusterRecord().origin().committedRecovery();
    if (recovery == null) {
      return isNot(
          "DataLossPossible",
          "NeverRecovered",
          "the cluster has not been recovered from a lost quorum");
    }
    return recovery.stage() == RecoveryRecord.Stage.ACKNOWLEDGED
        ? isNot("DataLossPossible", "Acknowledged", recovery.loss())
        : is("DataLossPossible", "Recovered", RescueProblems.dataLoss(cluster, recovery));
  }

  private static boolean isOnUnknownNode(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.node() == PodState.NodeState.UNKNOWN;
  }

  private void keepTransitionTime(Condition condition) {
    Condition before = cluster.before(condition.getType());
    condition.setLastTransitionTime(
        before != null
                && condition.getStatus().equals(before.getStatus())
                && before.getLastTransitionTime() != null
            ? before.getLastTransitionTime()
            : observed.now().truncatedTo(ChronoUnit.SECONDS).toString());
  }

  private static Condition is(String type, String reason, String message) {
    return condition(type, "True", reason, message);
  }

  private static Condition isNot(String type, String reason, String message) {
    return condition(type, "False", reason, message);
  }

  private static Condition condition(String type, String status, String reason, String message) {
    var condition = new Condition();
    condition.setType(type);
    condition.setStatus(status);
    condition.setReason(reason);
    condition.setMessage(message);
    return condition;
  }
}
