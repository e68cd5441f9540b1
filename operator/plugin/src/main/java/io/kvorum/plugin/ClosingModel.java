package io.kvorum.plugin;

import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.users.ClosingRules;
import io.kvorum.operator.users.Declaration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The IDs that the members of an [IdealCluster] wait for, under the real [ClosingRules]. The users
/// are compared at once.
final class ClosingModel {
  private final Declaration declared;

  /// By the Pod's name.
  private final Map<String, String> awaited = new HashMap<>();

  private final Set<String> inStore = new HashSet<>();
  private int lastId;

  ClosingModel(Declaration declared, List<ClosingRules.MemberPod> pods) {
    this.declared = declared;
    pods.forEach(pod -> awaited.put(pod.name(), pod.awaited()));
    // A member that waits for an ID is not ready, and beside one that serves it is opened at once.
    if (!pods.stream().allMatch(ClosingRules.MemberPod::isDown)) {
      inStore.addAll(awaited.values());
    }
    inStore.add("");
  }

  /// The step that the operator takes while the planner has none.
  Optional<Step> next(ObservedState cluster) {
    return ClosingRules.next(cluster.clusterRecord(), observe(cluster));
  }

  /// Follows a step that is taken in this state.
  void perform(ObservedState cluster, Step step) {
    switch (step) {
      case Step.CreatePod create -> {
        ChangeRecord change = cluster.clusterRecord().change();
        boolean isRestart =
            change != null
                && change.type() == ChangeType.UPDATE_MEMBER
                && change.target().equals(create.member());
        awaited.put(
            create.member(),
            ClosingRules.ofNewPod(cluster.clusterRecord(), observe(cluster), isRestart).orElse(""));
      }
      case Step.CloseMember close -> awaited.put(close.member(), close.awaited());
      case Step.OpenStore open -> inStore.addAll(open.ids());
      default -> {}
    }
  }

  private ClosingRules.Observed observe(ObservedState cluster) {
    List<ClosingRules.MemberPod> pods =
        cluster.members().stream()
            .filter(member -> member.pod() instanceof PodState.Present pod && !pod.terminating())
            .map(member ->
                new ClosingRules.MemberPod(member.name(), "", awaitedBy(member), !member.isReady()))
            .toList();
    List<ObservedMember> led =
        cluster.members().stream().filter(ObservedMember::seesLeader).toList();
    ClosingRules.State state =
        led.stream().anyMatch(member -> inStore.contains(awaitedBy(member)))
            ? ClosingRules.State.SERVING
            : led.isEmpty() ? ClosingRules.State.DOWN : ClosingRules.State.CLOSED;
    boolean isOpen = led.stream().allMatch(member -> inStore.contains(awaitedBy(member)));
    return new ClosingRules.Observed(
        state,
        pods,
        declared,
        isOpen ? ClosingRules.Progress.PENDING : ClosingRules.Progress.MAY_OPEN,
        "<" + ++lastId + ">");
  }

  private String awaitedBy(ObservedMember member) {
    return awaited.getOrDefault(member.name(), "");
  }
}
