package io.kvorum.node.core.replica;

/// Why a membership request is rejected.
public enum MembershipRejection {
  /// No such member, or it was removed.
  MEMBER_NOT_FOUND,
  /// The id is taken.
  MEMBER_EXISTS,
  /// One of the URLs belongs to a member already.
  PEER_URL_EXISTS,
  /// The cluster already has the maximum number of learners.
  TOO_MANY_LEARNERS,
  /// The member to promote is already a voter.
  NOT_LEARNER,
  /// The learner's log is too far behind the leader's.
  LEARNER_NOT_READY,
  /// The started members would not form a quorum after the change.
  NOT_ENOUGH_STARTED,
  /// The connected members would not form a quorum after the change.
  UNHEALTHY,
  /// Only the leader can decide on a promotion.
  NOT_LEADER
}
