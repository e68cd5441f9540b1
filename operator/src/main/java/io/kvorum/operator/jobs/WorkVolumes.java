package io.kvorum.operator.jobs;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.kvorum.crds.JobSpec;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodTemplate;
import java.util.Optional;

/// Decides where the Job of a large store keeps its files, if the user has not. In an emptyDir they
/// could fill the node's disk, and the kubelet would evict Pods. It is pure.
///
/// The rules go by the quota, so a Job does not begin to need a volume as the data grows.
final class WorkVolumes {

  /// A Job holds at most a backup, the file composed from it, and the data restored from that.
  private static final int COPIES = 3;

  private static final long GIBIBYTE = 1L << 30;

  private WorkVolumes() {}

  /// The claim to ask for; empty if an emptyDir will do.
  static Optional<JobSpec.WorkVolume> claim(ClusterSettings settings) {
    if (!applies(settings)) {
      return Optional.empty();
    }
    var size = new Quantity(COPIES * Math.ceilDiv(settings.quotaBytes(), GIBIBYTE) + "Gi");
    return Optional.of(new JobSpec.WorkVolume(size, settings.spec().storage().storageClassName()));
  }

  /// Without a provisioner, a claim would wait forever or take the spare disk of a member. With the
  /// policy `Retain`, each Job would leave a volume behind. A volume that does not wait for its Pod
  /// may be in another zone than the Job's other claim.
  static boolean suits(StorageClass storage, boolean hasOtherClaim) {
    return !"kubernetes.io/no-provisioner".equals(storage.getProvisioner())
        && "Delete".equals(storage.getReclaimPolicy())
        && (!hasOtherClaim || "WaitForFirstConsumer".equals(storage.getVolumeBindingMode()));
  }

  /// If an init container prepares the members' volumes, a Job may be unable to write elsewhere.
  private static boolean applies(ClusterSettings settings) {
    return settings.sizeFactor() > 1
        && settings.podSpec().getInitContainers().stream()
            .flatMap(container -> container.getVolumeMounts().stream())
            .noneMatch(mount -> PodTemplate.DATA_VOLUME.equals(mount.getName()));
  }
}
