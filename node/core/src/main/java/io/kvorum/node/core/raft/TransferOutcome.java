package io.kvorum.node.core.raft;

/// The immediate result of a leadership transfer request. Success shows in [Ready#leadership]. The
/// transfer is abandoned after an election timeout ([Status#transferTarget]).
public sealed interface TransferOutcome {
  /// The transfer has started.
  record Started() implements TransferOutcome {}

  /// The target is already the leader.
  record AlreadyLeader() implements TransferOutcome {}

  /// Only the leader can transfer leadership.
  record NotLeader(MemberId leader) implements TransferOutcome {}

  /// The target is not a voter.
  record NotVoter() implements TransferOutcome {}

  /// Another transfer is under way.
  record InProgress(MemberId target) implements TransferOutcome {}
}
