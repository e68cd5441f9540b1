package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// `status.operation`: the change in progress. The operator writes it before it makes the change,
/// with optimistic locking. An operator that decided on stale state gets a conflict and changes
/// nothing.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record OperationStatus(
    @JsonPropertyDescription("Sequence number of the operation.") @Nullable Long id,
    @JsonPropertyDescription(
            "BootstrapCluster, TakeUpVolumes (start from the volumes of a previous"
                + " cluster), RecoverQuorum, AddMember, RemoveMember, ReplaceMember or UpdateMember (restart"
                + " with a new Pod spec).")
        @Nullable String kind,
    @JsonPropertyDescription("Name of the member that the operation changes.")
        @Nullable String target,
    @JsonPropertyDescription("Time at which the operation started.") @Nullable String startedAt,
    @JsonPropertyDescription("Why the operation was started.") @Nullable String reason,
    @JsonPropertyDescription("What the operator is doing or waiting for now.")
        @Nullable String message) {}
