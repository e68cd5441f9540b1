package io.kvorum.node.core.raft;

import java.util.List;

/// A Raft message. The envelope names the recipient.
///
/// Every message carries its sender's term; a pre-vote carries the term in which the sender would
/// campaign. Messages may be lost, duplicated, reordered or delayed.
public sealed interface Message {
  long term();

  /// Asks whether the receiver would vote for the sender in `term`, which nobody has entered yet.
  ///
  /// @param committed the last position that the sender knows to be committed. The receiver may not
  ///   know that its own promotion is committed. If its log is too long to grant the vote that the
  ///   sender needs, it must campaign itself
  record PreVoteRequest(long term, LogPosition last, LogPosition committed) implements Message {}

  /// Answers a [PreVoteRequest].
  ///
  /// @param term the requested term if granted, else the responder's own
  /// @param committed the last position that the responder knows to be committed. The candidate may
  ///   not know that the old leader's removal is committed. It would then wait for the vote of that
  ///   leader, whose log is too long to grant it
  record PreVoteReply(long term, boolean granted, LogPosition committed) implements Message {}

  /// Asks for the receiver's vote.
  ///
  /// @param last the end of the candidate's log, which is durable when this is sent
  /// @param transfer whether the leader requested this election, so that members who still hear it
  ///   vote anyway
  record VoteRequest(long term, LogPosition last, boolean transfer) implements Message {}

  /// Answers a [VoteRequest]; a granted vote is already durable.
  record VoteReply(long term, boolean granted) implements Message {}

  /// Entries that follow a position. Without entries: asks whether the position matches.
  ///
  /// @param commit the leader's commit index
  record Append(long term, LogPosition previous, List<Entry> entries, long commit)
      implements Message {}

  /// The follower's disk holds the leader's log up to `match`.
  record AppendAccepted(long term, long match) implements Message {}

  /// The follower's log does not match the append's previous position.
  ///
  /// @param rejected the index before the sent entries
  /// @param hint where the logs may still agree: the follower's last position at or below
  ///   `rejected` whose term is not higher than the leader's there
  record AppendRejected(long term, long rejected, LogPosition hint) implements Message {}

  /// Tells a follower that the leader is alive.
  ///
  /// @param commit the leader's commit index as far as the receiver's log is known to match
  /// @param round the number of this round. Replies echo it, and a majority of them proves that the
  ///   sender was still the leader after the round began
  record Heartbeat(long term, long commit, long round) implements Message {}

  /// Answers a [Heartbeat].
  record HeartbeatReply(long term, long round) implements Message {}

  /// Sends the commit index to a follower whose log is known to match. It has no reply; if it is
  /// lost, the next append or heartbeat repeats the index.
  record Commit(long term, long commit) implements Message {}

  /// The receiver needs a snapshot, because its log ends before the leader's begins.
  ///
  /// The leader's driver sends the content of a snapshot at this position or a later one. Once the
  /// receiver's driver has all of it, it steps this message with the content's actual position and
  /// membership.
  record InstallSnapshot(long term, Snapshot snapshot) implements Message {}

  /// The leader asks the receiver, whose log is complete, to campaign at once.
  ///
  /// @param commit the leader's commit index: if its last committed entry is its own removal, the
  ///   receiver must not count on its vote
  record TimeoutNow(long term, long commit) implements Message {}

  /// A follower asks the leader for a read index.
  record ReadIndexRequest(long term, long contextId) implements Message {}

  /// A state that has applied `index` includes every write acknowledged before the request.
  record ReadIndexReply(long term, long contextId, long index) implements Message {}

  /// Rejects a message of an earlier term, so that its sender learns the new term.
  record HigherTerm(long term) implements Message {}
}
