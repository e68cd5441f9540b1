package io.kvorum.operator.act;

import io.kvorum.operator.plan.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// The steps that Kubernetes recently rejected, with its messages. The planner skips them until
/// they are retried.
public final class RejectedSteps {

  /// A quota may be raised and a policy changed without a sign to the operator.
  private static final Duration TRIED_AGAIN_AFTER = Duration.ofSeconds(30);

  /// A cache that is behind catches up in fewer tries. More would keep other repairs waiting.
  private static final int MOST_CONFLICTS = 5;

  private record Refusal(String why, Instant at) {}

  private final Map<Step, Refusal> steps = new LinkedHashMap<>();

  /// How often each step ended in a conflict since it was last made, or nothing was left to do.
  private final Map<Step, Integer> conflicts = new HashMap<>();

  /// Remembers what became of a step, and returns it. One conflict too many counts as a refusal.
  public StepOutcome note(Step step, StepOutcome outcome, Instant now) {
    if (outcome instanceof StepOutcome.Conflict(String why)) {
      return conflicts.merge(step, 1, Integer::sum) < MOST_CONFLICTS
          ? outcome
          : note(step, new StepOutcome.Refused(why), now);
    }
    if (outcome instanceof StepOutcome.Refused(String why)) {
      add(step, why, now);
    } else {
      conflicts.keySet().removeIf(each -> each.equals(step) || step instanceof Step.Done);
    }
    return outcome;
  }

  public void add(Step step, String why, Instant now) {
    steps.put(step, new Refusal(why, now));
  }

  public Map<Step, String> at(Instant now) {
    // The clock may have been set back.
    steps
        .values()
        .removeIf(
            refusal -> Duration.between(refusal.at(), now).abs().compareTo(TRIED_AGAIN_AFTER) >= 0);
    return steps.entrySet().stream()
        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, e -> e.getValue().why()));
  }
}
