package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;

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

  /// The conflicts with voters if those are a majority, and otherwise none.
  List<String> withMajority(Membership members) {
    return atLeast(members.quorum(), members.voters()::contains);
  }

  /// The conflicts with strangers if those outnumber the voters, and otherwise none. They count
  /// this member as one of theirs, so its directory is from before their cluster grew.
  List<String> withLargerCluster(Membership members) {
    return atLeast(members.voters().size() + 1, peer -> !members.contains(peer));
  }

  /// One peer is never enough.
  private List<String> atLeast(int peers, Predicate<MemberId> counts) {
    List<String> conflicts =
        found.entrySet().stream()
            .filter(each -> counts.test(each.getKey()))
            .map(each -> each.getValue().conflict())
            .toList();
    return conflicts.size() >= Math.max(2, peers) ? conflicts : List.of();
  }
}
