package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Size;
import io.fabric8.kubernetes.api.model.Quantity;
import org.jspecify.annotations.Nullable;

/// `spec.storage`: the volume of each member.
@ApiType
public record StorageSpec(
    @Default("8Gi")
        @JsonPropertyDescription(
            "Size of each member's volume. A larger size expands the volumes. With a smaller one, the members are replaced one by one, if the data fits.")
        Quantity size,
    @Size(max = 253)
        @JsonPropertyDescription(
            "StorageClass of the volumes. With another class, the members are replaced one by one. Default: the default StorageClass.")
        @Nullable String storageClassName,
    @Default("{}")
        @JsonPropertyDescription(
            "Whether volumes are kept or deleted when they are no longer used.")
        VolumeRetention retention,
    @Default("Wait")
        @JsonPropertyDescription(
            "What to do with volumes left by a deleted StoreCluster of the same name. Adopt starts the cluster from their data. Ignore creates an empty cluster and leaves them untouched. Wait does nothing until you choose.")
        ExistingVolumes existingVolumes) {
  /// What to do with volumes that exist before the cluster does.
  public enum ExistingVolumes implements ApiName {
    WAIT,
    ADOPT,
    IGNORE
  }

  /// A kept volume is used again only if a new cluster of the same name adopts it.
  @ApiType
  public record VolumeRetention(
      @Default("Retain")
          @JsonPropertyDescription("What becomes of the volumes when the StoreCluster is deleted.")
          DataPolicy whenDeleted,
      @Default("Delete")
          @JsonPropertyDescription(
              "What becomes of the volume of a member that is removed by scaling down.")
          DataPolicy whenScaled,
      @Default("Delete")
          @JsonPropertyDescription("What becomes of the volume of a member that was replaced.")
          DataPolicy whenReplaced) {}
}
