package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An entry of `spec.maintenanceWindows`: a weekly time window.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record MaintenanceWindowSpec(
    @Size(max = 7)
        @JsonPropertyDescription(
            "Days on which the window opens: Mon, Tue, Wed, Thu, Fri, Sat, Sun. Default:"
                + " every day.")
        @Nullable List<@Pattern("^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)$") String> days,
    @Required
        @Pattern("^([01][0-9]|2[0-3]):[0-5][0-9]$")
        @JsonPropertyDescription("Time at which the window opens, such as 02:00.")
        @Nullable String start,
    @Required
        @Pattern("^([1-9][0-9]{0,2}m|([1-9]|1[0-9]|2[0-4])h)$")
        @JsonPropertyDescription("How long the window stays open, such as 90m or 4h. At most 24h.")
        @Nullable String duration,
    @Size(max = 64)
        @Pattern("^[A-Za-z][A-Za-z0-9_+/-]*$")
        @JsonPropertyDescription("Time zone of start, such as Europe/Berlin. Default: UTC.")
        @Nullable String timeZone) {}
