package io.kvorum.node.server.comparison;

import io.kvorum.node.core.raft.MemberId;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// What the hashes of some members say about their states.
sealed interface HashVerdict {

  /// A majority of the voters has one state.
  ///
  /// @param wrong who has another one
  record Agreed(SortedSet<MemberId> wrong) implements HashVerdict {
    public Agreed {
      wrong = Collections.unmodifiableSortedSet(new TreeSet<>(wrong));
    }
  }

  /// There are different states, and a majority for none of them: nobody can be accused.
  record Torn() implements HashVerdict {}

  /// Too few could be asked, and those agree.
  record Unknown() implements HashVerdict {}

  /// Judges hashes at one revision, by member.
  static HashVerdict of(Map<MemberId, Integer> hashes, Collection<MemberId> voters) {
    var votes = new TreeMap<Integer, Integer>();
    hashes.forEach(
        (member, hash) -> votes.merge(hash, voters.contains(member) ? 1 : 0, Integer::sum));
    int quorum = voters.size() / 2 + 1;
    for (Map.Entry<Integer, Integer> state : votes.entrySet()) {
      if (state.getValue() >= quorum) {
        var wrong = new TreeSet<>(hashes.keySet());
        wrong.removeIf(member -> state.getKey().equals(hashes.get(member)));
        return new Agreed(wrong);
      }
    }
    return votes.size() > 1 ? new Torn() : new Unknown();
  }
}
