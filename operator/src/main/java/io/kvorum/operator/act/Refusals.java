package io.kvorum.operator.act;

import io.kvorum.operator.plan.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/// The steps Kubernetes refused lately, with its words. Until they are tried again the planner does
/// other things.
public final class Refusals {

  /// A quota may be raised and a policy changed without a sign to the operator.
  private static final Duration TRIED_AGAIN_AFTER = Duration.ofSeconds(30);

  private record Refusal(String why, Instant at) {}

  private final Map<Step, Refusal> steps = new LinkedHashMap<>();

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
