package io.kvorum.plugin;

import io.kvorum.crds.Reason;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.PodState.NodeState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.model.effects.Effects;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// How Kubernetes and the members react to the [Effects] of a [Forecast]'s steps: claims are bound,
/// Pods start and end, and a leader is elected, all at once. Existing failures persist: a lost node
/// does not return, and a new Pod does not bring lost data back.
final class IdealCluster {
  private final Situation start;

  /// The members that respond but cannot see the others' leader.
  private final Set<String> cutOff = new HashSet<>();

  /// It has the member list also while the operator would get none.
  private ObservedState state;

  /// The ID of the leader; empty while the operator gets no member list.
  private String leader;

  IdealCluster(DesiredState desired, ObservedState observed) {
    start = new Situation(desired, observed);
    state = observed;
    leader = start.leader().map(listed -> listed.entry().id()).orElse("");
    if (observed.membership() instanceof ReadResult.Known<List<MemberListEntry>>) {
      observed.members().stream()
          .filter(member -> member.answers() && !member.seesLeader())
          .forEach(member -> cutOff.add(member.name()));
    } else {
      setList(observed.members().stream().flatMap(m -> m.record().entry(m.name()).stream()));
    }
  }

  ObservedState observe() {
    ObservedState seen =
        state.withClusterId(Objects.requireNonNullElse(state.clusterRecord().clusterId(), "new"));
    return leader.isEmpty()
        ? seen.withMembership(new ReadResult.Unknown<>("the cluster has no quorum"))
        : seen;
  }

  Forecast.Entry entry(Step step) {
    return new Forecast.Entry(
        step,
        list().filter(l -> l.id().equals(leader)).map(MemberListEntry::name).findFirst().orElse(""),
        voters() == 0
            ? OptionalInt.empty()
            : OptionalInt.of(servingVoters().size() - Situation.quorum(voters())),
        state.now());
  }

  void moveClockTo(Instant time) {
    state = state.withNow(time);
  }

  /// Returns false if the step's effect cannot be predicted.
  boolean perform(Step step) {
    Optional<ObservedState> written = Effects.apply(start.desired(), state, step);
    if (written.isPresent()) {
      state = written.get();
      react(step);
    }
    return written.isPresent();
  }

  private void react(Step step) {
    switch (step) {
      case Step.CreateVolume _, Step.ExpandVolume _ -> change(step.member(), IdealCluster::bind);
      case Step.CreatePod _ -> schedule(step.member());
      case Step.DeletePod _ -> end(step.member());
      case Step.CreateAgent _ -> runAgents();
      case Step.MoveLeader move -> {
        leader = move.to();
        elect();
      }
      case Step.Promote _, Step.UpdatePeerUrl _ -> elect();
      default -> {}
    }
  }

  /// Removes the terminating Pods and runs the starting ones. Returns false if there are none.
  boolean completeStartsAndEnds() {
    boolean any = false;
    for (ObservedMember member : state.members()) {
      if (broken(member.name()).isEmpty() && member.pod() instanceof PodState.Present pod) {
        if (pod.terminating()) {
          end(member.name());
          any = true;
        } else if (isStarting(member, pod) && listed(member.name()).isPresent()) {
          run(member, pod, true);
          any = true;
        }
      }
    }
    return any;
  }

  private static boolean isStarting(ObservedMember member, PodState.Present pod) {
    return member.health() instanceof MemberHealth.Silent
        && !pod.ready()
        && pod.role() != PodState.Role.SUSPENDED
        && pod.restarts() == 0
        && pod.problem() == PodState.Problem.NONE;
  }

  private static ObservedMember bind(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present v)
        ? member.withVolume(
            new ReadResult.Known<>(
                new VolumeState.Present(
                    v.uid(),
                    v.terminating(),
                    false,
                    v.bytes(),
                    v.bytes(),
                    v.outdated(),
                    v.found())))
        : member;
  }

  private void schedule(String name) {
    for (ObservedMember member : state.members()) {
      if (member.name().equals(name) && member.pod() instanceof PodState.Present pod) {
        if (member.seed() && list().findAny().isEmpty()) {
          String url = member.record().peerUrl();
          setList(Stream.of(new MemberListEntry(name, "", url, false, Effects.NOT_RUNNING)));
        }
        // A scale-down does not wait for a voter that is starting: it removes that one.
        run(member, pod, voters() <= start.desired().replicas());
      }
    }
  }

  /// Starts a Pod. Its member runs only if it is in the member list.
  ///
  /// @param atOnce false if the member runs only once the planner waits
  private void run(ObservedMember member, PodState.Present pod, boolean atOnce) {
    String name = member.name();
    Optional<PodState.Present> broken = broken(name);
    Optional<MemberListEntry> entry =
        listed(name)
            .filter(_ -> atOnce && broken.isEmpty() && pod.role() != PodState.Role.SUSPENDED);
    var running =
        new PodState.Present(
            pod.uid(),
            false,
            PodState.Phase.RUNNING,
            entry.isPresent(),
            pod.template(),
            pod.role(),
            broken.map(PodState.Present::node).orElse(NodeState.READY),
            lacksNode(name) ? PodState.Problem.UNSCHEDULABLE : PodState.Problem.NONE,
            0,
            broken.map(PodState.Present::exitCode).orElse(OptionalInt.empty()),
            pod.initialPeerUrls(),
            placement(member, pod));
    change(name, each -> each.withPod(running));
    entry.ifPresent(own -> {
      var named = new MemberListEntry(own.id(), name, own.peerUrl(), own.learner(), own.health());
      setList(list().map(each -> each.equals(own) ? named : each));
      change(name, each -> each.withHealth(new MemberHealth.Up(own.id(), "", own.learner())));
      cutOff.remove(name);
      elect();
    });
  }

  /// A member's next Pod stays where its first one was. A new member's node is unknown.
  private PodState.Placement placement(ObservedMember member, PodState.Present pod) {
    Scheme scheme = Scheme.of(member.record().peerUrl());
    boolean isOutdated = !pod.template().equals(start.desired().templates().of(scheme));
    return firstPod(member.name())
        .map(PodState.Present::placement)
        .map(at ->
            new PodState.Placement(
                at.node(),
                at.zone(),
                pod.placement().restricted(),
                at.cordons(),
                at.narrowed() && isOutdated,
                at.enlarged() && isOutdated))
        .orElse(PodState.Placement.NONE);
  }

  private void end(String name) {
    List<ObservedState.Stray> strays =
        state.leftovers().pods().stream().filter(pod -> !pod.name().equals(name)).toList();
    state = state.withLeftovers(state.leftovers().withPods(strays));
    change(
        name,
        member ->
            member
                .withPod(new PodState.Absent())
                .withHealth(Effects.NOT_RUNNING)
                .withVolume(
                    member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present v)
                            && v.terminating()
                        ? new ReadResult.Known<>(new VolumeState.Absent())
                        : member.volume()));
    elect();
  }

  private void runAgents() {
    List<Agent> agents =
        state.standby().agents().stream()
            .map(a ->
                start.standby().agents().contains(a)
                    ? a
                    : new Agent(
                        a.name(), "", Agent.State.RUNNING, Instant.EPOCH, a.members(), false, null))
            .toList();
    state = state.withStandby(state.standby().with(agents));
  }

  /// Keeps a running leader, or else elects one, and tells the members that run.
  private void elect() {
    List<String> serving = servingVoters();
    if (serving.size() < Situation.quorum(voters())) {
      leader = "";
    } else if (!serving.contains(leader)) {
      leader = serving.getFirst();
    }
    state =
        state.withMembers(
            state.members().stream()
                .map(member ->
                    running(member)
                        .map(l -> new MemberHealth.Up(l.id(), leader, l.learner()))
                        .map(member::withHealth)
                        .orElse(member))
                .toList());
  }

  private List<String> servingVoters() {
    return state.members().stream()
        .flatMap(member -> running(member).stream())
        .filter(listed -> !listed.learner())
        .map(MemberListEntry::id)
        .toList();
  }

  private Optional<MemberListEntry> running(ObservedMember member) {
    return listed(member.name()).filter(_ -> member.answers() && !cutOff.contains(member.name()));
  }

  /// The member's first Pod, if it shows a failure that a new Pod does not fix.
  private Optional<PodState.Present> broken(String name) {
    ObservedMember first = start.member(name);
    return first == null || first.answers()
        ? Optional.empty()
        : firstPod(name)
            .filter(pod ->
                DataSafety.hasLostData(first)
                    || lacksNode(name)
                    || pod.node() == NodeState.NOT_READY
                    || pod.node() == NodeState.GONE);
  }

  /// Whether the member's first Pod waits for a node that is cordoned or lost.
  private boolean lacksNode(String name) {
    ObservedMember first = start.member(name);
    return first != null
        && first.has(PodState.Problem.UNSCHEDULABLE)
        && Set.of(Reason.NODE_CORDONED, Reason.NODE_LOST)
            .contains(start.remediation(first).diagnosis().reason());
  }

  private Optional<PodState.Present> firstPod(String name) {
    ObservedMember first = start.member(name);
    return first != null && first.pod() instanceof PodState.Present pod
        ? Optional.of(pod)
        : Optional.empty();
  }

  private Optional<MemberListEntry> listed(String name) {
    return list().filter(entry -> start.naming().isPeerUrlOf(name, entry.peerUrl())).findFirst();
  }

  private int voters() {
    return (int) list().filter(entry -> !entry.learner()).count();
  }

  private Stream<MemberListEntry> list() {
    return state.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var list)
        ? list.stream()
        : Stream.empty();
  }

  private void setList(Stream<MemberListEntry> list) {
    state = state.withMembership(new ReadResult.Known<>(list.toList()));
  }

  private void change(String name, UnaryOperator<ObservedMember> change) {
    state =
        state.withMembers(
            state.members().stream()
                .map(member -> member.name().equals(name) ? change.apply(member) : member)
                .toList());
  }
}
