package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.ConfigSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The etcd flags and environment variables that a member is started with.
public final class MemberArguments {

  /// The prefix of the flag that lists the initial members: `name=peerURL,...`.
  public static final String INITIAL_CLUSTER = "--initial-cluster=";

  private static final String LISTEN_TO_PEERS = "--listen-peer-urls=";

  private static final String LISTEN_TO_ADMIN =
      "--listen-admin-urls=https://0.0.0.0:" + Naming.ADMIN_PORT;
  private static final String CLIENT_CERT_AUTH = "--client-cert-auth=true";
  private static final String CLIENT_CERT_OPTIONAL = "--client-cert-optional=true";
  private static final String AWAIT_AUTH = "--await-auth=true";
  private static final String WARM_UP = "ETCD_WARM_UP";
  private static final String QUOTA = "--quota-backend-bytes=";

  private final ClusterSettings settings;
  private final Scheme peerScheme;

  MemberArguments(ClusterSettings settings, Scheme peerScheme) {
    this.settings = settings;
    this.peerScheme = peerScheme;
  }

  List<String> flags(Step.CreatePod step) {
    Naming naming = settings.naming();
    var flags = new ArrayList<String>();
    flags.add("--name=" + step.member());
    flags.add("--data-dir=" + PodTemplate.DATA_DIR);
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
    flags.add("--listen-metrics-urls=http://0.0.0.0:" + Naming.METRICS_PORT);
    flags.addAll(tlsFlags());
    flags.addAll(configFlags());
    return flags;
  }

  /// The flags that come from `spec.config`.
  private List<String> configFlags() {
    var flags = new ArrayList<String>();
    ConfigSpec config = settings.spec().config();
    flags.add(QUOTA + settings.quotaBytes());
    flag(flags, "heartbeat-interval", GoDuration.parse(config.heartbeatInterval()).toMillis());
    flag(flags, "election-timeout", GoDuration.parse(config.electionTimeout()).toMillis());
    flag(flags, "max-request-bytes", config.maxRequestBytes());
    flag(flags, "max-txn-ops", config.maxTxnOps());
    flag(flags, "max-feature-level", settings.runsEtcd() ? null : config.maxFeatureLevel());
    if (config.auditLevel() != null && config.auditLevel() != ConfigSpec.AuditLevel.NONE) {
      flags.add(auditFlag(config.auditLevel()));
    }
    ConfigSpec.AutoCompaction compaction = config.autoCompaction();
    // Upstream etcd lacks this mode, so the operator compacts for it.
    boolean byOperator =
        settings.runsEtcd() && compaction.mode() == ConfigSpec.CompactionMode.PRESSURE;
    if (compaction.mode() != ConfigSpec.CompactionMode.NONE && !byOperator) {
      flag(flags, "auto-compaction-mode", compaction.mode().text().toLowerCase(Locale.ROOT));
      flag(
          flags,
          "auto-compaction-retention",
          compaction.mode() == ConfigSpec.CompactionMode.REVISION
              ? compaction.revisions()
              : compaction.retention());
    }
    return flags;
  }

  public static String auditFlag(ConfigSpec.AuditLevel level) {
    return "--audit-level=" + level.text().toLowerCase(Locale.ROOT);
  }

  private static void flag(List<String> flags, String name, @Nullable Object value) {
    if (value != null) {
      flags.add("--" + name + "=" + value);
    }
  }

  /// A member listens for https before its peer URL switches to https. Upstream etcd cannot serve
  /// both schemes on one port. It does not need to, because two of its members can communicate if
  /// either one reaches the other.
  private String peerListeners() {
    boolean both = hasFiles(Plane.PEER) && !settings.runsEtcd();
    return Stream.of(peerScheme, both ? Scheme.HTTPS : peerScheme)
        .distinct()
        .map(scheme -> scheme.text() + "://0.0.0.0:" + Naming.PEER_PORT)
        .collect(Collectors.joining(","));
  }

  /// Includes the UID, so that a recreated cluster rejects messages from its predecessor.
  public static String token(ClusterSettings settings) {
    String uid = settings.uid();
    return settings.naming().cluster() + "-" + uid.substring(0, Math.min(8, uid.length()));
  }

  Scheme clientScheme() {
    return settings.scheme(Plane.CLIENT);
  }

  /// Whether the Pod needs certificate files. A member with an https peer URL always needs them,
  /// even if the spec has changed.
  boolean hasFiles(Plane plane) {
    return settings.encrypts(plane) || (plane == Plane.PEER && peerScheme == Scheme.HTTPS);
  }

  private List<String> tlsFlags() {
    var flags = new ArrayList<String>();
    if (hasFiles(Plane.PEER)) {
      String at = PodTemplate.TLS_MOUNT + "peer/";
      flags.add("--peer-cert-file=" + at + "tls.crt");
      flags.add("--peer-key-file=" + at + "tls.key");
      flags.add("--peer-trusted-ca-file=" + at + "ca.crt");
      flags.add("--peer-client-cert-auth=true");
      if (settings.hasAdminPort()) {
        flags.add(LISTEN_TO_ADMIN);
        flags.add("--backup-password-file=" + at + PodTemplate.BACKUP_PASSWORD);
        flags.add("--import-password-file=" + at + PodTemplate.IMPORT_PASSWORD);
      }
    }
    if (hasFiles(Plane.CLIENT)) {
      String at = PodTemplate.TLS_MOUNT + "client/";
      flags.add("--cert-file=" + at + "tls.crt");
      flags.add("--key-file=" + at + "tls.key");
      if (settings.asksForCertificates(Plane.CLIENT)) {
        flags.add("--trusted-ca-file=" + at + PodTemplate.CLIENT_CA);
        flags.add(CLIENT_CERT_AUTH);
        if (!settings.requiresClientCertificates()) {
          flags.add(CLIENT_CERT_OPTIONAL);
        }
      }
    }
    return flags;
  }

  /// The seed reads its initial cluster state from a ConfigMap at each container start. So after
  /// bootstrap, a seed that has lost its data cannot bootstrap a second cluster.
  List<EnvVar> env(Step.CreatePod step) {
    if (step.startsAs() == Step.StartsAs.EXISTING) {
      return List.of();
    }
    return List.of(
        new EnvVarBuilder()
            .withName("ETCD_INITIAL_CLUSTER_STATE")
            .withNewValueFrom()
            .withNewConfigMapKeyRef()
            .withName(settings.naming().bootstrapState())
            .withKey(PodTemplate.STATE_KEY)
            .endConfigMapKeyRef()
            .endValueFrom()
            .build());
  }

  /// Tells Kvorum's member its memory request, by which it sizes its caches. The kubelet fills it
  /// in, because an admission plugin may set or change the request. The member warms up before the
  /// Service sends it clients.
  List<EnvVar> tuning() {
    if (settings.runsEtcd()) {
      return List.of();
    }
    return List.of(
        new EnvVar(WARM_UP, "30s", null),
        new EnvVarBuilder()
            .withName("ETCD_MEMORY_REQUEST_BYTES")
            .withNewValueFrom()
            .withNewResourceFieldRef()
            .withResource("requests.memory")
            .endResourceFieldRef()
            .endValueFrom()
            .build());
  }

  /// The kubelet reads the annotation at each start of the container, so the operator can close a
  /// member that is down without replacing its Pod.
  List<EnvVar> awaitedAccounts() {
    if (!settings.hasAdminPort()) {
      return List.of();
    }
    return List.of(
        new EnvVarBuilder()
            .withName("ETCD_AWAIT_ACCOUNTS")
            .withNewValueFrom()
            .withNewFieldRef()
            .withFieldPath("metadata.annotations['" + Labels.AWAITED_ACCOUNTS + "']")
            .endFieldRef()
            .endValueFrom()
            .build());
  }

  /// Turns off upstream etcd's DNS check of peer addresses, because a new Pod takes a while to
  /// appear in DNS. The check adds no security, since the operator's CA signs only member
  /// certificates. etcd ignores variables that it does not know.
  List<EnvVar> peerCheck() {

    if (!settings.runsEtcd() || settings.tls(Plane.PEER).source() != TlsSpec.Source.OPERATOR) {
      return List.of();
    }
    String prefix =
        settings.spec().version().matches("v?3\\.[45](\\D.*)?") ? "ETCD_EXPERIMENTAL_" : "ETCD_";
    return List.of(new EnvVar(prefix + "PEER_SKIP_CLIENT_SAN_VERIFICATION", "true", null));
  }

  /// Whether the Pod accepts only TLS connections from peers.
  public static boolean encryptsToPeers(Pod pod) {
    return pod.getSpec().getContainers().stream()
        .flatMap(container -> container.getArgs().stream())
        .anyMatch(argument -> argument.startsWith(LISTEN_TO_PEERS + Scheme.HTTPS.text()));
  }

  /// Upstream etcd has no warm-up.
  public static boolean runsKvorum(Container container) {
    return container.getEnv().stream().anyMatch(each -> WARM_UP.equals(each.getName()));
  }

  public static boolean hasAdminPort(Pod pod) {
    return has(pod, LISTEN_TO_ADMIN);
  }

  public static boolean asksClientsForCertificates(Pod pod) {
    return has(pod, CLIENT_CERT_AUTH);
  }

  /// What the Pod asks of clients; empty if it serves them in plaintext.
  static Optional<TlsSpec.ClientAuth> clientTls(Pod pod) {
    if (!Scheme.HTTPS.text().equals(pod.getMetadata().getAnnotations().get(Labels.CLIENT_SCHEME))) {
      return Optional.empty();
    }
    if (!asksClientsForCertificates(pod)) {
      return Optional.of(TlsSpec.ClientAuth.NONE);
    }
    return Optional.of(
        has(pod, CLIENT_CERT_OPTIONAL) ? TlsSpec.ClientAuth.OPTIONAL : TlsSpec.ClientAuth.REQUIRED);
  }

  /// Closes a new Pod that cannot wait for an ID, if the spec asks for authentication. A standby
  /// has the accounts of its source, so no ID could be written. The first member of a recovery must
  /// turn ready while it is closed, because that is all that the operator sees of it.
  public static Pod awaitingAuth(ClusterSettings settings, Pod pod) {
    if (settings.wantsAuth()) {
      pod.getSpec().getContainers().stream()
          .filter(container -> container.getArgs().contains(LISTEN_TO_ADMIN))
          .forEach(container ->
              container.setArgs(
                  Stream.concat(container.getArgs().stream(), Stream.of(AWAIT_AUTH)).toList()));
    }
    return pod;
  }

  /// Whether the Pod rejects clients until authentication has been enabled or disabled once.
  public static boolean awaitsAuth(Pod pod) {
    return has(pod, AWAIT_AUTH);
  }

  private static boolean has(Pod pod, String flag) {
    return pod.getSpec().getContainers().stream()
        .anyMatch(container -> container.getArgs().contains(flag));
  }

  /// The quota that the Pod's member runs with; 0 if its arguments do not tell.
  public static long quotaBytes(Pod pod) {
    return number(pod, QUOTA);
  }

  /// 0 if the Pod's arguments do not tell.
  static long maxRequestBytes(Pod pod) {
    return number(pod, "--max-request-bytes=");
  }

  private static long number(Pod pod, String flag) {
    return pod.getSpec().getContainers().stream()
        .filter(container -> container.getName().equals(PodTemplate.CONTAINER))
        .flatMap(container -> container.getArgs().stream())
        .filter(argument -> argument.startsWith(flag) && argument.matches(flag + "[0-9]{1,18}"))
        .mapToLong(argument -> Long.parseLong(argument.substring(flag.length())))
        .findFirst()
        .orElse(0);
  }
}
