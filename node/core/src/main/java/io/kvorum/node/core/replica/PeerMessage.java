package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Message;
import java.util.List;

/// A message between members.
public sealed interface PeerMessage {
  /// A Raft message.
  record Consensus(Message message) implements PeerMessage {}

  /// Commands that a follower forwards to the leader of a term. They are proposed in that term or
  /// not at all. Once an entry of a later term is committed, the sender knows which are lost and
  /// may resend them.
  ///
  /// @param session identifies the sender's process
  /// @param sequence increases within the session, to detect duplicates
  record Forward(long session, long sequence, long term, List<byte[]> commands)
      implements PeerMessage {}

  /// Like [Forward], for an encoded membership change.
  @SuppressWarnings("ArrayRecordComponent")
  record ForwardMembership(long session, long sequence, long term, byte[] change)
      implements PeerMessage {

    public ForwardMembership {
      if (MemberCodec.maybeAsked(change) == null) {
        throw new IllegalArgumentException("malformed membership change");
      }
    }
  }

  /// The receiver of the forwarded message `sequence` was not the leader and did not propose these
  /// requests, so they may be resent. A duplicate or late reply does not apply to a later message.
  record NotProposed(long sequence, List<Long> requestIds) implements PeerMessage {}

  /// The leader rejects a forwarded membership change as invalid.
  record ChangeRejected(long requestId, MembershipRejection reason) implements PeerMessage {}

  /// The snapshot that the leader offered could not be fetched.
  record SnapshotFailed() implements PeerMessage {}
}
