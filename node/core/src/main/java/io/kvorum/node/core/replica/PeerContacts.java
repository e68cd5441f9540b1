package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.TreeMap;

/// The peers that this member is connected to, and since when.
final class PeerContacts {
  private final TreeMap<MemberId, Long> since = new TreeMap<>();

  void connected(MemberId peer, long tick) {
    since.putIfAbsent(peer, tick);
  }

  void disconnected(MemberId peer) {
    since.remove(peer);
  }

  boolean isConnected(MemberId peer) {
    return since.containsKey(peer);
  }

  /// Whether the peer has been connected without a break since that tick.
  boolean heldSince(MemberId peer, long tick) {
    Long start = since.get(peer);
    return start != null && start <= tick;
  }
}
