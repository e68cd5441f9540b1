package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.List;
import java.util.TreeMap;

/// The peers whose [Lineage] has lately been found in conflict with this member's. Nothing of it is
/// stored: a peer that gets the right data directory fits again.
final class Conflicts {
  private final TreeMap<MemberId, Found> found = new TreeMap<>();
  private final long lifetimeTicks;

  private record Found(String conflict, long tick) {}

  /// @param lifetimeTicks longer than the pause between two attempts to connect
  Conflicts(long lifetimeTicks) {
    this.lifetimeTicks = lifetimeTicks;
  }

  void add(MemberId peer, String conflict, long tick) {
    found.put(peer, new Found(conflict, tick));
    found.values().removeIf(each -> tick - each.tick() > lifetimeTicks);
  }

  /// The conflicts if the other side is larger, and otherwise none. This side is the voters without
  /// a conflict. The other side also has the strangers: they count this member as one of theirs, so
  /// its directory is from before their cluster grew. One peer is never enough.
  List<String> withLargerSide(Membership members) {
    long ownSide = members.voters().stream().filter(voter -> !found.containsKey(voter)).count();
    List<String> otherSide =
        found.entrySet().stream()
            .filter(each ->
                members.voters().contains(each.getKey()) || !members.contains(each.getKey()))
            .map(each -> each.getValue().conflict())
            .toList();
    return otherSide.size() > Math.max(1, ownSide) ? otherSide : List.of();
  }

  /// Whether the other side has members of its own, so that both sides may have a quorum.
  boolean includesStranger(Membership members) {
    return !found.keySet().stream().allMatch(members::contains);
  }
}
