package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/// The checks find each bug that is planted in the simulated drivers.
@Tag("slow")
class PlantedBugTest {

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "NONE")
  void bug_isFound(PlantedBug bug) {
    SimulationPlan plan = SimulationPlan.of(seedThatFinds(bug));

    Simulation.run(plan, PlantedBug.NONE);

    assertThat(catchThrowable(() -> Simulation.run(plan, bug)))
        .as(drifted(bug))
        .isInstanceOf(PropertyViolation.class);
  }

  /// A change of the member or the simulator can give a seed another run.
  static String drifted(PlantedBug bug) {
    return """
    seed %d must find %s. Get a new one for PlantedBugTest with \
    `./kvorum sim --bug %s --from 1`. If there is none, a check is broken\
    """
        .formatted(seedThatFinds(bug), bug, bug);
  }

  static long seedThatFinds(PlantedBug bug) {
    return switch (bug) {
      case NONE -> throw new IllegalArgumentException("no seed may fail without a bug");
      case ACKNOWLEDGES_BEFORE_SYNC -> 5;
      case FORGETS_VOTE -> 423;
      case ACKNOWLEDGES_UNCOMMITTED -> 2;
      case APPLIED_INDEX_AHEAD_OF_DATA -> 1;
      case READS_WITHOUT_ROUND -> 16;
      case FOLLOWER_READS_WITHOUT_QUORUM -> 48;
      case READS_BEFORE_APPLIED -> 1;
      case CUTS_LOG_AHEAD_OF_STATE -> 5;
      case LEAVES_SNAPSHOT_VOLATILE -> 14;
      case INSTALLS_WITHOUT_MARK -> 1;
      case FOLLOWERS_SKIP_MEMBERSHIP -> 1;
      case REPEATS_COMMANDS_OF_UNKNOWN_FATE -> 10;
      case LOSES_LEASE_CHECKPOINT -> 13;
      case RENEWS_LEASES_WITHOUT_LEADING -> 61;
      case WATCH_GAP_AT_RESTORE -> 1;
      case OVERTAKES_APPLY_THREAD -> 1;
      case ANSWERS_BEFORE_PUBLISHING -> 1;
      case TELLS_ALL_OF_HELD_COMMIT -> 1;
      case RESTORES_WITHOUT_ORIGIN -> MixedDirectories.seed(0);
      case COMPARES_NO_EPOCHS -> MixedDirectories.seed(2);
      case REPEATS_WRITES_WHEN_SENT_AWAY -> GrayFault.STALLED_DISK.seed(0);
      case PROBE_NEEDS_NO_QUORUM -> GrayFault.QUORUM_LOST.seed(0);
      case LOSES_KEYS_WITH_DAMAGED_LOG -> 2876;
    };
  }
}
