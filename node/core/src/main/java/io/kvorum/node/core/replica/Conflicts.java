package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.List;
import java.util.TreeMap;

/// The voters whose [Lineage] has lately been found in conflict with this member's. Nothing of it
/// is stored: a peer that gets the right data directory fits again.
final class Conflicts {
  private final TreeMap<MemberId, Found> found = new TreeMap<>();
  private final long lifetimeTicks;

  private record Found(String conflict, long tick) {}

  /// @param lifetimeTicks longer than the pause between two attempts to connect
  Conflicts(long lifetimeTicks) {
    this.lifetimeTicks = lifetimeTicks;
  }

  /// Notes a conflict. Returns all of them if they are with a majority, and otherwise none. One
  /// peer is never a majority.
  List<String> add(MemberId peer, String conflict, Membership members, long tick) {
    found.put(peer, new Found(conflict, tick));
    found.keySet().retainAll(members.voters());
    found.values().removeIf(each -> tick - each.tick() > lifetimeTicks);
    return found.size() >= Math.max(2, members.quorum())
        ? found.values().stream().map(Found::conflict).toList()
        : List.of();
  }
}
