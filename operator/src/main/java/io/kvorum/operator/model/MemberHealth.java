package io.kvorum.operator.model;

/// A member's response to a status request.
public sealed interface MemberHealth {

  /// The member responds. `leaderId` is empty if it has no leader.
  record Up(String memberId, String leaderId, boolean learner) implements MemberHealth {}

  /// The member does not respond.
  record Silent(String why) implements MemberHealth {}

  /// The member responds with another cluster's ID.
  record WrongCluster(String clusterId) implements MemberHealth {}
}
