package io.kvorum.operator.plan;

/// The Job that fills a new member's volume, as the API server shows it.
public sealed interface RestoreJobState {

  /// There is no Job.
  record Absent() implements RestoreJobState {}

  /// The Job is being deleted, belongs to something else, or cannot be read.
  record Unsettled(String why) implements RestoreJobState {}

  /// The Job exists.
  sealed interface Present extends RestoreJobState {
    String uid();
  }

  /// The Job has not finished. `obstacle` says why its Pod cannot start, or is empty.
  record Active(String uid, String obstacle) implements Present {}

  /// The volume holds the data.
  record Succeeded(String uid, RestoredData data) implements Present {}

  /// The Job has given up, with ctl's reason and message.
  record Failed(String uid, String reason, String message) implements Present {}
}
