package io.kvorum.operator.model;

import io.kvorum.crds.StorageSpec;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The spec as the planner needs it, with all defaults applied.
///
/// `templates` are the hashes of the desired Pod, one for each peer URL scheme. `maxLearners` is
/// how many learners the store accepts at a time. `restore` is the hash of the settings of
/// `spec.bootstrap.restore`, and null without one. `podSettings` are opaque: they let the operator
/// build the desired Pod again later.
public record DesiredState(
    Naming naming,
    int replicas,
    int maxLearners,
    boolean paused,
    Scheme peerScheme,
    Templates templates,
    long volumeBytes,
    Retention retention,
    StorageSpec.ExistingVolumes existingVolumes,
    List<MaintenanceWindow> maintenanceWindows,
    FailurePolicy failurePolicy,
    @Nullable String restore,
    boolean runsEtcd,
    String podSettings,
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

  /// Whether volumes are kept after a scale-down, a replacement, or the deletion of the cluster.
  public record Retention(
      boolean keepOnScaleDown, boolean keepOnReplace, boolean keepOnClusterDelete) {}

  /// When a failed member is replaced.
  public record FailurePolicy(
      boolean replaceAutomatically,
      Duration replaceAfter,
      boolean replaceWhenNodeLost,
      int crashLoopRestarts,
      Duration minTimeBetweenReplacements) {}
}
