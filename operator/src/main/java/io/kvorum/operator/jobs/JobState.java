package io.kvorum.operator.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.crds.Reason;

/// How far a Job has come.
public sealed interface JobState {

  /// No Job has the name.
  record Absent() implements JobState {}

  /// The command is not running yet.
  ///
  /// @param stuck whether Kubernetes reports an obstacle, such as a missing Secret
  record Waiting(Reason reason, String message, boolean stuck) implements JobState {}

  /// The command is running in this Pod.
  record Running(String pod) implements JobState {}

  /// The command has succeeded, with this JSON object as its result.
  record Succeeded(JsonNode result) implements JobState {}

  /// The Job will not succeed.
  record Failed(Reason reason, String message) implements JobState {}
}
