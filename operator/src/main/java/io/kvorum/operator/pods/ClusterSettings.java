package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.FailurePolicySpec;
import io.kvorum.crds.ImageSpec;
import io.kvorum.crds.MaintenanceWindowSpec;
import io.kvorum.crds.PodTemplateSpec;
import io.kvorum.crds.RetentionSpec;
import io.kvorum.crds.ServiceSpec;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.plan.DesiredState;
import io.kvorum.operator.plan.MaintenanceWindow;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.Scheme;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.TextStyle;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster's spec with all defaults applied. The operator reads the spec through this class.
public final class ClusterSettings {

  static final String DEFAULT_SIZE = "8Gi";
  private static final int DEFAULT_REPLICAS = 3;
  private static final int DEFAULT_CRASH_LOOP_RESTARTS = 5;
  private static final Duration DEFAULT_REPLACE_AFTER = Duration.ofMinutes(2);
  private static final Duration DEFAULT_BETWEEN_REPLACEMENTS = Duration.ofMinutes(10);
  private static final TlsPlaneSpec BY_OPERATOR = new TlsPlaneSpec("Operator", null, null, null);
  private static final TlsPlaneSpec PLAINTEXT = new TlsPlaneSpec("None", null, null, null);

  private record OfPod(StoreClusterSpec spec, String trust) {}

  private final Naming naming;
  private final String uid;
  private final StoreClusterSpec spec;
  private final String trust;
  private final boolean openShift;
  private final PodPolicy policy;

  /// Computed on first use, because it requires building and hashing two Pods.
  private @Nullable DesiredState desired;

  public ClusterSettings(Naming naming, String uid, StoreClusterSpec spec) {
    this(naming, uid, spec, "", false, PodPolicy.DEFAULT);
  }

  private ClusterSettings(
      Naming naming,
      String uid,
      StoreClusterSpec spec,
      String trust,
      boolean openShift,
      PodPolicy policy) {
    this.openShift = openShift;
    this.policy = policy;
    this.trust = trust;
    this.naming = naming;
    this.uid = uid;
    this.spec = spec;
  }

  public static ClusterSettings of(StoreCluster cluster) {
    var metadata = cluster.getMetadata();
    return new ClusterSettings(
        new Naming(metadata.getName(), metadata.getNamespace()),
        Objects.requireNonNullElse(metadata.getUid(), ""),
        cluster.getSpec(),
        "",
        false,
        PodPolicy.DEFAULT);
  }

  /// Returns `this` if `next` is equal, to keep the cached desired state. Otherwise returns `next`.
  public ClusterSettings orIfChanged(ClusterSettings next) {
    return naming.equals(next.naming)
            && uid.equals(next.uid)
            && spec.equals(next.spec)
            && trust.equals(next.trust)
            && openShift == next.openShift
            && policy.equals(next.policy)
        ? this
        : next;
  }

  /// A copy with the hash of the CA certificates that members currently receive.
  public ClusterSettings trusting(String authorities) {
    return new ClusterSettings(
        naming,
        uid,
        spec,
        authorities.isEmpty() ? "" : ContentHash.hash(authorities),
        openShift,
        policy);
  }

  /// A copy with the given OpenShift setting.
  public ClusterSettings onOpenShift(boolean openShift) {
    return new ClusterSettings(naming, uid, spec, trust, openShift, policy);
  }

  /// Whether the platform is OpenShift, which assigns each Pod's user and volume group itself.
  boolean openShift() {
    return openShift;
  }

  /// A copy with the given operator-wide policy.
  public ClusterSettings under(PodPolicy decided) {
    return new ClusterSettings(naming, uid, spec, trust, openShift, decided);
  }

  PodPolicy policy() {
    return policy;
  }

  /// The settings that affect Pods, as JSON for `status.acceptedPod`.
  public String podText() {
    var tls =
        new TlsSpec(
            Objects.requireNonNullElse(tls(Plane.PEER), PLAINTEXT),
            Objects.requireNonNullElse(tls(Plane.CLIENT), PLAINTEXT));
    return Serialization.asJson(new OfPod(specOfPods(tls), trustAtStart()));
  }

  /// Restores the settings from the output of `podText`. The policy's limits do not apply to them.
  /// Otherwise a newly added limit would prevent a running cluster from recreating lost Pods.
  public ClusterSettings ofPodText(String text) {
    OfPod pod = Serialization.unmarshal(text, OfPod.class);
    return new ClusterSettings(
        naming, uid, pod.spec(), pod.trust(), openShift, policy.withoutLimits());
  }

  /// The fields of the spec that affect Pods, with `tls` in place of `spec.tls`. Editing one of
  /// them restarts the members.
  StoreClusterSpec specOfPods(@Nullable TlsSpec tls) {
    return new StoreClusterSpec(
        null,
        spec.version(),
        null,
        spec.image(),
        null,
        spec.resources(),
        spec.config(),
        spec.podTemplate(),
        tls,
        null,
        null,
        null,
        null);
  }

  /// The hash of the CA certificates for upstream etcd, which loads them only at startup and so
  /// needs a new Pod when they change. Empty for other images, and while the CAs are unknown.
  String trustAtStart() {
    return upstreamEtcd() ? trust : "";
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

  /// The desired state for the planner.
  public DesiredState desired() {
    if (desired == null) {
      desired = derive();
    }
    return desired;
  }

  private DesiredState derive() {
    return new DesiredState(
        naming,
        replicas(),
        maxLearners(),
        Boolean.TRUE.equals(spec.paused()),
        scheme(tls(Plane.PEER)),
        new DesiredState.Templates(
            PodRevision.hash(this, Scheme.HTTP), PodRevision.hash(this, Scheme.HTTPS)),
        bytes(size()),
        new DesiredState.Retention(
            keeps(retention().onScaleDown()),
            keeps(retention().onReplace()),
            keepsVolumesOfDeletedCluster()),
        existingVolumes(),
        maintenanceWindows(),
        failurePolicy(),
        restoreHash(),
        upstreamEtcd());
  }

  /// The backup that a new cluster starts from; null if it starts empty.
  public BootstrapSpec.@Nullable Restore restore() {
    return spec.bootstrap() == null ? null : spec.bootstrap().restore();
  }

  /// The Job shares the members' image and nodes, so an edit of those restarts the restore too.
  private String restoreHash() {
    BootstrapSpec.Restore restore = restore();
    return restore == null ? "" : ContentHash.hash(List.of(restore, specOfPods(spec.tls())));
  }

  public int replicas() {
    return Objects.requireNonNullElse(spec.replicas(), DEFAULT_REPLICAS);
  }

  /// Upstream etcd allows one learner by default, and its early versions have no flag to allow
  /// more.
  int maxLearners() {
    return upstreamEtcd() ? 1 : 2;
  }

  public String version() {
    return Objects.requireNonNullElse(spec.version(), "");
  }

  String image() {
    ImageSpec image = imageSpec();
    String repository = Objects.requireNonNullElse(image.repository(), policy.storeRepository());
    return image.digest() == null
        ? repository + ":" + Objects.requireNonNullElse(image.tag(), version())
        : repository + "@" + image.digest();
  }

  /// Whether the image is upstream etcd, judged by the last segment of its repository. Early
  /// versions of etcd have no `/livez` and `/readyz`.
  public boolean upstreamEtcd() {
    String repository =
        Objects.requireNonNullElse(imageSpec().repository(), policy.storeRepository());
    return repository.substring(repository.lastIndexOf('/') + 1).equals("etcd");
  }

  ImageSpec imageSpec() {
    return Objects.requireNonNullElse(
        spec.image(), new ImageSpec(null, null, null, null, null, null));
  }

  public PodTemplateSpec podTemplate() {
    return Objects.requireNonNullElse(
        spec.podTemplate(),
        new PodTemplateSpec(null, null, null, null, null, null, null, null, null));
  }

  /// The keys in `spec.podTemplate.metadata` that are reserved for the operator and so are ignored.
  public String reservedKeys() {
    PodTemplateSpec.Metadata extra = podTemplate().metadata();
    if (extra == null) {
      return "";
    }
    return Stream.of(extra.labels(), extra.annotations())
        .filter(Objects::nonNull)
        .flatMap(map -> map.keySet().stream())
        .filter(key -> key.startsWith(Labels.RESERVED_PREFIX))
        .sorted()
        .collect(Collectors.joining(", "));
  }

  StorageSpec storage() {
    return Objects.requireNonNullElse(spec.storage(), new StorageSpec(null, null, null, null));
  }

  String size() {
    return Objects.requireNonNullElse(storage().size(), DEFAULT_SIZE);
  }

  private RetentionSpec retention() {
    return Objects.requireNonNullElse(storage().retention(), new RetentionSpec(null, null, null));
  }

  public boolean keepsVolumesOfDeletedCluster() {
    return !"Delete".equals(retention().onClusterDelete());
  }

  private DesiredState.ExistingVolumes existingVolumes() {
    return switch (storage().existingVolumes()) {
      case "Adopt" -> DesiredState.ExistingVolumes.ADOPT;
      case "Ignore" -> DesiredState.ExistingVolumes.IGNORE;
      case null, default -> DesiredState.ExistingVolumes.UNDECIDED;
    };
  }

  private List<MaintenanceWindow> maintenanceWindows() {
    return Objects.requireNonNullElse(spec.maintenanceWindows(), List.<MaintenanceWindowSpec>of())
        .stream()
        .map(ClusterSettings::window)
        .toList();
  }

  private static MaintenanceWindow window(MaintenanceWindowSpec spec) {
    return new MaintenanceWindow(
        Stream.of(DayOfWeek.values())
            .filter(day -> spec.days() == null || spec.days().contains(shortName(day)))
            .collect(Collectors.toUnmodifiableSet()),
        LocalTime.parse(Objects.requireNonNull(spec.start())),
        duration(spec.duration(), Duration.ZERO),
        zone(spec));
  }

  private static String shortName(DayOfWeek day) {
    return day.getDisplayName(TextStyle.SHORT, Locale.ENGLISH);
  }

  private static ZoneId zone(MaintenanceWindowSpec spec) {
    String name = Objects.requireNonNullElse(spec.timeZone(), "UTC");
    return ZoneId.getAvailableZoneIds().contains(name) ? ZoneId.of(name) : ZoneOffset.UTC;
  }

  /// The unknown time zones in the maintenance windows. UTC is used instead of them.
  public String unknownZones() {
    return Objects.requireNonNullElse(spec.maintenanceWindows(), List.<MaintenanceWindowSpec>of())
        .stream()
        .map(MaintenanceWindowSpec::timeZone)
        .filter(name -> name != null && !ZoneId.getAvailableZoneIds().contains(name))
        .collect(Collectors.joining(", "));
  }

  private static boolean keeps(@Nullable String policy) {
    return "Retain".equals(policy);
  }

  /// Null if the plane is plaintext.
  public @Nullable TlsPlaneSpec tls(Plane plane) {
    TlsSpec tls = spec.tls();
    TlsPlaneSpec given = tls == null ? null : plane == Plane.PEER ? tls.peer() : tls.client();
    if (given != null) {
      return "None".equals(given.source()) ? null : given;
    }
    boolean byDefault = plane == Plane.PEER || (tls != null && tls.peer() == null);
    return byDefault ? BY_OPERATOR : null;
  }

  /// Whether connections on the plane must present a client certificate.
  public boolean asksForCertificates(Plane plane) {
    TlsPlaneSpec tls = tls(plane);
    return tls != null && (plane == Plane.PEER || !"None".equals(tls.clientAuth()));
  }

  ServiceSpec service() {
    return Objects.requireNonNullElse(
        spec.service(), new ServiceSpec(null, null, null, null, null));
  }

  public static Scheme scheme(@Nullable TlsPlaneSpec plane) {
    return plane == null ? Scheme.HTTP : Scheme.HTTPS;
  }

  private DesiredState.FailurePolicy failurePolicy() {
    FailurePolicySpec policy =
        Objects.requireNonNullElse(
            spec.failurePolicy(), new FailurePolicySpec(null, null, null, null, null));
    return new DesiredState.FailurePolicy(
        !"Manual".equals(policy.mode()),
        duration(policy.replaceAfter(), DEFAULT_REPLACE_AFTER),
        !"Wait".equals(policy.nodeLost()),
        Objects.requireNonNullElse(policy.crashLoopRestarts(), DEFAULT_CRASH_LOOP_RESTARTS),
        duration(policy.minTimeBetweenReplacements(), DEFAULT_BETWEEN_REPLACEMENTS));
  }

  public static long bytes(String quantity) {
    try {
      return Quantity.getAmountInBytes(new Quantity(quantity)).longValue();
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw new IllegalArgumentException("not a quantity: " + quantity, e);
    }
  }

  /// Parses a duration of the spec. The CRD's patterns check its syntax, but not its size.
  static Duration duration(@Nullable String text, Duration fallback) {
    return text == null ? fallback : GoDuration.parseSaturating(text);
  }
}
