package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Message;
import java.util.List;

/// A message between members.
public sealed interface PeerMessage {
  /// A message of consensus.
  record Consensus(Message message) implements PeerMessage {}

  /// Commands that a follower passes to the leader of a term. They are proposed in that term or not
  /// at all: once an entry of a later one is committed, the sender knows which of them are lost,
  /// and may send those again.
  ///
  /// @param session one process of the sender
  /// @param sequence counts up within the session: a doubled message is known by it
  record Forward(long session, long sequence, long term, List<byte[]> commands)
      implements PeerMessage {}

  /// An encoded membership change that a follower passes to the leader of a term, likewise.
  @SuppressWarnings("ArrayRecordComponent")
  record ForwardMembership(long session, long sequence, long term, byte[] change)
      implements PeerMessage {

    public ForwardMembership {
      if (MemberCodec.maybeAsked(change) == null) {
        throw new IllegalArgumentException("malformed membership change");
      }
    }
  }

  /// The receiver of these, as forwarded under this number, was not the leader and has not proposed
  /// them; they may be sent again. A doubled or late one says nothing of a later number.
  record NotProposed(long sequence, List<Long> requestIds) implements PeerMessage {}

  /// The receiver's membership change does not fit the cluster as the leader has it.
  record ChangeRefused(long requestId, MembershipRefusal reason) implements PeerMessage {}

  /// The snapshot that the leader offered could not be fetched.
  record SnapshotFailed() implements PeerMessage {}
}
