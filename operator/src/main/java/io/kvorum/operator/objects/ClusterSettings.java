package io.kvorum.operator.objects;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.Access;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.ConfigSpec;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Engine;
import io.kvorum.crds.FailurePolicySpec;
import io.kvorum.crds.MaintenanceWindowSpec;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.PodTemplateSpec;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster's spec, completed with what the cluster keeps, and what else decides how its objects
/// look.
public final class ClusterSettings {
  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  /// The fields of the spec from which Pods are built, apart from `tls`. An edit restarts the
  /// members.
  private static final List<String> POD_FIELDS =
      List.of("engine", "version", "image", "resources", "config", "podTemplate");

  /// The size that the default quota follows from. It joins the Pod fields while no quota is set.
  private static final String VOLUME_BYTES = "volumeBytes";

  /// More data makes backups and new members slow, so the owner must ask for it.
  private static final long LARGEST_DEFAULT_QUOTA = 8L << 30;

  @JsonInclude(JsonInclude.Include.NON_NULL)
  private record OfPod(ObjectNode spec, String trust, @Nullable MetadataSpec inheritedMetadata) {}

  private final Naming naming;
  private final String uid;
  private final StoreClusterSpec spec;
  private final AccessSettings access;
  private final PodPolicy policy;
  private final String trust;

  /// `spec.storage.size`, as far as all volumes have reached it; 0 if that is unknown.
  private final long reachedBytes;

  /// Computed on first use, because it requires building and hashing two Pods.
  private @Nullable DesiredState desired;

  private @Nullable ObjectNode specOfPods;
  private @Nullable PodPatch podPatch;
  private final Map<Scheme, String> specHashes = new ConcurrentHashMap<>();

  private ClusterSettings(
      Naming naming,
      String uid,
      StoreClusterSpec spec,
      AccessSettings access,
      PodPolicy policy,
      String trust,
      long reachedBytes) {
    this.reachedBytes = reachedBytes;
    this.naming = naming;
    this.uid = uid;
    this.spec = spec;
    this.access = access;
    this.policy = policy;
    this.trust = trust;
  }

  /// The settings as far as the StoreCluster itself tells them, with its status. It may have no
  /// spec.
  public static ClusterSettings of(StoreCluster cluster, PodPolicy policy) {
    return of(cluster, policy, KeptAccess.of(cluster, ClusterRecord.NONE, List.of(), List.of()));
  }

  /// The settings with all defaults, and with `kept` where the spec is silent.
  public static ClusterSettings of(StoreCluster cluster, PodPolicy policy, Access kept) {
    var metadata = cluster.getMetadata();
    StoreClusterSpec stated =
        Defaults.apply(
            Objects.requireNonNullElse(cluster.getSpec(), Map.of()), StoreClusterSpec.class);
    var access = new AccessSettings(new Access(stated.tls().client(), stated.auth()), kept);
    Access effective = access.effective();
    ObjectNode spec = JSON.convertValue(stated, ObjectNode.class).putPOJO("auth", effective.auth());
    spec.withObjectProperty("tls").putPOJO(Plane.CLIENT.text(), effective.clientTLS());
    return new ClusterSettings(
        new Naming(metadata.getName(), metadata.getNamespace()),
        Objects.requireNonNullElse(metadata.getUid(), ""),
        Defaults.apply(spec, StoreClusterSpec.class),
        access,
        policy,
        "",
        0);
  }

  /// The settings with the hash of the CA certificates that members currently receive.
  public ClusterSettings withCaHash(String authorities) {
    String hash = authorities.isEmpty() ? "" : ContentHash.hash(authorities);
    return hash.equals(trust)
        ? this
        : new ClusterSettings(naming, uid, spec, access, policy, hash, reachedBytes);
  }

  /// The settings with the size of the smallest volume that a member has. The default quota rises
  /// only when all volumes have grown.
  public ClusterSettings withSmallestVolume(long volumeBytes) {
    long reached = Math.min(volumeBytes, bytes(spec.storage().size()));
    return reached == volumeBytes()
        ? this
        : new ClusterSettings(naming, uid, spec, access, policy, trust, reached);
  }

  /// The settings from which the step's Pod is built.
  public ClusterSettings forPod(Step.CreatePod step) {
    if (!(step.settings() instanceof Step.PodSettings.Proven(var proven, var least))) {
      return this;
    }
    ClusterSettings earlier = withPodSettings(proven);
    return least == null || earlier.desired().isStricterThan(least)
        ? earlier
        : withClientTls(proven, least);
  }

  private ClusterSettings withClientTls(String podSettings, TlsSpec.ClientAuth auth) {
    OfPod pod = JSON.unmarshal(podSettings, OfPod.class);
    pod.spec()
        .withObjectProperty("tls")
        .putObject(Plane.CLIENT.text())
        .put("source", TlsSpec.Source.OPERATOR.text())
        .put("clientAuth", auth.text());
    return withPodSettings(JSON.asJson(pod));
  }

  /// Restores the Pod settings of an earlier [DesiredState]. The policy's limits do not apply to
  /// them. Otherwise a newly added limit would prevent a running cluster from recreating lost Pods.
  public ClusterSettings withPodSettings(String text) {
    OfPod pod = JSON.unmarshal(text, OfPod.class);
    ObjectNode earlier = JSON.convertValue(spec, ObjectNode.class).remove(POD_FIELDS);
    earlier.setAll(pod.spec());
    earlier.remove(VOLUME_BYTES);
    earlier.putPOJO("inheritedMetadata", pod.inheritedMetadata());
    return new ClusterSettings(
        naming,
        uid,
        Defaults.apply(earlier, StoreClusterSpec.class),
        access,
        policy.withoutLimits(),
        pod.trust(),
        pod.spec().path(VOLUME_BYTES).asLong(reachedBytes));
  }

  /// The part of the spec that affects Pods. They mount bundles, so the source of certificates is
  /// irrelevant.
  ObjectNode specOfPods() {
    if (specOfPods == null) {
      ObjectNode fields = JSON.convertValue(spec, ObjectNode.class).retain(POD_FIELDS);
      ObjectNode tls = fields.putObject("tls");
      for (Plane plane : Plane.values()) {
        tls.putObject(plane.text())
            .put(
                "source", (encrypts(plane) ? TlsSpec.Source.OPERATOR : TlsSpec.Source.NONE).text());
      }
      if (encrypts(Plane.CLIENT)) {
        tls.withObjectProperty(Plane.CLIENT.text())
            .put("clientAuth", spec.tls().client().clientAuth().text());
      }
      if (spec.config().quotaBackendBytes() == null) {
        fields.put(VOLUME_BYTES, volumeBytes());
      }
      specOfPods = fields;
    }
    return specOfPods;
  }

  /// The hash of [#specOfPods] for a Pod with this scheme of its peer URL.
  String specHash(Scheme peerScheme) {
    return specHashes.computeIfAbsent(
        peerScheme, _ -> ContentHash.hash(List.of(peerScheme, specOfPods())));
  }

  /// The hash of the CA certificates for upstream etcd, which loads them only at startup and so
  /// needs a new Pod when they change. Empty for Kvorum, and while the CAs are unknown.
  String trustAtStart() {
    return runsEtcd() ? trust : "";
  }

  public Naming naming() {
    return naming;
  }

  public String uid() {
    return uid;
  }

  public StoreClusterSpec spec() {
    return spec;
  }

  public AccessSettings access() {
    return access;
  }

  public PodPolicy policy() {
    return policy;
  }

  /// The spec of a member's Pod, without its identity. Do not change it.
  public PodSpec podSpec() {
    return podPatch().spec();
  }

  PodPatch podPatch() {
    if (podPatch == null) {
      podPatch = PodPatch.of(PodTemplate.unpatched(this), PodTemplate.FIELD, podTemplate());
    }
    return podPatch;
  }

  /// The desired state for the planner.
  public DesiredState desired() {
    if (desired == null) {
      desired = derive();
    }
    return desired;
  }

  private DesiredState derive() {
    StorageSpec.VolumeRetention retention = spec.storage().retention();
    FailurePolicySpec failures = spec.failurePolicy();

    return new DesiredState(
        naming,
        replicas(),
        maxLearners(),
        spec.paused(),
        scheme(Plane.PEER),
        new DesiredState.Templates(
            PodRevision.hash(this, Scheme.HTTP), PodRevision.hash(this, Scheme.HTTPS)),
        bytes(spec.storage().size()),
        new DesiredState.Quota(
            quotaBytes(),
            spec.config().quotaBackendBytes() == null,
            spec.config().autoCompaction().mode() == ConfigSpec.CompactionMode.PRESSURE),
        new DesiredState.Retention(
            retention.whenScaled() == DataPolicy.RETAIN,
            retention.whenReplaced() == DataPolicy.RETAIN,
            retention.whenDeleted() == DataPolicy.RETAIN),
        spec.storage().existingVolumes(),
        windows().map(ClusterSettings::window).toList(),
        new DesiredState.FailurePolicy(
            failures.mode() == FailurePolicySpec.Mode.AUTO,
            GoDuration.parse(failures.replaceAfter()),
            Collections.max(
                List.of(
                    GoDuration.parse(failures.replaceAfter()),
                    GoDuration.parse(failures.replaceAfterDrain()))),
            failures.nodeLost() == FailurePolicySpec.NodeLost.REPLACE,
            failures.crashLoopRestarts(),
            GoDuration.parse(failures.minTimeBetweenReplacements())),
        restore() == null && importFrom() == null ? null : bootstrapSource(),
        runsEtcd(),
        JSON.asJson(new OfPod(specOfPods(), trustAtStart(), spec.inheritedMetadata())),
        encrypts(Plane.CLIENT) ? spec.tls().client().clientAuth() : null,
        Objects.requireNonNullElse(spec.suspendedMembers(), Set.of()),
        spec.dataLossAcknowledgedFor());
  }

  private BootstrapSource bootstrapSource() {
    // The Job starts from the members' Pod, so an edit of that restarts the restore too.
    String settings = bootstrapHash() + ContentHash.hash(Arrays.asList(specOfPods(), spec.job()));
    BootstrapSpec.Restore restore = restore();
    if (restore == null) {
      return new BootstrapSource(settings, bootstrapHash(), BootstrapSource.Kind.IMPORT, 0);
    }
    ObjectNode named =
        JSON.convertValue(restore, ObjectNode.class)
            .retain("destination", "backupRef", "clusterID", "file", "at");
    return new BootstrapSource(
        settings,
        ContentHash.hash(named),
        Stream.of(restore.backupRef(), restore.clusterID(), restore.file(), restore.at())
                .allMatch(Objects::isNull)
            ? BootstrapSource.Kind.NEWEST
            : BootstrapSource.Kind.POINT,
        restore.bumpRevision());
  }

  /// The backup that a new cluster starts from; null if it starts empty.
  public BootstrapSpec.@Nullable Restore restore() {
    return spec.bootstrap() == null ? null : spec.bootstrap().restore();
  }

  /// The source of a standby; null if there is none.
  public BootstrapSpec.@Nullable Import importFrom() {
    return spec.bootstrap() == null ? null : spec.bootstrap().importFrom();
  }

  /// The start of [BootstrapSource#settings], which only `spec.bootstrap` decides.
  public String bootstrapHash() {
    return ContentHash.hash(JSON.convertValue(spec.bootstrap(), JsonNode.class));
  }

  /// By default the rest of the volume is left for the log, for merges and for a snapshot. Upstream
  /// etcd also needs room for a copy when it is defragmented.
  public long quotaBytes() {
    Quantity set = spec.config().quotaBackendBytes();
    return set != null
        ? bytes(set)
        : Math.clamp(volumeBytes() / (runsEtcd() ? 4 : 2), 1, LARGEST_DEFAULT_QUOTA);
  }

  /// How many times the largest default quota the store may hold; at least 1. Time limits for work
  /// on the whole store grow with it.
  public int sizeFactor() {
    return Math.clamp(Math.ceilDiv(quotaBytes(), LARGEST_DEFAULT_QUOTA), 1, 64);
  }

  private long volumeBytes() {
    return reachedBytes > 0 ? reachedBytes : bytes(spec.storage().size());
  }

  /// The history that no automatic compaction drops.
  public Duration retention() {
    return GoDuration.parse(spec.config().autoCompaction().retention());
  }

  public int replicas() {
    return spec.replicas();
  }

  /// Upstream etcd allows one learner by default, and its early versions have no flag to allow
  /// more.
  int maxLearners() {
    return runsEtcd() ? 1 : 2;
  }

  public boolean runsEtcd() {
    return spec.engine() == Engine.ETCD;
  }

  public String image() {
    String repository =
        Objects.requireNonNullElse(spec.image().repository(), policy.storeRepository());
    return spec.image().digest() == null
        ? repository + ":" + spec.version()
        : repository + "@" + spec.image().digest();
  }

  public PodTemplateSpec podTemplate() {
    return Objects.requireNonNullElse(spec.podTemplate(), PodTemplateSpec.NONE);
  }

  public MetadataSpec inheritedMetadata() {
    return DoNotDisrupt.withoutDeclined(
        Objects.requireNonNullElse(spec.inheritedMetadata(), MetadataSpec.NONE));
  }

  public String clientService() {
    return Objects.requireNonNullElse(spec.service().name(), naming.defaultClientService());
  }

  private Stream<MaintenanceWindowSpec> windows() {
    return Optional.ofNullable(spec.maintenanceWindows()).stream().flatMap(List::stream);
  }

  private static MaintenanceWindow window(MaintenanceWindowSpec spec) {
    return new MaintenanceWindow(
        spec.days() == null
            ? Set.of(DayOfWeek.values())
            : spec.days().stream()
                .map(day -> DayOfWeek.MONDAY.plus(day.compareTo(MaintenanceWindowSpec.Day.MON)))
                .collect(Collectors.toUnmodifiableSet()),
        LocalTime.parse(spec.start()),
        GoDuration.parse(spec.duration()),
        isZone(spec.timeZone()) ? ZoneId.of(spec.timeZone()) : ZoneOffset.UTC);
  }

  private static boolean isZone(String name) {
    return ZoneId.getAvailableZoneIds().contains(name);
  }

  /// The unknown time zones in the maintenance windows. UTC is used instead of them.
  public List<String> unknownZones() {
    return windows().map(MaintenanceWindowSpec::timeZone).filter(name -> !isZone(name)).toList();
  }

  public TlsSpec.Issuance tls(Plane plane) {
    return plane == Plane.PEER ? spec.tls().peer() : spec.tls().client();
  }

  public boolean encrypts(Plane plane) {
    return tls(plane).source() != TlsSpec.Source.NONE;
  }

  public Scheme scheme(Plane plane) {
    return encrypts(plane) ? Scheme.HTTPS : Scheme.HTTP;
  }

  /// Whether members verify the certificates of those who connect on the plane.
  public boolean asksForCertificates(Plane plane) {
    return encrypts(plane)
        && (plane == Plane.PEER || spec.tls().client().clientAuth() != TlsSpec.ClientAuth.NONE);
  }

  /// Whether even a client with a password needs a certificate.
  public boolean requiresClientCertificates() {
    return encrypts(Plane.CLIENT)
        && spec.tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
  }

  /// Whether the operator and the Jobs have a port of their own, which depends on no user.
  public boolean hasAdminPort() {
    return !runsEtcd() && encrypts(Plane.PEER);
  }

  public boolean wantsAuth() {
    return spec.auth() != null && spec.auth().enabled();
  }

  public boolean hasAuditLog() {
    return spec.config().auditLevel() != null
        && spec.config().auditLevel() != ConfigSpec.AuditLevel.NONE;
  }

  /// The URL at which applications in any namespace reach the cluster.
  public String clientUrl() {
    return "%s://%s.%s.svc:%d"
        .formatted(
            scheme(Plane.CLIENT).text(), clientService(), naming.namespace(), Naming.CLIENT_PORT);
  }

  /// The DNS names that the members' certificate must include.
  public List<String> dnsNames(Plane plane) {
    String domain = "." + policy.clusterDomain();
    var names = new LinkedHashSet<>(List.of(naming.host("*"), naming.host("*") + domain));
    if (plane == Plane.CLIENT) {
      names.addAll(
          Naming.serviceHosts(clientService(), naming.namespace(), policy.clusterDomain()));
      // localhost is for kubectl port-forward.
      names.add("localhost");
      names.addAll(Objects.requireNonNullElse(spec.tls().client().extraDNSNames(), Set.of()));
    }
    return List.copyOf(names);
  }

  /// The IP addresses that the members' certificate must include.
  public List<String> ipAddresses(Plane plane) {
    Set<String> extra = spec.tls().client().extraIPAddresses();
    return plane == Plane.PEER || extra == null ? List.of() : List.copyOf(extra);
  }

  public static long bytes(Quantity quantity) {
    return quantity.getNumericalAmount().longValue();
  }
}
