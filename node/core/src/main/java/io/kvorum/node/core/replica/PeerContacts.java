package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import java.util.TreeMap;
import java.util.TreeSet;

/// The peers that this member is connected to, and since when.
final class PeerContacts {
  private final TreeMap<MemberId, Long> since = new TreeMap<>();
  private final TreeSet<MemberId> termKeepers = new TreeSet<>();

  void connected(MemberId peer, boolean keepsTerms, long tick) {
    since.putIfAbsent(peer, tick);
    if (keepsTerms) {
      termKeepers.add(peer);
    }
  }

  void disconnected(MemberId peer) {
    since.remove(peer);
    termKeepers.remove(peer);
  }

  /// Whether the peer proposes forwarded commands only in the term that the message names.
  boolean keepsTerms(MemberId peer) {
    return termKeepers.contains(peer);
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
