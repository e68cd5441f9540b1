package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreJobState.Fallback;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// What a [ClusterSimulation] has for restores, recoveries and suspensions: Jobs, and the Pods and
/// volumes that lack the cluster's label.
///
/// Invariants: no empty cluster is formed in place of a restored one; no Job writes over data or
/// reads a volume in use; no member is stopped for a recovery while there is a quorum; members of
/// two clusters never run behind the Services; a recovery deletes no old volume; a suspended member
/// is not removed; a restore stops no member before the new one has room.
final class FakeRecovery {

  /// A restore from a source with this prefix fails.
  static final String BAD_SOURCE = "bad";

  /// A source with this prefix holds no backup.
  static final String EMPTY_SOURCE = "empty";

  /// A source with this prefix names a point.
  static final String POINT = "point";

  /// A source with this prefix is a running store.
  static final String IMPORT = "import";

  private static final String BACKUP = "a backup";
  private static final Duration JOB_TIME = Duration.ofSeconds(8);

  /// A Job; `source` is the hash of the restore's settings, or the survivor.
  private static final class Job {
    final String uid;
    final Step.CreateJob step;
    final String source;
    final Instant end;
    RestoreJobState state;
    boolean lacksClaim;

    /// The settings of `spec.bootstrap`, if it follows them.
    String asked = "";

    /// The member's template when it was created.
    String template = "";

    /// The nodes that it must choose from, beside an old member; empty if it is as large as one.
    List<String> beside = List.of();

    int node = -1;

    Job(String uid, Step.CreateJob step, String source, Instant end) {
      this.uid = uid;
      this.step = step;
      this.source = source;
      this.end = end;
      this.state = new RestoreJobState.Active(uid, null, "");
    }
  }

  private final ClusterSimulation world;
  private final FakeKubernetes kubernetes;
  private final Map<String, Job> jobs = new TreeMap<>();

  final Map<String, Pod> fencedPods = new TreeMap<>();
  final Map<String, Volume> fencedVolumes = new TreeMap<>();
  final Map<String, Volume> retired = new TreeMap<>();
  @Nullable List<String> restoredAncestors;
  private final List<RecoveryState.RetiredVolume> retirements = new ArrayList<>();

  /// The volumes that a Job has filled and no member has started on, with their source.
  private final Map<Volume, String> filled = new HashMap<>();

  /// Gives a Job that would succeed the result that it has with real backups.
  UnaryOperator<RestoreJobState> withBackups = state -> state;

  final FakeChecks checks;

  /// `spec.bootstrap.restore` as the status sees it, if the cluster has one.
  String restoreSpec = "{destination: {s3: {bucket: safe}}}";

  /// The revision that the members report; 0 if it does not matter.
  long revision;

  String clusterId = "c1";
  boolean nextJobFails;
  boolean readsFail;

  /// The next Job gets a claim that is never bound.
  boolean nextClaimIsStuck;

  /// No Job starts, as with a mistyped Secret.
  boolean jobsAreBlocked;

  /// No Job ends, as with a destination that hardly answers.
  boolean jobsAreSlow;

  /// No fenced Pod becomes ready, and Kubernetes reports no error, as with a readiness gate.
  boolean podsAreGated;

  /// Whether `spec.job` asks for less than a member does.
  boolean jobsAreSmall;

  /// The nodes that have room for a small Job, but for no new member.
  final Set<Integer> smallNodes = new HashSet<>();

  /// Whether a member leaves no room for another on its node, by its size or its anti-affinity.
  boolean membersFillNodes;

  /// Whether it leaves none for a small Job either.
  boolean membersRepelJobs;

  /// A planted bug: the Job goes wherever it fits itself.
  boolean jobsIgnoreMembers;

  /// The members whose Job has found no room beside an old member.
  private final Set<String> placedAnywhere = new HashSet<>();

  private Instant unfinishedAt = Instant.EPOCH;

  /// Whether the cluster was created with a restore.
  boolean mustRestore;

  /// What the cluster was formed from; empty if it began empty.
  String restoredFrom = "";

  /// The version of the StoreState that last changed the record of restores and recoveries.
  private long originVersion;

  FakeRecovery(ClusterSimulation world) {
    this.world = world;
    this.kubernetes = world.kubernetes;
    this.checks = new FakeChecks(world);
  }

  static BootstrapSource source(String name) {
    BootstrapSource.Kind kind =
        name.startsWith(POINT)
            ? BootstrapSource.Kind.POINT
            : name.startsWith(IMPORT) ? BootstrapSource.Kind.IMPORT : BootstrapSource.Kind.NEWEST;
    return new BootstrapSource(name, name, kind, 0);
  }

  // ---- what is seen

  /// Jobs and a recovery's new member are read from the API server, for the record at hand.
  RecoveryState observe(ClusterRecord clusterRecord) {
    RecoveryRecord recovery = clusterRecord.origin().recovery();
    RestoreRecord restore = clusterRecord.bootstrapped() ? null : clusterRecord.origin().restore();
    String compared =
        clusterRecord.origin().keepsClientsOut() ? world.desired.naming().cluster() : "";
    String subject =
        recovery != null ? recovery.member() : restore != null ? restore.member() : compared;
    Job job = jobs.get(subject);
    var nodes = new TreeMap<String, String>();
    kubernetes.pods.forEach((name, pod) -> nodes.put(name, "node-" + pod.node));
    var ready =
        new TreeSet<>(recovery == null ? List.<String>of() : recovery.shortfall().lostNodes());
    kubernetes.deadNodes.keySet().forEach(node -> ready.remove("node-" + node));
    RestoreJobState state = job == null ? checks.state(subject) : job.state;
    if (job != null && state instanceof RestoreJobState.Succeeded done) {
      state = new RestoreJobState.Succeeded(done.uid(), done.data(), room(job));
    } else if (!readsFail) {
      unfinishedAt = world.now.plus(world.skew);
    }
    return new RecoveryState(
        readsFail ? new RestoreJobState.Unknown("the call timed out") : state,
        recovery == null ? null : candidate(recovery),
        Math.max(world.revision(), world.hasQuorum() ? revision : 0),
        nodes,
        ready,
        fencedVolumes.keySet().stream()
            .filter(name ->
                clusterRecord.equals(ClusterRecord.NONE)
                    && !Objects.requireNonNull(fencedVolumes.get(name)).terminating)
            .toList(),
        jobs.keySet().stream()
            .filter(_ -> clusterRecord.equals(ClusterRecord.NONE))
            .filter(
                name -> volume(name) == null || Objects.requireNonNull(volume(name)).terminating)
            .toList(),
        clusterRecord.bootstrapped() ? List.of() : List.copyOf(retirements));
  }

  private RestoreJobState.Room room(Job job) {
    return new RestoreJobState.Room(
        FakeKubernetes.nodeName(job.node), job.template, !job.beside.isEmpty(), unfinishedAt);
  }

  private ObservedMember candidate(RecoveryRecord recovery) {
    String name = recovery.member();
    Pod pod = fencedPods.getOrDefault(name, kubernetes.pods.get(name));
    return new ObservedMember(
        name,
        name,
        world.desired.naming().serial(name).orElseThrow(),
        true,
        pod == null ? Instant.EPOCH : pod.runningSince,
        StoreMemberRecord.joining(recovery.peerUrl()),
        world.podState(pod, pod != null && pod.running),
        new ReadResult.Known<>(world.volumeState(name)),
        new MemberHealth.Silent("it was not asked"));
  }

  @Nullable Volume volume(String name) {
    return kubernetes.volumes.getOrDefault(name, fencedVolumes.get(name));
  }

  /// The fenced volumes that a StoreMember has on record, and that so get their labels back.
  Set<String> unlabelled() {
    var names = new TreeSet<>(fencedVolumes.keySet());
    names.removeIf(name -> {
      Recorded recorded = kubernetes.storeMembers.get(name);
      return recorded == null || recorded.record().volumeUid() == null;
    });
    return names;
  }

  /// Whether adopted volumes have yet to be compared with the backups. The cluster is `Forming`.
  boolean keepsClientsOut() {
    ClusterRecord record = kubernetes.clusterRecord;
    return record.origin().keepsClientsOut()
        || (record.clusterId() == null && world.desired.restore() != null);
  }

  boolean hasJobs() {
    return !jobs.isEmpty() || checks.hasJobs();
  }

  // ---- what moves by itself

  void tick() {
    checks.tick();
    jobs.values().stream()
        .filter(job -> job.state instanceof RestoreJobState.Active)
        .forEach(job -> job.state = run(job));
    fencedPods
        .values()
        .removeIf(pod -> pod.terminating && !kubernetes.deadNodes.containsKey(pod.node));
    fencedVolumes
        .entrySet()
        .removeIf(named -> named.getValue().terminating && !fencedPods.containsKey(named.getKey()));
    fencedPods.forEach(this::runFenced);
    kubernetes.pods.forEach((name, pod) -> {
      Volume volume = kubernetes.volumes.getOrDefault(name, retired.get(name));
      assertThat(
              volume != null && !pod.terminating && world.store.isOfFormerCluster(volume.identity))
          .as("two clusters: %s of the old one has a Pod", name)
          .isFalse();
    });
  }

  private RestoreJobState run(Job job) {
    Volume target = volume(job.step.member());
    boolean recovers = !job.step.request().isEmpty() && !job.source.equals(BACKUP);
    Volume survivor = recovers ? volume(job.step.survivor()) : null;
    if (jobsAreBlocked || !canMount(target) || (recovers && !canMount(survivor))) {
      return new RestoreJobState.Active(job.uid, "its volume cannot be mounted", "");
    }
    if (job.lacksClaim) {
      return new RestoreJobState.Active(
          job.uid, "no storage", "", world.now.isBefore(job.end) ? null : Fallback.EMPTY_DIR);
    }
    if (job.node < 0 && !schedule(job, Objects.requireNonNull(target), survivor)) {
      boolean givesUp = !job.beside.isEmpty() && !world.now.isBefore(job.end);
      return new RestoreJobState.Active(job.uid, null, "", givesUp ? Fallback.ANY_NODE : null);
    }
    if (jobsAreSlow || world.now.isBefore(job.end)) {
      return new RestoreJobState.Active(job.uid, null, "");
    }
    if (nextJobFails
        || job.asked.startsWith(BAD_SOURCE)
        || (survivor != null && survivor.damaged)) {
      nextJobFails = false;
      return new RestoreJobState.Failed(job.uid, Reason.DAMAGED, "the source is damaged");
    }
    assertThat(Objects.requireNonNull(target).identity).as("the data under %s", job.step).isNull();
    if (recovers) {
      assertThat(kubernetes.pods)
          .as("the Pods beside %s", job.step)
          .doesNotContainKey(job.step.survivor());
    }
    if (!filled.getOrDefault(target, job.source).equals(job.source)) {
      return new RestoreJobState.Failed(
          job.uid, Reason.DATA_DIR_NOT_EMPTY, "it holds another restore");
    }
    boolean isEmpty = job.asked.startsWith(EMPTY_SOURCE);
    RestoreJobState done =
        new RestoreJobState.Succeeded(
            job.uid,
            new RestoredData(
                isEmpty ? "nothing: %s was empty".formatted(job.asked) : job.source,
                isEmpty ? 1 : 42,
                null,
                "c-" + job.step.member(),
                "1s",
                null,
                restoredAncestors),
            room(job));
    RestoreJobState result = recovers ? done : withBackups.apply(done);
    if (result instanceof RestoreJobState.Succeeded) {
      filled.put(target, job.source);
    }
    return result;
  }

  /// Gives the Job a node, if one fits. Where room is scarce, the volume stays on that node.
  private boolean schedule(Job job, Volume target, @Nullable Volume survivor) {
    int bound = target.node >= 0 || survivor == null ? target.node : survivor.node;
    job.node =
        kubernetes.presentNodes().stream()
            .filter(node -> bound < 0 || node == bound || !isRoomScarce())
            .filter(node -> !kubernetes.deadNodes.containsKey(node))
            .filter(node -> !kubernetes.cordoned.contains(node) && fits(job, node))
            .max(Comparator.comparing(smallNodes::contains))
            .orElse(-1);
    if (job.node >= 0 && isRoomScarce()) {
      target.node = job.node;
    }
    return job.node >= 0;
  }

  private boolean isRoomScarce() {
    return membersFillNodes || !smallNodes.isEmpty();
  }

  private boolean fits(Job job, int node) {
    if (job.beside.isEmpty() && !jobsIgnoreMembers) {
      return hasRoomForMember(node);
    }
    return (jobsIgnoreMembers || job.beside.contains(FakeKubernetes.nodeName(node)))
        && !(membersRepelJobs && hasMember(node));
  }

  private boolean hasRoomForMember(int node) {
    return !smallNodes.contains(node) && !(membersFillNodes && hasMember(node));
  }

  private boolean hasMember(int node) {
    return kubernetes.pods.values().stream().anyMatch(pod -> pod.node == node);
  }

  private boolean canMount(@Nullable Volume volume) {
    return volume != null
        && !volume.terminating
        && !volume.unmountable
        && volume.capacity > 0
        && !kubernetes.deadNodes.containsKey(volume.node);
  }

  private void runFenced(String name, Pod pod) {
    Volume volume = volume(name);
    if (podsAreGated
        || pod.terminating
        || pod.running
        || volume == null
        || world.now.isBefore(pod.next)) {
      return;
    }
    pod.node = kubernetes.bestNode(pod, volume);
    if (isRoomScarce() && (pod.node < 0 || !hasRoomForMember(pod.node))) {
      pod.node = -1;
      pod.problem = PodState.Problem.UNSCHEDULABLE;
      return;
    }
    pod.problem = PodState.Problem.NONE;
    pod.mounted = true;
    pod.running = filled.containsKey(volume) || volume.identity != null;
    pod.readyAt = world.now;
    volume.node = pod.node;
  }

  /// Forms the cluster if the volume holds a restore.
  boolean startsRestored(Volume volume, String url) {
    String source = filled.remove(volume);
    if (source != null) {
      world.store.form(url);
      restoredFrom = source;
    }
    return source != null;
  }

  void forgetOrigin() {
    originVersion = kubernetes.stateVersion;
  }

  void loseJobs() {
    jobs.clear();
    checks.loseJobs();
  }

  // ---- what is done

  void create(Step.CreateJob step) {
    RecoveryRecord recovery = kubernetes.clusterRecord.origin().recovery();
    boolean restores = step.request().isEmpty() && recovery == null;
    boolean allAreRetired =
        !retired.isEmpty()
            && kubernetes.volumes.values().stream().allMatch(volume -> volume.identity == null)
            && !kubernetes.clusterRecord.bootstrapped();
    assertThat(restores && world.store.formed() && !allAreRetired)
        .as("a second restore by %s", step)
        .isFalse();
    RestoreRecord restore = kubernetes.clusterRecord.origin().restore();
    String source =
        restores
            ? Objects.requireNonNull(restore).settings()
            : recovery != null && recovery.inPlace() ? BACKUP : step.survivor();
    Job job =
        jobs.computeIfAbsent(
            step.member(),
            _ -> new Job(kubernetes.newUid(), step, source, world.now.plus(JOB_TIME)));
    if (job.template.isEmpty()) {
      BootstrapSource asked = world.desired.restore();
      job.asked =
          restores ? source : step.request().isEmpty() && asked != null ? asked.settings() : "";
      job.template = world.desired.templates().https();
      boolean staysSmall =
          jobsAreSmall && !jobsIgnoreMembers && !placedAnywhere.contains(step.member());
      job.beside = staysSmall ? step.nodesOfOldMembers() : List.of();
    }
    job.lacksClaim |= nextClaimIsStuck;
    nextClaimIsStuck = false;
  }

  void delete(Step.DeleteJob step) {
    checks.delete(step.member());
    Job job = jobs.remove(step.member());
    if (job != null
        && job.state instanceof RestoreJobState.Active active
        && active.fallback() == Fallback.ANY_NODE) {
      placedAnywhere.add(step.member());
    }
  }

  void createFenced(Step.CreateVolume step) {
    var volume = new Volume(kubernetes.newUid(), step.bytes(), step.peerScheme());
    volume.capacity = step.bytes() <= kubernetes.largestVolume ? step.bytes() : 0;
    fencedVolumes.putIfAbsent(step.member(), volume);
  }

  void fence(Step.FencePod step) {
    Map<String, Pod> from = step.fenced() ? kubernetes.pods : fencedPods;
    Pod pod = from.get(step.member());
    if (pod != null && pod.uid.equals(step.uid())) {
      (step.fenced() ? fencedPods : kubernetes.pods).put(step.member(), pod);
      from.remove(step.member());
    }
  }

  void retire(String name, RecoveryRecord recovery) {
    Volume volume = kubernetes.volumes.remove(name);
    if (volume != null) {
      assertThat(kubernetes.storeMembers)
          .as("the StoreMembers of retired volumes")
          .doesNotContainKey(name);
      retired.put(name, volume);
      retirements.add(
          new RecoveryState.RetiredVolume(
              name,
              recovery.survivor(),
              world.desired.naming().serial(recovery.member()).orElseThrow(),
              Objects.requireNonNull(recovery.data()).clusterID()));
    }
  }

  void label() {
    unlabelled()
        .forEach(name ->
            kubernetes.volumes.put(name, Objects.requireNonNull(fencedVolumes.remove(name))));
  }

  /// Rejects as the executor does. A fenced Pod of that name gets its label back.
  void beforeCreatePod(String name, long version) {
    if (version < originVersion) {
      throw new FakeStore.Rejected("a restore or recovery has moved on in the meantime");
    }
    Pod fenced = fencedPods.remove(name);
    if (fenced != null) {
      kubernetes.pods.put(name, fenced);
      throw new FakeStore.Rejected("409 Conflict");
    }
  }

  /// At the point of no return the store becomes the new cluster.
  void beforeSave(ClusterRecord next) {
    DataOrigin before = kubernetes.clusterRecord.origin();
    RecoveryRecord committed = next.origin().committedRecovery();
    if (!next.origin().equals(before)) {
      originVersion = kubernetes.stateVersion + 1;
    }
    if (committed != null
        && !Objects.equals(next.clusterId(), kubernetes.clusterRecord.clusterId())) {
      assertThat(kubernetes.pods).as("two clusters: the old Pods at the switch").isEmpty();
      Volume volume = Objects.requireNonNull(fencedVolumes.get(committed.member()));
      assertThat(filled.remove(volume))
          .as("the data of the new cluster")
          .isEqualTo(committed.inPlace() ? BACKUP : committed.survivor());
      clusterId = Objects.requireNonNull(next.clusterId());
      volume.identity = world.store.formAgain(committed.peerUrl());
    }
  }

  /// Whether the old members are meant to run.
  static boolean keepsOldMembers(RecoveryRecord recovery) {
    return recovery.stage() == RecoveryRecord.Stage.UNDOING
        || (recovery.inPlace() && recovery.data() == null);
  }

  private boolean isRepair(RecoveryRecord recovery, String member) {
    return keepsOldMembers(recovery)
        && (!world.serves(member) || world.desired.suspendedMembers().contains(member));
  }

  /// Checks a step of the operator that leads.
  void check(Step step) {
    RecoveryRecord recovery = kubernetes.clusterRecord.origin().recovery();
    if (recovery != null
        && step instanceof Step.DeletePod delete
        && kubernetes.pods.containsKey(step.member())
        && world.desired.replicas() > 0
        && !isRepair(recovery, step.member())) {
      Volume held = kubernetes.volumes.get(step.member());
      assertThat(delete.withVolume() && held != null && held.terminating)
          .as("an old volume goes with %s", step)
          .isFalse();
      if (recovery.inPlace()) {
        assertThat(recovery.data()).as("the restored data at %s", step).isNotNull();
      } else {
        assertThat(world.hasQuorum()).as("a quorum answers at %s", step).isFalse();
      }
    }
    if (recovery != null
        && recovery.copiesInPlace()
        && step instanceof Step.UpdateClusterState(ClusterRecord next, var _)
        && next.origin().recovery() != null
        && next.origin().recovery().stage() == RecoveryRecord.Stage.STOPPING) {
      Volume filledVolume = volume(recovery.member());
      if (filledVolume != null) {
        assertThat(smallNodes)
            .as("the nodes without room for the new member at %s", step.reason())
            .doesNotContain(filledVolume.node);
      }
    }
    Volume volume = kubernetes.volumes.getOrDefault(step.member(), retired.get(step.member()));
    if (step instanceof Step.DeleteVolume && volume != null) {
      assertThat(recovery != null || world.store.isOfFormerCluster(volume.identity))
          .as("an old volume is deleted by %s", step)
          .isFalse();
    }
    Pod pod = kubernetes.pods.get(step.member());
    if (step instanceof Step.RemoveMember
        && pod != null
        && world.desired.suspendedMembers().contains(step.member())) {
      assertThat(pod.role)
          .as("a suspended member at %s", step)
          .isNotEqualTo(PodState.Role.SUSPENDED);
    }
  }
}
