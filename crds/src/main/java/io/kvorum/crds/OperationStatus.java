package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// The change of the membership that is under way. It is written, conditioned on the version of the
/// object it was decided on, before the change is made: an operator that decided on an older state
/// loses the race and changes nothing.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record OperationStatus(
    @JsonPropertyDescription("Sequence number of the operation.") @Nullable Long id,
    @JsonPropertyDescription(
            "BootstrapCluster, TakeUpVolumes, AddMember, RemoveMember, ReplaceMember or"
                + " UpdateMember.")
        @Nullable String kind,
    @JsonPropertyDescription("Name of the member that the operation changes.") @Nullable String target,
    @JsonPropertyDescription("Time at which the operation started.") @Nullable String startedAt,
    @JsonPropertyDescription("Why the operation was started.") @Nullable String reason,
    @JsonPropertyDescription("What the operator is doing or waiting for now.")
        @Nullable String message) {}
