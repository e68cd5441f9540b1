package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// `spec.service`: the Service that clients connect to.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ServiceSpec(
    @Pattern("^(ClusterIP|NodePort|LoadBalancer)$")
        @JsonPropertyDescription("ClusterIP, NodePort or LoadBalancer. Default: ClusterIP.")
        @Nullable String type,
    @JsonPropertyDescription("Annotations of the Service, such as those of a load balancer.")
        @Nullable Map<String, String> annotations,
    @JsonPropertyDescription("Client IP ranges that may access the load balancer. Default: all.")
        @Nullable List<String> loadBalancerSourceRanges,
    @Pattern("^(SingleStack|PreferDualStack|RequireDualStack)$")
        @JsonPropertyDescription("SingleStack, PreferDualStack or RequireDualStack.")
        @Nullable String ipFamilyPolicy,
    @Size(max = 2)
        @JsonPropertyDescription("IPv4, IPv6 or both. The first entry cannot be changed later.")
        @Nullable List<@Pattern("^IPv[46]$") String> ipFamilies) {}
