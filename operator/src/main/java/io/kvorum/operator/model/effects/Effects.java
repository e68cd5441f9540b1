package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Predicts what is observed right after a step, if Kubernetes and the store accept it.
///
/// Nothing else has moved by then: a new Pod is pending, a new claim is not bound, and a deleted
/// one is terminating. Nobody can know the UID or the ID of something new, so the member's name
/// stands for it. Resource versions are not observed, so no write meets a conflict here.
public final class Effects {
  public static final MemberHealth NOT_RUNNING = new MemberHealth.Silent("it is not running");

  private Effects() {}

  /// Empty if the effect depends on what no observation shows, such as a volume's data.
  public static Optional<ObservedState> apply(DesiredState desired, ObservedState seen, Step step) {
    return switch (step) {
      case Step.OfSupports write ->
          Optional.of(seen.withSupports(SupportEffects.apply(seen.supports(), write)));
      case Step.DeletePod delete when isStray(seen, delete.member()) ->
          Optional.of(deleteStray(seen, delete.uid()));
      case Step.OfMember write -> onMember(desired, seen, write);
      case Step.OfMemberList write ->
          seen.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var list)
              ? Optional.of(onMemberList(seen, list, write))
              : Optional.empty();
      case Step.MoveLeader move ->
          Optional.of(
              withAnswers(seen, up -> up.leaderId().isEmpty() ? up : up.withLeaderId(move.to())));
      case Step.UpdateClusterState save ->
          Optional.of(seen.withClusterRecord(save.clusterRecord()));
      case Step.UpdateOperationStatus save -> Optional.of(save(seen, save));
      case Step.CreateAgent create -> Optional.of(create(seen, create));
      case Step.DeleteAgent delete ->
          Optional.of(
              withAgents(
                  seen,
                  seen.standby().agents().stream()
                      .filter(agent -> !agent.name().equals(delete.pod()))));
      // The IDs that members wait for are no part of an observation.
      case Step.CloseMember _, Step.OpenStore _, Step.Wait _, Step.Done _ -> Optional.of(seen);
      case Step.AdoptMembers _,
          Step.SetVolumeOwner _,
          Step.UpdateCertificates _,
          Step.RefreshMount _,
          Step.CreateJob _,
          Step.CreateCheck _,
          Step.DeleteJob _,
          Step.CreateFencedVolume _,
          Step.CreateFencedPod _,
          Step.FencePod _,
          Step.RetireVolume _,
          Step.Compact _,
          Step.Defragment _,
          Step.Disarm _,
          Step.UpdateStandby _,
          Step.OpenStandby _,
          Step.RedirectClients _,
          Step.CreateReimport _,
          Step.DeleteReimport _ ->
          Optional.empty();
    };
  }

  private static boolean isStray(ObservedState seen, String name) {
    return seen.leftovers().pods().stream().anyMatch(pod -> pod.name().equals(name));
  }

  private static ObservedState deleteStray(ObservedState seen, String uid) {
    return seen.withLeftovers(
        seen.leftovers()
            .withPods(
                seen.leftovers().pods().stream()
                    .map(pod ->
                        pod.uid().equals(uid)
                            ? new ObservedState.Stray(pod.name(), uid, true, pod.health())
                            : pod)
                    .toList()));
  }

  private static Optional<ObservedState> onMember(
      DesiredState desired, ObservedState seen, Step.OfMember step) {
    var objects = new ObservedObjects(desired.naming(), seen, step.member());
    return objects.areKnown()
        ? Optional.of(objects.with(MemberEffects.apply(desired, seen.now(), objects.read(), step)))
        : Optional.empty();
  }

  /// A member reports its promotion, and exits once it is removed.
  private static ObservedState onMemberList(
      ObservedState seen, List<MemberListEntry> list, Step.OfMemberList step) {
    return withAnswers(
        seen.withMembership(new ReadResult.Known<>(MemberListEffects.apply(list, step))),
        up ->
            switch (step) {
              case Step.Promote each when each.id().equals(up.memberId()) -> up.withLearner(false);
              case Step.RemoveMember each when each.id().equals(up.memberId()) -> NOT_RUNNING;
              default -> up;
            });
  }

  private static ObservedState withAnswers(
      ObservedState seen, Function<MemberHealth.Up, MemberHealth> change) {
    return seen.withMembers(
        seen.members().stream()
            .map(member ->
                member.health() instanceof MemberHealth.Up up
                    ? member.withHealth(change.apply(up))
                    : member)
            .toList());
  }

  private static ObservedState save(ObservedState seen, Step.UpdateOperationStatus save) {
    return seen.withRequests(
        seen.requests().stream()
            .map(each -> each.equals(save.request()) ? each.at(save.progress(), seen.now()) : each)
            .filter(each -> !each.progress().phase().isFinal())
            .toList());
  }

  private static ObservedState create(ObservedState seen, Step.CreateAgent create) {
    var agent =
        new Agent(
            "for " + String.join(", ", create.members()),
            "",
            Agent.State.STARTING,
            seen.now(),
            create.members(),
            false,
            null);
    return withAgents(seen, Stream.concat(seen.standby().agents().stream(), Stream.of(agent)));
  }

  private static ObservedState withAgents(ObservedState seen, Stream<Agent> agents) {
    return seen.withStandby(seen.standby().with(agents.toList()));
  }
}
