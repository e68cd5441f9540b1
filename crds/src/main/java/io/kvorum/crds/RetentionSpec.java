package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import org.jspecify.annotations.Nullable;

/// `spec.storage.retention`: whether unused volumes are kept. A kept volume is used again only if a
/// new cluster of the same name adopts it.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RetentionSpec(
    @Pattern("^(Retain|Delete)$")
        @JsonPropertyDescription(
            "Retain or Delete the volumes when the StoreCluster is deleted. Default:" + " Retain.")
        @Nullable String onClusterDelete,
    @Pattern("^(Retain|Delete)$")
        @JsonPropertyDescription(
            "Retain or Delete the volume of a member that is removed by scaling down."
                + " Default: Delete.")
        @Nullable String onScaleDown,
    @Pattern("^(Retain|Delete)$")
        @JsonPropertyDescription(
            "Retain or Delete the volume of a failed member that was replaced. Default:"
                + " Delete.")
        @Nullable String onReplace) {}
