package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.Demo;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.certificates.ForeignCa;
import io.kvorum.operator.cluster.InMemoryApi.Answer;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.members.PodDryRun;
import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.objects.PodRevision;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.recovery.VolumeJobs;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [ClusterSimulation] that follows a real spec. Its Pods, claims, Services, Secrets and Jobs are
/// those that the operator builds, and [FakeInfrastructure] decides what becomes of them.
final class ManifestSimulation {
  private static final long DATA_BYTES = 100 << 20;
  private static final long REQUEST_BYTES = 1_000;
  private static final int POD_QUOTA = 7;
  private static final Duration IDLE = Duration.ofSeconds(3);
  private static final Duration LONGEST_IDLE = Duration.ofSeconds(50);
  private static final int MOST_PASSES = 1_000;
  private static final KubernetesSerialization JSON = new KubernetesSerialization();
  private static final String NOT_ADMITTED = "it is not admitted";
  private static final Map<String, String> FOREIGN_CERTIFICATE = ForeignCa.issue(Demo.settings(""));

  // Building these again for each simulation would take most of its time.
  private static final Map<JsonNode, ClusterSettings> SETTINGS = new ConcurrentHashMap<>();
  private static final Map<List<Object>, Pod> PODS = new ConcurrentHashMap<>();

  final ClusterSimulation world;
  private final InMemoryApi api = new InMemoryApi(InstantSource.fixed(Instant.EPOCH));
  private final KubernetesClient client = api.client();
  private final FakeKubernetes kubernetes;
  private final BiFunction<DesiredState, ObservedState, Step> planner;

  /// The settings that each Pod was made from.
  private final Map<String, ClusterSettings> origins = new HashMap<>();

  private final boolean hasCertificates;
  private final PodDryRun dryRun = new PodDryRun(client);
  private @Nullable List<Pod> checkedPods;
  private CertificateObserver certificateObserver = new CertificateObserver(client, () -> 1);
  private @Nullable CertificateState certificates;
  private List<Service> services = List.of();
  private Optional<Finding> podRejection = Optional.empty();
  private Step last = new Step.Wait("");

  ClusterSettings settings;

  /// Whether clients must be able to write after each pass.
  boolean mustServe;

  /// Gets the name of each new Pod before the scheduler sees it.
  Consumer<String> onNewPod = _ -> {};

  /// @param hasCertificates whether real ones are issued and checked, which is slow
  ManifestSimulation(
      JsonNode spec,
      BiFunction<DesiredState, ObservedState, Step> planner,
      boolean hasCertificates) {
    this.hasCertificates = hasCertificates;
    this.planner = planner;

    this.settings = settings(spec);
    this.world = new ClusterSimulation(3, settings.runsEtcd());
    this.kubernetes = world.kubernetes;
    kubernetes.largestVolume = 1L << 40;
    kubernetes.mostPods = POD_QUOTA;
    world.space.diskBytes = kubernetes.largestVolume;
    world.space.writeBytes = 1;

    api.faults = this::receive;
    provide();
    follow(settings);
  }

  static <T extends HasMetadata> T object(Class<T> type, JsonNode spec) {
    return Serialization.unmarshal(
        """
        {"metadata": {"name": "demo", "namespace": "default", "uid": "%s", "generation": 1}, "spec": %s}
        """
            .formatted(Demo.UID, spec),
        type);
  }

  /// Creates the objects that valid values refer to.
  private void provide() {
    put(
        new SecretBuilder()
            .withNewMetadata()
            .withName("given")
            .endMetadata()
            .withData(FOREIGN_CERTIFICATE)
            .build());
    put(
        new PersistentVolumeClaimBuilder()
            .withNewMetadata()
            .withName("given")
            .addToLabels(Labels.RETIRED_FROM, "demo")
            .endMetadata()
            .build());
    StoreBackup backup = object(StoreBackup.class, SpecEdit.base("StoreBackup"));
    backup.getMetadata().setName("given");
    backup.setStatus(StoreBackupStatus.EMPTY.in(RunPhase.SUCCEEDED, List.of(), null, null));
    put(backup);
  }

  private void put(HasMetadata object) {
    if (!FakeInfrastructure.admits(object)) {
      throw new FakeKubernetes.Forbidden(NOT_ADMITTED);
    }
    api.put(object);
  }

  /// Admission sees the operator's writes first. cert-manager answers at once if the issuer exists.
  private Optional<Answer> receive(HttpRequest request) {
    if (request.method().equals("GET")) {
      return Optional.empty();
    }
    HasMetadata object = JSON.unmarshal(request.bodyString());
    if (!FakeInfrastructure.admits(object)) {
      return Optional.of(Answer.failure(422, NOT_ADMITTED));
    }
    if (object instanceof GenericKubernetesResource && !FakeInfrastructure.isMissing(object)) {
      put(
          new SecretBuilder()
              .withMetadata(object.getMetadata())
              .withData(FOREIGN_CERTIFICATE)
              .build());
    }
    return Optional.empty();
  }

  static ClusterSettings settings(JsonNode spec) {
    return SETTINGS.computeIfAbsent(
        spec, _ -> ClusterSettings.of(object(StoreCluster.class, spec), PodPolicy.DEFAULT));
  }

  private static Pod build(ClusterSettings settings, Step.CreatePod step) {
    return PODS.computeIfAbsent(List.of(settings, step), _ -> ClusterObjects.pod(settings, step));
  }

  void apply(JsonNode spec) {

    certificates = null;
    world.rejections.clear();
    follow(settings(spec));
  }

  private void follow(ClusterSettings next) {
    settings = next;
    world.desired = next.desired();
    services = List.of(ClusterObjects.peerService(next), ClusterObjects.clientService(next));
    checkedPods = null;
    kubernetes.pods.forEach((name, pod) -> pod.template = PodRevision.identity(next, pod(name)));
  }

  void create(StoreOperation operation) {
    put(operation);
    if (OperationMapper.cluster(operation).equals("demo")) {
      OperationMapper.requests(List.of(operation))
          .forEach(each -> kubernetes.requests.put(each.name(), each));
    }
  }

  /// Runs until the planner is done, or for this time.
  void run(Duration limit) {
    Instant start = world.now;
    Duration idle = IDLE;
    for (int pass = 0; world.now.isBefore(start.plus(limit)); pass++) {
      if (pass == MOST_PASSES) {
        throw new AssertionError("the operator keeps writing: " + last);
      }
      ObservedState observed = observe();
      last = planner.apply(world.desired, observed);
      boolean waits = !perform(last) || last instanceof Step.Wait;
      world.tick(waits ? idle : Duration.ofMillis(100));
      idle = world.now.isAfter(start.plus(Duration.ofMinutes(1))) ? LONGEST_IDLE : IDLE;
      if (mustServe && !serves()) {
        throw new AssertionError("clients cannot write after " + last);
      }
      if (last instanceof Step.Done) {
        return;
      }
    }
  }

  /// Runs until the cluster is ready. Clients then fill it.
  void settle() {
    run(Duration.ofMinutes(9));
    if (!world.desired.suspendedMembers().isEmpty()) {
      assertThat(world.silentVoters()).isEqualTo(world.desired.suspendedMembers().size());
      return;
    }
    assertThat(last).as("the last step").isInstanceOf(Step.Done.class);
    assertThat(
            settings.spec().paused()
                || ConditionList.holds(status().conditions(), ConditionType.READY))
        .as(() -> "ready: " + status())
        .isTrue();
    world.space.liveBytes = DATA_BYTES;
  }

  boolean serves() {
    return world.hasQuorum()
        && api.list(Service.class).size() > 1
        && kubernetes.pods.keySet().stream()
            .filter(world::runs)
            .map(this::pod)
            .allMatch(pod ->
                MemberArguments.quotaBytes(pod) > world.space.liveBytes
                    && FakeInfrastructure.maxRequestBytes(pod) >= REQUEST_BYTES);
  }

  StoreClusterStatus status() {
    ObservedState observed = observe();
    return StatusBuilder.of(
        object(StoreCluster.class, SpecEdit.base("StoreCluster")),
        settings,
        observed,
        Map.of(),
        StepResult.of(Planner.next(world.desired, observed)));
  }

  /// The objects without what tells one member from another.
  Map<String, Object> state() {
    var state = new TreeMap<String, Object>();
    state.put(
        "pods",
        kubernetes.pods.entrySet().stream()
            .map(named ->
                Serialization.asJson(
                    List.of(
                        build(
                                Objects.requireNonNull(origins.get(named.getKey())),
                                Demo.createPod(named.getValue().scheme))
                            .getSpec(),
                        ownersMetadata(pod(named.getKey())),
                        named.getValue().role,
                        named.getValue().running)))
            .toList());
    state.put(
        "claims",
        kubernetes.volumes.entrySet().stream()
            .map(named ->
                Arrays.asList(
                    named.getValue().bytes,
                    named.getValue().capacity,
                    claim(named.getKey()).getSpec().getStorageClassName(),
                    ownersMetadata(claim(named.getKey()))))
            .toList());
    state.put("services", api.list(Service.class));
    state.put(
        "members",
        List.of(world.clusterId(), world.store.entries().size(), kubernetes.storeMembers.size()));
    state.put(
        "supports",
        List.of(
            kubernetes.supports.disruptionBudget(),
            kubernetes.supports.hasFinalizer(),
            world.recoveries.hasJobs()));
    return state;
  }

  /// The CAs that the members trust.
  String authorities() {
    return observe().certificates().authorities();
  }

  private static Map<String, String> ownersMetadata(HasMetadata object) {
    var all = new TreeMap<>(object.getMetadata().getLabels());
    all.putAll(object.getMetadata().getAnnotations());
    all.keySet().removeIf(key -> key.startsWith("kvorum.io/"));
    return all;
  }

  Pod pod(String name) {
    return api.get(Pod.class, "default", name).orElseThrow();
  }

  private PersistentVolumeClaim claim(String name) {
    return api.get(PersistentVolumeClaim.class, "default", name).orElseThrow();
  }

  private ObservedState observe() {
    followVolumes();
    List<Pod> pods = kubernetes.pods.keySet().stream().map(this::pod).toList();
    if (certificates == null) {
      certificateObserver = new CertificateObserver(client, () -> 1);
      certificates =
          hasCertificates
              ? certificateObserver.observe(settings, pods, Instant.now())
              : CertificateState.NONE;
    }
    ObservedState o = world.observe();
    if (!pods.equals(checkedPods)) {
      checkedPods = pods;
      podRejection =
          PodTemplate.fault(settings)
              .map(ManifestSimulation::invalid)
              .or(() -> dryRun.rejection(settings, pods, Instant.EPOCH));
    }
    Optional<Finding> rejection =
        certificates.usable()
            ? podRejection
            : Optional.of(new Finding(Reason.INVALID_CERTIFICATES, "no certificates"));
    return new ObservedState(
        o.now(),
        o.clusterRecord(),
        supports(o.supports(), pods),
        o.members(),
        o.membership(),
        o.clusterId(),
        o.leftovers(),
        new ObservedState.Rejected(
            SpaceRules.quotaRejection(world.desired, o.members())
                .map(ManifestSimulation::invalid)
                .or(() -> rejection)
                .orElse(null),
            o.rejected().steps()),
        o.requests(),
        o.recovery(),
        certificates,
        o.nodes(),
        o.standby(),
        o.generation(),
        o.schedules());
  }

  private static Finding invalid(String why) {
    return new Finding(Reason.INVALID_SPEC, why);
  }

  private void followVolumes() {
    ClusterSettings sized =
        settings.withSmallestVolume(
            kubernetes.storeMembers.keySet().stream()
                .flatMap(name -> Stream.ofNullable(kubernetes.volumes.get(name)))
                .mapToLong(volume -> volume.capacity > 0 ? volume.capacity : volume.bytes)
                .min()
                .orElse(Long.MAX_VALUE));
    if (!sized.equals(settings)) {
      follow(sized);
    }
    kubernetes.volumes.forEach((name, volume) -> {
      volume.askedBytes = 0;
      volume.ofFormerClass = ClusterObjects.isOutdated(settings, claim(name), volume.capacity);
    });
  }

  private ObservedState.Supports supports(ObservedState.Supports simulated, List<Pod> pods) {
    List<Service> there = api.list(Service.class);
    return new ObservedState.Supports(
        there.contains(services.getFirst()),
        there.contains(services.getLast()),
        there.stream()
            .map(each -> each.getMetadata().getName())
            .filter(name ->
                services.stream().noneMatch(each -> each.getMetadata().getName().equals(name)))
            .toList(),
        simulated.disruptionBudget(),
        simulated.bootstrapState(),
        simulated.hasFinalizer(),
        Stream.concat(
                simulated.mislabelled().stream(),
                Stream.<HasMetadata>concat(
                        pods.stream(), kubernetes.volumes.keySet().stream().map(this::claim))
                    .filter(object -> !ClusterObjects.hasItsMetadata(settings, object))
                    .map(Ownership::name))
            .toList(),
        simulated.reportedAsFormed());
  }

  /// False if the store rejects the step.
  private boolean perform(Step step) {
    try {
      write(step);
    } catch (KubernetesClientException | FakeKubernetes.Forbidden e) {
      world.rejections.add(
          step, new StepOutcome.Rejected(String.valueOf(e.getMessage())), world.now);
    } catch (FakeStore.Rejected _) {
      return false;
    }
    return true;
  }

  private void write(Step step) {
    switch (step) {
      case Step.ApplyPeerService _ -> put(services.getFirst());
      case Step.ApplyClientService _ -> put(services.getLast());
      case Step.DeleteService(var name, var _) ->
          api.get(Service.class, "default", name).ifPresent(api::remove);
      case Step.UpdateCertificates update -> update(update);
      case Step.UpdateMetadata update -> repair(update);
      case Step.CreateVolume volume -> create(step, volume);
      case Step.CreateFencedVolume(var volume) -> create(step, volume);
      case Step.CreatePod pod -> create(step, pod, settings.forPod(pod));
      case Step.CreateFencedPod(var pod) -> create(step, pod, settings);
      case Step.CreateJob job -> create(job);
      case Step.ExpandVolume(var name, var bytes, var _) -> {
        simulate(step);
        claim(name).getMetadata().getAnnotations().put(Labels.SIZE, Long.toString(bytes));
      }
      default -> simulate(step);
    }
  }

  private void simulate(Step step) {
    world.performInTime(step, kubernetes.stateVersion);
  }

  private void update(Step.UpdateCertificates step) {
    certificates = null;
    if (certificateObserver.steps(settings).perform(step)
        instanceof StepOutcome.Rejected(String why, var _, var _)) {
      throw new FakeKubernetes.Forbidden(why);
    }
  }

  private void repair(Step.UpdateMetadata step) {
    String name = step.object().name();
    simulate(step);
    if (step.object().kind() == ObservedState.ObjectName.Kind.POD) {
      put(pod(name).edit().withMetadata(Labels.inherit(settings, pod(name))).build());
    } else if (kubernetes.volumes.containsKey(name)) {
      put(claim(name).edit().withMetadata(Labels.inherit(settings, claim(name))).build());
    }
  }

  private void create(Step step, Step.CreateVolume create) {
    PersistentVolumeClaim claim =
        ClusterObjects.volume(settings, create.member(), create.bytes(), create.peerScheme());
    put(claim);
    simulate(step);
    Objects.requireNonNull(world.recoveries.volume(create.member())).lacksClass =
        FakeInfrastructure.isMissing(claim.getSpec());
  }

  private void create(Step step, Step.CreatePod create, ClusterSettings used) {
    String name = create.member();
    Optional<String> fault = PodTemplate.fault(used);
    if (fault.isPresent()) {
      throw new FakeKubernetes.Forbidden(fault.get());
    }
    Pod real = build(used, create);
    put(real);
    simulate(step);
    origins.put(name, used);
    FakeKubernetes.Pod pod =
        Objects.requireNonNull(
            kubernetes.pods.getOrDefault(name, world.recoveries.fencedPods.get(name)));
    pod.template = PodRevision.identity(settings, real);
    pod.defect = FakeInfrastructure.problem(real.getSpec());
    pod.exitsWith =
        FakeInfrastructure.exitCode(
            real, Objects.requireNonNull(world.recoveries.volume(name)).bytes);
    world.space.quotas.put(pod.uid, MemberArguments.quotaBytes(real));
    onNewPod.accept(name);
  }

  private void create(Step.CreateJob step) {
    StoreState state = Demo.state(kubernetes.clusterRecord);
    state.getMetadata().setName("demo");
    put(state);
    switch (new VolumeJobs(client, settings).fill(step)) {
      case VolumeJobs.Draft.Impossible(String why) -> throw new FakeKubernetes.Forbidden(why);
      case VolumeJobs.Draft.Ready(CtlJob job) -> {
        world.recoveries.jobsAreBlocked = !FakeInfrastructure.starts(job);
        world.recoveries.nextJobFails = !FakeInfrastructure.succeeds(job);
        simulate(step);
      }
    }
  }
}
