package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// The latest replacement of a failed member.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ReplacementStatus(
    @JsonPropertyDescription("Name of the member that was replaced.") @Nullable String member,
    @JsonPropertyDescription("Time at which the replacement started.") @Nullable String time,
    @JsonPropertyDescription("Why the member was replaced.") @Nullable String reason) {}
