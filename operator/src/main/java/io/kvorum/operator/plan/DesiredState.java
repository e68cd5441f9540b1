package io.kvorum.operator.plan;

import java.time.Duration;
import java.util.List;

/// What the owner wants, with all defaults filled in.
///
/// `templates` identify the Pod a member shall have, one for each scheme its peer URL can have.
/// `maxLearners` is how many learners the members take at a time.
public record DesiredState(
    Naming naming,
    int replicas,
    int maxLearners,
    boolean paused,
    Scheme peerScheme,
    Templates templates,
    long volumeBytes,
    Retention retention,
    ExistingVolumes existingVolumes,
    List<MaintenanceWindow> maintenanceWindows,
    FailurePolicy failurePolicy) {

  /// What becomes of volumes that are there before the cluster is.
  public enum ExistingVolumes {
    /// The owner has not said it: nothing is formed.
    UNDECIDED,
    ADOPT,
    IGNORE
  }

  /// The identity of the wanted Pod: two Pods with the same text run the same thing.
  public record Templates(String http, String https) {

    public String of(Scheme peerScheme) {
      return switch (peerScheme) {
        case HTTP -> http;
        case HTTPS -> https;
      };
    }
  }

  /// Whether volumes are kept that no member uses any more, or whose cluster is deleted.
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
