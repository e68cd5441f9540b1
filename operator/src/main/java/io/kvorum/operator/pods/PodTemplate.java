package io.kvorum.operator.pods;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.KeyToPath;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.crds.PodTemplateSpec;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The Pod of a member: one container whose arguments are etcd's flags.
///
/// Liveness looks at the process alone, for a member without a quorum is well and a restart does
/// not help it; readiness looks at the quorum. Servers of upstream etcd lack those two paths in
/// early versions: there the port is what lives, and `/health` is what is ready. With TLS on the
/// client plane the kubelet could not show a certificate, so the probes go to a port of their own.
public final class PodTemplate {

  public static final String CONTAINER = "store";
  static final String DATA_MOUNT = "/var/lib/kvorum";
  static final String DATA_DIR = DATA_MOUNT + "/data";
  static final String TLS_MOUNT = "/etc/kvorum/tls/";
  static final int METRICS_PORT = 2381;
  static final String STATE_KEY = "initial-cluster-state";

  /// Begins the flag that names the members a Pod is told of: `name=peerURL,...`.
  public static final String INITIAL_CLUSTER = "--initial-cluster=";

  private static final String LISTEN_TO_PEERS = "--listen-peer-urls=";
  private static final String CLIENT_TLS = "client-tls";
  private static final String PEER_TLS = "peer-tls";

  /// What a Pod gets of a bundle, whatever else somebody has put there.
  private static final List<String> TLS_KEYS = List.of("ca.crt", "tls.crt", "tls.key");

  /// The volumes that are the operator's.
  static final Set<String> VOLUMES = Set.of("data", PEER_TLS, CLIENT_TLS);

  /// The label of a node that names its zone.
  public static final String ZONE = "topology.kubernetes.io/zone";

  /// User and group of Kvorum's images.
  private static final long NOT_ROOT = 65532;

  private static final long DEFAULT_GRACE_SECONDS = 30;

  /// Seconds a member may take to replay its log before it counts as stuck.
  private static final int START_LIMIT_SECONDS = 900;

  private final Settings settings;
  private final Scheme peerScheme;

  private PodTemplate(Settings settings, Scheme peerScheme) {
    this.settings = settings;
    this.peerScheme = peerScheme;
  }

  /// The Pod a step asks for.
  public static Pod pod(Settings settings, Step.CreatePod step) {
    var template = new PodTemplate(settings, step.peerScheme());
    Pod pod = template.build(step, hash(settings, step.peerScheme()));
    pod.getMetadata()
        .getAnnotations()
        .put(Labels.SPEC, wish(settings, step.peerScheme(), tlsOfPods(settings)));
    if (settings.upstreamEtcd()) {
      pod.getMetadata().getAnnotations().put(Labels.TRUST, settings.trustAtStart());
    }
    return pod;
  }

  /// Why `spec.podTemplate.spec` can't be used, or the operator's owner does not allow the Pod;
  /// empty if all is well. No Pod is made of such settings.
  public static String fault(Settings settings) {
    PodPolicy policy = settings.policy();
    JsonNode patch = settings.podTemplate().spec();
    String refusal = policy.refusalOfOverrides(settings);
    if (!refusal.isEmpty() || (patch == null && policy.allowedImages().isEmpty())) {
      return refusal;
    }
    Pod own = new PodTemplate(settings, Scheme.HTTPS).own(nobody(Scheme.HTTPS), "");
    PodPatch patched = PodPatch.of(own.getSpec(), patch);
    return patched.spec() == null ? patched.fault() : policy.refusalOfImages(patched.spec());
  }

  /// The template a Pod counts as. It is the present one while what the spec says of Pods is the
  /// same, though this operator would make the Pod otherwise than the one that made it: a changed
  /// default alone restarts nobody.
  public static String identity(Settings settings, Pod pod) {
    Map<String, String> annotations =
        Objects.requireNonNullElse(pod.getMetadata().getAnnotations(), Map.<String, String>of());
    String trust = settings.trustAtStart();
    if (!trust.isEmpty() && !trust.equals(annotations.getOrDefault(Labels.TRUST, trust))) {
      return "other authorities";
    }
    String wished = annotations.get(Labels.SPEC);
    for (Scheme scheme : Scheme.values()) {
      // Operators from before the bundles took spec.tls as it is written.
      if (wish(settings, scheme, tlsOfPods(settings)).equals(wished)
          || (!settings.tlsDefaults()
              && wish(settings, scheme, settings.spec().tls()).equals(wished))) {
        return settings.desired().templates().of(scheme);
      }
    }
    return annotations.getOrDefault(Labels.TEMPLATE, "");
  }

  /// What a Pod has of `spec.tls`: its bundles hide where certificates come from.
  private static TlsSpec tlsOfPods(Settings settings) {
    return new TlsSpec(tlsOfPods(settings, Plane.PEER), tlsOfPods(settings, Plane.CLIENT));
  }

  private static @Nullable TlsPlaneSpec tlsOfPods(Settings settings, Plane plane) {
    return settings.tls(plane) == null
        ? null
        : new TlsPlaneSpec(
            null, null, settings.asksForCertificates(plane) ? "Required" : "None", null);
  }

  /// What identifies the part of the spec that shapes Pods.
  private static String wish(Settings settings, Scheme peerScheme, @Nullable TlsSpec tls) {
    return Content.hash(List.of(peerScheme, settings.specOfPods(tls)));
  }

  /// What identifies the Pod of any member of the cluster, apart from who it is and whom it knows.
  static String hash(Settings settings, Scheme peerScheme) {
    return Content.hash(new PodTemplate(settings, peerScheme).build(nobody(peerScheme), ""));
  }

  private static Step.CreatePod nobody(Scheme peerScheme) {
    return new Step.CreatePod(
        "member", Step.StartsAs.EXISTING, List.of(), peerScheme, PodState.Role.VOTER, "");
  }

  private Pod build(Step.CreatePod step, String hash) {
    Pod pod = own(step, hash);
    pod.setSpec(PodPatch.of(pod.getSpec(), settings.podTemplate().spec()).spec());
    if (!step.predecessor().isEmpty()) {
      pod.getSpec()
          .setTopologySpreadConstraints(
              pod.getSpec().getTopologySpreadConstraints().stream()
                  .map(spread -> without(step.predecessor(), spread))
                  .toList());
    }
    return pod;
  }

  /// A member that is about to leave does not count, so that its successor fills its zone.
  private static TopologySpreadConstraint without(String member, TopologySpreadConstraint spread) {
    return spread.getLabelSelector() == null
        ? spread
        : spread
            .edit()
            .editLabelSelector()
            .addToMatchExpressions(
                new LabelSelectorRequirement(Labels.MEMBER, "NotIn", List.of(member)))
            .endLabelSelector()
            .build();
  }

  private Pod own(Step.CreatePod step, String hash) {
    PodTemplateSpec extra = settings.podTemplate();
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
        .withTerminationGracePeriodSeconds(
            Objects.requireNonNullElse(
                extra.terminationGracePeriodSeconds(), DEFAULT_GRACE_SECONDS))
        .withSecurityContext(
            Objects.requireNonNullElseGet(extra.securityContext(), this::securityContext))
        .withImagePullSecrets(pullSecrets())
        .withAffinity(Objects.requireNonNullElseGet(extra.affinity(), this::apart))
        .withNodeSelector(extra.nodeSelector())
        .withTolerations(Objects.requireNonNullElse(extra.tolerations(), List.of()))
        .withTopologySpreadConstraints(
            Objects.requireNonNullElseGet(extra.topologySpreadConstraints(), this::overZones))
        .withPriorityClassName(extra.priorityClassName())
        .endSpec()
        .build();
  }

  private ObjectMeta metadata(Step.CreatePod step, String hash) {
    PodTemplateSpec.Metadata extra =
        Objects.requireNonNullElse(
            settings.podTemplate().metadata(), new PodTemplateSpec.Metadata(null, null));
    Map<String, String> labels = new TreeMap<>(unreserved(extra.labels()));
    labels.putAll(Labels.ofCluster(settings));
    labels.put(Labels.MEMBER, step.member());
    labels.put(Labels.ROLE, step.role().text());
    Map<String, String> annotations = new TreeMap<>(unreserved(extra.annotations()));
    annotations.put(Labels.TEMPLATE, hash);
    annotations.put(Labels.CLIENT_SCHEME, clientScheme().text());
    return new ObjectMetaBuilder()
        .withName(step.member())
        .withNamespace(settings.naming().namespace())
        .withLabels(labels)
        .withAnnotations(annotations)
        .build();
  }

  private static Map<String, String> unreserved(@Nullable Map<String, String> extra) {
    return extra == null
        ? Map.of()
        : extra.entrySet().stream()
            .filter(entry -> !entry.getKey().startsWith(Labels.RESERVED_PREFIX))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private Scheme clientScheme() {
    return Settings.scheme(settings.tls(Plane.CLIENT));
  }

  private Container container(Step.CreatePod step) {
    return new ContainerBuilder()
        .withName(CONTAINER)
        .withImage(settings.image())
        .withImagePullPolicy(
            Objects.requireNonNullElse(settings.imageSpec().pullPolicy(), "IfNotPresent"))
        .withCommand(Objects.requireNonNullElse(settings.imageSpec().command(), List.of()))
        .withArgs(flags(step))
        .withEnv(env(step))
        .addAllToEnv(peerCheck())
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
        .withContainerPort(METRICS_PORT)
        .endPort()
        .withResources(settings.spec().resources())
        .withVolumeMounts(mounts())
        .withStartupProbe(startup())
        .withLivenessProbe(liveness())
        .withReadinessProbe(readiness())
        .withNewSecurityContext()
        .withAllowPrivilegeEscalation(false)
        .withReadOnlyRootFilesystem(true)
        .withNewCapabilities()
        .withDrop("ALL")
        .endCapabilities()
        .endSecurityContext()
        .build();
  }

  private List<String> flags(Step.CreatePod step) {
    Naming naming = settings.naming();
    var flags = new ArrayList<String>();
    flags.add("--name=" + step.member());
    flags.add("--data-dir=" + DATA_DIR);
    flags.add(LISTEN_TO_PEERS + peerListeners());
    flags.add("--listen-client-urls=" + clientScheme().text() + "://0.0.0.0:" + Naming.CLIENT_PORT);
    flags.add("--initial-advertise-peer-urls=" + naming.peerUrl(step.member(), peerScheme));
    flags.add("--advertise-client-urls=" + naming.clientUrl(step.member(), clientScheme()));
    flags.add("--initial-cluster-token=" + token(settings));
    flags.add(
        INITIAL_CLUSTER
            + step.initialCluster().stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(",")));
    if (step.startsAs() == Step.StartsAs.EXISTING) {
      flags.add("--initial-cluster-state=existing");
    }
    flags.add("--pre-vote=true");
    if (settings.maxLearners() > 1) {
      flags.add("--max-learners=" + settings.maxLearners());
    }
    flags.add("--listen-metrics-urls=http://0.0.0.0:" + METRICS_PORT);
    flags.addAll(tlsFlags());
    flags.addAll(settings.configFlags());
    return flags;
  }

  /// A member whose peer URL is about to say https listens for that already. Upstream etcd can't do
  /// so on one port, and needs not: its members talk as long as one of two reaches the other.
  private String peerListeners() {
    boolean both = hasFiles(Plane.PEER) && !settings.upstreamEtcd();
    return Stream.of(peerScheme, both ? Scheme.HTTPS : peerScheme)
        .distinct()
        .map(scheme -> scheme.text() + "://0.0.0.0:" + Naming.PEER_PORT)
        .collect(Collectors.joining(","));
  }

  /// Two clusters of one name, one after the other, must not take each other's messages.
  public static String token(Settings settings) {
    String uid = settings.uid();
    return settings.naming().cluster() + "-" + uid.substring(0, Math.min(8, uid.length()));
  }

  /// A member that is dialled by TLS needs them, whatever the spec says by now.
  private boolean hasFiles(Plane plane) {
    return settings.tls(plane) != null || (plane == Plane.PEER && peerScheme == Scheme.HTTPS);
  }

  private List<String> tlsFlags() {
    var flags = new ArrayList<String>();
    if (hasFiles(Plane.PEER)) {
      String at = TLS_MOUNT + "peer/";
      flags.add("--peer-cert-file=" + at + "tls.crt");
      flags.add("--peer-key-file=" + at + "tls.key");
      flags.add("--peer-trusted-ca-file=" + at + "ca.crt");
      flags.add("--peer-client-cert-auth=true");
    }
    if (hasFiles(Plane.CLIENT)) {
      String at = TLS_MOUNT + "client/";
      flags.add("--cert-file=" + at + "tls.crt");
      flags.add("--key-file=" + at + "tls.key");
      if (settings.asksForCertificates(Plane.CLIENT)) {
        flags.add("--trusted-ca-file=" + at + "ca.crt");
        flags.add("--client-cert-auth=true");
      }
    }
    return flags;
  }

  /// The seed is told by a ConfigMap, which is read at each start of the container: once the
  /// cluster is formed, an emptied volume cannot make it form another.
  private List<EnvVar> env(Step.CreatePod step) {
    if (step.startsAs() == Step.StartsAs.EXISTING) {
      return List.of();
    }
    return List.of(
        new EnvVarBuilder()
            .withName("ETCD_INITIAL_CLUSTER_STATE")
            .withNewValueFrom()
            .withNewConfigMapKeyRef()
            .withName(settings.naming().bootstrapState())
            .withKey(STATE_KEY)
            .endConfigMapKeyRef()
            .endValueFrom()
            .build());
  }

  /// Upstream etcd looks a peer's address up in DNS, which knows a new Pod only after a while. The
  /// operator's authority signs for members alone, so that proves nothing more. A version ignores a
  /// variable that it lacks.
  private List<EnvVar> peerCheck() {
    TlsPlaneSpec peer = settings.tls(Plane.PEER);
    if (!settings.upstreamEtcd() || peer == null || !"Operator".equals(peer.source())) {
      return List.of();
    }
    String prefix =
        settings.version().matches("v?3\\.[45](\\D.*)?") ? "ETCD_EXPERIMENTAL_" : "ETCD_";
    return List.of(new EnvVar(prefix + "PEER_SKIP_CLIENT_SAN_VERIFICATION", "true", null));
  }

  private Probe startup() {
    return probe("/livez", Naming.PEER_PORT)
        .withPeriodSeconds(1)
        .withTimeoutSeconds(2)
        .withFailureThreshold(START_LIMIT_SECONDS)
        .build();
  }

  private Probe liveness() {
    return probe("/livez", Naming.PEER_PORT)
        .withPeriodSeconds(10)
        .withTimeoutSeconds(5)
        .withFailureThreshold(6)
        .build();
  }

  private Probe readiness() {
    ProbeBuilder probe =
        settings.upstreamEtcd() ? http("/health") : probe("/readyz", Naming.PEER_PORT);
    return probe.withPeriodSeconds(2).withTimeoutSeconds(5).withFailureThreshold(3).build();
  }

  private ProbeBuilder probe(String path, int portOfUpstream) {
    return settings.upstreamEtcd()
        ? new ProbeBuilder().withNewTcpSocket().withNewPort(portOfUpstream).endTcpSocket()
        : http(path);
  }

  private ProbeBuilder http(String path) {
    int port = settings.tls(Plane.CLIENT) == null ? Naming.CLIENT_PORT : METRICS_PORT;
    return new ProbeBuilder()
        .withNewHttpGet()
        .withPath(path)
        .withNewPort(port)
        .withScheme("HTTP")
        .endHttpGet();
  }

  private List<Volume> volumes(String member) {
    var volumes = new ArrayList<Volume>();
    volumes.add(
        new VolumeBuilder()
            .withName("data")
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
    if (hasFiles(plane)) {
      volumes.add(
          new VolumeBuilder()
              .withName(name)
              .withNewSecret()
              .withSecretName(plane.bundle(settings.naming()))
              .withItems(TLS_KEYS.stream().map(key -> new KeyToPath(key, null, key)).toList())
              .endSecret()
              .build());
    }
  }

  /// Whether other members have to dial it by TLS.
  public static boolean encryptsToPeers(Pod pod) {
    return pod.getSpec().getContainers().stream()
        .flatMap(container -> container.getArgs().stream())
        .anyMatch(argument -> argument.startsWith(LISTEN_TO_PEERS + Scheme.HTTPS.text()));
  }

  /// The Secret that a Pod has mounted for a plane; empty if it has none.
  public static String secret(Pod pod, Plane plane) {
    String name = plane == Plane.PEER ? PEER_TLS : CLIENT_TLS;
    return pod.getSpec().getVolumes().stream()
        .filter(volume -> volume.getName().equals(name) && volume.getSecret() != null)
        .map(volume -> volume.getSecret().getSecretName())
        .findFirst()
        .orElse("");
  }

  private List<VolumeMount> mounts() {
    var mounts = new ArrayList<VolumeMount>();
    mounts.add(mount("data", DATA_MOUNT, false));
    mounts.add(mount("tmp", "/tmp", false));
    if (hasFiles(Plane.PEER)) {
      mounts.add(mount(PEER_TLS, TLS_MOUNT + "peer", true));
    }
    if (hasFiles(Plane.CLIENT)) {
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

  /// OpenShift gives each namespace IDs of its own, and refuses a Pod that names others. Elsewhere
  /// the Pod names them: an image may say root, and the next image must read what this one wrote.
  private PodSecurityContext securityContext() {
    Long user = settings.openShift() ? null : NOT_ROOT;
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
    return Objects.requireNonNullElse(settings.imageSpec().pullSecrets(), List.<String>of())
        .stream()
        .map(LocalObjectReference::new)
        .toList();
  }

  /// Where possible: a member in a crowded zone is better than none.
  private List<TopologySpreadConstraint> overZones() {
    return List.of(
        new TopologySpreadConstraintBuilder()
            .withTopologyKey(ZONE)
            .withMaxSkew(1)
            .withWhenUnsatisfiable("ScheduleAnyway")
            .withNewLabelSelector()
            .addToMatchLabels(Labels.CLUSTER, settings.naming().cluster())
            .endLabelSelector()
            .build());
  }

  /// Apart by node where possible: two members on one node fail as one.
  private Affinity apart() {
    return new AffinityBuilder()
        .withNewPodAntiAffinity()
        .addNewPreferredDuringSchedulingIgnoredDuringExecution()
        .withWeight(100)
        .withNewPodAffinityTerm()
        .withTopologyKey("kubernetes.io/hostname")
        .withNewLabelSelector()
        .addToMatchLabels(Labels.CLUSTER, settings.naming().cluster())
        .endLabelSelector()
        .endPodAffinityTerm()
        .endPreferredDuringSchedulingIgnoredDuringExecution()
        .endPodAntiAffinity()
        .build();
  }
}
