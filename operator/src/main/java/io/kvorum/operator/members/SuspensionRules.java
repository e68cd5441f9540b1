package io.kvorum.operator.members;

import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.util.Optional;
import java.util.stream.Stream;

/// Suspends a voter: its Pod runs with the volume and without the store, so that somebody can look
/// at the data. A suspended member is never replaced or removed.
public final class SuspensionRules {

  private SuspensionRules() {}

  /// Deletes the Pods that are suspended and should not be, or the reverse. [RepairRules] creates
  /// the right ones.
  public static Stream<Step> restart(Situation s) {
    return s.observed().members().stream().flatMap(member -> restart(s, member).stream());
  }

  private static Optional<Step> restart(Situation s, ObservedMember member) {
    if (!(member.pod() instanceof PodState.Present pod) || pod.terminating()) {
      return Optional.empty();
    }
    if (member.isSuspended()) {
      return s.wantsSuspended(member) || s.isCheckingPlacement(member)
          ? Optional.empty()
          : Optional.of(
              DataSafety.withoutPod(
                  member,
                  pod,
                  member.record().phase().votes()
                      ? "it is resumed"
                      : "it has joined, so its next Pod runs the store"));
    }
    return s.wantsSuspended(member) && obstacle(s, member).isEmpty()
        ? Optional.of(DataSafety.withoutPod(member, pod, "it is to be suspended"))
        : Optional.empty();
  }

  /// Why a member that the spec names is not suspended.
  public static Optional<String> rejection(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    return desired.suspendedMembers().stream()
        .sorted()
        .flatMap(name -> rejection(s, name).map(why -> name + " is not suspended: " + why).stream())
        .findFirst();
  }

  private static Optional<String> rejection(Situation s, String name) {
    ObservedMember member = s.member(name);
    if (s.desired().runsEtcd()) {
      return Optional.of("upstream etcd's image has no command for it");
    }
    if (member == null || !s.wantsSuspended(member)) {
      return Optional.of("the cluster has no such voter");
    }
    return member.isSuspended() ? Optional.empty() : obstacle(s, member);
  }

  /// Why the member cannot be suspended now. For the quorum, voters that are being suspended,
  /// restarted or removed do not count: they may still respond while their Pods end.
  private static Optional<String> obstacle(Situation s, ObservedMember member) {
    if (DataSafety.losesVolumeWithPod(member)) {
      return Optional.of("its volume would be deleted with its Pod");
    }
    if (!member.isReady() && !member.seesLeader()) {
      return Optional.empty();
    }
    if (!s.observed().rejected().acceptsPod()) {
      return Optional.of("its next Pod would be rejected");
    }
    long others =
        s.voters().stream()
            .filter(voter ->
                voter.healthy()
                    && !s.desired().suspendedMembers().contains(voter.name())
                    && !s.runs(new Change.Restart(voter.name()))
                    && !s.isBeingRemoved(voter.name()))
            .count();
    return s.listKnown() && others >= Situation.quorum(s.voters().size())
        ? Optional.empty()
        : Optional.of("the cluster would have no quorum without it");
  }
}
