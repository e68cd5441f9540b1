package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.storage`: the volume of each member.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "has(self.storageClassName) == has(oldSelf.storageClassName) &&"
            + " (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)",
    message =
        "spec.storage.storageClassName: cannot be changed; create a new cluster to"
            + " use another StorageClass")
public record StorageSpec(
    @Default(StorageSpec.DEFAULT_SIZE)
        @Size(max = 32)
        @Pattern("^[1-9][0-9]*(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$")
        @JsonPropertyDescription(
            "Size of each member's volume, such as 8Gi. Increase it to expand the"
                + " volumes. Volumes cannot shrink.")
        @Nullable String size,
    @Size(max = 253)
        @JsonPropertyDescription(
            "StorageClass of the volumes. It cannot be changed later. Default: the"
                + " default StorageClass.")
        @Nullable String storageClassName,
    @JsonPropertyDescription("Whether volumes are kept or deleted when they are no longer used.")
        @Nullable RetentionSpec retention,
    @Pattern("^(Adopt|Ignore)$")
        @JsonPropertyDescription(
            "What to do with volumes left by a deleted StoreCluster of the same name."
                + " Adopt starts the cluster from their data. Ignore creates an empty cluster"
                + " and leaves them untouched. Default: the operator waits until you choose.")
        @Nullable String existingVolumes) {

  static final String DEFAULT_SIZE = "8Gi";
}
