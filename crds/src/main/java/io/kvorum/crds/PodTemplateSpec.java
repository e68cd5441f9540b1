package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.crd.generator.annotation.PreserveUnknownFields;
import org.jspecify.annotations.Nullable;

/// Customizes a Pod, of a member or of a Job.
@ApiType
public record PodTemplateSpec(
    @JsonPropertyDescription("Labels and annotations of the Pod.") @Nullable MetadataSpec metadata,
    @PreserveUnknownFields
        @JsonPropertyDescription(
            "A strategic merge patch for the Pod's spec: node selectors, tolerations, affinity, security contexts, variables, volumes, further containers and so on. The main container is named store. Its image, command, ports, probes and data volume cannot be changed here.")
        @Nullable ObjectNode spec) {
  public static final PodTemplateSpec NONE = new PodTemplateSpec(null, null);
}
