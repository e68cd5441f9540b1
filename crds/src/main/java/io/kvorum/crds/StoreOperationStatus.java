package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The progress of an operation. A restarted operator resumes from it.
@JsonClassDescription("Progress of the operation.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreOperationStatus(
    @JsonPropertyDescription("Pending, Running, Succeeded or Failed. The last two are final.")
        @Nullable String phase,
    @JsonPropertyDescription(
            "Name of the new leader, of the member being replaced, or of the survivor.")
        @Nullable String member,
    @JsonPropertyDescription("ID of that member, in hexadecimal.") @Nullable String memberID,
    @JsonPropertyDescription("Time at which the operation reached the front of the queue.")
        @Nullable String startedAt,
    @JsonPropertyDescription("Time at which the operation succeeded or failed.")
        @Nullable String completedAt,
    @JsonPropertyDescription(
            "The Ready condition is true once the operation has succeeded. Otherwise its"
                + " reason and message say what the operation is waiting for or why it failed.")
        @Nullable List<Condition> conditions) {}
