package io.kvorum.operator.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.processing.event.source.filter.OnUpdateFilter;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import java.util.Objects;

/// The updates that a reconciler must see at once. Its own writes of the status are not among them.
public final class EditedOrStatusLost implements OnUpdateFilter<HasMetadata> {

  /// The CRDs' default for a status that is missing.
  private static final Long UNOBSERVED = -1L;

  @Override
  public boolean accept(HasMetadata now, HasMetadata before) {
    return !Objects.equals(now.getMetadata().getGeneration(), before.getMetadata().getGeneration())
        || !Objects.equals(now.getMetadata().getUid(), before.getMetadata().getUid())
        || now.isMarkedForDeletion()
        || hasNoStatus(now);
  }

  private static boolean hasNoStatus(HasMetadata object) {
    return switch (object) {
      case StoreCluster cluster when cluster.getStatus() != null ->
          UNOBSERVED.equals(cluster.getStatus().observedGeneration());
      case StoreBackupSchedule schedule when schedule.getStatus() != null ->
          UNOBSERVED.equals(schedule.getStatus().observedGeneration());
      default -> true;
    };
  }
}
