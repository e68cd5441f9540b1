package io.kvorum.node.core.replica;

import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.raft.MemberId;

/// Sends messages to other members. Messages may be lost; [Replica#peerUnreachable] reports losses
/// due to an unreachable member.
public interface PeerSender {
  void send(MemberId to, PeerMessage message);

  /// Sends a health report if the connection can take it. Its loss is not reported.
  void report(MemberId to, Report report);

  /// Whether the peer may still be fetching a snapshot that it was offered. The leader abandons an
  /// offer that is not being fetched.
  boolean transfersSnapshotTo(MemberId peer);
}
