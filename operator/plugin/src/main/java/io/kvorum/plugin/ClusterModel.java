package io.kvorum.plugin;

import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.PodState.NodeState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// An in-memory cluster for [Forecast], in which every step succeeds immediately. Existing failures
/// persist: a lost node does not return, and a new Pod does not bring lost data back.
final class ClusterModel {

  private static final MemberHealth DOWN = new MemberHealth.Silent("it is not running");

  /// The mutable state of one member.
  private static final class Part {
    private final ObservedMember first;

    /// Whether its Pod waits for a node that is cordoned or lost.
    private final boolean lacksNode;

    private StoreMemberRecord record;
    private PodState pod;
    private ReadResult<VolumeState> volume;
    private MemberHealth health;
    private boolean restricted;

    Part(ObservedMember member, boolean lacksNode) {
      first = member;
      this.lacksNode = lacksNode;
      record = member.record();
      pod = member.pod();
      volume = member.volume();
      health = member.health();
    }

    ObservedMember member() {
      return new ObservedMember(
          first.name(),
          first.uid(),
          first.serial(),
          first.seed(),
          first.createdAt(),
          record,
          pod,
          volume,
          health);
    }

    /// The original Pod, if it shows a failure that a new Pod does not fix.
    PodState.@Nullable Present broken() {
      return first.pod() instanceof PodState.Present was
              && !first.answers()
              && (DataSafety.hasLostData(first)
                  || lacksNode
                  || was.node() == NodeState.NOT_READY
                  || was.node() == NodeState.GONE)
          ? was
          : null;
    }
  }

  private final DesiredState desired;
  private final ObservedState start;
  private final Map<String, Part> parts = new LinkedHashMap<>();
  private final List<MemberListEntry> list = new ArrayList<>();
  private final List<ObservedState.Stray> strays;
  private final List<OperationRequest> requests;
  private final List<ObservedStandby.Agent> agents;
  private final List<String> formerServices;
  private final List<String> redundant;
  private final List<String> otherData;
  private final List<ObservedState.ObjectName> mislabelled;

  /// The members that respond but cannot see the others' leader.
  private final Set<String> cutOff = new HashSet<>();

  private Instant now;
  private ClusterRecord clusterRecord;
  private boolean peerService;
  private boolean clientService;
  private OptionalInt budget;
  private ObservedState.BootstrapState bootstrapState;
  private boolean hasFinalizer;

  /// The ID of the leader; empty while the operator gets no member list.
  private String leader = "";

  ClusterModel(DesiredState desired, ObservedState start) {
    this.desired = desired;
    this.start = start;
    now = start.now();
    clusterRecord = start.clusterRecord();
    ObservedState.Supports there = start.supports();
    peerService = there.peerService();
    clientService = there.clientService();
    formerServices = new ArrayList<>(there.formerServices());
    budget = there.disruptionBudget();
    bootstrapState = there.bootstrapState();
    hasFinalizer = there.hasFinalizer();
    mislabelled = new ArrayList<>(there.mislabelled());
    redundant = new ArrayList<>(start.leftovers().redundant());
    otherData = new ArrayList<>(start.leftovers().otherData());
    strays = new ArrayList<>(start.leftovers().pods());
    requests = new ArrayList<>(start.requests());
    agents = new ArrayList<>(start.standby().agents());
    var s = new Situation(desired, start);
    start.members().forEach(each -> parts.put(each.name(), new Part(each, lacksNode(s, each))));
    if (start.membership()
        instanceof ReadResult.Known<List<MemberListEntry>>(List<MemberListEntry> known)) {
      list.addAll(known);
      leader = s.leader().map(listed -> listed.entry().id()).orElse("");
      start.members().stream()
          .filter(member -> member.answers() && !member.seesLeader())
          .forEach(member -> cutOff.add(member.name()));
    } else {
      start.members().forEach(member -> member.record().entry(member.name()).ifPresent(list::add));
    }
  }

  private static boolean lacksNode(Situation s, ObservedMember member) {
    return member.has(PodState.Problem.UNSCHEDULABLE)
        && Set.of(Reason.NODE_CORDONED, Reason.NODE_LOST)
            .contains(s.remediation(member).diagnosis().reason());
  }

  ObservedState observe() {
    ObservedState.Leftovers left = start.leftovers();
    return new ObservedState(
        now,
        clusterRecord,
        new ObservedState.Supports(
            peerService,
            clientService,
            List.copyOf(formerServices),
            budget,
            bootstrapState,
            hasFinalizer,
            List.copyOf(mislabelled),
            start.supports().reportedAsFormed()),
        parts.values().stream().map(Part::member).toList(),
        leader.isEmpty()
            ? new ReadResult.Unknown<>("the cluster has no quorum")
            : new ReadResult.Known<>(List.copyOf(list)),
        Objects.requireNonNullElse(clusterRecord.clusterId(), "new"),
        new ObservedState.Leftovers(
            List.copyOf(strays),
            left.volumes(),
            left.highestSerial(),
            left.earlier(),
            List.copyOf(redundant),
            List.copyOf(otherData)),
        start.rejected(),
        List.copyOf(requests),
        start.recovery(),
        start.certificates(),
        start.nodes(),
        start.standby().with(List.copyOf(agents)),
        start.generation(),
        start.schedules());
  }

  Forecast.Entry entry(Step step) {
    int voters = (int) list.stream().filter(listed -> !listed.learner()).count();
    return new Forecast.Entry(
        step,
        list.stream()
            .filter(l -> l.id().equals(leader))
            .map(MemberListEntry::name)
            .findFirst()
            .orElse(""),
        voters == 0
            ? OptionalInt.empty()
            : OptionalInt.of(servingVoters().size() - Situation.quorum(voters)),
        now);
  }

  void moveClockTo(Instant time) {
    now = time;
  }

  /// Removes the terminating Pods and runs the starting ones. Returns false if there are none.
  boolean completeStartsAndEnds() {
    boolean any = false;
    for (Part part : parts.values()) {
      if (part.broken() == null && part.pod instanceof PodState.Present pod) {
        if (pod.terminating()) {
          endPod(part);
          any = true;
        } else if (isStarting(part, pod) && listed(part).isPresent()) {
          startPod(part, pod.template(), pod.role(), pod.initialPeerUrls(), true);
          any = true;
        }
      }
    }
    return any;
  }

  private static boolean isStarting(Part part, PodState.Present pod) {
    return part.health instanceof MemberHealth.Silent
        && !pod.ready()
        && pod.role() != PodState.Role.SUSPENDED
        && pod.restarts() == 0
        && pod.problem() == PodState.Problem.NONE;
  }

  void perform(Step step) {
    switch (step) {
      case Step.ApplyPeerService _ -> peerService = true;
      case Step.ApplyClientService _ -> clientService = true;
      case Step.DeleteService delete -> formerServices.remove(delete.name());
      case Step.ApplyDisruptionBudget apply -> budget = OptionalInt.of(apply.minAvailable());
      case Step.ApplyBootstrapState apply -> bootstrapState = apply.state();
      case Step.AddFinalizer _ -> hasFinalizer = true;
      case Step.RemoveFinalizer _ -> hasFinalizer = false;
      case Step.UpdateMetadata repair -> mislabelled.remove(repair.object());
      case Step.UpdateClusterState save -> clusterRecord = save.clusterRecord();
      case Step.UpdateOperationStatus save -> save(save);
      case Step.CreateStoreMember create ->
          parts.put(create.member(), new Part(joining(create), false));
      case Step.UpdateMemberState save -> part(save.member()).record = save.record();
      case Step.DeleteStoreMember delete -> parts.remove(delete.member());
      case Step.CreateVolume create -> create(create);
      case Step.ExpandVolume grow -> claim(grow.member(), grow.bytes(), false);
      case Step.DeleteVolume delete -> claim(delete.member(), 0, true);
      case Step.ConfirmVolume confirm -> confirm(confirm.member());
      case Step.MarkOtherData mark -> otherData.add(mark.member());
      case Step.RetainVolume retain -> redundant.add(retain.member());
      case Step.CreatePod create -> create(create);
      case Step.DeletePod delete -> delete(delete.member());
      case Step.LabelPod label -> label(part(label.member()), label.role());
      case Step.AddLearner add ->
          list.add(new MemberListEntry(add.member(), "", add.peerUrl(), true, DOWN));
      case Step.Promote promote ->
          change(
              promote.id(),
              l -> new MemberListEntry(l.id(), l.name(), l.peerUrl(), false, l.health()));
      case Step.UpdatePeerUrl(var _, var id, var url, var _) ->
          change(id, l -> new MemberListEntry(id, l.name(), url, l.learner(), l.health()));
      case Step.RemoveMember remove -> list.removeIf(listed -> listed.id().equals(remove.id()));
      case Step.MoveLeader move -> {
        leader = move.to();
        elect();
      }
      case Step.CreateAgent create ->
          agents.add(
              new ObservedStandby.Agent(
                  "for " + String.join(", ", create.members()),
                  "",
                  ObservedStandby.Agent.State.RUNNING,
                  Instant.EPOCH,
                  create.members(),
                  false,
                  null));
      case Step.DeleteAgent delete -> agents.removeIf(agent -> agent.name().equals(delete.pod()));
      // ClosingModel follows these.
      case Step.CloseMember _, Step.OpenStore _ -> {}
      case Step.AdoptMembers _,
          Step.OfStandby _,
          Step.CreateJob _,
          Step.CreateCheck _,
          Step.DeleteJob _,
          Step.CreateFencedVolume _,
          Step.CreateFencedPod _,
          Step.FencePod _,
          Step.RetireVolume _,
          Step.UpdateCertificates _,
          Step.RefreshMount _,
          Step.SetVolumeOwner _,
          Step.Compact _,
          Step.Defragment _,
          Step.Disarm _,
          Step.Wait _,
          Step.Done _ ->
          throw new IllegalArgumentException("cannot be simulated: " + step);
    }
  }

  private void save(Step.UpdateOperationStatus save) {
    requests.replaceAll(each -> each.equals(save.request()) ? each.at(save.progress(), now) : each);
    requests.removeIf(each -> each.progress().phase().isFinal());
  }

  private ObservedMember joining(Step.CreateStoreMember create) {
    return new ObservedMember(
        create.member(),
        create.member(),
        create.serial(),
        create.seed(),
        now,
        StoreMemberRecord.joining(create.peerUrl()),
        new PodState.Absent(),
        new ReadResult.Known<>(new VolumeState.Absent()),
        DOWN);
  }

  private void claim(String member, long bytes, boolean deleted) {
    Part part = part(member);
    String uid = Objects.requireNonNullElse(part.record.volumeUid(), member);
    boolean outdated = part.member().hasOutdatedVolume();
    part.volume =
        new ReadResult.Known<>(
            new VolumeState.Present(uid, deleted, false, bytes, bytes, outdated));
  }

  private void confirm(String member) {
    redundant.remove(member);
    otherData.remove(member);
    Part part = part(member);
    if (part.volume instanceof ReadResult.Known<VolumeState>(VolumeState.Present was)) {
      part.volume =
          new ReadResult.Known<>(
              new VolumeState.Present(
                  was.uid(), false, false, was.bytes(), was.capacity(), was.outdated()));
    }
  }

  private void create(Step.CreateVolume create) {
    claim(create.member(), create.bytes(), false);
    if (create.redundant()) {
      redundant.add(create.member());
    }
  }

  private void create(Step.CreatePod create) {
    Part part = part(create.member());
    if (part.first.seed() && list.isEmpty()) {
      list.add(new MemberListEntry(create.member(), "", part.record.peerUrl(), false, DOWN));
    }
    part.restricted = !create.avoided().equals(Spread.Avoided.NOTHING);
    // A scale-down does not wait for a voter that is starting: it removes that one.
    boolean shrinks = list.stream().filter(each -> !each.learner()).count() > desired.replicas();
    startPod(
        part,
        template(create),
        create.role(),
        create.initialCluster().stream()
            .map(Step.InitialMember::peerUrl)
            .collect(Collectors.toSet()),
        !shrinks);
  }

  /// A Pod with earlier settings is outdated. Their text stands for its hash.
  private String template(Step.CreatePod create) {
    return create.settings() instanceof Step.PodSettings.Proven proven
            && !proven.text().equals(desired.podSettings())
        ? proven.text()
        : desired.templates().of(create.peerScheme());
  }

  /// Starts a Pod. Its member runs only if it is in the member list.
  ///
  /// @param atOnce false if the member runs only once the planner waits
  private void startPod(
      Part part, String template, PodState.Role role, Set<String> peers, boolean atOnce) {
    PodState.Present broken = part.broken();
    Optional<MemberListEntry> entry =
        listed(part).filter(_ -> atOnce && broken == null && role != PodState.Role.SUSPENDED);
    part.pod =
        new PodState.Present(
            part.first.name(),
            false,
            PodState.Phase.RUNNING,
            entry.isPresent(),
            template,
            role,
            broken == null ? NodeState.READY : broken.node(),
            part.lacksNode ? PodState.Problem.UNSCHEDULABLE : PodState.Problem.NONE,
            0,
            broken == null ? OptionalInt.empty() : broken.exitCode(),
            peers,
            placement(part, template));
    entry.ifPresent(listed -> {
      part.health = new MemberHealth.Up(listed.id(), "", listed.learner());
      cutOff.remove(part.first.name());
      change(
          listed.id(),
          l -> new MemberListEntry(l.id(), part.first.name(), l.peerUrl(), l.learner(), DOWN));
    });
  }

  /// A member's next Pod stays where its first one was. A new member's node is unknown.
  private PodState.Placement placement(Part part, String template) {
    if (!(part.first.pod() instanceof PodState.Present was)) {
      return PodState.Placement.NONE;
    }
    PodState.Placement at = was.placement();
    boolean isOutdated = !template.equals(desired.templates().of(Scheme.of(part.record.peerUrl())));
    return new PodState.Placement(
        at.node(),
        at.zone(),
        part.restricted,
        at.cordons(),
        at.narrowed() && isOutdated,
        at.enlarged() && isOutdated);
  }

  private void delete(String pod) {
    if (!strays.removeIf(stray -> stray.name().equals(pod))) {
      endPod(part(pod));
    }
  }

  private void endPod(Part part) {
    part.pod = new PodState.Absent();
    part.health = DOWN;
    if (part.volume instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
        && claim.terminating()) {
      part.volume = new ReadResult.Known<>(new VolumeState.Absent());
    }
    elect();
  }

  private static void label(Part part, PodState.Role role) {
    if (part.pod instanceof PodState.Present pod) {
      part.pod =
          new PodState.Present(
              pod.uid(),
              pod.terminating(),
              pod.phase(),
              pod.ready(),
              pod.template(),
              role,
              pod.node(),
              pod.problem(),
              pod.restarts(),
              pod.exitCode(),
              pod.initialPeerUrls(),
              pod.placement());
    }
  }

  private void change(String id, UnaryOperator<MemberListEntry> change) {
    list.replaceAll(listed -> listed.id().equals(id) ? change.apply(listed) : listed);
    elect();
  }

  /// Keeps a running leader, or else elects one. Updates each running member's leader and role.
  private void elect() {
    List<String> serving = servingVoters();
    int voters = (int) list.stream().filter(listed -> !listed.learner()).count();
    if (serving.size() < Situation.quorum(voters)) {
      leader = "";
    } else if (!serving.contains(leader)) {
      leader = serving.getFirst();
    }
    for (Part part : parts.values()) {
      running(part)
          .ifPresent(
              listed -> part.health = new MemberHealth.Up(listed.id(), leader, listed.learner()));
    }
  }

  private List<String> servingVoters() {
    return parts.values().stream()
        .flatMap(part -> running(part).stream())
        .filter(listed -> !listed.learner())
        .map(MemberListEntry::id)
        .toList();
  }

  private Optional<MemberListEntry> running(Part part) {
    return part.health instanceof MemberHealth.Up && !cutOff.contains(part.first.name())
        ? listed(part)
        : Optional.empty();
  }

  private Optional<MemberListEntry> listed(Part part) {
    return list.stream()
        .filter(listed -> desired.naming().isPeerUrlOf(part.first.name(), listed.peerUrl()))
        .findFirst();
  }

  private Part part(String member) {
    return Objects.requireNonNull(parts.get(member), member);
  }
}
