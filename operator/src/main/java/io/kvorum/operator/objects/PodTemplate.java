package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.ContainerPortBuilder;
import io.fabric8.kubernetes.api.model.KeyToPathBuilder;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Builds the Pod of a member: one container, its volumes, and the scheduling defaults.
public final class PodTemplate {

  public static final String CONTAINER = "store";
  public static final String FIELD = "spec.podTemplate";
  public static final String DATA_VOLUME = "data";
  public static final String DATA_MOUNT = "/var/lib/kvorum";
  public static final String DATA_DIR = DATA_MOUNT + "/data";

  /// The key of the peer bundle with which Jobs log in on the admin port.
  public static final String BACKUP_PASSWORD = "backup-password";

  /// The same for the agents of an import. No Job gets it.
  public static final String IMPORT_PASSWORD = "import-password";

  public static final List<String> PASSWORDS = List.of(BACKUP_PASSWORD, IMPORT_PASSWORD);

  static final String TLS_MOUNT = "/etc/kvorum/tls/";

  static final String STATE_KEY = "initial-cluster-state";
  private static final String CLIENT_TLS = "client-tls";
  private static final String PEER_TLS = "peer-tls";

  /// The key of the client plane's bundle that holds the CAs whose clients the members admit.
  public static final String CLIENT_CA = "client-ca.crt";

  /// The keys of a bundle that a Pod mounts. Any other keys in the Secret are ignored.
  private static final List<String> TLS_KEYS = List.of("ca.crt", "tls.crt", "tls.key");

  /// The names of the volumes that the operator manages.
  static final Set<String> VOLUMES = Set.of(DATA_VOLUME, PEER_TLS, CLIENT_TLS);

  /// The Node label that holds the zone.
  public static final String ZONE = "topology.kubernetes.io/zone";

  /// User and group of Kvorum's images.
  private static final long NOT_ROOT = 65532;

  private static final long GRACE_SECONDS = 30;

  /// The arguments with which the member's program opens nothing, and waits.
  private static final List<String> SUSPEND = List.of("suspend");

  /// Upstream etcd has no such command. Its gateway opens no data either, and nobody knows its
  /// port.
  private static final List<String> SUSPEND_ETCD =
      List.of("gateway", "start", "--listen-addr=127.0.0.1:0");

  private final ClusterSettings settings;
  private final MemberArguments flags;

  PodTemplate(ClusterSettings settings, Scheme peerScheme) {
    this.settings = settings;
    this.flags = new MemberArguments(settings, peerScheme);
  }

  /// Builds the Pod for a step. [PodScheduling#avoid] adds what depends on the other members.
  public static Pod pod(ClusterSettings settings, Step.CreatePod step) {
    var template = new PodTemplate(settings, step.peerScheme());
    Pod pod = template.build(step, PodRevision.hash(settings, step.peerScheme()));
    pod.getMetadata()
        .getAnnotations()
        .put(Labels.SPEC, PodRevision.specHash(settings, step.peerScheme()));
    if (settings.runsEtcd()) {
      pod.getMetadata().getAnnotations().put(Labels.TRUST, settings.trustAtStart());
    }
    return pod;
  }

  /// The reason why `spec.podTemplate.spec` is invalid or the operator's policy forbids the Pod;
  /// empty if there is none. No Pod is created from settings with a fault.
  public static Optional<String> fault(ClusterSettings settings) {
    PodPolicy policy = settings.policy();
    Stream<String> command =
        Stream.ofNullable(settings.spec().image().command()).map(_ -> "spec.image.command");
    Optional<String> rejection =
        policy.rejectionOfOverrides(
            Stream.concat(command, PodPolicy.overrides(FIELD, settings.podTemplate())).toList());
    if (rejection.isPresent()
        || (settings.podTemplate().spec() == null && policy.allowedImages().isEmpty())) {
      return rejection;
    }
    PodPatch patched = settings.podPatch();
    return Optional.ofNullable(patched.fault()).or(() -> policy.rejectionOfImages(patched.spec()));
  }

  /// A member must be able to apply the entries that the others admit. Unlike a [#fault], this does
  /// not keep a lost Pod from being created with its earlier settings.
  public static Optional<String> rejectionOfMemory(ClusterSettings settings, Collection<Pod> pods) {
    if (settings.runsEtcd()) {
      return Optional.empty();
    }
    long wanted = Math.min(settings.spec().config().maxRequestBytes(), RequestLimit.MAX_BYTES);
    long fitting = fittingRequestBytes(settings.podSpec());
    if (fitting < wanted) {
      return Optional.of(
          "the memory limit allows requests of %d bytes; raise it, or lower spec.config.maxRequestBytes"
              .formatted(fitting));
    }
    return pods.stream()
        .flatMap(pod -> rejectionBeside(pod, wanted, fitting).stream())
        .sorted()
        .findFirst();
  }

  /// During a rolling update, one request to a larger member could end all the smaller ones.
  private static Optional<String> rejectionBeside(Pod old, long wanted, long fitting) {
    long flag = MemberArguments.maxRequestBytes(old);
    long fittingOld = fittingRequestBytes(old.getSpec());
    if (wanted > Math.max(flag, fittingOld)) {
      return Optional.of(
          "Pod %s has memory for requests of %d bytes; raise the memory limit first, and spec.config.maxRequestBytes after that update"
              .formatted(old.getMetadata().getName(), fittingOld));
    }
    // An edit whose Pod cannot start may be reverted.
    boolean isPending = old.getStatus() != null && "Pending".equals(old.getStatus().getPhase());
    long admitted = Math.min(flag, fittingOld);
    return isPending || admitted <= fitting
        ? Optional.empty()
        : Optional.of(
            "Pod %s admits requests of %d bytes; lower spec.config.maxRequestBytes first, and the memory limit after that update"
                .formatted(old.getMetadata().getName(), admitted));
  }

  private static long fittingRequestBytes(PodSpec pod) {
    return RequestLimit.ofContainer(memoryLimitBytes(pod)).replicatedBytes();
  }

  /// The memory limit of the member's container. It is [Long#MAX_VALUE] if there is none, and 0 if
  /// it is not a quantity.
  public static long memoryLimitBytes(PodSpec pod) {
    try {
      return pod.getContainers().stream()
          .filter(each -> CONTAINER.equals(each.getName()))
          .findFirst()
          .map(Container::getResources)
          .map(ResourceRequirements::getLimits)
          .map(limits -> limits.get("memory"))
          .map(ClusterSettings::bytes)
          .orElse(Long.MAX_VALUE);
    } catch (IllegalArgumentException | ArithmeticException _) {
      return 0;
    }
  }

  /// The spec of a member's Pod before `spec.podTemplate.spec` is applied.
  public static PodSpec unpatched(ClusterSettings settings) {
    return new PodTemplate(settings, Scheme.HTTPS).own(placeholderPod(Scheme.HTTPS), "").getSpec();
  }

  static Step.CreatePod placeholderPod(Scheme peerScheme) {
    return new Step.CreatePod(
        "member", Step.StartsAs.EXISTING, List.of(), peerScheme, PodState.Role.VOTER, "");
  }

  Pod build(Step.CreatePod step, String hash) {
    Pod pod = own(step, hash);
    pod.setSpec(PodPatch.of(pod.getSpec(), FIELD, settings.podTemplate()).spec());
    if (step.role() == PodState.Role.SUSPENDED) {
      pod.getSpec().getContainers().stream()
          .filter(each -> each.getName().equals(CONTAINER))
          .forEach(this::suspend);
    }
    if (!step.predecessor().isEmpty()) {
      PodScheduling.ignore(pod.getSpec(), step.predecessor());
    }
    return pod;
  }

  /// The readiness probe stays, so that the Pod never counts as ready. It kills nothing.
  private void suspend(Container store) {
    store.setArgs(settings.runsEtcd() ? SUSPEND_ETCD : SUSPEND);
    store.setStartupProbe(null);
    store.setLivenessProbe(null);
  }

  /// Whether this is the container of a suspended member.
  public static boolean isSuspended(Container container) {
    return CONTAINER.equals(container.getName())
        && (SUSPEND.equals(container.getArgs()) || SUSPEND_ETCD.equals(container.getArgs()));
  }

  private Pod own(Step.CreatePod step, String hash) {

    return new PodBuilder()
        .withMetadata(metadata(step, hash))
        .withNewSpec()
        .withHostname(step.member())
        .withSubdomain(settings.naming().peerService())
        .withContainers(container(step))
        .withVolumes(volumes(step.member()))
        .withRestartPolicy("Always")
        .withAutomountServiceAccountToken(false)
        .withEnableServiceLinks(false)
        .withTerminationGracePeriodSeconds(GRACE_SECONDS)
        .withSecurityContext(securityContext())
        .withImagePullSecrets(pullSecrets())
        .withAffinity(PodScheduling.antiAffinity(settings.naming()))
        .withTopologySpreadConstraints(PodScheduling.overZones(settings.naming()))
        .endSpec()
        .build();
  }

  private ObjectMeta metadata(Step.CreatePod step, String hash) {
    MetadataSpec extra = MetadataSpec.NONE.and(settings.podTemplate().metadata());
    Map<String, String> labels = new TreeMap<>(extra.allLabels());
    labels.putAll(Labels.ofCluster(settings));
    labels.put(Labels.MEMBER, step.member());
    labels.put(Labels.ROLE, step.role().text());
    Map<String, String> annotations = new TreeMap<>(extra.allAnnotations());
    annotations.put(Labels.TEMPLATE, hash);
    annotations.put(Labels.CLIENT_SCHEME, flags.clientScheme().text());
    return new ObjectMetaBuilder()
        .withName(step.member())
        .withNamespace(settings.naming().namespace())
        .withLabels(labels)
        .withAnnotations(annotations)
        .build();
  }

  private Container container(Step.CreatePod step) {
    var probes = new Probes(settings);
    return new ContainerBuilder()
        .withName(CONTAINER)
        .withImage(settings.image())
        .withImagePullPolicy(settings.spec().image().pullPolicy().text())
        .withCommand(Objects.requireNonNullElse(settings.spec().image().command(), List.of()))
        .withArgs(flags.flags(step))
        .withEnv(flags.env(step))
        .addAllToEnv(flags.tuning())
        .addAllToEnv(flags.awaitedAccounts())
        .addAllToEnv(flags.peerCheck())
        .addNewPort()
        .withName("etcd-client")
        .withContainerPort(Naming.CLIENT_PORT)
        .endPort()
        .addNewPort()
        .withName("etcd-server")
        .withContainerPort(Naming.PEER_PORT)
        .endPort()
        .addNewPort()
        .withName("metrics")
        .withContainerPort(Naming.METRICS_PORT)
        .endPort()
        .addAllToPorts(
            settings.hasAdminPort()
                ? List.of(
                    new ContainerPortBuilder()
                        .withName("admin")
                        .withContainerPort(Naming.ADMIN_PORT)
                        .build())
                : List.of())
        .withTerminationMessagePolicy("FallbackToLogsOnError")
        .withResources(settings.spec().resources())
        .withVolumeMounts(mounts())
        .withStartupProbe(probes.startup())
        .withLivenessProbe(probes.liveness())
        .withReadinessProbe(probes.readiness())
        .withNewSecurityContext()
        .withAllowPrivilegeEscalation(false)
        .withReadOnlyRootFilesystem(true)
        .withNewCapabilities()
        .withDrop("ALL")
        .endCapabilities()
        .endSecurityContext()
        .build();
  }

  private List<Volume> volumes(String member) {
    var volumes = new ArrayList<Volume>();
    volumes.add(
        new VolumeBuilder()
            .withName(DATA_VOLUME)
            .withNewPersistentVolumeClaim()
            .withClaimName(member)
            .endPersistentVolumeClaim()
            .build());
    volumes.add(new VolumeBuilder().withName("tmp").withNewEmptyDir().endEmptyDir().build());
    addSecret(volumes, PEER_TLS, Plane.PEER);
    addSecret(volumes, CLIENT_TLS, Plane.CLIENT);
    return volumes;
  }

  private void addSecret(List<Volume> volumes, String name, Plane plane) {
    if (flags.hasFiles(plane)) {
      volumes.add(
          new VolumeBuilder()
              .withName(name)
              .withNewSecret()
              .withSecretName(plane.bundle(settings.naming()))
              .withItems(
                  Stream.concat(
                          TLS_KEYS.stream(),
                          plane == Plane.CLIENT
                              ? Stream.of(CLIENT_CA)
                              : PASSWORDS.stream().filter(_ -> settings.hasAdminPort()))
                      .map(key -> new KeyToPathBuilder().withKey(key).withPath(key).build())
                      .toList())
              .endSecret()
              .build());
    }
  }

  /// The Secret that a Pod has mounted for a plane.
  public static Optional<String> secret(Pod pod, Plane plane) {
    String name = plane == Plane.PEER ? PEER_TLS : CLIENT_TLS;
    return pod.getSpec().getVolumes().stream()
        .filter(volume -> volume.getName().equals(name) && volume.getSecret() != null)
        .map(volume -> volume.getSecret().getSecretName())
        .findFirst();
  }

  private List<VolumeMount> mounts() {
    var mounts = new ArrayList<VolumeMount>();
    mounts.add(mount(DATA_VOLUME, DATA_MOUNT, false));
    mounts.add(mount("tmp", "/tmp", false));
    if (flags.hasFiles(Plane.PEER)) {
      mounts.add(mount(PEER_TLS, TLS_MOUNT + "peer", true));
    }
    if (flags.hasFiles(Plane.CLIENT)) {
      mounts.add(mount(CLIENT_TLS, TLS_MOUNT + "client", true));
    }
    return mounts;
  }

  private static VolumeMount mount(String name, String path, boolean readOnly) {
    return new VolumeMountBuilder()
        .withName(name)
        .withMountPath(path)
        .withReadOnly(readOnly ? true : null)
        .build();
  }

  /// OpenShift assigns user IDs per namespace and rejects a Pod that sets others. Elsewhere the Pod
  /// sets fixed IDs: an image may default to root, and a later image must be able to read the data.
  private PodSecurityContext securityContext() {
    Long user = settings.policy().openShift() ? null : NOT_ROOT;
    return new PodSecurityContextBuilder()
        .withRunAsNonRoot(true)
        .withRunAsUser(user)
        .withRunAsGroup(user)
        .withFsGroup(user)
        .withFsGroupChangePolicy("OnRootMismatch")
        .withNewSeccompProfile()
        .withType("RuntimeDefault")
        .endSeccompProfile()
        .build();
  }

  private List<LocalObjectReference> pullSecrets() {
    return Objects.requireNonNullElse(settings.spec().image().pullSecrets(), List.<ObjectRef>of())
        .stream()
        .map(secret -> new LocalObjectReference(secret.name()))
        .toList();
  }
}
