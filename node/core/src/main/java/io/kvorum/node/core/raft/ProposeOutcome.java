package io.kvorum.node.core.raft;

/// The immediate result of a proposal. An accepted proposal may still be lost; it is committed only
/// when it appears in [Ready#committed].
public sealed interface ProposeOutcome {
  /// Appended to the leader's log.
  ///
  /// @param first the index of the batch's first entry
  /// @param last the index of its last
  record Accepted(long term, long first, long last) implements ProposeOutcome {}

  /// Only a leader takes proposals.
  ///
  /// @param leader the leader, or [MemberId#NONE]; the caller must forward the proposal itself
  record NotLeader(MemberId leader) implements ProposeOutcome {}

  /// Leadership is being transferred to `target`, whose log must not fall behind again.
  record TransferInProgress(MemberId target) implements ProposeOutcome {}

  /// Too many proposals are pending. None of the batch was appended.
  record TooManyRequests() implements ProposeOutcome {}

  /// An earlier membership change may not be applied yet, or this leader has not yet committed
  /// anything in its term.
  record ChangePending() implements ProposeOutcome {}

  /// The change is invalid for the current membership.
  record InvalidChange(String problem) implements ProposeOutcome {}
}
