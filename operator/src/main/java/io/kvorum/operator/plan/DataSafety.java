package io.kvorum.operator.plan;

import java.util.Optional;

/// Who has the data, and so which copy of it may go.
///
/// Every step that takes a volume, or a Pod whose volume would go with it, passes `objection`: a
/// copy goes only while a quorum of other members is known, now, to hold the data.
public final class DataSafety {

  private DataSafety() {}

  /// Why the step must not be taken; empty when no copy goes with it or enough others are there.
  static Optional<String> objection(Situation s, Step step) {
    return step.copyTaken()
        .filter(member -> !othersHoldTheData(s, member) && mayHoldData(s, member))
        .map(member ->
            ("cannot delete the volume of %s until a quorum of other members is known to" + " have the data")
                .formatted(member));
  }

  private static boolean othersHoldTheData(Situation s, String member) {
    long others =
        s.voters().stream().filter(listed -> listed.healthy() && !listed.name().equals(member)).count();
    return s.listKnown() && others >= Situation.quorum(s.voters().size());
  }

  /// Before the cluster is formed nobody has written anything; a first member that has run may have
  /// formed it while nobody looked.
  private static boolean mayHoldData(Situation s, String member) {
    return s.clusterRecord().bootstrapped()
        || s.wasFormedBefore()
        || s.observed().members().stream()
            .anyMatch(m -> m.name().equals(member) && (m.answers() || hasRun(m)));
  }

  private static boolean hasRun(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.phase() == PodState.Phase.RUNNING;
  }

  /// The step that takes a member's Pod. Its volume goes with it once the claim is deleted; what is
  /// unknown counts as deleted.
  static Step.DeletePod withoutPod(ObservedMember member, PodState.Present pod, String reason) {
    boolean volumeGoes =
        switch (member.volume()) {
          case ReadResult.Unknown<VolumeState> _ -> true;
          case ReadResult.Known<VolumeState>(VolumeState claim) -> goesWithPod(member, claim);
        };
    return new Step.DeletePod(member.name(), pod.uid(), volumeGoes, reason);
  }

  /// Whether the claim that the member's data came to lie under is being deleted, or is gone: who
  /// takes its finalizers away is rid of the claim at once, and the Pod runs on with the volume.
  private static boolean goesWithPod(ObservedMember member, VolumeState claim) {
    String known = member.record().volumeUid();
    if (claim instanceof VolumeState.Present there
        && (there.terminating() || known == null || known.equals(there.uid()))) {
      return there.terminating();
    }
    return member.pod() instanceof PodState.Present pod && pod.phase() == PodState.Phase.RUNNING;
  }

  /// Whether the name of the member's volume is taken by somebody else's.
  static boolean isForeign(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Foreign _);
  }

  /// Whether the volume the member is known by is there for a Pod.
  public static boolean dataIsThere(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && !volume.terminating()
        && !volume.lost()
        && volume.uid().equals(member.record().volumeUid());
  }

  /// Whether a member that does not answer can't come back as who it was.
  public static boolean hasLostData(ObservedMember member) {
    return !FailureDetector.dataGone(member).isEmpty();
  }

  /// Whether a member's volume lives only as long as its Pod.
  public static boolean losesVolumeWithPod(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState claim)
        && goesWithPod(member, claim)
        && isHeld(member.pod());
  }

  /// Kubernetes keeps a volume that is being deleted while a Pod on a node uses it.
  static boolean isHeld(PodState state) {
    return state instanceof PodState.Present pod
        && !pod.terminating()
        && pod.node() != PodState.NodeState.UNBOUND;
  }
}
