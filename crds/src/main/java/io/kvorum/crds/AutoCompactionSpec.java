package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.config.autoCompaction`: automatic compaction of old revisions.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value =
        "self.mode == 'Periodic' ? self.retention.matches('^[1-9][0-9]*(s|m|h)$')"
            + " : self.retention.matches('^[1-9][0-9]*$')",
    message =
        "spec.config.autoCompaction.retention: must be a duration such as 1h when"
            + " mode is Periodic, or a number of revisions such as 10000 when mode is"
            + " Revision")
public record AutoCompactionSpec(
    @Required
        @Pattern("^(Periodic|Revision)$")
        @JsonPropertyDescription(
            "Periodic keeps the history for a period of time. Revision keeps a fixed"
                + " number of revisions.")
        @Nullable String mode,
    @Required
        @Size(max = 32)
        @JsonPropertyDescription(
            "How much history to keep: a duration such as 1h for Periodic, or a number of"
                + " revisions such as 10000 for Revision.")
        @Nullable String retention) {}
