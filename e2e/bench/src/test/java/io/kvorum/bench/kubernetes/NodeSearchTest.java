package io.kvorum.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class NodeSearchTest {

  @Test
  void oneFailureDoesNotEndTheGrowth() {
    NodeSearch doubting = NodeSearch.START.after(4_000, false);

    assertThat(doubting.next()).hasValue(4_000);
    assertThat(doubting.after(4_000, true).next()).hasValue(6_000);
    assertThat(doubting.after(4_000, false).next()).hasValue(2_000);
  }

  @Test
  void everyCapacityIsFoundWithinATenthInFewTrials() {
    for (int capacity = 0; capacity < 2 * NodeSearch.MAX_NODES; capacity += 1 + capacity / 50) {
      NodeSearch search = NodeSearch.START;
      int trials = 0;
      for (var next = OptionalInt.of(4_000); next.isPresent(); next = search.next()) {
        search = search.after(next.getAsInt(), next.getAsInt() <= capacity);
        trials++;
        assertThat(trials).isLessThan(25);
      }
      int reachable = Math.min(capacity, NodeSearch.MAX_NODES);
      assertThat(search.passed()).isBetween(reachable - Math.max(200, reachable / 10), reachable);
    }
  }
}
