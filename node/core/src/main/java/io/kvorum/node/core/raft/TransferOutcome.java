package io.kvorum.node.core.raft;

/// The immediate result of a leadership transfer request. Success shows in [Ready#leadership]. The
/// transfer is abandoned after an election timeout ([Status#transferTarget]).
public sealed interface TransferOutcome {
  /// Under way.
  record Started() implements TransferOutcome {}

  /// The target leads already.
  record AlreadyLeader() implements TransferOutcome {}

  /// Only a leader can hand over.
  record NotLeader(MemberId leader) implements TransferOutcome {}

  /// The target cannot lead: it is no voter.
  record NotVoter() implements TransferOutcome {}

  /// Another transfer is under way.
  record InProgress(MemberId target) implements TransferOutcome {}
}
