package io.kvorum.operator.cluster.status;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The step of one reconciliation, as the status reports it.
///
/// @param accessDenied the store's message, if it rejected the operator as not root
/// @param auth why the store is not as `spec.auth` says
/// @param accountWarnings tell of full tenants, and of the accounts that the operator does not
///   manage
public record StepResult(
    Decision decision,
    StepOutcome outcome,
    @Nullable String accessDenied,
    @Nullable Finding auth,
    List<Finding> accountWarnings) {

  /// A step that met no resistance.
  public static StepResult of(Decision decision) {
    return new StepResult(decision, new StepOutcome.Applied(), null, null, List.of());
  }

  Step step() {
    return decision.step();
  }

  Optional<Finding> accountWarning(Reason reason) {
    return accountWarnings.stream().filter(warning -> warning.reason() == reason).findFirst();
  }

  boolean madeStep() {
    return outcome instanceof StepOutcome.Applied
        && !(step() instanceof Step.Wait || step() instanceof Step.Done);
  }

  /// The first step that is blocked.
  Optional<Decision.Objection> objection() {
    return decision.objections().stream()
        .findFirst()
        .or(() ->
            outcome instanceof StepOutcome.Rejected(String why, var _, var _)
                ? Optional.of(new Decision.Objection(step(), why))
                : Optional.empty());
  }

  /// Why the step has had no effect, if the operator just tries it again.
  Optional<String> failure() {
    Optional<String> cause =
        switch (outcome) {
          case StepOutcome.Conflict(String why) -> Optional.of(why);
          case StepOutcome.NotApplied(String why) -> Optional.of(why);
          case StepOutcome.Applied _, StepOutcome.Nothing _, StepOutcome.Rejected _ ->
              Optional.empty();
        };
    return cause.map(
        why -> "the step %s has failed and is tried again: %s".formatted(step().title(), why));
  }
}
