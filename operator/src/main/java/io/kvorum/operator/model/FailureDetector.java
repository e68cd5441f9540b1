package io.kvorum.operator.model;

import io.kvorum.operator.model.PodState.NodeState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Decides whether an unhealthy member is recovering, has failed, or has lost its data.
/// [MembershipRules#replaceFailed] then decides when to replace it.
///
/// The messages contain no counters or times, because each change of a message costs a write to the
/// StoreMember.
public final class FailureDetector {

  /// The exit code of a member that has already joined and finds its data directory empty.
  public static final int EXIT_IDENTITY_LOST = 64;

  /// The exit codes of a member whose log or state is damaged, or differs from that of the others.
  private static final Set<Integer> EXIT_DAMAGED = Set.of(66, 67);

  /// The exit code of a member that cannot load a library. A new volume would not help.
  private static final int EXIT_BROKEN_INSTALLATION = 69;

  /// The exit code of a member whose data or cluster needs a newer version. Nothing is damaged.
  private static final int EXIT_TOO_OLD = 68;

  private final DesiredState desired;

  /// The Pod templates of the members that respond. They are known to work.
  private final List<String> provenTemplates;

  private final Predicate<ObservedMember> suspended;

  public FailureDetector(
      DesiredState desired, List<ObservedMember> members, Predicate<ObservedMember> suspended) {
    this.desired = desired;
    this.suspended = suspended;
    this.provenTemplates =
        members.stream()
            .filter(ObservedMember::answers)
            .flatMap(member ->
                member.pod() instanceof PodState.Present pod
                    ? Stream.of(pod.template())
                    : Stream.empty())
            .toList();
  }

  public MemberDiagnosis of(ObservedMember member) {
    if (suspended.test(member)) {
      return new MemberDiagnosis.NeverReplaced(
          "it is suspended, and is not replaced until it is resumed");
    }
    return switch (member.health()) {
      case MemberHealth.WrongCluster(var id) when runs(member) ->
          new MemberDiagnosis.DataGone("it reports a different cluster ID: " + id);
      case MemberHealth.WrongCluster _ -> ofSilent(member);
      case MemberHealth.Up up when isAnother(member, up) ->
          new MemberDiagnosis.Recovering("another member responds at its address");
      case MemberHealth.Up up ->
          new MemberDiagnosis.Recovering(
              up.leaderId().isEmpty()
                  ? "it has no leader"
                  : "it has not applied its promotion to voter yet");
      case MemberHealth.Silent _ -> ofSilent(member);
    };
  }

  /// The IP address of a Pod that is not running may now belong to another Pod.
  private static boolean runs(ObservedMember member) {
    return member.isReady()
        && member.pod() instanceof PodState.Present pod
        && pod.node() == NodeState.READY;
  }

  private static boolean isAnother(ObservedMember member, MemberHealth.Up up) {
    String id = member.record().memberId();
    return id != null && !id.equals(up.memberId());
  }

  private MemberDiagnosis ofSilent(ObservedMember member) {
    Optional<String> dataGone = dataGone(member);
    if (dataGone.isPresent()) {
      return new MemberDiagnosis.DataGone(dataGone.get());
    }
    return switch (member.pod()) {
      case PodState.Absent() -> new MemberDiagnosis.Recovering("its Pod is missing");
      case PodState.Present pod -> ofSilentPod(pod);
    };
  }

  /// Why the member's data is gone; empty if it may still exist.
  public static Optional<String> dataGone(ObservedMember member) {
    if (member.pod() instanceof PodState.Present pod
        && pod.exitCode().orElse(0) == EXIT_IDENTITY_LOST) {
      return Optional.of("its data directory is empty");
    }
    boolean mayLackVolume =
        !DataSafety.isForeign(member)
            && member.record().volumeUid() == null
            && !member.record().phase().votes();
    if (mayLackVolume) {
      return Optional.empty();
    }
    return switch (member.volume()) {
      case ReadResult.Unknown<VolumeState> _ -> Optional.empty();
      case ReadResult.Known<VolumeState>(VolumeState.Absent()) ->
          Optional.of("its PersistentVolumeClaim no longer exists");
      case ReadResult.Known<VolumeState>(VolumeState.Foreign()) ->
          Optional.of("an unrelated PersistentVolumeClaim has its name");
      case ReadResult.Known<VolumeState>(VolumeState.Present volume) -> dataGone(member, volume);
    };
  }

  private static Optional<String> dataGone(ObservedMember member, VolumeState.Present volume) {
    String known = member.record().volumeUid();
    if (known != null && !volume.uid().equals(known)) {
      return Optional.of("its PersistentVolumeClaim was deleted and recreated");
    }
    if (volume.lost()) {
      return Optional.of("its PersistentVolumeClaim has lost its PersistentVolume");
    }
    return volume.terminating() && !DataSafety.pinsVolume(member.pod())
        ? Optional.of("its volume is being deleted")
        : Optional.empty();
  }

  private MemberDiagnosis ofSilentPod(PodState.Present pod) {
    if (pod.node() == NodeState.NOT_READY || pod.node() == NodeState.GONE) {
      return nodeLost(pod.node() == NodeState.GONE ? "its node is gone" : "its node is not ready");
    }
    return switch (pod.trouble()) {
      case UNSCHEDULABLE -> nodeLost("its Pod cannot be scheduled");
      case IMAGE -> new MemberDiagnosis.NeedsUser("its image cannot be pulled");
      case CONFIGURATION -> new MemberDiagnosis.NeedsUser("its container cannot be created");
      case OUT_OF_MEMORY -> new MemberDiagnosis.NeedsUser("it ran out of memory");
      case EVICTED -> new MemberDiagnosis.NeverReplaced("its Pod was evicted");
      case STUCK -> ofStuck(pod);
      case NONE -> ofTroubleFree(pod);
    };
  }

  /// Without permission to read Nodes, a stuck Pod is the only sign of a lost node.
  private MemberDiagnosis ofStuck(PodState.Present pod) {
    String why = pod.terminating() ? "its Pod is stuck terminating" : "its Pod is stuck starting";
    return pod.node() == NodeState.UNKNOWN
        ? nodeLost(why + " (its node may be lost)")
        : new MemberDiagnosis.Failed(why);
  }

  private MemberDiagnosis nodeLost(String why) {
    return desired.failurePolicy().replaceWhenNodeLost()
        ? new MemberDiagnosis.Failed(why)
        : new MemberDiagnosis.NeedsUser(
            why + "; it is not replaced because spec.failurePolicy.nodeLost is Wait");
  }

  private MemberDiagnosis ofTroubleFree(PodState.Present pod) {
    if (pod.terminating()) {
      return new MemberDiagnosis.Recovering("its Pod is terminating");
    }
    if (pod.ready()) {
      return new MemberDiagnosis.NeverReplaced(
          "its Pod is ready, but the operator cannot reach it");
    }
    if (pod.exitCode().orElse(0) == EXIT_BROKEN_INSTALLATION) {
      return new MemberDiagnosis.NeedsUser("its image is missing a library; its log says which");
    }
    if (pod.exitCode().orElse(0) == EXIT_TOO_OLD) {
      return new MemberDiagnosis.NeedsUser(
          "its version is too old for this cluster; set spec.version back to the newer version");
    }
    // A different version may mistake intact data for damaged.
    if (EXIT_DAMAGED.contains(pod.exitCode().orElse(0))
        && provenTemplates.contains(pod.template())) {
      return new MemberDiagnosis.Failed("its data is damaged");
    }
    if (pod.restarts() < desired.failurePolicy().crashLoopRestarts()) {
      return new MemberDiagnosis.Recovering("it is starting");
    }
    String why = "it is crash-looping";
    return provenTemplates.contains(pod.template())
        ? new MemberDiagnosis.Failed(why)
        : new MemberDiagnosis.NeedsUser(
            why + " with settings that no healthy member uses; revert the last spec change");
  }
}
