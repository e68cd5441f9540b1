package io.kvorum.operator.cluster.status;

import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.ConfigSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.FailurePolicySpec;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.ServiceSpec;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.model.ByteSizes;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The values in a cluster's spec that may be meant, but usually are a mistake. The CRD rejects
/// those that cannot be meant.
///
/// Only the spec counts, so a cluster that passes through such a state gets no warning.
public final class SpecWarnings {
  /// A smaller quota most likely has Mi in place of Gi.
  private static final long SMALL_QUOTA_BYTES = 64 << 20;

  /// One slow sync or a pause of the garbage collector can take this long.
  private static final Duration SHORT_ELECTION_TIMEOUT = Duration.ofMillis(250);

  /// A container that restarts is down for about this long.
  private static final Duration SHORT_REPLACE_AFTER = Duration.ofSeconds(30);

  /// A rolling restart may take this long for each member, with the pull of an image.
  private static final Duration RESTART_TIME = Duration.ofMinutes(2);

  private static final Duration DEFAULT_RETENTION =
      GoDuration.parse(Defaults.apply(Map.of(), ConfigSpec.AutoCompaction.class).retention());

  private final ClusterSettings settings;
  private final StoreClusterSpec spec;
  private final List<Finding> found = new ArrayList<>();

  private SpecWarnings(ClusterSettings settings) {
    this.settings = settings;
    this.spec = settings.spec();
  }

  /// One warning for each reason.
  public static List<Finding> of(ClusterSettings settings) {
    var warnings = new SpecWarnings(settings);
    warnings.checkReplicas();
    warnings.checkSpace();
    warnings.checkMemory();
    warnings.checkTimeouts();
    warnings.checkWindows();
    warnings.checkProtection();
    warnings.checkTenants();
    warnings.checkConfig();
    warnings.checkCertificates();
    return Finding.byReason(warnings.found);
  }

  private void checkReplicas() {
    int replicas = spec.replicas();
    if (replicas == 2) {
      warn(
          Reason.EVEN_REPLICAS,
          "spec.replicas is 2, so the store stops whenever either member fails or restarts; use 3 members");
    } else if (replicas > 0 && replicas % 2 == 0) {
      warn(
          Reason.EVEN_REPLICAS,
          "spec.replicas is %d, which tolerates no more failures than %d; use %2$d or %d members"
              .formatted(replicas, replicas - 1, replicas + 1));
    }
  }

  private void checkSpace() {
    long quota = settings.quotaBytes();
    long volume = settings.desired().volumeBytes();
    if (quota < SMALL_QUOTA_BYTES) {
      warn(
          Reason.SMALL_QUOTA,
          "the quota is only %s, and the store rejects writes when keys and history take more; check the unit of %s"
              .formatted(ByteSizes.text(quota), settings.desired().quota().field()));
    }
    // Upstream etcd copies its file when it is defragmented.
    if (quota > (settings.runsEtcd() ? volume / 2 : volume / 4 * 3)) {
      warn(
          Reason.SMALL_VOLUME,
          "a volume of %s may fill up before the quota of %s is reached, because a member also needs room for its log and for rewriting files; raise spec.storage.size to %s, or lower spec.config.quotaBackendBytes"
              .formatted(ByteSizes.text(volume), ByteSizes.text(quota), ByteSizes.text(2 * quota)));
    }
  }

  private void checkMemory() {
    if (settings.runsEtcd()) {
      return;
    }
    long limit = PodTemplate.memoryLimitBytes(settings.podSpec());
    // The dry run of the Pod reports a limit that is not a quantity.
    if (limit > 0 && isTooLittleMemory(limit)) {
      warn(
          Reason.LOW_MEMORY,
          "the memory limit is %s, so the kernel may kill members under load; raise spec.resources.limits.memory to at least %dMi"
              .formatted(ByteSizes.text(limit), HeapBudget.MIN_MEMORY_MEGABYTES));
    } else if (limit == Long.MAX_VALUE && !spec.resources().getRequests().containsKey("memory")) {
      warn(
          Reason.LOW_MEMORY,
          "spec.resources replaces the default and names no memory, so the members are among the first Pods that a full node evicts; set requests.memory and limits.memory, such as to 1Gi");
    }
  }

  static boolean isTooLittleMemory(long limitBytes) {
    return limitBytes < HeapBudget.MIN_MEMORY_MEGABYTES << 20;
  }

  private void checkTimeouts() {
    String election = spec.config().electionTimeout();
    if (GoDuration.parse(election).compareTo(SHORT_ELECTION_TIMEOUT) < 0) {
      warn(
          Reason.SHORT_TIMEOUT,
          "spec.config.electionTimeout is %s, so one slow write to a disk can start an election; use at least %dms"
              .formatted(election, SHORT_ELECTION_TIMEOUT.toMillis()));
    }
    FailurePolicySpec failures = spec.failurePolicy();
    if (failures.mode() == FailurePolicySpec.Mode.AUTO
        && GoDuration.parse(failures.replaceAfter()).compareTo(SHORT_REPLACE_AFTER) < 0) {
      warn(
          Reason.SHORT_TIMEOUT,
          "spec.failurePolicy.replaceAfter is %s, so a member that only restarts may be replaced and must copy all data again; use at least %ds"
              .formatted(failures.replaceAfter(), SHORT_REPLACE_AFTER.toSeconds()));
    }
  }

  /// A restart that has begun goes on after the window, so the last member needs no time in it.
  private void checkWindows() {
    Duration needed = RESTART_TIME.multipliedBy(spec.replicas() - 1L);
    List<MaintenanceWindow> windows = settings.desired().maintenanceWindows();
    if (!windows.isEmpty()
        && windows.stream().allMatch(window -> window.duration().compareTo(needed) < 0)) {
      warn(
          Reason.SHORT_WINDOW,
          "no entry of spec.maintenanceWindows is long enough to restart %d members, so an edit may stay half done until the next window; set a duration of at least %dm"
              .formatted(spec.replicas(), needed.toMinutes()));
    }
  }

  private void checkProtection() {
    found.addAll(AccessWarnings.of(settings.access()));
    if (settings.wantsAuth()
        && settings.access().stated().clientTLS().source() == TlsSpec.Source.NONE) {
      warn(
          Reason.UNPROTECTED,
          "authentication is on, but clients send their passwords unencrypted; set spec.tls.client.source, such as to Operator");
    }
    if (settings.wantsAuth() && !settings.encrypts(Plane.PEER)) {
      warn(
          Reason.UNPROTECTED,
          "authentication is on, but whoever reaches the peer port gets the data without a password; set spec.tls.peer.source, such as to Operator");
    }
    ServiceSpec service = spec.service();
    if (service.type() != ServiceSpec.Type.CLUSTER_IP
        && (service.loadBalancerSourceRanges() == null
            || service.loadBalancerSourceRanges().isEmpty())
        && !settings.wantsAuth()
        && !settings.requiresClientCertificates()) {
      warn(
          Reason.UNPROTECTED,
          "a Service of type %s can be reached from outside Kubernetes, and the spec asks clients for neither a password nor a certificate; set spec.auth and spec.tls.client.source"
              .formatted(service.type().text()));
    }
  }

  /// Each warning names one tenant, because there may be a thousand and a status must stay small.
  private void checkTenants() {
    List<AuthSpec.Tenant> tenants =
        Optional.ofNullable(spec.auth()).map(AuthSpec::tenants).orElse(List.of());
    tenants.stream()
        .filter(tenant -> tenant.prefix().equals("/") || tenant.prefix().endsWith("*"))
        .findFirst()
        .ifPresent(tenant ->
            warn(
                Reason.UNUSUAL_PERMISSIONS,
                "the tenant %s has the prefix %s, %s; give it a prefix such as /%1$s/"
                    .formatted(
                        tenant.namespace(),
                        tenant.prefix(),
                        tenant.prefix().equals("/")
                            ? "which covers the keys of nearly all applications"
                            : "in which * is no wildcard")));
    tenants.stream()
        .filter(tenant ->
            tenant.quotaBytes() != null
                && ClusterSettings.bytes(tenant.quotaBytes()) >= settings.quotaBytes())
        .findFirst()
        .ifPresent(tenant ->
            warn(
                Reason.IGNORED_FIELD,
                "quotaBytes does not keep the tenant %s from filling the store, whose own quota is %s; lower it"
                    .formatted(tenant.namespace(), ByteSizes.text(settings.quotaBytes()))));
  }

  private void checkConfig() {
    ConfigSpec config = spec.config();
    ConfigSpec.CompactionMode mode = config.autoCompaction().mode();
    if ((mode == ConfigSpec.CompactionMode.REVISION || mode == ConfigSpec.CompactionMode.NONE)
        && !settings.retention().equals(DEFAULT_RETENTION)) {
      warn(
          Reason.IGNORED_FIELD,
          "spec.config.autoCompaction.retention has no effect with the mode %s; remove it, or set the mode to Periodic"
              .formatted(mode.text()));
    }
    if (settings.runsEtcd() && config.maxFeatureLevel() != null) {
      warn(
          Reason.IGNORED_FIELD,
          "spec.config.maxFeatureLevel has no effect with the engine Etcd; remove it");
    }
    if (!settings.runsEtcd() && config.maxRequestBytes() > RequestLimit.MAX_BYTES) {
      warn(
          Reason.IGNORED_FIELD,
          "members accept no request above %s, whatever spec.config.maxRequestBytes says; lower it to %d"
              .formatted(ByteSizes.text(RequestLimit.MAX_BYTES), RequestLimit.MAX_BYTES));
    }
  }

  private void checkCertificates() {
    TlsSpec.Client client = spec.tls().client();
    if (client.applicationSecretMetadata() != null && client.source() != TlsSpec.Source.OPERATOR) {
      warn(
          Reason.IGNORED_FIELD,
          "spec.tls.client.applicationSecretMetadata has no effect, because only the source Operator makes that Secret; remove it");
    }
    BootstrapSpec.Import source = settings.importFrom();
    if (source != null
        && (source.caSecretRef() != null || source.certSecretRef() != null)
        && source.endpoints().stream().allMatch(url -> url.startsWith("http://"))) {
      warn(
          Reason.IGNORED_FIELD,
          "spec.bootstrap.importFrom names certificates, but all its endpoints begin with http://; write https:// if the source uses TLS");
    }
  }

  private void warn(Reason reason, String message) {
    found.add(new Finding(reason, message));
  }
}
