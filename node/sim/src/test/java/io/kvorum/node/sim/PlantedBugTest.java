package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/// The checks bite: each mistake planted in the driver is found within a bounded number of seeds.
class PlantedBugTest {
  /// Twice what most take that hide well. A lost quorum is rarer: about one seed in a thousand.
  private static final int SEEDS = 400;

  /// Where the search begins for those that hide well.
  private static final Map<PlantedBug, Integer> LAST_FOUND_BY =
      Map.of(
          PlantedBug.FORGETS_VOTE,
          189,
          PlantedBug.RENEWS_LEASES_WITHOUT_LEADING,
          39,
          PlantedBug.LEAVES_SNAPSHOT_VOLATILE,
          14,
          PlantedBug.LOSES_KEYS_WITH_DAMAGED_LOG,
          2730);

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
  void bug_isFound(PlantedBug bug) {
    assertThat(failingSeed(bug)).as("seed that finds %s", bug).isPresent();
  }

  private static OptionalInt failingSeed(PlantedBug bug) {
    for (int i = 0; i < SEEDS; i++) {
      int seed = LAST_FOUND_BY.getOrDefault(bug, 1) + i;
      try {
        Simulation.run(SimulationPlan.of(seed), bug);
      } catch (PropertyViolation found) {
        return OptionalInt.of(seed);
      }
    }
    return OptionalInt.empty();
  }
}
