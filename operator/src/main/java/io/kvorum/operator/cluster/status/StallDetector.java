package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.CorruptionRules;
import io.kvorum.operator.members.MoveRules;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.recovery.RestoreRules;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Finds a cluster's obstacles. `ConditionList` decides whether they stall it.
final class StallDetector {

  /// The operator remembers these from its attempts, and a pass that makes a step tries no other.
  private static final Set<Reason> OF_ATTEMPTS =
      Set.of(Reason.REQUEST_REJECTED, Reason.INVALID_SECRET);

  /// A learner that does not start is given up, and the next one may meet the same obstacle.
  private static final Set<Reason> OF_NEW_MEMBERS =
      Set.of(Reason.REQUEST_REJECTED, Reason.UNSCHEDULABLE, Reason.CANNOT_START);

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

  /// What is wrong: first what is permanent, and then in the order of its weight.
  List<Obstacle> problems() {
    return Stream.of(
            StandbyHealthRules.splitBrain(cluster.situation()).map(Obstacle::of),
            space.quotaTooSmall().map(Obstacle::of),
            certificateFault(),
            rejectedPod(),
            rejectedStep(),
            volumesOfAnother().map(Obstacle::of),
            missingVolume().map(Obstacle::of),
            lastingCorruption().map(Obstacle::of),
            space.stall().map(Obstacle::of),
            lockedOut().map(Obstacle::of),
            Stall.of(settings.desired(), observed).map(this::problem),
            members.blockedContainer().map(Obstacle::of),
            cluster
                .unfinished()
                .filter(found ->
                    !Set.of(Reason.PROGRESSING, Reason.CATCHING_UP).contains(found.reason()))
                .map(Obstacle::of))
        .flatMap(Optional::stream)
        .sorted(Comparator.comparing(each -> !each.isPermanent()))
        .toList();
  }

  /// What is part of any start or edit, and is wrong only if it lasts.
  List<Obstacle> delays() {
    return Stream.of(
            awaitedCertificate(),
            withoutQuorum(),
            awaitedNode(),
            expandingVolume(settings.desired().volumeBytes()))
        .flatMap(Optional::stream)
        .map(Obstacle::of)
        .toList();
  }

  /// Whether this pass cannot tell if the cause of the last status has ended.
  boolean isBetweenAttempts(List<Obstacle> found) {
    return ConditionList.ifTrue(cluster.previous().conditions(), ConditionType.WAITING)
        .map(Finding::reason)
        .filter(cause ->
            found.stream()
                .noneMatch(each -> each.isPermanent() || each.finding().reason() == cause))
        .filter(cause ->
            (OF_ATTEMPTS.contains(cause) && cluster.result().madeStep())
                || (OF_NEW_MEMBERS.contains(cause) && found.isEmpty() && lacksNewMember()))
        .isPresent();
  }

  private boolean lacksNewMember() {
    Situation s = cluster.situation();
    return s.hasQuorum() && s.lacksVoter() && !s.hasLearnerUnderWay();
  }

  /// Another controller may still deliver a Secret. But members cannot go back to plaintext.
  private Optional<Obstacle> certificateFault() {
    return Optional.ofNullable(observed.certificates().fault())
        .map(fault ->
            new Obstacle(
                new Finding(Reason.INVALID_CERTIFICATES, fault),
                !settings.encrypts(Plane.PEER)
                    && cluster.situation().schemeInUse() == Scheme.HTTPS));
  }

  private Optional<Obstacle> rejectedPod() {
    return Optional.ofNullable(observed.rejected().pod())
        .filter(_ -> observed.certificates().usable())
        .map(why ->
            Obstacle.of(
                new Finding(
                    why.reason(),
                    (why.reason() == Reason.INVALID_SPEC
                            ? "no Pod can be made from this spec"
                            : "Kubernetes rejects new Pods for now")
                        + ", so existing Pods are left unchanged: "
                        + why.message())));
  }

  private Optional<Obstacle> rejectedStep() {
    return cluster
        .result()
        .objection()
        .map(first ->
            new Obstacle(
                new Finding(
                    Reason.REQUEST_REJECTED,
                    "the step %s (%s) is blocked: %s%s"
                        .formatted(
                            first.step().title(),
                            first.step().reason(),
                            first.why(),
                            keptVolumes(first.step()))),
                isPermanentlyRejected(first.step())));
  }

  private boolean isPermanentlyRejected(Step step) {
    ObservedState.Rejection earlier = observed.rejected().steps().get(step.identity());
    return earlier != null
        ? earlier.isPermanent()
        : cluster.result().outcome() instanceof StepOutcome.Rejected now
            && now.isPermanent()
            && step.equals(cluster.result().step());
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
          case ADOPT ->
              observed.leftovers().earlier().areSeveral()
                  || observed.hasOnlyOtherData()
                  || RestoreRules.objectionToAdoption(cluster.situation()).isPresent();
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
            && isLongUnavailable()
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

  private Obstacle problem(Stall found) {
    return new Obstacle(
        found
            .member()
            .map(member -> members.finding(member, found.reason()))
            .orElseGet(() -> new Finding(found.reason(), found.why())),
        found.isPermanent());
  }

  private Optional<Finding> awaitedCertificate() {
    Naming naming = settings.naming();
    return observed.certificates().planes().stream()
        .filter(each -> each.source() == CertificateState.Source.BEING_ISSUED)
        .findFirst()
        .map(each ->
            new Finding(
                Reason.INVALID_CERTIFICATES,
                each.plane()
                    .about(
                        "cert-manager has not issued the certificate yet; see "
                            + naming.kubectl(
                                "describe certificates.cert-manager.io",
                                each.plane().ofCertManager(naming)))));
  }

  /// Reports a cluster that has no quorum, whatever the cause.
  private Optional<Finding> withoutQuorum() {
    if (cluster.hasQuorum()
        || settings.replicas() == 0
        || settings.spec().paused()
        || isFillingVolume()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.NO_PROGRESS,
            "the cluster has no quorum: "
                + members.problems().findFirst().map(Finding::message).orElse(cluster.activity())));
  }

  /// Reports a rollout that has only members on closed nodes left, and no successor for them.
  private Optional<Finding> awaitedNode() {
    Situation s = cluster.situation();
    List<ListedMember> behind = RolloutRules.behind(s);
    boolean waits =
        !settings.spec().paused()
            && s.mayRollOut()
            && s.ownVoters().size() == s.size()
            && s.healthyVoters() == s.voters().size()
            && !s.hasLearnerUnderWay()
            && MoveRules.due(s).allMatch(next -> next.motive().isOptional())
            && behind.stream().allMatch(listed -> RolloutRules.mustMove(s, listed));
    return behind.stream()
        .flatMap(listed -> Stream.ofNullable(listed.member()))
        .filter(member -> waits && s.isOnClosedNode(member))
        .findFirst()
        .map(member ->
            new Finding(
                Reason.NODE_CORDONED,
                "%s is not restarted while its node %s is %s; make that node take Pods again, or run %s"
                    .formatted(
                        member.name(),
                        member.node(),
                        s.whyClosed(member),
                        s.naming().kubectl("kvorum replace", member.name()))));
  }

  /// A Job may take long, and its failures are reported by the planner.
  private boolean isFillingVolume() {
    DataOrigin origin = cluster.clusterRecord().origin();
    boolean restores =
        origin.restore() != null
            && !cluster.clusterRecord().bootstrapped()
            && observed.members().stream().allMatch(m -> m.pod() instanceof PodState.Absent);
    return restores || origin.recovery() != null;
  }

  /// A volume that is smaller than the spec says, although its claim asks for at least this much.
  Optional<Finding> expandingVolume(long requestedBytes) {
    return observed.members().stream()
        .filter(member ->
            member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
                && claim.bytes() >= requestedBytes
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

  private boolean isLongUnavailable() {
    return ConditionList.find(cluster.previous().conditions(), ConditionType.AVAILABLE)
        .filter(available -> !"True".equals(available.getStatus()))
        .map(Condition::getLastTransitionTime)
        .filter(since -> Obstacle.hasLasted(Instant.parse(since), observed.now()))
        .isPresent();
  }
}
