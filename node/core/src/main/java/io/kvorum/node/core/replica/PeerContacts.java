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

  /// Whether it proposes what is forwarded to it in the term that is named, or not at all.
  boolean keepsTerms(MemberId peer) {
    return termKeepers.contains(peer);
  }

  boolean isConnected(MemberId peer) {
    return since.containsKey(peer);
  }

  /// Whether the connection stood already at that tick and has held.
  boolean heldSince(MemberId peer, long tick) {
    Long start = since.get(peer);
    return start != null && start <= tick;
  }
}
