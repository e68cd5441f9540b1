package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// `spec.service`: the Service that clients connect to.
@ApiType
@ValidationRule(
    value =
        "self.type == 'LoadBalancer' || !has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.size() == 0",
    message =
        "loadBalancerSourceRanges restricts only the type LoadBalancer; for other types, remove it and use a NetworkPolicy")
public record ServiceSpec(
    @Size(max = 63)
        @Pattern("^[a-z]([-a-z0-9]*[a-z0-9])?$")
        @JsonPropertyDescription(
            "Name of the Service. When it changes, the Service with the old name is deleted. Default: the cluster's name with -client appended.")
        @Nullable String name,
    @JsonPropertyDescription(
            "Labels and annotations of the Service, such as those of a load balancer.")
        @Nullable MetadataSpec metadata,
    @Default("ClusterIP") @JsonPropertyDescription("How the Service is exposed.") Type type,
    @Size(max = 64)
        @JsonDeserialize(as = LinkedHashSet.class)
        @JsonPropertyDescription(
            "Client IP ranges that may access the load balancer. Default: all.")
        @Nullable Set<String> loadBalancerSourceRanges,
    @JsonPropertyDescription("Whether the Service has addresses of one IP family or of both.")
        @Nullable IpFamilyPolicy ipFamilyPolicy,
    @Size(max = 2)
        @JsonPropertyDescription("The IP families, in order. The first cannot be changed later.")
        @Nullable List<IpFamily> ipFamilies) {
  /// As a Service's `type`.
  public enum Type implements ApiName {
    CLUSTER_IP,
    NODE_PORT,
    LOAD_BALANCER
  }

  /// As a Service's `ipFamilyPolicy`.
  public enum IpFamilyPolicy implements ApiName {
    SINGLE_STACK,
    PREFER_DUAL_STACK,
    REQUIRE_DUAL_STACK
  }

  /// As in a Service's `ipFamilies`.
  public enum IpFamily implements ApiName {
    V4,
    V6;

    @Override
    public String text() {
      return "IP" + name().toLowerCase(Locale.ROOT);
    }
  }
}
