package io.kvorum.operator.act;

/// What became of a step.
public sealed interface StepOutcome {

  /// The write was made, or had been made before.
  record Made() implements StepOutcome {}

  /// Kubernetes judged it and does not take it, for this reason. It would say the same again.
  record Refused(String why) implements StepOutcome {}

  /// Kubernetes says that the object is not as it was seen (404, 409). The next look should tell.
  record Conflict(String why) implements StepOutcome {}

  /// The store refused, somebody was faster or nobody answered; the next look tells what is so.
  record NotMade(String why) implements StepOutcome {}

  /// The step asked for no write.
  record Nothing() implements StepOutcome {}
}
