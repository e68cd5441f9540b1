package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// The identity of a member. It is immutable.
@JsonClassDescription("Identity of the member. It cannot be changed.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "self == oldSelf",
    message = "spec: the spec of a StoreMember cannot be changed")
public record StoreMemberSpec(
    @Required
        @Size(max = 253)
        @JsonPropertyDescription("Name of the StoreCluster that the member belongs to.")
        @Nullable String clusterName,
    @Required
        @Min(1)
        @JsonPropertyDescription(
            "Number in the member's name. A cluster never uses a number twice.")
        @Nullable Integer serial,
    @JsonPropertyDescription("True for the member that bootstraps the cluster.")
        @Nullable Boolean seed,
    @Required
        @Size(max = 512)
        @JsonPropertyDescription("Peer URL with which the member was added to the cluster.")
        @Nullable String peerURL) {}
