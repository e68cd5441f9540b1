package io.kvorum.operator.model;

import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.TlsSpec;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The spec as the planner needs it, with all defaults applied.
///
/// `templates` are the hashes of the desired Pod, one for each peer URL scheme. `maxLearners` is
/// how many learners the store accepts at a time. `restore` is null if `spec.bootstrap` names no
/// data. `podSettings` are opaque: they let the operator build the desired Pod again later.
/// `clientTls` is null if clients connect without TLS.
public record DesiredState(
    Naming naming,
    int replicas,
    int maxLearners,
    boolean paused,
    Scheme peerScheme,
    Templates templates,
    long volumeBytes,
    Quota quota,
    Retention retention,
    StorageSpec.ExistingVolumes existingVolumes,
    List<MaintenanceWindow> maintenanceWindows,
    FailurePolicy failurePolicy,
    @Nullable BootstrapSource restore,
    boolean runsEtcd,
    String podSettings,
    TlsSpec.@Nullable ClientAuth clientTls,
    Set<String> suspendedMembers,
    @Nullable String dataLossAcknowledgedFor) {

  /// The hashes of the desired Pod. Pods with the same hash are equivalent.
  public record Templates(String http, String https) {

    public String of(Scheme peerScheme) {
      return switch (peerScheme) {
        case HTTP -> http;
        case HTTPS -> https;
      };
    }
  }

  /// Whether the spec's client TLS is stricter than this one. The strictest constant comes first.
  public boolean isStricterThan(TlsSpec.@Nullable ClientAuth other) {
    return clientTls != null && (other == null || clientTls.compareTo(other) < 0);
  }

  /// The bytes that nobody frees unless the owner acts, as far as the member can tell.
  public long keptBytes(SpaceUsage usage) {
    return runsEtcd || quota.compactsUnderPressure() ? usage.liveBytes() : usage.databaseBytes();
  }

  /// The members' quota, and whether history is compacted when the store nears it.
  public record Quota(long bytes, boolean followsVolume, boolean compactsUnderPressure) {
    /// The field of the spec that decides the quota.
    public String field() {
      return followsVolume ? "spec.storage.size" : "spec.config.quotaBackendBytes";
    }
  }

  /// Whether volumes are kept after a scale-down, a replacement, or the deletion of the cluster.
  public record Retention(
      boolean keepOnScaleDown, boolean keepOnReplace, boolean keepOnClusterDelete) {}

  /// When a failed member is replaced.
  public record FailurePolicy(
      boolean replaceAutomatically,
      Duration replaceAfter,
      Duration replaceAfterDrain,
      boolean replaceWhenNodeLost,
      int crashLoopRestarts,
      Duration minTimeBetweenReplacements) {}
}
