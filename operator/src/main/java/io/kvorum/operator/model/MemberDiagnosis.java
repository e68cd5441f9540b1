package io.kvorum.operator.model;

/// The [FailureDetector]'s finding about an unhealthy voter. It determines whether the voter is
/// replaced.
public sealed interface MemberDiagnosis {

  String why();

  /// It will recover by itself or with a new Pod.
  record Recovering(String why) implements MemberDiagnosis {}

  /// Its data may be intact, but the operator cannot restart it. It is replaced after a delay.
  record Failed(String why) implements MemberDiagnosis {}

  /// Its data is lost. It is replaced immediately.
  record DataGone(String why) implements MemberDiagnosis {}

  /// It may be healthy, so it is never replaced.
  record NeverReplaced(String why) implements MemberDiagnosis {}

  /// A new member would fail too, or the spec forbids a replacement. The user has to act.
  record NeedsUser(String why) implements MemberDiagnosis {}
}
