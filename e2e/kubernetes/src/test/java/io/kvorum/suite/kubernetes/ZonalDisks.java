package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;

/// Provisions the StorageClass `zonal`. Like a cloud's disk, such a volume is created in the zone
/// of its first Pod, and follows later Pods to any node there.
final class ZonalDisks {
  static final String STORAGE_CLASS = "zonal";

  private final Kubernetes kubernetes;
  private final Cloud cloud;

  /// Creates the StorageClass.
  ZonalDisks(Kubernetes kubernetes, Cloud cloud) {
    this.kubernetes = kubernetes;
    this.cloud = cloud;
    kubernetes.apply(
        """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: %s}
        provisioner: cloud.example/disk
        volumeBindingMode: WaitForFirstConsumer
        """
            .formatted(STORAGE_CLASS));
  }

  /// Creates a volume for each claim whose node the scheduler has chosen.
  void provision() {
    for (JsonNode claim : kubernetes.get("/api/v1/persistentvolumeclaims").path("items")) {
      JsonNode node = claim.at("/metadata/annotations").path("volume.kubernetes.io/selected-node");
      if (claim.at("/spec/storageClassName").asText().equals(STORAGE_CLASS)
          && !claim.path("spec").has("volumeName")
          && !node.isMissingNode()) {
        create(claim, cloud.node(node.asText()).zone());
      }
    }
  }

  /// The local kubelet finds a volume's directory by its name. The annotation has it delete the
  /// volume once that is released.
  private void create(JsonNode claim, String zone) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: PersistentVolume
        metadata:
          name: pvc-%1$s
          annotations: {pv.kubernetes.io/provisioned-by: kvorum.io/local-path}
        spec:
          claimRef: {uid: %1$s, namespace: %2$s, name: %3$s}
          capacity: {storage: %4$s}
          accessModes: %5$s
          storageClassName: %6$s
          persistentVolumeReclaimPolicy: Delete
          csi: {driver: disk.cloud.example, volumeHandle: %1$s}
          nodeAffinity:
            required: {nodeSelectorTerms: [{matchExpressions: [{key: %7$s, operator: In, values: [%8$s]}]}]}
        """
            .formatted(
                claim.at("/metadata/uid").asText(),
                claim.at("/metadata/namespace").asText(),
                claim.at("/metadata/name").asText(),
                claim.at("/spec/resources/requests/storage").asText(),
                claim.at("/spec/accessModes"),
                STORAGE_CLASS,
                Cloud.ZONE,
                zone));
  }
}
