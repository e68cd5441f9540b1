package io.kvorum.operator.model;

import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import org.jspecify.annotations.Nullable;

/// The Job that fills a new member's volume, as the API server shows it.
public sealed interface RestoreJobState {

  /// There is no Job.
  record Absent() implements RestoreJobState {}

  /// Reads of the Job or of what belongs to it have just begun to fail. That is no evidence.
  record Unknown(String why) implements RestoreJobState {}

  /// The Job is being deleted, belongs to something else, or has been unknown for too long.
  record Unsettled(String why) implements RestoreJobState {}

  /// The Job exists.
  sealed interface Present extends RestoreJobState {
    String uid();
  }

  /// The Job has not finished. `obstacle` says why its Pod cannot start, if it cannot. `progress`
  /// is an ending for a message.
  ///
  /// @param awaitsDefaultClaim whether its Pod has waited too long for a node, with a claim that
  ///   the user did not ask for
  record Active(String uid, @Nullable String obstacle, String progress, boolean awaitsDefaultClaim)
      implements Present {

    public Active(String uid, @Nullable String obstacle, String progress) {
      this(uid, obstacle, progress, false);
    }
  }

  /// The volume holds the data.
  record Succeeded(String uid, RestoredData data) implements Present {}

  /// The Job has given up, with ctl's reason and message.
  record Failed(String uid, Reason reason, String message) implements Present {}
}
