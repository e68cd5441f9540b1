package io.kvorum.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.faults.FaultTable.Result;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class FaultTableTest {

  @Test
  void cell_hasOneFigureForEachSystem() {
    var good = new Experience(new TreeMap<>(), Map.of(), false, 0);
    var bad = new Experience(new TreeMap<>(Map.of(0, 8, 44, 1)), Map.of("a", 3, "b", 4), true, 5);
    var results =
        List.of(
            new Result(Fault.SLOW_SYNCS, "follower", bad, good, good),
            new Result(Fault.SLOW_SYNCS, "leader", good, good, good),
            new Result(Fault.SLOW_SYNCS, "follower", good, bad, good),
            new Result(Fault.SLOW_SYNCS, "leader", good, good, bad));

    assertThat(FaultTable.text(List.of("one", "two"), 45, results).lines())
        .containsSubsequence(
            "Each fault lasts 45 seconds. Each cell shows one / two.",
            "| `slow-syncs` | follower |       2 / 0 |          45 / 0 |        7 / 0 |      1 / 0 |         5 / 0 |",
            "| `slow-syncs` | leader   |       0 / 0 |           0 / 0 |        0 / 0 |      0 / 0 |         0 / 0 |",
            "A client that lists all members:",
            "| `slow-syncs` | follower |       0 / 2 |          0 / 45 |        0 / 7 |      0 / 1 |         0 / 5 |",
            "A client that knows only the victim:",
            "| `slow-syncs` | leader   |       0 / 2 |          0 / 45 |        0 / 7 |      0 / 1 |         0 / 5 |");
  }
}
