package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.CorruptionRules;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/// Finds the problem that the operator cannot fix by itself, for the `Stalled` condition.
final class StallDetector {

  /// Longer than any normal startup, election or volume expansion.
  private static final Duration PROGRESS_LIMIT = Duration.ofMinutes(5);

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;
  private final MemberProblems members;
  private final SpaceProblems space;

  StallDetector(ClusterHealth cluster, MemberProblems members) {
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.observed();
    this.members = members;
    this.space = new SpaceProblems(cluster);
  }

  Optional<Finding> findStall() {
    return StandbyHealthRules.splitBrain(cluster.situation())
        .or(space::quotaTooSmall)
        .or(this::rejection)
        .or(this::volumesOfAnother)
        .or(this::missingVolume)
        .or(this::lastingCorruption)
        .or(space::stall)
        .or(this::lockedOut)
        .or(() -> Stall.of(settings.desired(), observed).map(this::problem))
        .or(members::blockedContainer)
        .or(this::longWithoutQuorum)
        .or(() ->
            cluster
                .unfinished()
                .filter(found ->
                    !Set.of(Reason.PROGRESSING, Reason.CATCHING_UP).contains(found.reason())))
        .or(() ->
            expandingVolume(this::isOverdue).filter(_ -> hasLasted(ConditionType.READY, "True")));
  }

  /// A certificate problem, or a Pod or write that Kubernetes rejects.
  private Optional<Finding> rejection() {
    return TlsRotationRules.fault(observed)
        .map(fault -> new Finding(Reason.INVALID_CERTIFICATES, fault))
        .or(() ->
            Optional.ofNullable(observed.rejected().pod())
                .filter(_ -> observed.certificates().usable())
                .map(why ->
                    new Finding(
                        Reason.INVALID_SPEC,
                        "no Pod can be made from this spec, so existing Pods are left unchanged: "
                            + why)))
        .or(() ->
            cluster
                .result()
                .objection()
                .map(first ->
                    new Finding(
                        first.step() instanceof Step.UpdateCertificates
                            ? Reason.INVALID_CERTIFICATES
                            : Reason.REQUEST_REJECTED,
                        first.step().text() + ": " + first.why() + keptVolumes(first.step()))));
  }

  /// They may be what fills a quota.
  private String keptVolumes(Step rejected) {
    Set<String> kept = observed.leftovers().volumes().keySet();
    return rejected instanceof Step.CreateVolume && !kept.isEmpty()
        ? "; PersistentVolumeClaims %s are kept, and no member uses them"
            .formatted(String.join(", ", kept))
        : "";
  }

  private Optional<Finding> volumesOfAnother() {
    boolean undecided =
        switch (settings.desired().existingVolumes()) {
          // Members that still run are adopted without a decision.
          case WAIT ->
              !observed.existingVolumes().isEmpty() && !observed.leftovers().earlier().members();
          case ADOPT -> observed.leftovers().earlier().areSeveral();
          case IGNORE -> new Situation(settings.desired(), observed).hasVolumesWithoutRecord();
        };
    return ((undecided && observed.members().isEmpty())
                || RecoveryRequests.lostSuccessor(cluster.situation()).isPresent())
            && !cluster.clusterRecord().bootstrapped()
        ? Optional.of(new Finding(Reason.VOLUMES_EXIST, cluster.activity()))
        : Optional.empty();
  }

  private Optional<Finding> missingVolume() {
    return observed.members().stream()
        .filter(member ->
            cluster.situation().isNeverSeen()
                && member.record().volumeUid() == null
                && member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Absent _))
        .findFirst()
        .map(member ->
            new Finding(
                Reason.DATA_LOST,
                "StoreMember %s has come back without its PersistentVolumeClaim; bring that back too, or delete the StoreCluster and apply it with spec.bootstrap.restore"
                    .formatted(member.name())));
  }

  Optional<Finding> writesRejected() {
    return corruption().or(space::noSpace);
  }

  /// A Kvorum member that detects its own corruption exits, and its alarm does not block the
  /// others.
  private Optional<Finding> corruption() {
    boolean blocks =
        cluster.hasAlarm(StoreAlarm.Type.CORRUPT)
            && (settings.runsEtcd() || cluster.healthyVoters() == cluster.voters());
    return blocks
        ? lastingCorruption()
            .or(() -> Optional.of(corrupt(CorruptionRules.remediation(cluster.situation()))))
        : Optional.empty();
  }

  private Optional<Finding> lastingCorruption() {
    if (!cluster.hasAlarm(StoreAlarm.Type.CORRUPT)) {
      return Optional.empty();
    }
    boolean overdue =
        cluster.healthyVoters() == cluster.voters()
            && hasLasted(ConditionType.AVAILABLE, "True")
            && CorruptionRules.progress(cluster.situation()).isEmpty()
            && !CorruptionRules.isFenced(cluster.situation());
    return CorruptionRules.obstacle(cluster.situation())
        .or(() ->
            Optional.of(
                    "the operator cannot compare the voters; run etcdctl endpoint hashkv --cluster, replace those that differ from a majority, then run etcdctl alarm disarm")
                .filter(_ -> overdue))
        .map(StallDetector::corrupt);
  }

  private static Finding corrupt(String next) {
    return new Finding(Reason.CORRUPT, "the alarm CORRUPT blocks all writes: " + next);
  }

  /// Without an admin port the operator depends on a user, which root can take away.
  private Optional<Finding> lockedOut() {
    return Optional.ofNullable(cluster.result().accessDenied())
        .map(words ->
            new Finding(
                Reason.AUTHENTICATION_FAILED,
                "the operator cannot log in (%s), so it cannot add, replace or update members. Put root's password into a Secret, and name that in spec.auth.rootPasswordSecretRef"
                    .formatted(words)));
  }

  private Finding problem(Stall found) {
    return found
        .member()
        .map(member -> members.finding(member, found.reason()))
        .orElseGet(() -> new Finding(found.reason(), found.why()));
  }

  /// Reports a cluster that has had no quorum for too long, whatever the cause.
  private Optional<Finding> longWithoutQuorum() {
    boolean overdue =
        ConditionList.hasReason(
                cluster.previous().conditions(), ConditionType.STALLED, Reason.NO_PROGRESS)
            || (hasLasted(ConditionType.RECONCILING, "False")
                && hasLasted(ConditionType.AVAILABLE, "True")
                && !cluster.previous().hasQuorum());
    if (!overdue || cluster.hasQuorum() || settings.replicas() == 0 || isFillingVolume()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.NO_PROGRESS,
            "the cluster has had no quorum for more than %d minutes: %s"
                .formatted(
                    PROGRESS_LIMIT.toMinutes(),
                    members
                        .problems()
                        .findFirst()
                        .map(Finding::message)
                        .orElse(cluster.activity()))));
  }

  /// A Job may take long, and its failures are reported by the planner. The time limit then applies
  /// to the Pod of the restored member.
  private boolean isFillingVolume() {
    DataOrigin origin = cluster.clusterRecord().origin();
    Instant limit = observed.now().minus(PROGRESS_LIMIT);
    boolean restores =
        origin.restore() != null
            && !cluster.clusterRecord().bootstrapped()
            && observed.members().stream().allMatch(m -> cluster.details(m).since().isAfter(limit));
    return restores || origin.recovery() != null;
  }

  private boolean isOverdue(ObservedMember member, VolumeState.Present claim) {
    return claim.bytes() >= settings.desired().volumeBytes()
        && cluster.details(member).expandedAt().isBefore(observed.now().minus(PROGRESS_LIMIT));
  }

  Optional<Finding> expandingVolume() {
    return expandingVolume((_, _) -> true);
  }

  private Optional<Finding> expandingVolume(
      BiPredicate<ObservedMember, VolumeState.Present> counts) {
    return observed.members().stream()
        .filter(member ->
            member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
                && counts.test(member, claim)
                && claim.capacity() > 0
                && claim.capacity() < settings.desired().volumeBytes())
        .findFirst()
        .map(member ->
            new Finding(
                Reason.VOLUME_EXPANDING,
                "PersistentVolumeClaim %s has not been expanded yet; run %s to see why, and whether its Pod must be restarted"
                    .formatted(
                        member.name(), settings.naming().kubectl("describe pvc", member.name()))));
  }

  /// Whether the condition has had a status other than `good` for too long.
  private boolean hasLasted(ConditionType type, String good) {
    Condition condition = ConditionList.find(cluster.previous().conditions(), type).orElse(null);
    return condition != null
        && !good.equals(condition.getStatus())
        && condition.getLastTransitionTime() != null
        && observed
            .now()
            .isAfter(Instant.parse(condition.getLastTransitionTime()).plus(PROGRESS_LIMIT));
  }
}
