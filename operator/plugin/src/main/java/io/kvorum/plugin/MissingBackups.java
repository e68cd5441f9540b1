package io.kvorum.plugin;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import java.util.List;
import java.util.Optional;

/// The warning for a cluster that no schedule saves, unless its owner wants it so.
final class MissingBackups {
  /// On a StoreCluster: `true` if it is meant to have no schedule.
  private static final String UNWANTED = "kvorum.io/no-backups";

  private MissingBackups() {}

  /// Empty also if the schedules are unknown, and for a standby, whose source has the data.
  static Optional<Finding> warning(StoreCluster cluster, RelatedObjects related) {
    boolean isStandby = cluster.getStatus() != null && cluster.getStatus().standby() != null;
    return related
        .schedules(cluster)
        .filter(List::isEmpty)
        .filter(_ -> !isStandby && !areUnwanted(cluster))
        .map(_ ->
            new Finding(
                Reason.NO_BACKUP,
                "no StoreBackupSchedule saves this cluster; add one, or say that you want none: kubectl annotate kvc/%s -n %s %s=true"
                    .formatted(
                        PluginClient.name(cluster),
                        cluster.getMetadata().getNamespace(),
                        UNWANTED)));
  }

  private static boolean areUnwanted(StoreCluster cluster) {
    return Boolean.parseBoolean(cluster.getMetadata().getAnnotations().get(UNWANTED));
  }
}
