package io.kvorum.operator.plan;

import java.util.Optional;
import java.util.stream.Stream;

/// Holds a voter: its Pod runs with the volume and without the store, so that somebody can look at
/// the data. A held member is never replaced or removed.
public final class HoldRules {

  private HoldRules() {}

  /// Deletes the Pods that are held and should not be, or the reverse. [RepairRules] creates the
  /// right ones.
  static Stream<Step> restart(Situation s) {
    return s.observed().members().stream().flatMap(member -> restart(s, member).stream());
  }

  private static Optional<Step> restart(Situation s, ObservedMember member) {
    if (!(member.pod() instanceof PodState.Present pod) || pod.terminating()) {
      return Optional.empty();
    }
    if (member.isHeld()) {
      return s.wantsHeld(member)
          ? Optional.empty()
          : Optional.of(DataSafety.withoutPod(member, pod, "it is released"));
    }
    return s.wantsHeld(member) && obstacle(s, member).isEmpty()
        ? Optional.of(DataSafety.withoutPod(member, pod, "it is to be held"))
        : Optional.empty();
  }

  /// Why a member that the annotation names is not held.
  public static Optional<String> refusal(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    return observed.rescue().holds().stream()
        .sorted()
        .flatMap(name -> refusal(s, name).map(why -> name + " is not held: " + why).stream())
        .findFirst();
  }

  private static Optional<String> refusal(Situation s, String name) {
    ObservedMember member = s.member(name);
    if (s.desired().upstreamEtcd()) {
      return Optional.of("upstream etcd's image has no command for it");
    }
    if (member == null || !s.wantsHeld(member)) {
      return Optional.of("the cluster has no such voter");
    }
    return member.isHeld() ? Optional.empty() : obstacle(s, member);
  }

  /// The other members that are to be held do not count, because they may still respond while their
  /// Pods end. The same goes for a member that an operation restarts or removes.
  private static Optional<String> obstacle(Situation s, ObservedMember member) {
    if (DataSafety.losesVolumeWithPod(member)) {
      return Optional.of("its volume would be deleted with its Pod");
    }
    if (!member.isReady() && !member.seesLeader()) {
      return Optional.empty();
    }
    if (!s.observed().refused().pod().isEmpty()) {
      return Optional.of("its next Pod would be refused");
    }
    long others =
        s.voters().stream()
            .filter(voter ->
                voter.healthy()
                    && !s.observed().rescue().holds().contains(voter.name())
                    && !s.operationIs(ClusterRecord.Kind.UPDATE_MEMBER, voter.name())
                    && !s.operationIs(ClusterRecord.Kind.REMOVE_MEMBER, voter.name()))
            .count();
    return s.listKnown() && others >= Situation.quorum(s.voters().size())
        ? Optional.empty()
        : Optional.of("the cluster would have no quorum without it");
  }
}
