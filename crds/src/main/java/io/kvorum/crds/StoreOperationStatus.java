package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How far an operation has come. The next operator goes on from here.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreOperationStatus(
    @JsonPropertyDescription("Pending, Running, Succeeded or Failed. The last two are final.")
        @Nullable String phase,
    @JsonPropertyDescription("The member that shall lead, or that is replaced.")
        @Nullable String member,
    @JsonPropertyDescription("ID of that member in the store, in hex.") @Nullable String memberID,
    @JsonPropertyDescription("When it was the operation's turn.") @Nullable String startedAt,
    @JsonPropertyDescription("When it succeeded or failed.") @Nullable String completedAt,
    @JsonPropertyDescription(
            "Ready, which is true once the operation has succeeded. Until then its reason and"
                + " message say what is waited for, or why the operation failed.")
        @Nullable List<Condition> conditions) {}
