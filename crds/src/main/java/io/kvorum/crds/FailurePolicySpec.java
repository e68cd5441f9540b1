package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import org.jspecify.annotations.Nullable;

/// `spec.failurePolicy`: when the operator replaces a failed member.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record FailurePolicySpec(
    @Pattern("^(Auto|Manual)$")
        @JsonPropertyDescription(
            "Auto: the operator replaces failed members. Manual: it only reports them."
                + " Default: Auto.")
        @Nullable String mode,
    @Size(max = 16)
        @Pattern("^[0-9]+(s|m|h)$")
        @JsonPropertyDescription(
            "How long a member must be down before the operator replaces it. A member"
                + " that has lost its data is replaced immediately. Default: 2m.")
        @Nullable String replaceAfter,
    @Pattern("^(Replace|Wait)$")
        @JsonPropertyDescription(
            "Replace: the operator replaces a member whose node is lost. Wait: it waits"
                + " for the node to return. Default: Replace.")
        @Nullable String nodeLost,
    @Min(1)
        @Max(100)
        @JsonPropertyDescription(
            "Number of consecutive container restarts after which a member is"
                + " considered failed. Default: 5.")
        @Nullable Integer crashLoopRestarts,
    @Size(max = 16)
        @Pattern("^[0-9]+(s|m|h)$")
        @JsonPropertyDescription(
            "Minimum time between two replacements. It does not apply to members that"
                + " have lost their data. Default: 10m.")
        @Nullable String minTimeBetweenReplacements) {}
