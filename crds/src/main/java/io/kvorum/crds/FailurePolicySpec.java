package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;

/// `spec.failurePolicy`: when the operator replaces a failed member.
@ApiType
public record FailurePolicySpec(
    @Default("Auto")
        @JsonPropertyDescription(
            "Auto: the operator replaces failed members. Manual: it only reports them.")
        Mode mode,
    @Default("2m")
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @ValidationRule(
            value = "self >= duration('1s')",
            message = "must be at least 1s; to turn replacements off, set mode to Manual")
        @JsonPropertyDescription(
            "How long a member must be down before the operator replaces it. A member whose data is lost or damaged does not wait.")
        String replaceAfter,
    @Default("2h")
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @JsonPropertyDescription(
            "How long the operator waits before it replaces a member whose node is cordoned, as during a drain. If the member's absence blocks another drain or an edit, the operator waits only for replaceAfter, and never for less.")
        String replaceAfterDrain,
    @Default("Replace")
        @JsonPropertyDescription(
            "Replace: the operator replaces a member whose node is lost. Wait: it waits for the node to return.")
        NodeLost nodeLost,
    @Default("5")
        @Min(1)
        @Max(100)
        @JsonPropertyDescription(
            "Number of consecutive container restarts after which a member is considered failed.")
        Integer crashLoopRestarts,
    @Default("10m")
        @Pattern(Api.DURATION)
        @Size(max = 28)
        @JsonPropertyDescription(
            "Minimum time between two replacements of failed members. It does not apply to members that have lost their data, have failed together, or whose Pods have no node to run on.")
        String minTimeBetweenReplacements) {
  /// Who replaces failed members.
  public enum Mode implements ApiName {
    AUTO,
    MANUAL
  }

  /// What becomes of a member whose node is lost.
  public enum NodeLost implements ApiName {
    REPLACE,
    WAIT
  }
}
