package io.kvorum.operator.model;

import java.util.List;

/// The step to take now, and the steps that were skipped because they are blocked.
public record Decision(Step step, List<Objection> objections) {

  /// A blocked step and the reason.
  public record Objection(Step step, String why) {}
}
