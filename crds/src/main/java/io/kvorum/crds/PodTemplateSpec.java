package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.crd.generator.annotation.PreserveUnknownFields;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// `spec.podTemplate`: additions to each member's Pod. The operator manages the probes, the ports
/// and the data volume.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PodTemplateSpec(
    @JsonPropertyDescription("Labels and annotations that are added to each Pod.")
        @Nullable Metadata metadata,
    @JsonPropertyDescription("Node selector of the Pods.")
        @Nullable Map<String, String> nodeSelector,
    @JsonPropertyDescription("Tolerations of the Pods.") @Nullable List<Toleration> tolerations,
    @JsonPropertyDescription(
            "Affinity of the Pods. It replaces the default, which prefers a different"
                + " node for each member.")
        @Nullable Affinity affinity,
    @JsonPropertyDescription(
            "Topology spread constraints of the Pods. They replace the default, which"
                + " prefers an even spread over zones.")
        @Nullable List<TopologySpreadConstraint> topologySpreadConstraints,
    @JsonPropertyDescription(
            "Security context of the Pods. It replaces the default, which meets the"
                + " restricted Pod Security Standard.")
        @Nullable PodSecurityContext securityContext,
    @JsonPropertyDescription("Priority class of the Pods.") @Nullable String priorityClassName,
    @Min(1)
        @Max(3600)
        @JsonPropertyDescription(
            "Seconds a member has to shut down before it is killed. Default: 30.")
        @Nullable Long terminationGracePeriodSeconds,
    @PreserveUnknownFields
        @JsonPropertyDescription(
            "A strategic merge patch for the Pod spec, applied after the other"
                + " podTemplate fields. Use it to add environment variables, sidecars, init"
                + " containers, volumes or a service account. The member's container is named"
                + " store. Its image, command, ports, probes and data volume cannot be changed"
                + " here.")
        @Nullable ObjectNode spec) {

  /// Labels and annotations. Keys that start with `kvorum.io/` are ignored.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Metadata(
      @JsonPropertyDescription(
              "Labels to add to each Pod. Keys that start with kvorum.io/ are ignored.")
          @Nullable Map<String, String> labels,
      @JsonPropertyDescription(
              "Annotations to add to each Pod. Keys that start with kvorum.io/ are ignored.")
          @Nullable Map<String, String> annotations) {}
}
