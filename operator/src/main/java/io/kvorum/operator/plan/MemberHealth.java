package io.kvorum.operator.plan;

/// A member's response to a status request.
public sealed interface MemberHealth {

  /// It answers. `leaderId` is empty when it sees no leader.
  record Up(String memberId, String leaderId, boolean learner) implements MemberHealth {}

  /// It does not answer, for this reason.
  record Silent(String why) implements MemberHealth {}

  /// It answers for another cluster.
  record WrongCluster(String clusterId) implements MemberHealth {}
}
