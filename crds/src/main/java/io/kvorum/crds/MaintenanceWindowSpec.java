package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An entry of `spec.maintenanceWindows`: a weekly time window.
@ApiType
public record MaintenanceWindowSpec(
    @Size(min = 1, max = 7)
        @JsonPropertyDescription("Days on which the window opens. Default: every day.")
        @Nullable Set<Day> days,
    @Required
        @Pattern("^([01][0-9]|2[0-3]):[0-5][0-9]$")
        @JsonPropertyDescription("Time at which the window opens, such as 02:00.")
        String start,
    @Required
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @ValidationRule(
            value = "self >= duration('1m') && self <= duration('24h')",
            message = "must be between 1m and 24h")
        @JsonPropertyDescription("How long the window stays open, such as 90m or 4h.")
        String duration,
    @Default("UTC")
        @Size(max = 64)
        @Pattern(Api.TIME_ZONE)
        @JsonPropertyDescription("Time zone of start, such as Europe/Berlin.")
        String timeZone) {
  /// A day of the week.
  public enum Day implements ApiName {
    MON,
    TUE,
    WED,
    THU,
    FRI,
    SAT,
    SUN
  }
}
