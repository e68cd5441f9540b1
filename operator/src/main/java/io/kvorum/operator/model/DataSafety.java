package io.kvorum.operator.model;

import io.kvorum.crds.RemovalCause;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides whether a copy of the data may be deleted.
///
/// Every step that deletes a volume, or a Pod whose volume would be deleted with it, goes through
/// `objection`. It is allowed only while a quorum of other members is known to have the data.
public final class DataSafety {

  private static final int EXIT_OTHER_DATA = 65;

  private DataSafety() {}

  /// Why the step is unsafe. Empty if it deletes no copy of the data, or if enough other copies
  /// exist.
  public static Optional<String> objection(Situation s, Step step) {
    if (step instanceof Step.RedirectClients redirect) {
      return damageToSource(s, redirect);
    }
    return step.deletedCopy()
        .filter(member -> !isPartOfRecovery(s, step))
        .filter(member -> !othersHoldTheData(s, member) && mayHoldData(s, member))
        .map(member ->
            ("cannot delete the volume of %s until a quorum of other members is known to"
                    + " have the data")
                .formatted(member));
  }

  /// Why a redirect would damage the source, whose StatefulSet may have been edited meanwhile.
  private static Optional<String> damageToSource(Situation s, Step.RedirectClients step) {
    return s.standby().cutOvers().stream()
        .flatMap(each ->
            each.source() instanceof ReadResult.Known<ObservedStandby.Source>(var source)
                    && step.equals(source.redirect())
                ? source.preflight().damage().stream()
                : Stream.empty())
        .findFirst();
  }

  /// Whether the step is on the recovery's own member. A recovery may discard the copy that it
  /// made.
  private static boolean isPartOfRecovery(Situation s, Step step) {
    RecoveryRecord recovery = s.origin().recovery();
    return recovery != null && step.member().equals(recovery.member());
  }

  private static boolean othersHoldTheData(Situation s, String member) {
    long others =
        s.voters().stream()
            .filter(listed -> listed.healthy() && !listed.name().equals(member))
            .count();
    return s.listKnown() && others >= Situation.quorum(s.voters().size());
  }

  /// Whether the member may have data. Before the bootstrap that is only a first member that has
  /// run, because it may have bootstrapped the cluster since the last observation.
  private static boolean mayHoldData(Situation s, String member) {
    return s.clusterRecord().bootstrapped()
        || s.wasFormedBefore()
        || s.observed().members().stream()
            .anyMatch(m -> m.name().equals(member) && (m.answers() || hasRun(m)));
  }

  private static boolean hasRun(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.phase() == PodState.Phase.RUNNING;
  }

  /// The step that deletes a member's Pod. If the claim is deleted or unknown, the volume counts as
  /// deleted with the Pod.
  public static Step.DeletePod withoutPod(
      ObservedMember member, PodState.Present pod, String reason) {
    boolean volumeGoes =
        switch (member.volume()) {
          case ReadResult.Unknown<VolumeState> _ -> true;
          case ReadResult.Known<VolumeState>(VolumeState claim) -> isDeletedWithPod(member, claim);
        };
    return new Step.DeletePod(member.name(), pod.uid(), volumeGoes, reason);
  }

  /// Whether the claim with the member's data is terminating or gone. Removing a claim's finalizers
  /// deletes it at once, while the Pod keeps running on the volume.
  private static boolean isDeletedWithPod(ObservedMember member, VolumeState claim) {
    String known = member.record().volumeUid();
    if (claim instanceof VolumeState.Present there
        && (there.terminating() || known == null || known.equals(there.uid()))) {
      return there.terminating();
    }
    return member.pod() instanceof PodState.Present pod && pod.phase() == PodState.Phase.RUNNING;
  }

  /// Whether the volume of an unlisted member may hold writes that the store lacks. The member list
  /// does not tell, because it may be that of another store, or of an old copy of this one. So the
  /// operator must have removed the member itself, or have created a volume that never joined. A
  /// volume that it found may have failed because of what it holds. One that is known to hold other
  /// data is never given up, because it may be the only copy.
  public static boolean mayHoldOtherWrites(Situation s, ObservedMember member) {
    if (!(member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume))
        || volume.terminating()) {
      return false;
    }
    if (holdsOtherData(s, member)) {
      return true;
    }
    String recorded = member.record().volumeUid();
    if (recorded != null && !recorded.equals(volume.uid())) {
      return true;
    }
    if (member.record().memberId() == null) {
      return member.seed() || volume.found();
    }
    RemovalCause cause = member.record().removalCause();
    return cause == null || (volume.found() && cause != RemovalCause.SCALE_DOWN);
  }

  /// Whether the member has exited because its volume holds other data than the majority's, and has
  /// not followed the leader of a quorum since. The exit code goes with the Pod, so it is recorded.
  public static boolean holdsOtherData(Situation s, ObservedMember member) {
    boolean hasExited =
        !s.desired().runsEtcd()
            && !member.isReady()
            && member.pod() instanceof PodState.Present pod
            && pod.exitCode().orElse(0) == EXIT_OTHER_DATA;
    if (!hasExited
        && !member.record().otherData()
        && !s.observed().leftovers().otherData().contains(member.name())) {
      return false;
    }
    ListedMember listed = s.listingOf(member);
    return listed == null || !s.followsQuorum(listed);
  }

  /// Whether an unrelated claim has the member's name.
  public static boolean isForeign(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Foreign _);
  }

  /// Whether the member's recorded volume exists and can be mounted.
  public static boolean hasData(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && !volume.terminating()
        && !volume.lost()
        && volume.uid().equals(member.record().volumeUid());
  }

  /// Whether an unresponsive member has lost its data, and with it its identity.
  public static boolean hasLostData(ObservedMember member) {
    return FailureDetector.dataGone(member).isPresent();
  }

  /// Whether deleting the member's Pod would also delete its volume.
  public static boolean losesVolumeWithPod(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState claim)
        && isDeletedWithPod(member, claim)
        && pinsVolume(member.pod());
  }

  /// Whether the Pod is on a node and stays, so that Kubernetes keeps even a deleted volume.
  public static boolean pinsVolume(PodState state) {
    return state instanceof PodState.Present pod
        && !pod.terminating()
        && pod.node() != PodState.NodeState.UNBOUND;
  }
}
