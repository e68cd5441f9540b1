package io.kvorum.node.core.raft;

/// The state that a member must persist besides its log.
///
/// @param term the highest term seen; never decreases
/// @param vote whom this member voted for in that term, or [MemberId#NONE]
/// @param commit an index known to be committed when this was written; the true one may be higher
public record HardState(long term, MemberId vote, long commit) {
  /// The state of a member that has never run.
  public static final HardState EMPTY = new HardState(0, MemberId.NONE, 0);
}
