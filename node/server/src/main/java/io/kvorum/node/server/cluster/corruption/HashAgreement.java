package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.core.raft.MemberId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// The result of comparing the members' state hashes.
sealed interface HashAgreement {

  /// A majority of the voters has the same state.
  ///
  /// @param wrong the members with a different state
  record Agreed(SortedSet<MemberId> wrong) implements HashAgreement {
    public Agreed {
      wrong = Collections.unmodifiableSortedSet(new TreeSet<>(wrong));
    }
  }

  /// The states differ and none has a majority, so no member can be blamed.
  record Torn() implements HashAgreement {}

  /// Too few members answered, and their states agree.
  record Unknown() implements HashAgreement {}

  /// Whether any two members differ.
  default boolean isMismatch() {
    return switch (this) {
      case Agreed(SortedSet<MemberId> wrong) -> !wrong.isEmpty();
      case Torn _ -> true;
      case Unknown _ -> false;
    };
  }

  /// A member's revision at the log index of a comparison, and its hash there.
  record State(long revision, int hash) {}

  /// Compares the members' states at one log index.
  static HashAgreement of(Map<MemberId, State> hashes, Collection<MemberId> voters) {
    var votes = new HashMap<State, Integer>();
    hashes.forEach(
        (member, hash) -> votes.merge(hash, voters.contains(member) ? 1 : 0, Integer::sum));
    int quorum = voters.size() / 2 + 1;
    for (Map.Entry<State, Integer> state : votes.entrySet()) {
      if (state.getValue() >= quorum) {
        var wrong = new TreeSet<>(hashes.keySet());
        wrong.removeIf(member -> state.getKey().equals(hashes.get(member)));
        return new Agreed(wrong);
      }
    }
    return votes.size() > 1 ? new Torn() : new Unknown();
  }
}
