package io.kvorum.operator.model;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;

/// What keeps an object of any kind from matching its spec, and the operator cannot remove.
///
/// Helm, Flux and Argo CD take `Stalled` as final, and may roll a release back. So an obstacle
/// stalls its object at once only if it is permanent. Any other may end by itself, when a node
/// arrives, a webhook returns or a Secret is delivered. It stalls once it has lasted for [#LIMIT].
///
/// @param isPermanent whether only a person can remove it
public record Obstacle(Finding finding, boolean isPermanent) {

  /// The default progress deadline of a Deployment. An autoscaler may need several minutes for a
  /// node, and Kubernetes takes six to detach a volume from a lost one.
  public static final Duration LIMIT = Duration.ofMinutes(10);

  private static final Set<Reason> PERMANENT =
      EnumSet.of(
          // The spec can never work.
          Reason.INVALID_SPEC,
          Reason.INVALID_TENANT,
          Reason.INVALID_USER,
          Reason.INVALID_SCHEDULE,
          Reason.INVALID_ARGUMENT,
          Reason.AUTHENTICATION_FAILED,
          Reason.DESTINATION_IN_USE,
          Reason.NO_BACKUP,
          Reason.OUT_OF_RANGE,
          Reason.OUT_OF_MEMORY,
          Reason.RESTARTING,
          Reason.TARGET_REJECTED,
          // The data needs room.
          Reason.NO_SPACE,
          Reason.DISK_FULL,
          Reason.DESTINATION_FULL,
          // The data needs a decision.
          Reason.VOLUMES_EXIST,
          Reason.AMBIGUOUS_CLUSTER,
          Reason.BACKUPS_MOVED,
          Reason.DATA_DIR_NOT_EMPTY,
          Reason.DATA_LOST,
          Reason.VOLUME_LOST,
          Reason.STATE_LOST,
          Reason.CORRUPT,
          Reason.DAMAGED,
          Reason.HASH_MISMATCH,
          Reason.FORKED,
          Reason.SOURCE_CHANGED,
          Reason.SPLIT_BRAIN);

  /// An obstacle that is permanent if its reason is.
  public static Obstacle of(Finding finding) {
    return new Obstacle(finding, isPermanent(finding.reason()));
  }

  public static boolean isPermanent(Reason reason) {
    return PERMANENT.contains(reason);
  }

  /// Whether an obstacle that began at this time is no longer waited for.
  public static boolean hasLasted(Instant since, Instant now) {
    return !now.isBefore(since.plus(LIMIT));
  }
}
