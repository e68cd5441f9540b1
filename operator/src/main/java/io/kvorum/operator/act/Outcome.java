package io.kvorum.operator.act;

/// What became of a step.
public sealed interface Outcome {

  /// The write was made, or had been made before.
  record Made() implements Outcome {}

  /// Kubernetes judged it and does not take it, for this reason. It would say the same again.
  record Refused(String why) implements Outcome {}

  /// Kubernetes says that the object is not as it was seen (404, 409). The next look should tell.
  record Conflict(String why) implements Outcome {}

  /// The store refused, somebody was faster or nobody answered; the next look tells what is so.
  record NotMade(String why) implements Outcome {}

  /// The step asked for no write.
  record Nothing() implements Outcome {}
}
