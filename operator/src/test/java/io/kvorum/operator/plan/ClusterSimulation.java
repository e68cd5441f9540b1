package io.kvorum.operator.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.act.RejectedSteps;
import io.kvorum.operator.plan.FakeKubernetes.Pod;
import io.kvorum.operator.plan.FakeKubernetes.Recorded;
import io.kvorum.operator.plan.FakeKubernetes.Volume;
import io.kvorum.operator.plan.ObservedState.BootstrapState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A Kubernetes and a store in one thread under one clock, in which steps have their effects.
///
/// Invariants, checked at each effect: one cluster for life; no name announced twice; a membership
/// change leaves a quorum of healthy voters where there was one; a Pod is taken from a healthy
/// voter only while the others are a quorum; a volume is deleted only after its member has left the
/// voters; where a quorum of the copies of the data exists, one exists after any step.
final class ClusterSimulation {

  static final Duration CONNECTED_AFTER = Duration.ofSeconds(5);

  final FakeKubernetes kubernetes = new FakeKubernetes();
  final FakeStore store = new FakeStore();
  final FakeRescue rescue = new FakeRescue(this);
  private final Set<String> namesAnnounced = new HashSet<>();

  /// Whether members are upstream etcd's: they have an older rule for adding members, listen for
  /// one scheme, and talk as long as one of two reaches the other.
  private final boolean upstream;

  private final RejectedSteps refusals = new RejectedSteps();
  private final Map<String, Instant> silentSince = new HashMap<>();

  /// Who answered again at the last look, and since when they had been silent.
  private final Map<String, Instant> recovered = new HashMap<>();

  /// The IDs of the members whose replacement was asked for and begun.
  private final Set<String> givenUp = new HashSet<>();

  private int requestsMade;
  private int lastVoters;
  private Instant lastLook = Instant.EPOCH;
  DesiredState desired;

  /// The latest spec whose Pods Kubernetes took.
  private DesiredState accepted;

  /// What the members take, whatever the operator believes.
  int maxLearners;

  Instant now = Instant.EPOCH;

  /// How far the operator's clock is ahead.
  Duration skew = Duration.ZERO;

  ClusterSimulation(int replicas, boolean upstream) {
    this.upstream = upstream;
    this.maxLearners = upstream ? 1 : 2;
    this.desired = desired(replicas, maxLearners);
    this.accepted = desired;
  }

  private static DesiredState desired(int replicas, int maxLearners) {
    return new DesiredState(
        new Naming("demo", "default"),
        replicas,
        maxLearners,
        false,
        Scheme.HTTP,
        new DesiredState.Templates("t1", "t1s"),
        100,
        new DesiredState.Retention(false, false, true),
        DesiredState.ExistingVolumes.UNDECIDED,
        List.of(),
        new DesiredState.FailurePolicy(
            true, Duration.ofMinutes(2), true, 5, Duration.ofMinutes(10)),
        "",
        false);
  }

  void scale(int replicas) {
    desire(replicas, desired.peerScheme(), desired.templates(), desired.volumeBytes());
  }

  void grow(long bytes) {
    desire(desired.replicas(), desired.peerScheme(), desired.templates(), bytes);
  }

  void use(Scheme scheme, DesiredState.Templates templates) {
    desire(desired.replicas(), scheme, templates, desired.volumeBytes());
  }

  private void desire(int replicas, Scheme scheme, DesiredState.Templates templates, long bytes) {
    desired = with(desired.existingVolumes(), replicas, scheme, templates, bytes);
  }

  void decide(DesiredState.ExistingVolumes existing) {
    desired =
        with(
            existing,
            desired.replicas(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes());
  }

  private DesiredState with(
      DesiredState.ExistingVolumes existing,
      int replicas,
      Scheme scheme,
      DesiredState.Templates templates,
      long bytes) {
    return new DesiredState(
        desired.naming(),
        replicas,
        desired.maxLearners(),
        desired.paused(),
        scheme,
        templates,
        bytes,
        desired.retention(),
        existing,
        desired.maintenanceWindows(),
        desired.failurePolicy(),
        desired.restore(),
        desired.upstreamEtcd());
  }

  void follow(boolean keepOnClusterDelete, List<MaintenanceWindow> windows) {
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            desired.paused(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            new DesiredState.Retention(false, false, keepOnClusterDelete),
            desired.existingVolumes(),
            windows,
            desired.failurePolicy(),
            desired.restore(),
            desired.upstreamEtcd());
  }

  /// Sets `spec.bootstrap.restore`, or removes it if the source is empty.
  void restoreFrom(String source) {
    rescue.mustRestore = true;
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            desired.paused(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            desired.retention(),
            desired.existingVolumes(),
            desired.maintenanceWindows(),
            desired.failurePolicy(),
            source,
            false);
  }

  String clusterId() {
    return Objects.requireNonNullElse(kubernetes.clusterRecord.clusterId(), "c1");
  }

  private boolean volumesFollowThePolicy() {
    return !kubernetes.volumesAreOwned
        && kubernetes.deletionWaits != desired.retention().keepOnClusterDelete();
  }

  /// The StoreCluster is deleted and applied again, which begins to count again.
  void startOver(boolean orphan) {
    kubernetes.startOver(orphan);
    lastVoters = 0;
    namesAnnounced.removeIf(name -> store.byUrl(url(name)).isEmpty());
  }

  /// Creates a StoreOperation, and returns its name.
  String ask(OperationRequest.Type type, String member) {
    return ask(type, member, "");
  }

  void askForRecovery(String survivor, String confirmedClusterId) {
    ask(OperationRequest.Type.RECOVER_QUORUM, survivor, confirmedClusterId);
  }

  private String ask(OperationRequest.Type type, String member, String confirmedClusterId) {
    requestsMade++;
    String name = "op" + requestsMade;
    kubernetes.requests.put(
        name,
        new OperationRequest(
            name, name, type, member, OperationRequest.Progress.NONE, null, confirmedClusterId));
    return name;
  }

  // ---- what moves by itself

  void tick(Duration time) {
    now = now.plus(time);
    kubernetes.tick(now);
    rescue.tick();
    kubernetes.pods.forEach(this::run);
    store.elect(runningVoters(Duration.ZERO));
  }

  private void run(String name, Pod pod) {
    Volume volume = kubernetes.volumes.get(name);
    if (pod.running && (volume == null || volume.identity == null)) {
      stop(pod, 1);
    }
    if (pod.role == PodState.Role.HELD) {
      return;
    }
    if (pod.running || pod.finished || pod.terminating || !kubernetes.nodeAlive(pod)) {
      return;
    }
    if (volume != null && pod.mounted && !now.isBefore(pod.next)) {
      start(name, pod, volume);
    }
  }

  private void start(String name, Pod pod, Volume volume) {
    if (volume.identity == null && !takeIdentity(name, pod, volume)) {
      return;
    }
    if (volume.damaged) {
      stop(pod, 66);
      return;
    }
    String identity = volume.identity;
    if (identity != null && store.wasRemoved(identity)) {
      stop(pod, 65);
      return;
    }
    pod.running = true;
    pod.runningSince = now;
    pod.restarts = 0;
    pod.exitCode = OptionalInt.empty();
  }

  private boolean takeIdentity(String name, Pod pod, Volume volume) {
    String url = desired.naming().peerUrl(name, pod.scheme);
    boolean forms =
        pod.startsAs == Step.StartsAs.TOLD_BY_CONFIG_MAP
            && kubernetes.bootstrapState == BootstrapState.NEW;
    boolean restored = rescue.startsRestored(volume, url);
    if (forms && !restored) {
      assertThat(rescue.mustRestore).as("an empty cluster in place of a restored one").isFalse();
      store.form(url);
    }
    if (forms || restored) {
      namesAnnounced.add(name);
      volume.identity = store.byUrl(url).orElseThrow().id();
      return true;
    }
    var entry = store.byUrl(url);
    boolean findsNobody =
        pod.initialPeerUrls.stream()
            .noneMatch(other -> !other.equals(url) && store.byUrl(other).isPresent());
    if (entry.isEmpty() || store.leader() == null || findsNobody) {
      stop(pod, 1);
      return false;
    }
    if (entry.get().started()) {
      stop(pod, FailureDetector.EXIT_IDENTITY_LOST);
      return false;
    }
    if (!store.entries().stream()
        .map(FakeStore.Entry::url)
        .collect(Collectors.toSet())
        .equals(pod.initialPeerUrls)) {
      stop(pod, 1);
      return false;
    }
    store.started(entry.get().id());
    volume.identity = entry.get().id();
    return true;
  }

  void stop(Pod pod, int exitCode) {
    pod.running = false;
    pod.restarts++;
    pod.exitCode = OptionalInt.of(exitCode);
    pod.next = now.plusSeconds(Math.min(300, 1L << Math.min(8, pod.restarts)));
  }

  private boolean runs(String name) {
    Pod pod = kubernetes.pods.get(name);
    return pod != null && pod.running && !pod.terminating;
  }

  /// The IDs of voters that run and are linked with a quorum of them.
  private List<String> runningVoters(Duration since) {
    List<String> running =
        kubernetes.volumes.keySet().stream().filter(name -> runsAsVoter(name, since)).toList();
    int quorum = Situation.quorum(store.voters().size());
    return running.stream()
        .filter(name ->
            running.stream().filter(other -> areLinked(name, other)).limit(quorum).count()
                >= quorum)
        .map(this::identity)
        .toList();
  }

  private boolean runsAsVoter(String name, Duration since) {
    Pod pod = kubernetes.pods.get(name);
    return pod != null
        && runs(name)
        && !pod.runningSince.plus(since).isAfter(now)
        && store.byId(identity(name)).filter(e -> !e.learner()).isPresent();
  }

  private boolean areLinked(String one, String other) {
    return one.equals(other)
        || (upstream
            ? canDial(one, other) || canDial(other, one)
            : canDial(one, other) && canDial(other, one));
  }

  /// A member is dialled as its URL in the list says.
  private boolean canDial(String from, String to) {
    Pod dialling = kubernetes.pods.get(from);
    Pod dialled = kubernetes.pods.get(to);
    Scheme scheme = Scheme.of(url(to));
    return dialling != null
        && dialled != null
        && (dialled.scheme == scheme || (!upstream && scheme == Scheme.HTTPS))
        && (scheme == Scheme.HTTP || (dialling.hasFiles && dialled.hasFiles));
  }

  boolean hasQuorum() {
    return !store.voters().isEmpty()
        && runningVoters(Duration.ZERO).size() >= Situation.quorum(store.voters().size());
  }

  int silentVoters() {
    return store.voters().size() - runningVoters(Duration.ZERO).size();
  }

  String url(String name) {
    for (FakeStore.Entry entry : store.entries()) {
      if (desired.naming().isPeerUrlOf(name, entry.url())) {
        return entry.url();
      }
    }
    return desired.naming().peerUrl(name, desired.peerScheme());
  }

  // ---- what is seen

  ObservedState observe() {
    followSilence();
    if (!kubernetes.refused.contains(desired.templates().http())) {
      accepted = desired;
    }
    var members = new ArrayList<ObservedMember>();
    kubernetes.records.entrySet().stream()
        .filter(named -> !kubernetes.earlier.contains(named.getKey()))
        .sorted((a, b) -> Integer.compare(a.getValue().serial(), b.getValue().serial()))
        .forEach(named -> members.add(member(named.getKey(), named.getValue())));
    ReadResult<List<MemberListEntry>> list =
        store.leader() == null || !kubernetes.earlier.isEmpty()
            ? new ReadResult.Unknown<>("no member answers a linearizable read")
            : new ReadResult.Known<>(store.entries().stream().map(this::listed).toList());
    if (list instanceof ReadResult.Known<List<MemberListEntry>>) {
      lastVoters = store.voters().size();
    }
    return new ObservedState(
        now.plus(skew),
        kubernetes.clusterRecord,
        new ObservedState.Supports(
            kubernetes.peerService,
            kubernetes.clientService,
            kubernetes.budget,
            kubernetes.bootstrapState,
            kubernetes.deletionWaits,
            !kubernetes.volumesAreOwned && rescue.unlabelled().isEmpty()),
        members,
        list,
        lastVoters,
        clusterId(),
        leftovers(),
        new ObservedState.Refused(
            kubernetes.refused.contains(desired.templates().http()) ? "invalid label" : "",
            refusals.at(now.plus(skew))),
        unfinishedRequests(),
        rescue.observe(kubernetes.clusterRecord));
  }

  List<OperationRequest> unfinishedRequests() {
    return kubernetes.requests.values().stream()
        .filter(request -> !request.progress().phase().isFinal())
        .toList();
  }

  /// Since when each voter was silent at every look, and its Pod was not put to sleep. A cluster
  /// does not sleep before all data is on volumes that stay.
  private void followSilence() {
    boolean hibernates =
        desired.replicas() == 0
            && kubernetes.volumes.values().stream().noneMatch(volume -> volume.terminating);
    if (now.isAfter(lastLook.plus(StoreMemberRecord.Outage.LONGEST_PAUSE))) {
      silentSince.clear();
    }
    if (hibernates) {
      silentSince.keySet().removeIf(id -> !kubernetes.pods.containsKey(nameOf(id)));
    }
    lastLook = now;
    List<String> running = runningVoters(Duration.ZERO);
    recovered.clear();
    running.stream()
        .filter(silentSince::containsKey)
        .forEach(id -> recovered.put(id, silentSince.remove(id)));
    store.voters().stream()
        .map(FakeStore.Entry::id)
        .filter(id -> !running.contains(id))
        .forEach(id -> silentSince.putIfAbsent(id, now));
  }

  /// The operator could not write down who had recovered at the last look: its caches were behind.
  void missRecoveries() {
    silentSince.putAll(recovered);
  }

  /// A member that may come back is given up only after it was waited for, and when somebody else
  /// has started on a node that Kubernetes takes for ready, unless its own container runs and
  /// fails.
  private void checkPatience(Step.RemoveMember remove) {
    boolean surplus = store.voters().size() > Math.max(1, desired.replicas());
    Volume volume = volumeOf(remove.id());
    if (surplus
        || volume == null
        || volume.terminating
        || store.byId(remove.id()).filter(e -> !e.learner()).isEmpty()) {
      return;
    }
    if (givenUp.contains(remove.id())) {
      assertThat(silentSince)
          .as("a healthy member leaves only after another has joined: %s", remove)
          .containsKey(remove.id());
      return;
    }
    Duration silent = Duration.between(silentSince.getOrDefault(remove.id(), now), now);
    assertThat(silent)
        .as("how long %s was waited for", remove)
        .isGreaterThanOrEqualTo(desired.failurePolicy().replaceAfter());
    Pod own = kubernetes.pods.get(nameOf(remove.id()));
    boolean crashes = volume.damaged || (own != null && own.mounted && own.restarts > 0);
    assertThat(
            crashes
                || kubernetes.pods.entrySet().stream()
                    .anyMatch(named ->
                        store.byUrl(url(named.getKey())).isEmpty()
                            && named.getValue().mounted
                            && kubernetes.node(named.getValue(), now) == PodState.NodeState.READY))
        .as("another has a node before %s", remove)
        .isTrue();
  }

  /// The name that the next member is to have.
  String nextName() {
    return desired.naming().member(kubernetes.clusterRecord.lastSerial() + 1);
  }

  private boolean losesItsVolume(String name) {
    Volume volume = kubernetes.volumes.get(name);
    return volume == null || volume.terminating;
  }

  private @Nullable Volume volumeOf(String id) {
    return kubernetes.volumes.values().stream()
        .filter(volume -> id.equals(volume.identity))
        .findFirst()
        .orElse(null);
  }

  /// The voters whose data exists somewhere: on a volume that stays, or that a Pod still holds.
  int copies() {
    int copies = 0;
    for (FakeStore.Entry voter : store.voters()) {
      copies +=
          (int)
              rescue.fencedVolumes.values().stream()
                  .filter(v -> voter.id().equals(v.identity))
                  .count();
      for (var named : kubernetes.volumes.entrySet()) {
        Pod pod = kubernetes.pods.get(named.getKey());
        boolean held = pod != null && !pod.terminating && pod.node >= 0;
        boolean stays = !named.getValue().terminating || held;
        copies += stays && voter.id().equals(named.getValue().identity) ? 1 : 0;
      }
    }
    return copies;
  }

  private MemberListEntry listed(FakeStore.Entry e) {
    int serial = desired.naming().serialOfPeerUrl(e.url()).orElse(0);
    String name = desired.naming().member(serial);
    return new MemberListEntry(e.id(), e.started() ? name : "", e.url(), e.learner(), health(name));
  }

  private ObservedState.Leftovers leftovers() {
    var strays = new ArrayList<ObservedState.Stray>();
    kubernetes.pods.forEach((name, pod) -> {
      if (isLeftOver(name)) {
        strays.add(new ObservedState.Stray(name, pod.uid, pod.terminating));
      }
    });
    int highest = 0;
    for (String name : kubernetes.volumes.keySet()) {
      highest = Math.max(highest, desired.naming().serial(name).orElseThrow());
    }
    var volumes = new TreeMap<String, Scheme>();
    kubernetes.volumes.forEach((name, volume) -> {
      if (isLeftOver(name) && mayHoldData(name)) {
        volumes.put(name, volume.peerScheme);
      }
    });
    return new ObservedState.Leftovers(
        strays,
        volumes,
        highest,
        new ObservedState.Earlier(
            kubernetes.earlier.stream().filter(this::isEnding).toList(),
            kubernetes.earlier.stream().anyMatch(kubernetes.records::containsKey),
            Stream.of(kubernetes.earlier.stream().filter(this::mayHoldData).toList())
                .filter(names -> !names.isEmpty())
                .toList()));
  }

  private boolean isLeftOver(String name) {
    return !kubernetes.records.containsKey(name) && !kubernetes.earlier.contains(name);
  }

  private boolean mayHoldData(String name) {
    Volume volume = kubernetes.volumes.get(name);
    return volume != null && !volume.terminating && volume.capacity > 0;
  }

  private boolean isEnding(String name) {
    Pod pod = kubernetes.pods.get(name);
    return pod != null && pod.terminating;
  }

  private ObservedMember member(String name, Recorded recorded) {
    return new ObservedMember(
        name,
        recorded.serial(),
        recorded.seed(),
        recorded.createdAt(),
        recorded.record(),
        podState(name),
        new ReadResult.Known<>(volumeState(name)),
        health(name));
  }

  VolumeState volumeState(String name) {
    Volume volume = rescue.volume(name);
    if (kubernetes.foreign.contains(name)) {
      return new VolumeState.Foreign();
    }
    return volume == null
        ? new VolumeState.Absent()
        : new VolumeState.Present(
            volume.uid, volume.terminating, false, volume.bytes, volume.capacity);
  }

  private PodState podState(String name) {
    Pod pod = kubernetes.pods.get(name);
    return podState(pod, pod != null && pod.running && store.leader() != null);
  }

  PodState podState(@Nullable Pod pod, boolean ready) {
    if (pod == null) {
      return new PodState.Absent();
    }
    PodState.Phase phase =
        pod.finished
            ? PodState.Phase.FINISHED
            : pod.mounted ? PodState.Phase.RUNNING : PodState.Phase.PENDING;
    return new PodState.Present(
        pod.uid,
        pod.terminating,
        phase,
        ready,
        pod.template,
        pod.role,
        kubernetes.node(pod, now),
        pod.trouble,
        pod.restarts,
        pod.exitCode,
        pod.initialPeerUrls,
        "");
  }

  private MemberHealth health(String name) {
    Volume volume = kubernetes.volumes.get(name);
    if (!runs(name) || volume == null || volume.identity == null) {
      return new MemberHealth.Silent("connection refused");
    }
    String id = volume.identity;
    boolean learner = store.byId(id).map(FakeStore.Entry::learner).orElse(false);
    String leader = store.leader();
    return new MemberHealth.Up(
        id, leader != null && areLinked(name, nameOf(leader)) ? leader : "", learner);
  }

  // ---- what is done

  /// Carries out a step decided on an observation of that record version, perhaps a while ago.
  void perform(Step step, long latchesVersion) {
    boolean quorumBefore = hasQuorum();
    boolean dataBefore = copies() >= Situation.quorum(store.voters().size());
    try {
      write(step, latchesVersion);
    } catch (FakeKubernetes.Forbidden refusal) {
      refusals.add(step, String.valueOf(refusal.getMessage()), now.plus(skew));
      throw refusal;
    }
    store.elect(runningVoters(Duration.ZERO));
    check(step, quorumBefore);
    if (dataBefore) {
      assertThat(copies())
          .as("copies of the data after %s", step)
          .isGreaterThanOrEqualTo(Situation.quorum(store.voters().size()));
    }
  }

  private void write(Step step, long latchesVersion) {
    if (step.mustBeFresh() && latchesVersion != kubernetes.latchesVersion) {
      throw new FakeStore.Refused("the StoreCluster's status changed in the meantime");
    }
    switch (step) {
      case Step.ApplySupport support -> apply(support);
      case Step.Inherit _ -> kubernetes.inherit();
      case Step.SaveClusterRecord(ClusterRecord clusterRecord, var _) ->
          save(clusterRecord, latchesVersion);
      case Step.CreateRecord create -> create(create);
      case Step.SaveRecord save -> save(save);
      case Step.SaveRequest save -> save(save);
      case Step.DeleteRecord(var name, var _) -> kubernetes.records.remove(name);
      case Step.CreateVolume create -> create(create);
      case Step.GrowVolume(var name, var bytes, var _) -> growVolume(name, bytes);
      case Step.DeleteVolume(var name, var uid, var _) -> deleteVolume(name, uid);
      case Step.CreatePod create -> {
        rescue.beforeCreatePod(create.member(), latchesVersion);
        create(create, kubernetes.pods);
      }
      case Step.CreateJob create -> rescue.create(create);
      case Step.DeleteJob delete -> rescue.delete(delete);
      case Step.CreateFencedVolume(var volume) -> rescue.createFenced(volume);
      case Step.CreateFencedPod(var pod) -> create(pod, rescue.fencedPods);
      case Step.FencePod fence -> rescue.fence(fence);
      case Step.RetireVolume retire -> rescue.retire(retire.member());
      case Step.DeletePod delete -> deletePod(delete);
      case Step.LabelPod(var name, var uid, var role, var _) -> label(name, uid, role);
      case Step.AddLearner(var name, var url, var _) -> addLearner(name, url);
      case Step.Promote(var _, var id, var _) -> store.promote(id, follows(id));
      case Step.MoveLeader(var _, var to, var _) -> moveLeader(to);
      case Step.RemoveMember(var _, var id, var _) ->
          store.remove(id, runningVoters(Duration.ZERO));
      case Step.UpdatePeerUrl(var _, var id, var url, var _) -> store.update(id, url);
      case Step.Wait _ -> {}
      case Step.Done _ -> {}
    }
  }

  private void create(Step.CreateVolume create) {
    String name = create.member();
    if (kubernetes.foreign.contains(name)) {
      throw new FakeKubernetes.Forbidden("the claim is somebody else's");
    }
    kubernetes.volumes.computeIfAbsent(
        name, _ -> new Volume(kubernetes.newUid(), create.bytes(), create.peerScheme()));
  }

  private void growVolume(String name, long bytes) {
    if (!kubernetes.volumesGrow) {
      throw new FakeKubernetes.Forbidden("the storage class does not allow it");
    }
    Volume volume = kubernetes.volumes.get(name);
    if (volume != null) {
      volume.bytes = bytes;
    }
  }

  /// As `perform`, by the operator that leads: it is patient with members that are down.
  void performInTime(Step step, long latchesVersion) {
    boolean refused = step.mustBeFresh() && latchesVersion != kubernetes.latchesVersion;
    if (!refused) {
      rescue.check(step);
    }
    if (step instanceof Step.RemoveMember remove && !refused) {
      checkPatience(remove);
    }
    if (step instanceof Step.SaveClusterRecord(ClusterRecord next, var _)
        && latchesVersion == kubernetes.latchesVersion
        && next.operation() != null
        && next.operation().kind() == ClusterRecord.Kind.UPDATE_MEMBER
        && !next.operation().equals(kubernetes.clusterRecord.operation())) {
      assertThat(MaintenanceWindow.isOpen(desired.maintenanceWindows(), now))
          .as("a window is open for %s", step)
          .isTrue();
    }
    perform(step, latchesVersion);
  }

  private void check(Step step, boolean quorumBefore) {
    boolean changesMembers =
        step instanceof Step.RemoveMember
            || step instanceof Step.Promote
            || step instanceof Step.AddLearner;
    if (changesMembers && quorumBefore) {
      assertThat(hasQuorum()).as("a quorum is well after %s", step).isTrue();
    }
  }

  private void apply(Step.ApplySupport support) {
    switch (support.what()) {
      case PEER_SERVICE -> kubernetes.peerService = true;
      case CLIENT_SERVICE -> kubernetes.clientService = true;
      case DISRUPTION_BUDGET -> kubernetes.budget = OptionalInt.of(support.value());
      case BOOTSTRAP_STATE ->
          kubernetes.bootstrapState =
              support.value() == 1 ? BootstrapState.NEW : BootstrapState.EXISTING;
      case DELETION_WAITS -> kubernetes.deletionWaits = support.value() == 1;
      case VOLUMES_MARKED -> {
        kubernetes.volumesAreOwned = false;
        rescue.label();
      }
    }
  }

  private void save(ClusterRecord clusterRecord, long version) {
    if (version != kubernetes.latchesVersion) {
      throw new FakeStore.Refused("409 Conflict");
    }
    assertThat(clusterRecord.bootstrapped() || !kubernetes.clusterRecord.bootstrapped())
        .as("bootstrapped stays true")
        .isTrue();
    assertThat(clusterRecord.lastSerial())
        .isGreaterThanOrEqualTo(kubernetes.clusterRecord.lastSerial());
    rescue.beforeSave(clusterRecord);
    kubernetes.clusterRecord = clusterRecord;
    kubernetes.latchesVersion++;
  }

  @SuppressWarnings("ReferenceEquality") // The instance stands for the resource version.
  private void save(Step.SaveRecord save) {
    Recorded old = kubernetes.records.get(save.member());
    if (old == null || old.record() != save.before()) {
      throw new FakeStore.Refused("409 Conflict");
    }
    Volume volume = kubernetes.volumes.get(save.member());
    if (volume != null && !save.record().peerUrl().equals(save.before().peerUrl())) {
      volume.peerScheme = Scheme.of(save.record().peerUrl());
    }
    kubernetes.records.put(
        save.member(), new Recorded(old.serial(), old.seed(), old.createdAt(), save.record()));
  }

  private void save(Step.SaveRequest save) {
    OperationRequest there = kubernetes.requests.get(save.request().name());
    OperationRequest.Progress next = save.progress();
    if (there == null || !there.progress().equals(save.request().progress())) {
      throw new FakeStore.Refused("409 Conflict");
    }
    assertThat(next.phase()).as("%s", save).isGreaterThanOrEqualTo(there.progress().phase());
    kubernetes.requests.put(there.name(), there.at(next, now.plus(skew)));
    assertThat(unfinishedRequests()).filteredOn(OperationRequest::runs).hasSizeLessThan(2);
    if (there.type() == OperationRequest.Type.REPLACE_MEMBER) {
      givenUp.add(next.memberId());
      if (next.phase() == OperationRequest.Phase.SUCCEEDED) {
        assertThat(store.byId(next.memberId())).as("the old member after %s", save).isEmpty();
      }
    }
  }

  private void create(Step.CreateRecord create) {
    if (kubernetes.records.containsKey(create.member())) {
      return;
    }
    boolean listed =
        store.entries().stream()
            .anyMatch(e -> desired.naming().isPeerUrlOf(create.member(), e.url()));
    boolean hasVolume = kubernetes.volumes.containsKey(create.member());
    if (namesAnnounced.contains(create.member()) && !listed && !hasVolume) {
      throw new AssertionError("the name " + create.member() + " is used a second time");
    }
    kubernetes.records.put(
        create.member(),
        new Recorded(
            create.serial(), create.seed(), now, StoreMemberRecord.announced(create.peerUrl())));
  }

  private void create(Step.CreatePod create, Map<String, Pod> pods) {
    DesiredState spec =
        kubernetes.refused.contains(desired.templates().http()) ? accepted : desired;
    String template = spec.templates().of(create.peerScheme());
    boolean hasFiles = spec.peerScheme() == Scheme.HTTPS || create.peerScheme() == Scheme.HTTPS;
    if (kubernetes.pods.size() >= kubernetes.mostPods) {
      throw new FakeKubernetes.Forbidden("exceeded quota");
    }
    pods.computeIfAbsent(
        create.member(), _ -> new Pod(kubernetes.newUid(), template, hasFiles, create, now));
  }

  private void deleteVolume(String name, String uid) {
    Volume volume = rescue.volume(name);
    if (volume != null && volume.uid.equals(uid)) {
      String identity = String.valueOf(volume.identity);
      assertThat(store.byId(identity).filter(entry -> !entry.learner()))
          .as("the vote of %s, whose volume is deleted", name)
          .isEmpty();
      volume.terminating = true;
    }
  }

  private void deletePod(Step.DeletePod delete) {
    String name = delete.member();
    Pod pod = kubernetes.pods.getOrDefault(name, rescue.fencedPods.get(name));
    if (pod == null || !pod.uid.equals(delete.uid())) {
      return;
    }
    Volume volume = kubernetes.volumes.get(name);
    if (!delete.withVolume() && volume != null && volume.terminating) {
      throw new FakeStore.Refused("its volume claim is being deleted by now");
    }
    boolean hadQuorum = hasQuorum();
    boolean voted = runningVoters(Duration.ZERO).contains(identity(name));
    if (voted && desired.replicas() > 0) {
      assertThat(kubernetes.refused)
          .as("templates refused when the Pod of %s makes room for one", name)
          .doesNotContain(desired.templates().of(pod.scheme));
    }
    pod.terminating = true;
    pod.running = false;
    if (voted && hadQuorum && desired.replicas() > 0 && store.voters().size() > 2) {
      assertThat(hasQuorum()).as("a quorum is well without the Pod of %s", name).isTrue();
    }
  }

  private String identity(String name) {
    Volume volume = kubernetes.volumes.get(name);
    return volume == null || volume.identity == null ? "" : volume.identity;
  }

  String nameOf(String id) {
    return kubernetes.volumes.entrySet().stream()
        .filter(named -> id.equals(named.getValue().identity))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("");
  }

  private boolean follows(String id) {
    String name = nameOf(id);
    return runs(name) && areLinked(name, nameOf(String.valueOf(store.leader())));
  }

  private void label(String name, String uid, PodState.Role role) {
    Pod pod = kubernetes.pods.get(name);
    if (pod != null && pod.uid.equals(uid)) {
      pod.role = role;
    }
  }

  private void addLearner(String name, String url) {
    if (!kubernetes.records.containsKey(name)) {
      throw new FakeStore.Refused("its record is gone");
    }
    desired
        .naming()
        .serialOfPeerUrl(url)
        .ifPresent(serial -> namesAnnounced.add(desired.naming().member(serial)));
    store.addLearner(url, runningVoters(CONNECTED_AFTER), upstream, maxLearners);
  }

  private void moveLeader(String to) {
    if (!runningVoters(Duration.ZERO).contains(to)) {
      throw new FakeStore.Refused("etcdserver: bad leader transferee");
    }
    store.moveLeader(to);
  }

  /// Evicts a Pod as a drain does. False if the budget does not allow it.
  boolean evict(String name) {
    Pod pod = Objects.requireNonNull(kubernetes.pods.get(name));
    long othersReady =
        kubernetes.pods.values().stream()
            .filter(
                other -> !other.equals(pod) && other.role == PodState.Role.VOTER && other.running)
            .count();
    if (pod.running && othersReady < kubernetes.budget.orElse(0)) {
      return false;
    }
    pod.terminating = true;
    pod.running = false;
    store.elect(runningVoters(Duration.ZERO));
    return true;
  }

  /// Whether everything is as desired, seen from outside.
  boolean converged() {
    int replicas = desired.replicas();
    return store.voters().size() == replicas
        && store.entries().size() == replicas
        && runningVoters(Duration.ZERO).size() == replicas
        && kubernetes.records.size() == replicas
        && kubernetes.pods.values().stream().filter(p -> kubernetes.nodeAlive(p)).count()
            == replicas
        && kubernetes.clusterRecord.operation() == null
        && unfinishedRequests().isEmpty()
        && kubernetes.clientService
        && volumesFollowThePolicy()
        && kubernetes.records.keySet().stream().noneMatch(this::losesItsVolume)
        && kubernetes.budget.isPresent()
        && kubernetes.bootstrapState == BootstrapState.EXISTING;
  }
}
