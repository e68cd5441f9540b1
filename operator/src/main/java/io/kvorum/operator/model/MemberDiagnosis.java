package io.kvorum.operator.model;

import io.kvorum.crds.Reason;

/// The [FailureDetector]'s finding about a member that cannot do its work. The planner and the
/// status both follow it.
///
/// @param why what is wrong
/// @param advice what would bring the member back, or where to look

public record MemberDiagnosis(Reason reason, String why, Remedy remedy, String advice) {
  /// What is to be done about it.
  public enum Remedy {
    /// It will recover by itself or with a new Pod.
    WAIT,
    /// It may be healthy, so it is never replaced.
    NONE,
    /// A new member would fail too, or the spec forbids a replacement. The owner has to act.
    OWNER,
    /// Its node is cordoned, so it is expected back. It is replaced after a long delay.
    REPLACE_AFTER_DRAIN,
    /// Its data may be intact, but the operator cannot restart it. It is replaced after a delay.
    REPLACE_LATER,
    /// Its data is damaged. It is replaced as soon as a successor is prepared.
    REPLACE_DAMAGED,
    /// Its data is lost. It is replaced immediately.
    REPLACE_LOST;

    public boolean replaces() {
      return this != WAIT && this != NONE && this != OWNER;
    }
  }

  public boolean dataIsLost() {
    return remedy == Remedy.REPLACE_LOST;
  }
}
