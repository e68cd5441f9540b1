package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.StorageSpec;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.client.identity.Identity;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.FailureDetector;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberHealth.Hash;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ObservedState.BootstrapState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.model.effects.Effects;
import io.kvorum.operator.model.effects.MemberEffects;
import io.kvorum.operator.model.effects.MemberObjects;
import io.kvorum.operator.model.effects.MemberObjects.Claim;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import io.kvorum.operator.model.effects.SupportEffects;
import io.kvorum.operator.recovery.RecoveryRules;
import io.kvorum.operator.store.MemberEndpoint;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A Kubernetes and a store in one thread under one clock, in which steps have their effects. Those
/// that [Effects] predicts come from its parts. This class adds faults, delays, and what no
/// observation shows.
///
/// Invariants, checked at each effect: one cluster for life; no name announced twice; a membership
/// change leaves a quorum of healthy voters where there was one; a Pod is taken from a healthy
/// voter only while the others are a quorum; a volume is deleted only after its member has left the
/// voters, and never with writes that the store lacks; where a quorum of the copies of the data
/// exists, one exists after any step.
public final class ClusterSimulation {

  static final Duration CONNECTED_AFTER = Duration.ofSeconds(5);

  final FakeKubernetes kubernetes = new FakeKubernetes();
  final FakeStore store = new FakeStore();
  final FakeSpace space = new FakeSpace(this);
  final FakeRecovery recoveries = new FakeRecovery(this);
  final FakeCertificates certificates = new FakeCertificates(kubernetes);
  private final Set<String> namesUsed = new HashSet<>();

  /// Whether members are upstream etcd's: they have an older rule for adding members, listen for
  /// one scheme, and talk as long as one of two reaches the other.
  private final boolean upstream;

  final RejectedSteps rejections = new RejectedSteps();
  private final Map<String, Instant> silentSince = new HashMap<>();

  /// Since when each voter has been degraded, or silent after that. It is all one outage.
  private final Map<String, Instant> degradedSince = new HashMap<>();

  /// Who answered again at the last poll, and since when they had been silent.
  private final Map<String, Instant> recovered = new HashMap<>();

  /// The IDs of the members whose replacement was asked for and begun.
  private final Set<String> givenUp = new HashSet<>();

  private int requestsMade;
  private long generation;
  private long rolloutGeneration;
  private @Nullable DesiredState specOfGeneration;

  private Instant lastPoll = Instant.EPOCH;
  public DesiredState desired;

  /// What [CutOverSimulation] shows of an import.
  public ObservedStandby standby = ObservedStandby.NONE;

  /// The specs whose Pods Kubernetes took, by their Pod settings.
  private final Map<String, DesiredState> podSpecs = new HashMap<>();

  private @Nullable ObservedState lastObserved;

  /// Whether each template has Pod settings of its own. The golden files do without those steps.
  public boolean namesPodSettings;

  /// Whether a member that is cut off learns that the others serve.
  boolean getsConfirmation;

  /// What stands for every hash while a comparison runs or fails.
  Optional<Hash> unfinishedHash = Optional.empty();

  /// It takes effect with the next `follow`.
  boolean replacesAutomatically = true;

  /// Whether the dry run of a Pod fails. `forbidden` has the steps that fail with it.
  boolean webhookIsDown;

  /// The steps that an admission policy rejects.
  Predicate<Step> forbidden = _ -> false;

  /// It takes effect with the next `follow`.
  boolean keepsOnScaleDown;

  /// It takes effect with the next `follow`.
  boolean keepsOnReplace;

  /// Whether a policy rejects Pods with the settings that worked.
  boolean rejectsOldSettings;

  /// The schedule, if the cluster has one.
  @Nullable FakeBackups backups;

  /// What else lives by this clock.
  Runnable afterTick = () -> {};

  /// What the members take, whatever the operator believes.
  int maxLearners;

  public Instant now = Instant.EPOCH;

  /// How far the operator's clock is ahead.
  Duration skew = Duration.ZERO;

  public ClusterSimulation(int replicas, boolean upstream) {
    this.upstream = upstream;
    this.maxLearners = upstream ? 1 : 2;
    this.desired = desired(replicas, maxLearners);
  }

  private static DesiredState desired(int replicas, int maxLearners) {
    return new DesiredState(
        new Naming("demo", "default"),
        replicas,
        maxLearners,
        false,
        Scheme.HTTP,
        new DesiredState.Templates("t1", "t1s"),
        FakeKubernetes.VOLUME_BYTES,
        new DesiredState.Quota(FakeSpace.QUOTA_BYTES, false, true),
        new DesiredState.Retention(false, false, true),
        StorageSpec.ExistingVolumes.WAIT,
        List.of(),
        failurePolicy(true, Duration.ofMinutes(2)),
        null,
        false,
        "pod",
        null,
        Set.of(),
        null);
  }

  public void scale(int replicas) {
    desire(replicas, desired.peerScheme(), desired.templates(), desired.volumeBytes());
  }

  /// Lets the StorageClass provide volumes of a real size.
  public void provideVolumesOf(long bytes) {
    kubernetes.largestVolume = bytes;
  }

  public void grow(long bytes) {
    desire(desired.replicas(), desired.peerScheme(), desired.templates(), bytes);
  }

  public void use(Scheme scheme, DesiredState.Templates templates) {
    desire(desired.replicas(), scheme, templates, desired.volumeBytes());
  }

  private void desire(int replicas, Scheme scheme, DesiredState.Templates templates, long bytes) {
    desired = with(desired.existingVolumes(), replicas, scheme, templates, bytes);
  }

  public void decide(StorageSpec.ExistingVolumes existing) {
    desired =
        with(
            existing,
            desired.replicas(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes());
  }

  private DesiredState with(
      StorageSpec.ExistingVolumes existing,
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
        desired.quota(),
        desired.retention(),
        existing,
        desired.maintenanceWindows(),
        desired.failurePolicy(),
        desired.restore(),
        desired.runsEtcd(),
        namesPodSettings ? templates.http() : desired.podSettings(),
        desired.clientTls(),
        desired.suspendedMembers(),
        desired.dataLossAcknowledgedFor());
  }

  private static DesiredState.FailurePolicy failurePolicy(
      boolean automatic, Duration replaceAfter) {
    return new DesiredState.FailurePolicy(
        automatic, replaceAfter, Duration.ofHours(2), true, 5, Duration.ofMinutes(10));
  }

  void follow(boolean keepOnClusterDelete, List<MaintenanceWindow> windows) {
    follow(keepOnClusterDelete, windows, desired.failurePolicy().replaceAfter());
  }

  void follow(boolean keepOnClusterDelete, List<MaintenanceWindow> windows, Duration replaceAfter) {
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            desired.paused(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            desired.quota(),
            new DesiredState.Retention(keepsOnScaleDown, keepsOnReplace, keepOnClusterDelete),
            desired.existingVolumes(),
            windows,
            failurePolicy(replacesAutomatically, replaceAfter),
            desired.restore(),
            desired.runsEtcd(),
            desired.podSettings(),
            desired.clientTls(),
            desired.suspendedMembers(),
            desired.dataLossAcknowledgedFor());
  }

  void pause(boolean paused) {
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            paused,
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            desired.quota(),
            desired.retention(),
            desired.existingVolumes(),
            desired.maintenanceWindows(),
            desired.failurePolicy(),
            desired.restore(),
            desired.runsEtcd(),
            desired.podSettings(),
            desired.clientTls(),
            desired.suspendedMembers(),
            desired.dataLossAcknowledgedFor());
  }

  /// Sets `spec.bootstrap.restore`, or removes it if the source is null.
  void restoreFrom(@Nullable String source) {
    recoveries.mustRestore = true;
    edit(
        source == null ? null : FakeRecovery.source(source),
        desired.suspendedMembers(),
        desired.dataLossAcknowledgedFor());
  }

  /// Sets a real `spec.bootstrap.restore`, or removes it if the text is empty.
  void restoreAs(String spec) {
    recoveries.restoreSpec = spec;
    restoreFrom(spec.isEmpty() ? null : spec);
    recoveries.mustRestore = !spec.isEmpty();
    edit(
        StatusChecker.settings(this).desired().restore(),
        desired.suspendedMembers(),
        desired.dataLossAcknowledgedFor());
  }

  void suspend(String member) {
    edit(
        desired.restore(),
        Stream.concat(desired.suspendedMembers().stream(), Stream.of(member))
            .collect(Collectors.toSet()),
        desired.dataLossAcknowledgedFor());
  }

  void resumeAll() {
    edit(desired.restore(), Set.of(), desired.dataLossAcknowledgedFor());
  }

  void acknowledgeDataLoss() {
    edit(desired.restore(), desired.suspendedMembers(), clusterId());
  }

  private void edit(
      @Nullable BootstrapSource restore, Set<String> suspended, @Nullable String acknowledged) {
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            desired.paused(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            desired.quota(),
            desired.retention(),
            desired.existingVolumes(),
            desired.maintenanceWindows(),
            desired.failurePolicy(),
            restore,
            desired.runsEtcd(),
            desired.podSettings(),
            desired.clientTls(),
            suspended,
            acknowledged);
  }

  /// Sets the quota, and tells the planner which engine the members are.
  void limitSpace(long quotaBytes) {
    desired =
        new DesiredState(
            desired.naming(),
            desired.replicas(),
            desired.maxLearners(),
            desired.paused(),
            desired.peerScheme(),
            desired.templates(),
            desired.volumeBytes(),
            new DesiredState.Quota(quotaBytes, false, true),
            desired.retention(),
            desired.existingVolumes(),
            desired.maintenanceWindows(),
            desired.failurePolicy(),
            desired.restore(),
            upstream,
            desired.podSettings(),
            desired.clientTls(),
            desired.suspendedMembers(),
            desired.dataLossAcknowledgedFor());
  }

  /// Every status is wiped. The copy of an operation's status counts only if it has finished.
  void wipeStatuses() {
    kubernetes.supports = kubernetes.supports.withReportedAsFormed(false);
    kubernetes.requests.replaceAll((_, r) ->
        !r.progress().phase().isFinal()
            ? new OperationRequest(
                r.name(),
                r.uid(),
                r.type(),
                r.member(),
                new OperationRequest.Progress(
                    OperationRequest.Phase.QUEUED,
                    Reason.QUEUED,
                    "",
                    r.type() == OperationType.REPLACE_MEMBER ? r.progress().member() : "",
                    ""),
                null,
                r.confirmedClusterId(),
                r.clusterGeneration())
            : r);
  }

  /// The StoreState is deleted. Nothing then knows the names of members that have left.
  void loseState() {
    kubernetes.clusterRecord = ClusterRecord.NONE;
    kubernetes.stateVersion++;
    recoveries.forgetOrigin();
    namesUsed.removeIf(name -> store.byUrl(url(name)).isEmpty());
  }

  String clusterId() {
    return recoveries.clusterId;
  }

  private boolean volumesFollowThePolicy() {
    return kubernetes.supports.mislabelled().isEmpty()
        && kubernetes.supports.hasFinalizer() != desired.retention().keepOnClusterDelete();
  }

  /// The StoreCluster is deleted and applied again, which begins to count again.
  public void startOver(boolean orphan) {
    kubernetes.startOver(orphan);

    namesUsed.removeIf(name -> store.byUrl(url(name)).isEmpty());
  }

  /// Creates a StoreOperation, and returns its name.
  public String ask(OperationType type, String member) {
    return ask(type, member, "");
  }

  void askForRecovery(String survivor, String confirmedClusterId) {
    ask(OperationType.RECOVER_QUORUM, survivor, confirmedClusterId);
  }

  String askForRestore(String confirmedClusterId) {
    return ask(OperationType.RESTORE, "", confirmedClusterId);
  }

  private String ask(OperationType type, String member, String confirmedClusterId) {
    requestsMade++;
    rolloutGeneration = type == OperationType.ROLLOUT ? generation() : rolloutGeneration;
    String name = "op" + requestsMade;
    kubernetes.requests.put(
        name,
        new OperationRequest(
            name,
            name,
            type,
            member,
            OperationRequest.Progress.NONE,
            null,
            confirmedClusterId,
            generation()));
    return name;
  }

  /// As the API server counts it: it grows when the spec has changed.
  private long generation() {
    if (!desired.equals(specOfGeneration)) {
      specOfGeneration = desired;
      generation++;
    }
    return generation;
  }

  // ---- what moves by itself

  public void tick(Duration time) {
    now = now.plus(time);
    kubernetes.tick(now);
    if (store.voters().size() < 3) {
      // No operator could help with these now.
      kubernetes
          .volumes
          .values()
          .forEach(volume -> {
            volume.failsWith = 0;
            volume.cutOff = false;
          });
    }
    recoveries.tick();
    kubernetes.pods.forEach(this::run);
    certificates.tick(now);
    store.elect(runningVoters(Duration.ZERO));
    space.tick(time);
    afterTick.run();
  }

  private void run(String name, Pod pod) {
    Volume volume = kubernetes.volumes.get(name);
    if (pod.running && (volume == null || volume.identity == null)) {
      stop(pod, 1);
    }
    if (pod.role == PodState.Role.SUSPENDED) {
      return;
    }
    if (pod.running
        && volume != null
        && volume.failsWith != 0
        && now.isAfter(pod.runningSince.plusSeconds(10))) {
      stop(pod, volume.failsWith);
    }
    if (pod.running && now.isAfter(pod.runningSince.plus(FakeKubernetes.STABLE))) {
      pod.restarts = 0;
      pod.exitCode = OptionalInt.empty();
    }
    pod.readyAt = !pod.running || isReady(name, pod) ? now : pod.readyAt;
    if (pod.running || pod.finished || pod.terminating || !kubernetes.nodeAlive(pod)) {
      return;
    }
    if (volume != null && pod.mounted && !now.isBefore(pod.next)) {
      start(name, pod, volume);
    }
  }

  private void start(String name, Pod pod, Volume volume) {
    if (pod.exitsWith != 0) {
      stop(pod, pod.exitsWith);
      return;
    }
    if (volume.identity == null && !takeIdentity(name, pod, volume)) {
      return;
    }
    if (volume.damaged) {
      stop(pod, 66);
      return;
    }
    String identity = volume.identity;
    if (identity != null && store.wasRemoved(identity)) {
      stop(pod, 0);
      return;
    }
    pod.running = true;
    pod.runningSince = now;
    pod.startedCutOff = isCutOff(name);
    pod.readyAt = now;
  }

  private boolean takeIdentity(String name, Pod pod, Volume volume) {
    String url = desired.naming().peerUrl(name, pod.scheme);
    boolean forms =
        pod.startsAs == Step.StartsAs.FROM_CONFIG_MAP
            && kubernetes.supports.bootstrapState() == BootstrapState.NEW;
    boolean restored = recoveries.startsRestored(volume, url);
    if (forms && !restored) {
      assertThat(recoveries.mustRestore)
          .as("an empty cluster in place of a restored one")
          .isFalse();
      store.form(url);
    }
    if (forms || restored) {
      namesUsed.add(name);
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
    Volume source = volumeOf(String.valueOf(store.leader()));
    if (source != null && source.wrongKeys != 0) {
      volume.wrongKeys = source.wrongKeys;
    }
    return true;
  }

  void stop(Pod pod, int exitCode) {
    if (!pod.mounted) {
      return;
    }
    pod.running = false;
    pod.restarts++;
    pod.exitCode = OptionalInt.of(exitCode);
    pod.next = now.plusSeconds(Math.min(300, 1L << Math.min(8, pod.restarts)));
  }

  boolean runs(String name) {
    Pod pod = kubernetes.pods.get(name);
    return pod != null && pod.running && !pod.terminating;
  }

  /// The IDs of voters that run and are linked with a quorum of them.
  private List<String> runningVoters(Duration since) {
    var running = new ArrayList<Peer>();
    for (String name : kubernetes.volumes.keySet()) {
      if (runsAsVoter(name, since)) {
        running.add(peer(name));
      }
    }
    int quorum = Situation.quorum(store.voters().size());
    var ids = new ArrayList<String>();
    for (Peer one : running) {
      int links = 0;
      for (Peer other : running) {
        links += areLinked(one, other) ? 1 : 0;
      }
      if (links >= quorum) {
        ids.add(identity(one.name()));
      }
    }
    return ids;
  }

  private boolean runsAsVoter(String name, Duration since) {
    Pod pod = kubernetes.pods.get(name);
    return pod != null
        && runs(name)
        && !pod.runningSince.plus(since).isAfter(now)
        && store.byId(identity(name)).filter(e -> !e.learner()).isPresent();
  }

  /// A member is dialled with the scheme of its URL in the list. `pod` is null if it is cut off.
  private record Peer(String name, @Nullable Pod pod, Scheme scheme) {}

  private Peer peer(String name) {
    return new Peer(name, isCutOff(name) ? null : kubernetes.pods.get(name), Scheme.of(url(name)));
  }

  private boolean areLinked(String one, String other) {
    return areLinked(peer(one), peer(other));
  }

  private boolean areLinked(Peer one, Peer other) {
    return one.name().equals(other.name())
        || (upstream
            ? canDial(one, other) || canDial(other, one)
            : canDial(one, other) && canDial(other, one));
  }

  private boolean canDial(Peer from, Peer to) {
    return from.pod() != null
        && to.pod() != null
        && (to.pod().scheme == to.scheme() || (!upstream && to.scheme() == Scheme.HTTPS))
        && (to.scheme() == Scheme.HTTP || (from.pod().hasFiles && to.pod().hasFiles));
  }

  private boolean isCutOff(String name) {
    Volume volume = kubernetes.volumes.get(name);
    Pod pod = kubernetes.pods.get(name);
    return (volume != null && volume.cutOff) || (pod != null && pod.cutOff);
  }

  private boolean isReady(String name, Pod pod) {
    Volume volume = kubernetes.volumes.get(name);
    return pod.running
        && store.leader() != null
        && !isCutOff(name)
        && !isDegraded(name)
        && (volume == null || !volume.failsProbes);
  }

  private boolean isSlow(String name) {
    Volume volume = kubernetes.volumes.get(name);
    return volume != null && volume.slow;
  }

  /// A member finds itself degraded only beside a healthy majority, and after it has caught up
  /// once.
  private boolean isDegraded(String name) {
    return (isSlow(name) || (getsConfirmation && isCutOff(name)))
        && runsAsVoter(name, Duration.ZERO)
        && !(isCutOff(name) && Objects.requireNonNull(kubernetes.pods.get(name)).startedCutOff)
        && runningVoters(Duration.ZERO).stream().filter(id -> !isSlow(nameOf(id))).count()
            >= Situation.quorum(store.voters().size());
  }

  /// Whether the store would serve without the nodes that `lost` accepts.
  boolean survives(IntPredicate lost) {
    return runningVoters(Duration.ZERO).stream()
            .filter(id -> !lost.test(nodeOf(nameOf(id))))
            .count()
        >= Situation.quorum(store.voters().size());
  }

  boolean hasQuorum() {
    return !store.voters().isEmpty()
        && runningVoters(Duration.ZERO).size() >= Situation.quorum(store.voters().size());
  }

  int silentVoters() {
    return store.voters().size() - runningVoters(Duration.ZERO).size();
  }

  String url(String name) {
    return store
        .find(entry -> entry.member().equals(name))
        .map(FakeStore.Entry::url)
        .orElseGet(() -> desired.naming().peerUrl(name, desired.peerScheme()));
  }

  // ---- what is seen

  public ObservedState observe() {
    followSilence();
    if (!kubernetes.rejected.contains(desired.templates().http())) {
      podSpecs.put(desired.podSettings(), desired);
    }
    var members = new ArrayList<ObservedMember>();
    kubernetes.storeMembers.entrySet().stream()
        .filter(named -> !kubernetes.earlier.contains(named.getKey()))
        .sorted((a, b) -> Integer.compare(a.getValue().serial(), b.getValue().serial()))
        .forEach(named -> members.add(member(named.getKey(), named.getValue())));
    ReadResult<List<MemberListEntry>> list =
        store.leader() == null || !kubernetes.earlier.isEmpty()
            ? new ReadResult.Unknown<>("no member answers a linearizable read")
            : new ReadResult.Known<>(
                store.entries().stream().map(e -> e.listed(health(e.member()))).toList());

    lastObserved =
        new ObservedState(
            now.plus(skew),
            kubernetes.clusterRecord,
            recoveries.unlabelled().isEmpty()
                ? kubernetes.supports
                : kubernetes.supports.withMislabelled(List.of(FakeKubernetes.SOME_VOLUME)),
            members,
            list,
            clusterId(),
            leftovers(),
            new ObservedState.Rejected(dryRun(), rejections.at(now.plus(skew))),
            unfinishedRequests(),
            recoveries.observe(kubernetes.clusterRecord),
            certificates.observe(),
            kubernetes.views(now, desired.templates().http()),
            standby,
            generation(),
            schedules());
    return lastObserved;
  }

  private ReadResult<List<ObservedState.Schedule>> schedules() {
    return new ReadResult.Known<>(
        backups == null || desired.replicas() > 0 ? List.of() : List.of(backups.observe()));
  }

  /// The store's revision. Only a hibernation needs it here.
  long revision() {
    return backups == null || desired.replicas() > 0 ? 0 : backups.cluster().data.revision();
  }

  /// Only a Pod that differs from the present ones is tried.
  private @Nullable Finding dryRun() {
    if (kubernetes.rejected.contains(desired.templates().http())) {
      return new Finding(Reason.INVALID_SPEC, "invalid label");
    }
    String wanted = desired.templates().of(desired.peerScheme());
    boolean differs =
        kubernetes.pods.isEmpty()
            || kubernetes.pods.values().stream().anyMatch(pod -> !pod.template.equals(wanted));
    return differs && webhookIsDown ? new Finding(Reason.REQUEST_REJECTED, "no webhook") : null;
  }

  public List<OperationRequest> unfinishedRequests() {
    return kubernetes.requests.values().stream()
        .filter(request -> !request.progress().phase().isFinal())
        .toList();
  }

  /// Since when each voter was silent at every poll, and its Pod was not put to sleep. A cluster
  /// does not sleep before all data is on volumes that stay.
  private void followSilence() {
    boolean hibernates =
        desired.replicas() == 0
            && kubernetes.volumes.values().stream().noneMatch(volume -> volume.terminating);
    if (now.isAfter(lastPoll.plus(StoreMemberRecord.Outage.LONGEST_PAUSE))) {
      silentSince.clear();
      degradedSince.clear();
    }
    if (hibernates) {
      silentSince.keySet().removeIf(id -> !kubernetes.pods.containsKey(nameOf(id)));
    }
    lastPoll = now;
    List<String> running = runningVoters(Duration.ZERO);
    for (String id : running) {
      if (isDegraded(nameOf(id))) {
        degradedSince.putIfAbsent(id, silentSince.getOrDefault(id, now));
      } else {
        degradedSince.remove(id);
      }
    }
    recovered.clear();
    running.stream()
        .filter(silentSince::containsKey)
        .forEach(id -> recovered.put(id, silentSince.remove(id)));
    store.voters().stream()
        .map(FakeStore.Entry::id)
        .filter(id -> !running.contains(id))
        .forEach(id -> silentSince.putIfAbsent(id, now));
  }

  /// The operator could not write down who had recovered at the last poll: its caches were behind.
  void missRecoveries() {
    silentSince.putAll(recovered);
  }

  /// A member that may come back is given up only after it was waited for, and when somebody else
  /// has started on a node that Kubernetes takes for ready, unless its own container runs and
  /// fails.
  private void checkTimeout(Step.RemoveMember remove) {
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
    Pod own = kubernetes.pods.get(nameOf(remove.id()));
    if (volume.damaged
        || volume.wrongKeys != 0
        || (own != null && own.restarts >= desired.failurePolicy().crashLoopRestarts())) {
      // It is of no use, even if it has answered in between.
      return;
    }
    Instant silent = silentSince.get(remove.id());
    Instant since = silent == null ? now : degradedSince.getOrDefault(remove.id(), silent);
    assertThat(Duration.between(since, now))
        .as("how long %s was waited for", remove)
        .isGreaterThanOrEqualTo(desired.failurePolicy().replaceAfter());
    boolean crashes =
        own != null && own.mounted && (own.restarts > 0 || volume.cutOff || own.cutOff);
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

  List<String> servingVoters() {
    return runningVoters(Duration.ZERO).stream().map(this::nameOf).toList();
  }

  boolean serves(String name) {
    return runningVoters(Duration.ZERO).contains(identity(name));
  }

  /// The operator never rests while it could give a voter its missing Pod. `observed` is fresh.
  void checkRepairs(ObservedState observed, Step step) {
    RecoveryRecord recovery = kubernetes.clusterRecord.origin().recovery();
    if (!(step instanceof Step.Wait || step instanceof Step.Done)
        || desired.replicas() == 0
        || desired.paused()
        || (kubernetes.clusterRecord.clusterId() == null
            && !(hasQuorum() && kubernetes.earlier.isEmpty()))
        || (recovery != null && !FakeRecovery.keepsOldMembers(recovery))) {
      return;
    }
    for (ObservedMember member : observed.members()) {
      String name = member.name();
      if (member.record().phase().votes()
          && !kubernetes.pods.containsKey(name)
          && !losesItsVolume(name)
          && store.byId(identity(name)).isPresent()) {
        assertThat(observed.rejected().steps().keySet())
            .as("a repair is delayed: %s has no Pod at %s", name, step)
            .anyMatch(rejected -> rejected instanceof Step.CreatePod);
      }
    }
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
              recoveries.fencedVolumes.values().stream()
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

  private ObservedState.Leftovers leftovers() {
    var strays = new ArrayList<ObservedState.Stray>();
    kubernetes.pods.forEach((name, pod) -> {
      if (isLeftOver(name)) {
        strays.add(new ObservedState.Stray(name, pod.uid, pod.terminating, health(name)));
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
    List<List<String>> earlier =
        Stream.of(kubernetes.earlier.stream().filter(this::mayHoldData).toList())
            .filter(names -> !names.isEmpty())
            .toList();
    return new ObservedState.Leftovers(
        strays,
        volumes,
        highest,
        new ObservedState.Earlier(
            kubernetes.earlier.stream().filter(this::isEnding).toList(),
            kubernetes.earlier.stream().anyMatch(kubernetes.storeMembers::containsKey),
            earlier,
            earlier,
            kubernetes.volumes.values().stream()
                .map(volume -> volume.restoredFrom)
                .collect(Collectors.toSet())),
        claims(volume -> volume.redundant),
        claims(volume -> volume.markedAsOtherData));
  }

  private List<String> claims(Predicate<Volume> wanted) {
    return kubernetes.volumes.entrySet().stream()
        .filter(each -> wanted.test(each.getValue()))
        .map(each -> each.getKey())
        .toList();
  }

  private boolean isLeftOver(String name) {
    return !kubernetes.storeMembers.containsKey(name) && !kubernetes.earlier.contains(name);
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
        recorded.uid(),
        recorded.serial(),
        recorded.seed(),
        recorded.createdAt(),
        recorded.record(),
        podState(name),
        new ReadResult.Known<>(volumeState(name)),
        health(name));
  }

  VolumeState volumeState(String name) {
    Volume volume = recoveries.volume(name);
    if (kubernetes.foreign.contains(name)) {
      return new VolumeState.Foreign();
    }
    return volume == null
        ? new VolumeState.Absent()
        : new VolumeState.Present(
            volume.uid,
            volume.terminating,
            false,
            volume.bytes,
            volume.capacity,
            volume.ofFormerClass
                || (volume.askedBytes > desired.volumeBytes()
                    && volume.capacity > desired.volumeBytes()),
            !volume.createdFor.equals(recordUid(name)));
  }

  private String recordUid(String name) {
    Recorded recorded = kubernetes.storeMembers.get(name);
    return recorded == null ? "none" : recorded.uid();
  }

  private PodState podState(String name) {
    Pod pod = kubernetes.pods.get(name);
    return podState(pod, pod != null && isReady(name, pod));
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
        pod.running && now.isAfter(pod.readyAt.plus(FakeKubernetes.STABLE))
            ? PodState.Problem.UNREADY
            : pod.problem,
        pod.restarts,
        pod.exitCode,
        pod.initialPeerUrls,
        new PodState.Placement(
            FakeKubernetes.nodeName(pod.node),
            kubernetes.zone(pod.node),
            !pod.avoided.equals(Spread.Avoided.NOTHING),
            kubernetes.cordonsMetBy(pod),
            !List.of("", FakeKubernetes.selector(pod.template)).contains(selector()),
            enlarges(pod)));
  }

  /// A template whose name begins with `larger` requests more than any other.
  private boolean enlarges(Pod pod) {
    DesiredState.Templates next = desired.templates();
    return next.http().startsWith("larger")
        && Stream.of(Scheme.values()).map(next::of).noneMatch(pod.template::equals);
  }

  /// The spec's nodeSelector, as the end of a template's name.
  String selector() {
    return FakeKubernetes.selector(desired.templates().http());
  }

  /// Edits the Pod's settings. `selector` is empty or a pool, such as `@blue`.
  void use(Scheme scheme, String template, String selector) {
    use(scheme, new DesiredState.Templates(template + selector, template + "s" + selector));
  }

  /// A rollout stops a healthy voter only if its next Pod can run, as far as the operator may see.
  /// `step` is from a fresh observation.
  void checkRestart(Step step) {
    ChangeRecord change = kubernetes.clusterRecord.change();
    if (step instanceof Step.DeletePod
        && change != null
        && change.type() == ChangeType.UPDATE_MEMBER
        && change.target().equals(step.member())
        && serves(step.member())) {
      int node = nodeOf(step.member());
      assertThat(
              kubernetes.selects(desired.templates().http(), node)
                  && (kubernetes.hidesNodes || !kubernetes.cordoned.contains(node)))
          .as("the next Pod can run after %s", step)
          .isTrue();
      assertThat(
              store.voters().size() > 2
                  || kubernetes.presentNodes().size() == 1
                  || !enlarges(Objects.requireNonNull(kubernetes.pods.get(step.member()))))
          .as("a quorum remains if the next Pod finds no room after %s", step)
          .isTrue();
    }
  }

  /// Who answers at a Pod's address in place of its member, by the Pod's name. The Pod's status
  /// does not show it.
  final Map<String, Identity> strangers = new HashMap<>();

  private MemberHealth health(String name) {
    Identity stranger = strangers.get(name);
    return stranger == null || !kubernetes.pods.containsKey(name)
        ? ownHealth(name)
        : healthOfStranger(name, stranger);
  }

  /// The operator's own rule decides whether it takes the answer.
  private MemberHealth healthOfStranger(String name, Identity stranger) {
    Recorded recorded = kubernetes.storeMembers.get(name);
    String known = kubernetes.clusterRecord.clusterId();
    var endpoint =
        new MemberEndpoint("", 0, desired.naming().host(name), null)
            .expecting(known, recorded == null ? null : recorded.record().memberId());
    if (endpoint.judge(InetSocketAddress.createUnresolved("", 0), stranger)
        != Addressee.Verdict.ACCEPTED) {
      return new MemberHealth.Silent("a different member answers at this address");
    }
    String cluster = Long.toHexString(stranger.clusterId());
    String id = Long.toHexString(stranger.memberId());
    return known == null || known.equals(cluster)
        ? new MemberHealth.Up(
            id,
            id,
            false,
            SpaceUsage.UNKNOWN,
            List.of(),
            new Hash.Unknown(),
            cluster,
            "",
            false,
            "",
            List.of())
        : new MemberHealth.WrongCluster(cluster);
  }

  private MemberHealth ownHealth(String name) {
    Volume volume = kubernetes.volumes.get(name);
    if (!runs(name) || volume == null || volume.identity == null || volume.missesCalls) {
      return new MemberHealth.Silent("connection refused");
    }
    String id = volume.identity;
    if (volume.otherStore != null) {
      String recorded = kubernetes.clusterRecord.clusterId();
      return recorded == null || recorded.equals(volume.otherStore)
          ? new MemberHealth.Up(
              id,
              id,
              false,
              SpaceUsage.UNKNOWN,
              List.of(),
              new Hash.Unknown(),
              volume.otherStore,
              "",
              false,
              "",
              List.of())
          : new MemberHealth.WrongCluster(volume.otherStore);
    }
    boolean learner = store.byId(id).map(FakeStore.Entry::learner).orElse(false);
    String leader = store.leader();
    return new MemberHealth.Up(
        id,
        leader != null && areLinked(name, nameOf(leader)) ? leader : "",
        learner,
        space.usage(id),
        List.copyOf(store.alarms),
        store.isCorrupt()
            ? unfinishedHash.orElse(new Hash.Known("hash " + volume.wrongKeys))
            : new Hash.Unknown(),
        clusterId(),
        isDegraded(name) ? "evidence" : "",
        false,
        "",
        List.of());
  }

  // ---- what is done

  /// Carries out a step decided on an observation of that record version, perhaps a while ago.
  void perform(Step step, long stateVersion) {
    boolean quorumBefore = hasQuorum();
    boolean dataBefore = copies() >= Situation.quorum(store.voters().size());
    try {
      if (forbidden.test(step)
          || hasRejectedOldSettings(step)
          || (lastObserved != null
              && RecoveryRules.dryRuns(new Situation(desired, lastObserved), step).stream()
                  .anyMatch(forbidden))) {
        throw new FakeKubernetes.Forbidden("a policy forbids it");
      }
      write(step, stateVersion);
    } catch (FakeKubernetes.Forbidden rejection) {
      boolean dependsOnSettings = hasRejectedOldSettings(step) && !forbidden.test(step);
      rejections.add(
          step,
          new StepOutcome.Rejected(
              String.valueOf(rejection.getMessage()), dependsOnSettings, false),
          now.plus(skew));
      throw rejection;
    }
    rejections.accept(step);
    store.elect(runningVoters(Duration.ZERO));
    check(step, quorumBefore);
    if (dataBefore) {
      assertThat(copies())
          .as("copies of the data after %s", step)
          .isGreaterThanOrEqualTo(Situation.quorum(store.voters().size()));
    }
  }

  private boolean hasRejectedOldSettings(Step step) {
    return rejectsOldSettings
        && step instanceof Step.CreatePod create
        && create.settings() instanceof Step.PodSettings.Proven;
  }

  private void write(Step step, long stateVersion) {
    if (step.mustBeFresh() && stateVersion != kubernetes.stateVersion) {
      throw new FakeStore.Rejected("the StoreState changed in the meantime");
    }
    switch (step) {
      case Step.OfSupports write -> {
        kubernetes.supports = SupportEffects.apply(kubernetes.supports, write);
        if (write instanceof Step.UpdateMetadata) {
          recoveries.label();
        }
      }
      case Step.OfMember write -> {
        admit(write, stateVersion);
        write(write, kubernetes.pods);
      }
      case Step.OfMemberList change -> change(change);
      case Step.MoveLeader(var _, var to, var _) -> moveLeader(to);
      case Step.UpdateClusterState(ClusterRecord clusterRecord, var _) ->
          save(clusterRecord, stateVersion);
      case Step.UpdateOperationStatus save -> save(save);
      case Step.AdoptMembers _ -> kubernetes.inherit();
      case Step.UpdateCertificates update -> certificates.update(update.change(), stateVersion);
      case Step.RefreshMount refresh -> certificates.refresh(refresh.member());
      case Step.CreateJob create -> recoveries.create(create);
      case Step.CreateCheck check -> recoveries.checks.create(check);
      case Step.DeleteJob delete -> recoveries.delete(delete);
      case Step.CreateFencedVolume(var volume) -> recoveries.createFenced(volume);
      case Step.CreateFencedPod(var pod) -> {
        admit(pod);
        write(pod, recoveries.fencedPods);
      }
      case Step.FencePod fence -> recoveries.fence(fence);
      case Step.RetireVolume retire -> recoveries.retire(retire.member(), retire.recovery());
      case Step.Compact compact -> space.compact(compact);
      case Step.Defragment defragment -> space.defragment(defragment);
      case Step.Disarm disarm -> disarm(disarm.alarm());
      case Step.Wait _, Step.Done _ -> {}
      case Step.CloseMember _, Step.OpenStore _, Step.OfStandby _, Step.SetVolumeOwner _ ->
          throw new AssertionError("nothing here calls for " + step);
    }
  }

  /// Throws if Kubernetes rejects the step.
  @SuppressWarnings("ReferenceEquality") // A record's instance stands for its resource version.
  private void admit(Step.OfMember step, long stateVersion) {
    Recorded stored = kubernetes.storeMembers.get(step.member());
    switch (step) {
      case Step.UpdateMemberState save when stored == null || stored.record() != save.before() ->
          throw new FakeStore.Rejected("409 Conflict");
      case Step.CreateVolume _ when kubernetes.foreign.contains(step.member()) ->
          throw new FakeKubernetes.Forbidden("the claim is somebody else's");
      case Step.ExpandVolume _ when !kubernetes.volumesGrow ->
          throw new FakeKubernetes.Forbidden("the storage class does not allow it");
      case Step.CreatePod create -> {
        recoveries.beforeCreatePod(create.member(), stateVersion);
        admit(create);
      }
      default -> {}
    }
  }

  private void admit(Step.CreatePod create) {
    if (kubernetes.rejected.contains(spec(create).templates().http())) {
      throw new FakeKubernetes.Forbidden("invalid label");
    }
    if (kubernetes.pods.size() >= kubernetes.mostPods) {
      throw new FakeKubernetes.Forbidden("exceeded quota");
    }
  }

  private DesiredState spec(Step.CreatePod create) {
    return create.settings() instanceof Step.PodSettings.Proven proven
        ? Objects.requireNonNull(podSpecs.get(proven.text()))
        : desired;
  }

  /// The objects of the step's member become what [MemberEffects] says. A new Pod joins `newPods`.
  private void write(Step.OfMember step, Map<String, Pod> newPods) {
    String name = step.member();
    Volume volume = recoveries.volume(name);
    Pod pod = kubernetes.pods.getOrDefault(name, recoveries.fencedPods.get(name));
    var before =
        new MemberObjects(
            kubernetes.storeMembers.get(name),
            podState(pod, false),
            new Claim(
                volumeState(name),
                volume != null && volume.redundant,
                volume != null && volume.markedAsOtherData));
    MemberObjects after = MemberEffects.apply(desired, now, before, step);
    kubernetes.storeMembers.compute(name, (_, old) -> stored(name, old, after.storeMember()));
    if (!after.claim().equals(before.claim())) {
      Volume written = volume == null ? newVolume((Step.CreateVolume) step) : volume;
      checkClaim(step, written);
      written.follow(after.claim(), recordUid(name));
    }
    if (after.pod() instanceof PodState.Present next && !next.equals(before.pod())) {
      Pod written = pod == null ? newPod((Step.CreatePod) step, newPods) : pod;
      boolean stopsVoter = next.terminating() && serves(name);
      written.follow(next);
      if (stopsVoter && desired.replicas() > 0) {
        checkStop(name, written);
      }
    }
  }

  /// A new StoreMember gets its UID, and the claim notes the scheme of a new peer URL.
  private @Nullable Recorded stored(String name, @Nullable Recorded old, @Nullable Recorded next) {
    if (next == null) {
      return null;
    }
    Volume volume = kubernetes.volumes.get(name);
    String url = next.record().peerUrl();
    if (old != null) {
      if (volume != null && !url.equals(old.record().peerUrl())) {
        volume.peerScheme = Scheme.of(url);
      }
      return next;
    }
    if (namesUsed.contains(name)
        && volume == null
        && store.find(entry -> entry.member().equals(name)).isEmpty()) {
      throw new AssertionError("the name " + name + " is used a second time");
    }
    return new Recorded(kubernetes.newUid(), next.serial(), next.seed(), now, next.record());
  }

  private Volume newVolume(Step.CreateVolume create) {
    var volume = new Volume(kubernetes.newUid(), create.bytes(), create.peerScheme());
    volume.askedBytes = desired.volumeBytes();
    volume.restoredFrom = kubernetes.clusterRecord.origin().restoredSource().orElse("");
    kubernetes.volumes.put(create.member(), volume);
    return volume;
  }

  private Pod newPod(Step.CreatePod create, Map<String, Pod> pods) {
    DesiredState spec = spec(create);
    String template = spec.templates().of(create.peerScheme());
    boolean hasFiles = spec.peerScheme() == Scheme.HTTPS || create.peerScheme() == Scheme.HTTPS;
    var pod = new Pod(kubernetes.newUid(), template, hasFiles, create, now);
    pods.put(create.member(), pod);
    return pod;
  }

  /// Checks a step that is about to change this claim.
  private void checkClaim(Step.OfMember step, Volume volume) {
    String name = step.member();
    if (step instanceof Step.ConfirmVolume || step instanceof Step.RetainVolume) {
      assertThat(volume.otherStore).as("another store on %s", name).isNull();
    }
    if (step instanceof Step.DeleteVolume) {
      assertThat(volume.otherStore)
          .as("writes that only %s has, whose volume is deleted", name)
          .isNull();
      String identity = String.valueOf(volume.identity);
      assertThat(store.byId(identity).filter(entry -> !entry.learner()))
          .as("the vote of %s, whose volume is deleted", name)
          .isEmpty();
      Recorded recorded = kubernetes.storeMembers.get(name);
      if (store.wasRemoved(identity) && recorded != null) {
        assertThat(recorded.record().removalCause())
            .as("why %s was removed, whose volume is deleted", name)
            .isNotNull();
      }
    }
  }

  /// Checks the deletion of a Pod whose member was part of a quorum until now.
  private void checkStop(String name, Pod pod) {
    assertThat(kubernetes.rejected)
        .as("templates rejected when the Pod of %s makes room for one", name)
        .doesNotContain(desired.templates().of(pod.scheme));
    if (kubernetes.clusterRecord.origin().recovery() == null && store.voters().size() > 2) {
      assertThat(hasQuorum()).as("a quorum is well without the Pod of %s", name).isTrue();
    }
  }

  private void change(Step.OfMemberList step) {
    switch (step) {
      case Step.AddLearner(var name, var url, var _) -> admitLearner(name, url);
      case Step.Promote(var name, var id, var _) -> {
        store.admitPromotion(id, follows(id));
        Volume volume = kubernetes.volumes.get(name);
        assertThat(volume != null && volume.redundant)
            .as("%s votes on a redundant claim", name)
            .isFalse();
      }
      case Step.RemoveMember remove ->
          store.admitRemoval(remove.id(), runningVoters(Duration.ZERO));
      case Step.UpdatePeerUrl update -> store.admitUpdate(update.id());
    }
    store.apply(step);
  }

  /// As `perform`, by the operator that leads: it is patient with members that are down.
  void performInTime(Step step, long stateVersion) {
    boolean rejected = step.mustBeFresh() && stateVersion != kubernetes.stateVersion;
    if (!rejected) {
      recoveries.check(step);
    }
    if (step instanceof Step.RemoveMember remove && !rejected) {
      checkTimeout(remove);
    }
    if (step instanceof Step.UpdateClusterState(ClusterRecord next, var _)
        && stateVersion == kubernetes.stateVersion
        && next.change() != null
        && next.change().type() == ChangeType.UPDATE_MEMBER
        && runs(next.change().target())
        && !next.change().equals(kubernetes.clusterRecord.change())) {
      assertThat(
              MaintenanceWindow.isOpen(desired.maintenanceWindows(), now)
                  || space.isFull()
                  || isAskedToRollOut())
          .as("a window is open for %s", step)
          .isTrue();
    }
    perform(step, stateVersion);
  }

  /// Whether somebody has asked for a rollout since the last edit. The operator's cache may still
  /// show one that has ended.
  private boolean isAskedToRollOut() {
    return rolloutGeneration == generation();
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

  private void save(ClusterRecord clusterRecord, long version) {
    if (version != kubernetes.stateVersion) {
      throw new FakeStore.Rejected("409 Conflict");
    }
    assertThat(clusterRecord.bootstrapped() || !kubernetes.clusterRecord.bootstrapped())
        .as("bootstrapped stays true")
        .isTrue();
    assertThat(clusterRecord.lastSerial())
        .isGreaterThanOrEqualTo(kubernetes.clusterRecord.lastSerial());
    recoveries.beforeSave(clusterRecord);
    kubernetes.clusterRecord = clusterRecord;
    if (clusterRecord.clusterId() != null) {
      kubernetes.supports = kubernetes.supports.withReportedAsFormed(true);
    }
    kubernetes.stateVersion++;
  }

  private void save(Step.UpdateOperationStatus save) {
    OperationRequest there = kubernetes.requests.get(save.request().name());
    OperationRequest.Progress next = save.progress();
    if (there == null || !there.progress().equals(save.request().progress())) {
      throw new FakeStore.Rejected("409 Conflict");
    }
    assertThat(next.phase()).as("%s", save).isGreaterThanOrEqualTo(there.progress().phase());
    kubernetes.requests.put(there.name(), there.at(next, now.plus(skew)));
    assertThat(unfinishedRequests())
        .filteredOn(each -> each.runs() && each.type() != OperationType.ROLLOUT)
        .hasSizeLessThan(2);
    if (there.type() == OperationType.REPLACE_MEMBER) {
      givenUp.add(next.memberId());
      if (next.phase() == OperationRequest.Phase.SUCCEEDED) {
        assertThat(store.byId(next.memberId())).as("the old member after %s", save).isEmpty();
      }
    }
  }

  private String identity(String name) {
    Volume volume = kubernetes.volumes.get(name);
    return volume == null || volume.identity == null ? "" : volume.identity;
  }

  String nameOf(String id) {
    for (var named : kubernetes.volumes.entrySet()) {
      if (id.equals(named.getValue().identity)) {
        return named.getKey();
      }
    }
    return "";
  }

  private boolean follows(String id) {
    String name = nameOf(id);
    return runs(name) && areLinked(name, nameOf(String.valueOf(store.leader())));
  }

  private void admitLearner(String name, String url) {
    if (!kubernetes.storeMembers.containsKey(name)) {
      throw new FakeStore.Rejected("its record is gone");
    }
    desired
        .naming()
        .serialOfPeerUrl(url)
        .ifPresent(serial -> namesUsed.add(desired.naming().member(serial)));
    store.admitLearner(url, runningVoters(CONNECTED_AFTER), upstream, maxLearners);
  }

  private void disarm(StoreAlarm alarm) {
    if (alarm.type() == StoreAlarm.Type.CORRUPT) {
      assertThat(store.voters())
          .as("the voters when CORRUPT ends")
          .allMatch(voter ->
              Objects.requireNonNull(kubernetes.volumes.get(nameOf(voter.id()))).wrongKeys == 0);
    }
    store.disarm(alarm);
  }

  private void moveLeader(String to) {
    if (!runningVoters(Duration.ZERO).contains(to)) {
      throw new FakeStore.Rejected("etcdserver: bad leader transferee");
    }
    store.moveLeader(to);
  }

  /// Somebody runs `etcdctl member remove`.
  void removeByHand(String name) {
    change(new Step.RemoveMember(name, identity(name), RemovalCause.SCALE_DOWN, "by hand"));
  }

  /// Evicts a Pod as a drain does. False if the budget does not allow it.
  boolean evict(String name) {
    Pod pod = Objects.requireNonNull(kubernetes.pods.get(name));
    long othersReady =
        kubernetes.pods.entrySet().stream()
            .filter(named -> !isDegraded(named.getKey()))
            .map(Map.Entry::getValue)
            .filter(
                other -> !other.equals(pod) && other.role == PodState.Role.VOTER && other.running)
            .count();
    int budget = kubernetes.supports.disruptionBudget().orElse(0);
    if (pod.running && !isDegraded(name) && othersReady < budget) {
      return false;
    }
    pod.terminating = true;
    pod.running = false;
    store.elect(runningVoters(Duration.ZERO));
    return true;
  }

  /// Cordons the node, and evicts what the budget allows. True once no Pod is left there.
  public boolean drain(int node) {
    kubernetes.cordoned.add(node);
    List<String> there =
        kubernetes.pods.keySet().stream().filter(name -> nodeOf(name) == node).toList();
    there.forEach(this::evict);
    return there.isEmpty();
  }

  /// Whether everything is as desired, seen from outside.
  boolean converged() {
    int replicas = desired.replicas();
    return store.voters().size() == replicas
        && store.entries().size() == replicas
        && runningVoters(Duration.ZERO).size() == replicas
        && kubernetes.storeMembers.size() == replicas
        && kubernetes.pods.values().stream().filter(p -> kubernetes.nodeAlive(p)).count()
            == replicas
        && kubernetes.clusterRecord.change() == null
        && kubernetes.storeMembers.keySet().stream()
            .map(kubernetes.volumes::get)
            .allMatch(volume -> volume == null || volume.failsWith == 0 || volume.terminating)
        && kubernetes.pods.values().stream()
            .allMatch(pod ->
                pod.restarts < desired.failurePolicy().crashLoopRestarts()
                    || !kubernetes.nodeAlive(pod))
        && unfinishedRequests().isEmpty()
        && kubernetes.supports.clientService()
        && volumesFollowThePolicy()
        && kubernetes.storeMembers.keySet().stream().noneMatch(this::losesItsVolume)
        && kubernetes.supports.disruptionBudget().isPresent()
        && kubernetes.supports.bootstrapState() == BootstrapState.EXISTING;
  }

  /// The node of a member's Pod, counted from 0.
  public int nodeOf(String member) {
    return Objects.requireNonNull(kubernetes.pods.get(member)).node;
  }

  public void loseNodeOf(String member) {
    kubernetes.deadNodes.put(nodeOf(member), now);
  }

  /// The Pods are as if they had been made from an earlier spec.
  public void outdatePods() {
    kubernetes.pods.values().forEach(pod -> pod.template = "earlier");
  }

  public void losePodOf(String member) {
    kubernetes.pods.remove(member);
  }

  public List<String> members() {
    return List.copyOf(kubernetes.storeMembers.keySet());
  }

  /// Performs a step that was decided just now. Returns false if the store rejects it.
  public boolean perform(Step step) {
    try {
      perform(step, kubernetes.stateVersion);
      return true;
    } catch (FakeStore.Rejected _) {
      return false;
    }
  }
}
