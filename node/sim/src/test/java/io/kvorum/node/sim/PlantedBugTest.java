package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/// The checks bite: each mistake planted in the driver is found within a bounded number of seeds.
class PlantedBugTest {
  /// Twice what the one that hides best takes.
  private static final int SEEDS = 400;

  /// Where the search begins for those that hide well. It goes through all seeds when the
  /// simulation has changed.
  private static final Map<PlantedBug, Integer> LAST_FOUND_BY =
      Map.of(
          PlantedBug.FORGETS_VOTE,
          189,
          PlantedBug.RENEWS_LEASES_WITHOUT_LEADING,
          39,
          PlantedBug.LEAVES_SNAPSHOT_VOLATILE,
          14);

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
  void bug_isFound(PlantedBug bug) {
    assertThat(failingSeed(bug)).as("seed that finds %s", bug).isLessThanOrEqualTo(SEEDS);
  }

  private static int failingSeed(PlantedBug bug) {
    for (int i = 0; i < SEEDS; i++) {
      int seed = (LAST_FOUND_BY.getOrDefault(bug, 1) - 1 + i) % SEEDS + 1;
      try {
        Simulation.run(SimulationPlan.of(seed), bug);
      } catch (PropertyViolation found) {
        return seed;
      }
    }
    return SEEDS + 1;
  }
}
