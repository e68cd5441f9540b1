package io.kvorum.operator.status;

import io.kvorum.operator.plan.Decision;
import io.kvorum.operator.plan.Step;
import java.util.List;

/// The step of one reconciliation, as the status reports it.
///
/// @param objections the steps that are blocked
/// @param failure why the step failed; empty if it did not
public record StepResult(Step step, List<Decision.Objection> objections, String failure) {

  String text() {
    return failure.isEmpty()
        ? step.reason()
        : step.reason() + "; the last attempt failed: " + failure;
  }
}
