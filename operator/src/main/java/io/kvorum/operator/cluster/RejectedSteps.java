package io.kvorum.operator.cluster;

import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// The steps that Kubernetes recently rejected, with its messages. The planner skips them until
/// they are retried.
public final class RejectedSteps {

  /// The operator gets no event when a quota is raised or a policy changes, so it retries.
  private static final Duration TRIED_AGAIN_AFTER = Duration.ofSeconds(30);

  /// A stale cache catches up in fewer attempts. A higher limit would delay other repairs.
  private static final int MOST_CONFLICTS = 5;

  private record Refusal(String why, Instant at) {}

  private final Map<Step, Refusal> steps = new LinkedHashMap<>();

  /// The number of conflicts per step. A count is reset when its step no longer conflicts, and all
  /// are reset when the planner is done.
  private final Map<Step, Integer> conflicts = new HashMap<>();

  /// Records and returns a step's outcome. Too many conflicts count as a rejection.
  public StepOutcome record(Step step, StepOutcome outcome, Instant now) {
    if (outcome instanceof StepOutcome.Conflict(String why)) {
      return conflicts.merge(step, 1, Integer::sum) < MOST_CONFLICTS
          ? outcome
          : record(step, new StepOutcome.Refused(why), now);
    }
    if (outcome instanceof StepOutcome.Refused(String why)) {
      add(step, why, now);
    } else if (outcome instanceof StepOutcome.NotMade(String why) && step.yieldsAfterFailure()) {
      add(step, why, now);
    } else {
      conflicts.keySet().removeIf(each -> each.equals(step) || step instanceof Step.Done);
    }
    return outcome;
  }

  public void add(Step step, String why, Instant now) {
    steps.put(step.identity(), new Refusal(why, now));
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

  void clear() {
    steps.clear();
    conflicts.clear();
  }
}
