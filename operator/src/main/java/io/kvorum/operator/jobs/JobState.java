package io.kvorum.operator.jobs;

import com.fasterxml.jackson.databind.JsonNode;

/// How far a Job has come. A reason is one word, as in a condition.
public sealed interface JobState {

  /// The reason of a failure after which Kubernetes may still run the Job again.
  String POD_LOST = "PodLost";

  /// No Job has the name.
  record Absent() implements JobState {}

  /// The command is not running yet.
  ///
  /// @param stuck whether Kubernetes reports an obstacle, such as a missing Secret
  record Waiting(String reason, String message, boolean stuck) implements JobState {}

  /// The command is running.
  record Running() implements JobState {}

  /// The command has succeeded, with this JSON object as its result.
  record Succeeded(JsonNode result) implements JobState {}

  /// The Job will not succeed.
  ///
  /// @param retry whether the same command could succeed in a new Job
  record Failed(String reason, String message, boolean retry) implements JobState {}
}
