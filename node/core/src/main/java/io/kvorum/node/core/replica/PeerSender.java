package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;

/// Sends messages to other members. Messages may be lost; [Replica#peerUnreachable] reports losses
/// due to an unreachable member.
public interface PeerSender {
  void send(MemberId to, PeerMessage message);

  /// A snapshot was offered to this member: a fetch of it may still be going on. Told by the way
  /// the content travels; a leader gives up on an offer that nobody follows.
  boolean transfersSnapshotTo(MemberId peer);
}
