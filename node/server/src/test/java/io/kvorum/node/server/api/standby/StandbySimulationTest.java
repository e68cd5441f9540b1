package io.kvorum.node.server.api.standby;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.server.api.standby.MigrationWorld.Bug;
import io.kvorum.node.server.api.standby.MigrationWorld.Scenario;
import io.kvorum.testkit.Seeds;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// The rules of a live migration, in seeded worlds.
final class StandbySimulationTest {
  @ParameterizedTest
  @EnumSource(from = "FULL_WORK_DIRECTORY")
  void obstacle_breaksNoRule(Scenario scenario) {
    Seeds.forEach(10, random -> new MigrationWorld(random, scenario, Bug.NONE).run());
  }

  @ParameterizedTest
  @EnumSource(to = "DISASTER")
  void rulesHold(Scenario scenario) {
    Seeds.forEach(100, random -> new MigrationWorld(random, scenario, Bug.NONE).run());
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "UNORDERED_REVISIONS, STORM, each revision equals the source's",
    "NO_COMPARISON, OTHER_HISTORY, each revision equals the source's",
    "NO_WITNESS, LOST_NODE, one side takes writes in time",
    "NO_PROBE, DISASTER, at most one side takes writes",
    "NO_PINS, STORM, a lock has one holder"
  })
  void plantedBug_isFound(Bug bug, Scenario scenario, String rule) {
    assertThatThrownBy(() ->
            IntStream.rangeClosed(1, 100)
                .forEach(
                    seed -> new MigrationWorld(new SplittableRandom(seed), scenario, bug).run()))
        .hasMessageStartingWith(rule);
  }
}
