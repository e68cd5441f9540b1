package io.kvorum.operator.model;

import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The desired and the observed state together, with the queries that the rules share: which
/// members are listed, which are healthy, and which is the leader.
///
/// It is the rules' vocabulary, and should not grow: a query that only one class needs belongs in
/// that class.
public final class Situation {

  /// How long a learner's Pod waits for a second learner, which the store may reject.
  private static final Duration SECOND_LEARNER_LIMIT = Duration.ofSeconds(30);

  private final DesiredState desired;
  private final ObservedState observed;
  private final List<ListedMember> listedMembers;
  private final List<ListedMember> voters;
  private final ReadResult<List<MemberListEntry>> membership;
  private final boolean listKnown;

  public Situation(DesiredState desired, ObservedState observed) {
    this.desired = desired;
    this.observed = observed;
    membership =
        MixedStores.describe(observed)
            .or(() -> MixedStores.undecided(desired.naming(), observed))
            .<ReadResult<List<MemberListEntry>>>map(ReadResult.Unknown::new)
            .orElse(observed.membership());
    switch (membership) {
      case ReadResult.Known<List<MemberListEntry>>(List<MemberListEntry> list) -> {
        listKnown = true;
        listedMembers = list.stream().map(this::listed).toList();
      }
      case ReadResult.Unknown<List<MemberListEntry>> _ -> {
        listKnown = false;
        listedMembers = List.of();
      }
    }
    voters = listedMembers.stream().filter(listed -> !listed.entry().learner()).toList();
  }

  private ListedMember listed(MemberListEntry entry) {
    return new ListedMember(
        entry,
        observed.members().stream().filter(m -> isEntryOf(m, entry)).findFirst().orElse(null));
  }

  private boolean isEntryOf(ObservedMember member, MemberListEntry entry) {
    String id = member.record().memberId();
    return id == null
        ? naming().isPeerUrlOf(member.name(), entry.peerUrl())
        : id.equals(entry.id());
  }

  // ---- What was desired, observed and recorded

  public DesiredState desired() {
    return desired;
  }

  public ObservedState observed() {
    return observed;
  }

  public Naming naming() {
    return desired.naming();
  }

  public @Nullable ObservedMember member(String name) {
    return observed.members().stream().filter(m -> m.name().equals(name)).findFirst().orElse(null);
  }

  public ClusterRecord clusterRecord() {
    return observed.clusterRecord();
  }

  public DataOrigin origin() {
    return clusterRecord().origin();
  }

  public ObservedStandby standby() {
    return observed.standby();
  }

  public DataOrigin.ImportStage importStage() {
    return standby().stage(origin());
  }

  public RestoreJobState job() {
    return observed.recovery().job();
  }

  /// Whether the existing objects belong to a bootstrapped cluster, even if its record was lost.
  /// Only after a bootstrap does the ConfigMap say `existing`, or a member join.
  public boolean wasFormedBefore() {
    if (observed.members().stream().anyMatch(member -> !member.seed())) {
      return true;
    }
    return observed.supports().reportedAsFormed()
        || observed.supports().bootstrapState() == ObservedState.BootstrapState.EXISTING;
  }

  /// Whether volumes are all that is left of this very cluster.
  public boolean hasVolumesWithoutRecord() {
    return clusterRecord().lastSerial() == 0 && !observed.leftovers().volumes().isEmpty();
  }

  /// Whether the cluster was put together from what an earlier one left, and has never responded. A
  /// backup tool may still be bringing its volumes back.
  public boolean isNeverSeen() {
    return clusterRecord().bootstrapped() && clusterRecord().clusterId() == null && !listKnown();
  }

  // ---- The member list and the quorum

  /// The member list. It is unknown while the Pods run, or may soon run, several stores.
  public ReadResult<List<MemberListEntry>> membership() {
    return membership;
  }

  public boolean listKnown() {
    return listKnown;
  }

  public List<ListedMember> listedMembers() {
    return listedMembers;
  }

  public @Nullable ListedMember listingOf(ObservedMember member) {
    return listedMembers.stream()
        .filter(listed -> listed.member() != null && listed.member().name().equals(member.name()))
        .findFirst()
        .orElse(null);
  }

  public List<ListedMember> voters() {
    return voters;
  }

  /// The voters that have a StoreMember. These are the ones that `spec.replicas` counts.
  public List<ListedMember> ownVoters() {
    return voters().stream().filter(listed -> listed.member() != null).toList();
  }

  public Optional<ListedMember> voter(String name) {
    return ownVoters().stream().filter(listed -> listed.name().equals(name)).findFirst();
  }

  public List<ListedMember> learners() {
    return listedMembers.stream().filter(listed -> listed.entry().learner()).toList();
  }

  /// Whether a learner is healthy or catches up.
  public boolean hasLearnerUnderWay() {
    return learners().stream()
        .anyMatch(each ->
            each.healthy() || (each.member() != null && catchUp(each.member()).isPresent()));
  }

  public int healthyVoters() {
    return (int) voters().stream().filter(ListedMember::healthy).count();
  }

  public boolean hasQuorum() {
    return healthyVoters() >= quorum(voters().size());
  }

  /// Whether the member has the same leader as a quorum. A healthy one may lead a newer store.
  public boolean followsQuorum(ListedMember listed) {
    return listed.healthy()
        && listed.health() instanceof MemberHealth.Up own
        && voters().stream()
                .filter(voter ->
                    voter.healthy()
                        && voter.health() instanceof MemberHealth.Up up
                        && up.leaderId().equals(own.leaderId()))
                .count()
            >= quorum(voters().size());
  }

  public static int quorum(int voters) {
    return voters / 2 + 1;
  }

  /// Whether there is a quorum now, and a healthy one remains after this voter is removed. If this
  /// voter is healthy and another is not, voters that have recently crashed do not count.
  public boolean mayLose(ListedMember voter) {
    boolean wary = voter.healthy() && healthyVoters() < voters().size();
    long staying =
        voters().stream()
            .filter(
                other -> other.healthy() && !other.equals(voter) && !(wary && restarts(other) > 0))
            .count();
    return hasQuorum() && staying >= quorum(voters().size() - 1);
  }

  /// Whether there is a quorum only while a crash-looping voter runs, and would be a steady one
  /// without this voter. A single voter does not count as steady.
  public boolean endangersQuorum(ListedMember voter) {
    int limit = desired.failurePolicy().crashLoopRestarts();
    long steady =
        voters().stream().filter(each -> each.healthy() && restarts(each) < limit).count();
    return restarts(voter) >= limit
        && steady < quorum(voters().size())
        && steady >= Math.max(2, quorum(voters().size() - 1));
  }

  private static int restarts(ListedMember listed) {
    return listed.member() != null && listed.member().pod() instanceof PodState.Present pod
        ? pod.restarts()
        : 0;
  }

  /// The leader, according to the first healthy voter.
  public Optional<ListedMember> leader() {
    return voters().stream()
        .filter(ListedMember::healthy)
        .map(listed -> ((MemberHealth.Up) listed.health()).leaderId())
        .findFirst()
        .flatMap(
            id -> voters().stream().filter(listed -> listed.entry().id().equals(id)).findFirst());
  }

  public boolean leads(ListedMember listed) {
    return leader().filter(listed::equals).isPresent();
  }

  /// The target of a leadership transfer: the newest healthy follower.
  public Optional<ListedMember> successorOf(ListedMember leader) {
    return voters().stream()
        .filter(listed -> listed.healthy() && !listed.equals(leader) && !listed.degraded())
        .max(
            Comparator.comparingInt(Situation::serial)
                .thenComparing(listed -> listed.entry().id()));
  }

  public static int serial(ListedMember listed) {
    return listed.member() == null ? 0 : listed.member().serial();
  }

  /// The scheme of the peer URLs in use; a new member starts with it.
  public Scheme schemeInUse() {
    return voters().stream()
        .map(listed -> Scheme.of(listed.entry().peerUrl()))
        .findFirst()
        .orElse(desired.peerScheme());
  }

  /// The scheme of a member's own peer URL.
  public Scheme schemeOf(ObservedMember member) {
    ListedMember listed = listingOf(member);
    return Scheme.of(listed == null ? member.record().peerUrl() : listed.entry().peerUrl());
  }

  // ---- One member's health, settings and place

  /// Why the voter is unhealthy, and whether it may be replaced.
  public MemberDiagnosis diagnose(ListedMember listed) {
    return listed.member() == null
        ? new MemberDiagnosis(
            Reason.FOREIGN_MEMBER,
            "it was not added by the operator and is not responding",
            MemberDiagnosis.Remedy.NONE,
            "start it, or remove it")
        : FailureDetector.diagnose(this, listed.member());
  }

  public Remediation remediation(ObservedMember member) {
    return new Remediation(this, member, FailureDetector.diagnose(this, member));
  }

  /// The progress of the member's snapshot, while it runs and advances. No time limit applies then.
  public Optional<SnapshotProgress> catchUp(ObservedMember member) {
    return Optional.ofNullable(listingOf(member))
        .map(listed -> listed.entry().snapshot())
        .filter(snapshot ->
            snapshot.advances(observed.now())
                && member.pod() instanceof PodState.Present pod
                && pod.phase() == PodState.Phase.RUNNING
                && pod.node().mayBeReady()
                && !isCrashLooping(member));
  }

  /// Whether the voter can serve clients. A degraded one can: it turns ready when it is needed.
  public boolean canServe(ListedMember listed) {
    ObservedMember member = listed.member();
    return (member != null && member.isDegraded())
        ? listed.healthy() && !mayBeDegradedFromEdit(member)
        : listed.ready();
  }

  /// Whether its container keeps exiting, even if it runs just now.
  public boolean isCrashLooping(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && pod.restarts() >= desired.failurePolicy().crashLoopRestarts();
  }

  /// Whether the member's next Pod is to run without the store.
  public boolean wantsSuspended(ObservedMember member) {
    return desired.suspendedMembers().contains(member.name())
        && member.record().phase().votes()
        && !desired.runsEtcd();
  }

  /// Whether the member is suspended, or is about to be.
  public boolean isSuspended(@Nullable ObservedMember member) {
    return member != null && (member.isSuspended() || wantsSuspended(member));
  }

  public Canary canary() {
    return new Canary(this);
  }

  /// Whether the member's Pod was created from an older template.
  public boolean isOutdated(ObservedMember member, PodState.Present pod) {
    return !pod.template().equals(desired.templates().of(schemeOf(member)));
  }

  /// Whether the Pod is outdated and Kubernetes accepts the current template.
  public boolean needsNewPod(ObservedMember member, PodState.Present pod) {
    return isOutdated(member, pod) && observed.rejected().acceptsPod();
  }

  /// Whether another member with the same Pod template works.
  public boolean hasProvenSettings(ObservedMember member) {
    return member.pod() instanceof PodState.Present own
        && observed.members().stream()
            .anyMatch(other ->
                !other.name().equals(member.name())
                    && other.answers()
                    && !other.isCutOff()
                    && !isCrashLooping(other)
                    && other.pod() instanceof PodState.Present pod
                    && pod.template().equals(own.template()));
  }

  /// Whether a degraded member is the only one with the current Pod template.
  public boolean mayBeDegradedFromEdit(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && !isOutdated(member, pod)
        && !hasProvenSettings(member);
  }

  /// The voters' nodes and zones. Without a member list, it uses the voters of the last one.
  public Spread spread() {
    return new Spread(
        listKnown
            ? ownVoters().stream().flatMap(listed -> Stream.ofNullable(listed.member())).toList()
            : observed.members().stream()
                .filter(member -> member.record().phase().votes())
                .toList(),
        observed.nodes());
  }

  /// Whether a voter's node is cordoned and no longer runs its Pod. If that node is unknown, the
  /// scheduler's word has to do. A drain that has left another voter on the node cannot end before
  /// this one is back, so it is not waited for.
  public boolean isDrained(ObservedMember member) {
    PodState.Present pod = member.pod() instanceof PodState.Present there ? there : null;
    boolean stillRuns = pod != null && pod.node() == PodState.NodeState.READY && !pod.terminating();
    if (!member.record().phase().votes() || stillRuns || sharesNodeWithReadyVoter(member)) {
      return false;
    }
    NodeView node = observed.nodes().get(member.node());
    if (node != null || !(observed.nodes().isEmpty() || member.node().isEmpty())) {
      return isCordoned(member);
    }
    if (pod == null
        || (pod.node() == PodState.NodeState.UNBOUND
            && !member.has(PodState.Problem.UNSCHEDULABLE))) {
      // The scheduler has not judged the next Pod yet.
      StoreMemberRecord.Outage outage = member.record().outage();
      return outage != null && outage.drained();
    }
    return pod.placement().cordons() > 0;
  }

  private boolean sharesNodeWithReadyVoter(ObservedMember member) {
    return !member.node().isEmpty()
        && spread().voters().stream()
            .filter(other -> !other.equals(member) && other.node().equals(member.node()))
            .anyMatch(other -> other.answers() && other.isReady());
  }

  /// Whether the member's node is known to be cordoned.
  public boolean isCordoned(ObservedMember member) {
    NodeView node = observed.nodes().get(member.node());
    return node != null && node.cordoned();
  }

  /// Whether the member's node is known to take no Pod for now.
  public boolean isOnClosedNode(ObservedMember member) {
    NodeView node = observed.nodes().get(member.node());
    return node != null && node.closed();
  }

  /// Why its node is closed, in one word.
  public String whyClosed(ObservedMember member) {
    return isCordoned(member) ? "cordoned" : "tainted";
  }

  /// Whether the member has no Pod of the spec, and its node may not take one. The operator reads
  /// no PersistentVolumes, so it never relies on a volume to follow the Pod to another node.
  public boolean isMisplaced(ObservedMember member) {
    boolean isUpToDate = member.pod() instanceof PodState.Present pod && !isOutdated(member, pod);
    return !isUpToDate && (isOnClosedNode(member) || mayNotFit(member));
  }

  /// Whether a Pod of the spec may not fit the member's node. Without Nodes, any stricter rule
  /// counts. Only the scheduler knows whether there is room for larger requests, so those count
  /// where a member that finds none could not be replaced. A lost Pod no longer shows its requests,
  /// so during a replacement they are taken to be smaller.
  boolean mayNotFit(ObservedMember member) {
    PodState.Placement at = member.pod() instanceof PodState.Present pod ? pod.placement() : null;
    NodeView node = observed.nodes().get(member.node());
    boolean isExcluded = node != null ? !node.fits() : at != null && at.narrowed();
    boolean mayGrow = at != null ? at.enlarged() : joining().filter(this::isSuccessor).isPresent();
    // On the only node, a successor would need more room than the restarted member.
    return isExcluded || (needsEveryVoter() && mayGrow && observed.nodes().size() != 1);
  }

  /// Where the member's next Pod must not run. A voter does not join another on their node unless
  /// the quorum needs it or it has waited long enough. An election is no reason to.
  public Spread.Avoided avoided(ObservedMember member) {
    if (!member.record().phase().votes()) {
      return Move.avoidedBy(this, member);
    }
    StoreMemberRecord.Outage outage = member.record().outage();
    Duration limit = remediation(member).ownNodeLimit();
    Spread spread = spread();
    boolean waits =
        !member.node().isEmpty()
            && !isBeingReplaced(member.name())
            && (outage == null || observed.now().isBefore(outage.since().plus(limit)))
            && !spread.isFatal(
                (int) spread.voters().stream().filter(voter -> !voter.answers()).count());
    return waits ? spread.awayFromOthers(member) : Spread.Avoided.NOTHING;
  }

  /// Whether the data leaves room for history and the log on a volume of the spec's size, or no
  /// volume has to shrink.
  public boolean dataFits() {
    boolean hasRoom =
        observed.alarms().stream().noneMatch(alarm -> alarm.type() == StoreAlarm.Type.NOSPACE)
            && observed.members().stream()
                .allMatch(member -> desired.keptBytes(member.space()) <= desired.volumeBytes() / 3);
    return hasRoom
        || observed.members().stream()
            .allMatch(member -> grantedBytes(member) <= desired.volumeBytes());
  }

  /// Whether the member's claim is unbound, and is outdated or larger than a new one would be. That
  /// may be why it is not bound.
  public boolean asksForAnotherVolume(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
        && claim.capacity() == 0
        && (claim.outdated() || claim.bytes() > newVolumeBytes());
  }

  // ---- What is to change, and what is changing

  /// Whether the cluster hibernates. It does not while deleting a Pod would delete its volume: that
  /// member is replaced first. Nor does it while a cut-over may need a quorum to lift its fence.
  public boolean hibernates() {
    return desired.replicas() == 0
        && (importStage() != DataOrigin.ImportStage.STANDBY
            || standby().seen() != null
            || !hasTraceOfCutOver())
        && observed.members().stream().noneMatch(DataSafety::losesVolumeWithPod);
  }

  /// Whether a cut-over may be under way. Its operation may be deleted, but the finalizer and the
  /// agents stay while there is a fence. The finalizer tells nothing if it also guards the volumes.
  private boolean hasTraceOfCutOver() {
    return standby().cutOvers().stream().anyMatch(each -> each.request().runs())
        || (origin().recovery() == null
            && (desired.retention().keepOnClusterDelete()
                ? observed.supports().hasFinalizer()
                : !standby().agents().isEmpty()));
  }

  /// The target number of members. With `replicas: 0` it is the current number rounded down to an
  /// odd one, so that a temporary extra member counts as surplus.
  public int size() {
    return desired.replicas() > 0 ? desired.replicas() : (ownVoters().size() - 1) | 1;
  }

  /// Whether the cluster is meant to be so small that it has no quorum once any voter stops.
  boolean needsEveryVoter() {
    return quorum(size()) == size();
  }

  /// Whether another voter is to join: the cluster is too small, or a move awaits its successor.
  public boolean lacksVoter() {
    return ownVoters().size() < size() || (move().isPresent() && !successorVotes());
  }

  /// Whether an edit may restart or move healthy members now: a maintenance window is open, or a
  /// StoreOperation rolls out this very spec.
  public boolean mayRollOut() {
    return MaintenanceWindow.isOpen(desired.maintenanceWindows(), observed.now())
        || observed.requests().stream()
            .anyMatch(request ->
                request.type() == OperationType.ROLLOUT
                    && request.runs()
                    && request.clusterGeneration() == observed.generation());
  }

  /// The requests that run one at a time. A rollout runs beside them, because it may be waiting for
  /// the replacement of a member.
  public List<OperationRequest> queue() {
    return observed.requests().stream()
        .filter(request -> request.type() != OperationType.ROLLOUT)
        .toList();
  }

  /// The current request: the running one, or else the oldest.
  public Optional<OperationRequest> request() {
    List<OperationRequest> all = queue();
    return all.stream()
        .filter(OperationRequest::runs)
        .findFirst()
        .or(() -> all.stream().findFirst());
  }

  /// The name of the current request, for messages.
  public String requester() {
    return "StoreOperation " + request().orElseThrow().name();
  }

  /// The target voter of the running request, if the request has this type.
  public Optional<ListedMember> requested(OperationType type) {
    return request()
        .filter(request -> request.runs() && request.type() == type && desired.replicas() > 0)
        .flatMap(request ->
            ownVoters().stream()
                .filter(listed -> listed.entry().id().equals(request.progress().memberId()))
                .findFirst());
  }

  /// Whether the running request asks to replace this voter.
  public boolean isToBeReplaced(ListedMember listed) {
    return requested(OperationType.REPLACE_MEMBER).filter(listed::equals).isPresent();
  }

  public Optional<ChangeRecord> change() {
    return Optional.ofNullable(clusterRecord().change());
  }

  /// The running change, if it is of this kind.
  public <T extends Change> Optional<T> change(Class<T> kind) {
    return change().map(ChangeRecord::plan).filter(kind::isInstance).map(kind::cast);
  }

  public boolean runs(Change plan) {
    return change(Change.class).filter(plan::equals).isPresent();
  }

  /// The running move, until its old voter has left.
  public Optional<Move> move() {
    return change(Move.class).filter(move -> voter(move.old().member()).isPresent());
  }

  /// The member that the running change adds.
  public Optional<String> joining() {
    return change(Change.class).filter(Change::addsMember).map(Change::member);
  }

  /// Whether the running change adds this member in the place of another.
  public boolean isSuccessor(String name) {
    return joining().filter(name::equals).isPresent() && change(Change.Grow.class).isEmpty();
  }

  public boolean successorVotes() {
    return joining().filter(this::isSuccessor).flatMap(this::voter).isPresent();
  }

  /// Whether the running change has only this member's removal left to do.
  public boolean isBeingRemoved(String name) {
    return change(Change.Shrink.class).filter(shrink -> shrink.member().equals(name)).isPresent()
        || (isBeingReplaced(name) && successorVotes());
  }

  /// Whether a change runs that began within this time of now. The clock may be set back.
  public boolean operationIsYoungerThan(Duration age) {
    return change()
        .filter(o -> Duration.between(o.startedAt(), observed.now()).abs().compareTo(age) < 0)
        .isPresent();
  }

  /// The replacement that the running change carries out.
  public Optional<ClusterRecord.Replacement> replacement() {
    return change(Change.class).flatMap(Change::replaces);
  }

  public Optional<ClusterRecord.Replacement> replacementOf(String name) {
    return replacement().filter(running -> running.member().equals(name));
  }

  /// The running replacement, or else the last one whose member has left. The move of a sound voter
  /// counts only once that has left: it must not make a failure due that then ends the move.
  ClusterRecord.@Nullable Replacement latestReplacement() {
    return replacement()
        .filter(_ -> move().filter(move -> move.motive() != Motive.DEGRADED).isEmpty())
        .orElse(clusterRecord().lastReplacement());
  }

  public boolean isBeingReplaced(String name) {
    return replacementOf(name).isPresent();
  }

  /// Whether the running change replaces this voter because it was degraded.
  public boolean isReplacedAsDegraded(ListedMember voter) {
    return replacementOf(voter.name())
        .filter(running -> running.cause() == ClusterRecord.Replacement.Cause.DEGRADATION)
        .isPresent();
  }

  /// Whether the member is a successor that is not in the member list yet. Its Pod only shows that
  /// it gets a node and its volume, and runs no store.
  public boolean isCheckingPlacement(ObservedMember member) {
    return !member.seed()
        && member.record().memberId() == null
        && listingOf(member) == null
        && clusterRecord().clusterId() != null
        && isSuccessor(member.name());
  }

  /// Whether to add a second learner before the first gets its Pod, so that both start together. A
  /// joining member must list all other members.
  public boolean awaitsSecondLearner() {
    if (desired.maxLearners() < 2 || learners().size() != 1) {
      return false;
    }
    ObservedMember first = learners().getFirst().member();
    return voters.size() + 2 <= size()
        && learners().getFirst().entry().name().isEmpty()
        && first != null
        && first.pod() instanceof PodState.Absent
        && DataSafety.hasData(first)
        && observed.rejected().steps().isEmpty()
        && healthyVoters() == voters.size()
        && change(Change.Grow.class).isPresent()
        && operationIsYoungerThan(SECOND_LEARNER_LIMIT);
  }

  // ---- Steps, and what goes into them

  /// Why the step is blocked; empty if it is not.
  public Optional<String> objection(Step step) {
    return DataSafety.objection(this, step)
        .or(() ->
            Optional.ofNullable(observed.rejected().steps().get(step.identity()))
                .map(ObservedState.Rejection::why));
  }

  /// Returns `step` if its change is running, and otherwise the step that begins the change.
  public Step within(Change plan, String reason, Step step) {
    return runs(plan) ? step : begin(plan, reason);
  }

  public Step begin(Change plan, String reason) {
    return new Step.UpdateClusterState(
        clusterRecord().begin(plan, observed.now(), reason),
        plan.type().text() + " begins for " + plan.member() + ": " + reason);
  }

  /// The record of a bootstrapped cluster. If the record was lost, it also skips the serials that
  /// are already in use.
  public ClusterRecord formed(@Nullable String id) {
    return clusterRecord().formed(id).withLastSerial(nextSerial() - 1);
  }

  /// The next serial, above all that appear in the record, the members, the member list or
  /// leftovers.
  public int nextSerial() {
    int highest = Math.max(clusterRecord().lastSerial(), observed.leftovers().highestSerial());
    for (ObservedMember member : observed.members()) {
      highest = Math.max(highest, member.serial());
    }
    for (ListedMember listed : listedMembers) {
      highest = Math.max(highest, naming().serialOfPeerUrl(listed.entry().peerUrl()).orElse(0));
    }
    for (ObservedState.Stray stray : observed.leftovers().pods()) {
      highest = Math.max(highest, naming().serial(stray.name()).orElse(0));
    }
    for (RecoveryState.RetiredVolume retired : observed.recovery().retiredVolumes()) {
      highest = Math.max(highest, retired.successor());
    }
    return highest + 1;
  }

  public Step.CreateVolume createVolume(ObservedMember member) {
    return new Step.CreateVolume(
        member.name(),
        newVolumeBytes(),
        schemeOf(member),
        !member.seed() || (origin().restore() != null && !clusterRecord().bootstrapped()),
        "a new member needs a volume");
  }

  /// The size of a new volume: that of the largest one, unless the spec has shrunk and the data
  /// fits.
  private long newVolumeBytes() {
    boolean shrinks =
        observed.members().stream().anyMatch(ObservedMember::hasOutdatedVolume) && dataFits();
    return shrinks
        ? desired.volumeBytes()
        : observed.members().stream()
            .mapToLong(Situation::grantedBytes)
            .reduce(desired.volumeBytes(), Math::max);
  }

  /// The size of the member's volume, as far as it was granted; 0 without a volume.
  private static long grantedBytes(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present claim)
        ? Math.min(claim.bytes(), claim.capacity())
        : 0;
  }

  /// Deletes the Job that fills this member's volume, or waits until it is gone.
  public Step deleteJob(String member, String reason) {
    return job() instanceof RestoreJobState.Present
        ? new Step.DeleteJob(member, reason)
        : new Step.Wait("Job " + Naming.restoreJob(member) + " is being deleted");
  }

  /// The step to take while Kubernetes rejects the desired Pod.
  public Step awaitAcceptedPod() {
    return new Step.Wait(Objects.requireNonNull(observed.rejected().pod()).message());
  }
}
