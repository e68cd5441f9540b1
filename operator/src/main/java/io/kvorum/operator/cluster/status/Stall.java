package io.kvorum.operator.cluster.status;

import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MixedStores;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Remediation;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.recovery.ComparisonRules;
import io.kvorum.operator.recovery.LateRestoreRules;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.recovery.RestoreRules;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// An [Obstacle] that the planner sees, so it cannot go on.
///
/// @param why what is wrong and how to fix it
/// @param member the affected member; empty if it is the whole cluster
public record Stall(
    Reason reason, String why, Optional<ObservedMember> member, boolean isPermanent) {

  /// What a Pod's settings cause. An outdated Pod is no evidence against the spec, which may be the
  /// fix.
  private static final Set<Reason> OF_SETTINGS =
      Set.of(Reason.INVALID_SPEC, Reason.OUT_OF_MEMORY, Reason.RESTARTING);

  private Stall(Reason reason, String why, Optional<ObservedMember> member) {
    this(reason, why, member, Obstacle.isPermanent(reason));
  }

  /// The most serious stall, if there is any.
  public static Optional<Stall> of(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    Optional<Finding> lostRecord = RecoveryRequests.lostRecord(s);
    if (lostRecord.isPresent()) {
      return lostRecord.map(Stall::of);
    }
    RecoveryRecord recovery = s.origin().recovery();
    if (recovery != null) {
      return RecoveryRequests.advice(s, recovery)
          .map(why -> new Stall(Reason.RECOVERY_BLOCKED, why, Optional.empty()));
    }
    return s.hibernates()
        ? Optional.empty()
        : Stream.of(
                RestoreRules.stall(s).map(Stall::of).stream(),
                LateRestoreRules.stall(s).map(Stall::of).stream(),
                ComparisonRules.stall(s).map(Stall::of).stream(),
                mixedStores(s).stream(),
                nothingLeft(s).stream(),
                lostInSwitch(s).stream(),
                dataLost(s).stream(),
                ofMembers(s),
                ofForeignMembers(s).stream(),
                volumeTooSmall(s).stream())
            .flatMap(each -> each)
            .min(Comparator.comparing(each -> !each.isPermanent()));
  }

  private static Stall of(Obstacle obstacle) {
    Finding finding = obstacle.finding();
    return new Stall(finding.reason(), finding.message(), Optional.empty(), obstacle.isPermanent());
  }

  private static Stall of(Finding finding) {
    return new Stall(finding.reason(), finding.message(), Optional.empty());
  }

  private static Optional<Stall> mixedStores(Situation s) {
    return MixedStores.describe(s.observed())
        .or(() -> MixedStores.overdue(s))
        .map(stores ->
            new Stall(
                Reason.AMBIGUOUS_CLUSTER,
                stores
                    + "; set spec.paused, delete the StoreMembers and Pods that you do not want, remove the label kvorum.io/cluster from their claims, and unset spec.paused",
                Optional.empty()));
  }

  /// The operator never forms a second cluster in place of one that has lost everything.
  private static Optional<Stall> nothingLeft(Situation s) {
    if (!s.clusterRecord().bootstrapped()
        || !s.observed().members().isEmpty()
        || !s.observed().leftovers().volumes().isEmpty()
        || s.listKnown()) {
      return Optional.empty();
    }
    String unlabelled =
        Stream.concat(
                s.observed().recovery().unexplainedVolumes().stream(),
                s.observed().existingVolumes().stream())
            .collect(Collectors.joining(", "));
    return Optional.of(
        of(
            unlabelled.isEmpty()
                ? new Finding(
                    Reason.DATA_LOST,
                    "the cluster has no member and no volume left; restore a backup into a new cluster")
                : new Finding(
                    Reason.VOLUMES_EXIST,
                    "the cluster has no member left, and PersistentVolumeClaims %s lack its labels; if they are its own, copy kvorum.io/cluster and kvorum.io/cluster-uid from its StoreState, or else restore a backup into a new cluster"
                        .formatted(unlabelled))));
  }

  private static Optional<Stall> lostInSwitch(Situation s) {
    return Optional.ofNullable(s.origin().lastRecovery())
        .filter(last ->
            !s.listKnown()
                && Optional.ofNullable(s.member(last.member()))
                    .filter(first ->
                        first.record().volumeUid() == null
                            && first.volume()
                                instanceof ReadResult.Known<VolumeState>(VolumeState.Absent _))
                    .isPresent()
                && s.observed().members().size() == 1)
        .map(last ->
            new Stall(
                Reason.DATA_LOST,
                "the cluster has no data, because PersistentVolumeClaim %s was deleted while it took the place of the old volumes; create a StoreOperation of type Restore, from a backup or with claimName: %s"
                    .formatted(last.member(), last.survivor().isEmpty() ? "NAME" : last.survivor()),
                Optional.empty()));
  }

  private static Optional<Stall> dataLost(Situation s) {
    List<ObservedMember> voters =
        s.observed().members().stream().filter(m -> m.record().phase().votes()).toList();
    List<ObservedMember> lost =
        voters.stream().filter(m -> s.remediation(m).diagnosis().dataIsLost()).toList();
    if (s.listKnown()
        || lost.isEmpty()
        || voters.size() - lost.size() >= Situation.quorum(voters.size())) {
      return Optional.empty();
    }
    List<ObservedMember> left = voters.stream().filter(m -> !lost.contains(m)).toList();
    String why =
        "the data of %s is lost, and too few copies remain for a quorum; %s"
            .formatted(
                names(lost),
                left.isEmpty()
                    ? "restore a backup into a new cluster"
                    : "keep the volume of %s, and run kubectl kvorum recover %s -n %s to choose between it and a backup"
                        .formatted(names(left), s.naming().cluster(), s.naming().namespace()));
    return Optional.of(new Stall(Reason.DATA_LOST, why, Optional.empty()));
  }

  private static String names(List<ObservedMember> members) {
    return members.stream().map(ObservedMember::name).collect(Collectors.joining(", "));
  }

  private static Stream<Stall> ofMembers(Situation s) {
    return s.observed().members().stream()
        .filter(m ->
            (!m.seesLeader() || m.isDegraded() || s.canary().isUnready(m))
                && m.record().phase() != MemberPhase.REMOVED)
        .filter(m -> m.seed() || m.record().memberId() != null || s.isCheckingPlacement(m))
        .filter(m -> Stream.ofNullable(s.listingOf(m)).noneMatch(s::isToBeReplaced))
        .map(s::remediation)
        .filter(Remediation::needsOwner)
        .map(remediation ->
            new Stall(
                remediation.diagnosis().reason(),
                remediation.diagnosis().why() + "; " + remediation.next(),
                Optional.of(remediation.member()),
                isPermanent(s, remediation.member(), remediation.diagnosis().reason())));
  }

  private static boolean isPermanent(Situation s, ObservedMember member, Reason reason) {
    return Obstacle.isPermanent(reason)
        && !(OF_SETTINGS.contains(reason)
            && member.pod() instanceof PodState.Present pod
            && s.isOutdated(member, pod));
  }

  private static Optional<Stall> volumeTooSmall(Situation s) {
    return s.dataFits()
            || s.observed().members().stream().noneMatch(ObservedMember::hasOutdatedVolume)
        ? Optional.empty()
        : Optional.of(
            new Stall(
                Reason.INVALID_SPEC,
                "the data would fill more than a third of a volume of spec.storage.size, so the members keep their volumes; raise the size, or delete data",
                Optional.empty()));
  }

  /// Checks the members that the operator did not add. Such a voter blocks every change while it is
  /// down, and such a learner blocks every new member.
  private static Optional<Stall> ofForeignMembers(Situation s) {
    return s.listedMembers().stream()
        .filter(listed -> listed.member() == null)
        .filter(listed -> s.naming().serialOfPeerUrl(listed.entry().peerUrl()).isEmpty())
        .filter(listed -> listed.entry().learner() ? s.lacksVoter() : !listed.healthy())
        .findFirst()
        .map(listed ->
            new Stall(
                Reason.FOREIGN_MEMBER,
                ("member %s was not added by the operator and %s; to remove it, run etcdctl"
                        + " member remove %s")
                    .formatted(
                        listed.name(),
                        listed.entry().learner() ? "is still a learner" : "is not responding",
                        listed.entry().id()),
                Optional.empty()));
  }
}
