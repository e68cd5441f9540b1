package io.kvorum.operator.plan;

/// What is to be thought of a voter that is not well, and so what may be done to it.
sealed interface MemberDiagnosis {

  String why();

  /// It comes back by itself or by a repair in place.
  record Recovering(String why) implements MemberDiagnosis {}

  /// It may come back with its data, but nothing here can bring it: after a time it is replaced.
  record Failed(String why) implements MemberDiagnosis {}

  /// It cannot come back as who it was.
  record DataGone(String why) implements MemberDiagnosis {}

  /// It may well be sound: it is never replaced.
  record NeverReplaced(String why) implements MemberDiagnosis {}

  /// A new member would fare no better, or the spec forbids one: a person has to act.
  record NeedsUser(String why) implements MemberDiagnosis {}
}
