package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Seeded runs of the [World] and the [OrdinaryWorld], and the bugs that they must find.
final class WorldTest {
  private static final int SEEDS_FOR_A_BUG = 3_000;

  @Test
  void everyWorld_keepsItsInvariants() {
    Seeds.forEach(
        Effort.choose(60, 1_000), random -> new World(random, PlannerSimulationTest::sound).run());
  }

  @Test
  void ordinaryWorlds_needNoPerson() {
    Seeds.forEach(
        Effort.choose(20, 200),
        random -> new OrdinaryWorld(random, PlannerSimulationTest::sound).run());
  }

  @Test
  void falseFork_isFoundInAnOrdinaryWorld() {
    var world = new OrdinaryWorld(new SplittableRandom(1), PlannerSimulationTest::sound);
    world.bucket.plant(FakeBucket.Bug.EACH_CLUSTER_IS_A_SITE);
    assertThatThrownBy(world::run).hasMessageContaining("the schedule says Forked");
  }

  @Test
  @Tag("slow")
  void restartThatFitsNoNode_isFoundInAnOrdinaryWorld() {
    var blind = BuggyPlanners.seeing(BuggyPlanners::withEveryNodeFitting);
    assertThatThrownBy(
            () -> {
              for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
                new OrdinaryWorld(new SplittableRandom(seed), blind).run();
              }
            })
        .hasMessageContaining("select a new node pool")
        .hasMessageMatching("(?s).*(the next Pod can run|a person is called).*");
  }

  @Test
  @Tag("slow")
  void everyFaultHistory_keepsItsInvariantsAndEnds() {
    Seeds.forEach(Effort.choose(100, 1_000), random -> new FaultHistory(random).play());
  }

  /// @param story where the search is shortest
  /// @param sign a part of the violation that the bug must cause
  private record Bug(
      String name,
      World.Story story,
      String sign,
      BiFunction<DesiredState, ObservedState, Step> planner,
      Consumer<World> plant) {
    static Bug of(FakeUsers.Bug bug, World.Story story, String sign) {
      return new Bug(
          bug.name(),
          story,
          sign,
          PlannerSimulationTest::sound,
          world -> world.production.users.plant(bug));
    }

    static Bug of(FakeBucket.Bug bug, World.Story story, String sign) {
      return new Bug(
          bug.name(), story, sign, PlannerSimulationTest::sound, world -> world.bucket.plant(bug));
    }
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
            new Bug(
                "a restore holds up repairs",
                World.Story.BLOCKED_RESTORE,
                "a repair is delayed",
                BuggyPlanners::waitsForRestore,
                _ -> {}),
            new Bug(
                "an emptied cache is believed",
                World.Story.RECOVERY_WITH_EMPTIED_CACHES,
                "an unconfirmed absence",
                PlannerSimulationTest::sound,
                world -> world.faults.confirmsAbsences = false),
            Bug.of(
                FakeUsers.Bug.INVALID_TENANT_IS_DROPPED,
                World.Story.BLOCKED_RESTORE,
                "the declared user a/"),
            Bug.of(FakeUsers.Bug.KEYS_GO_WITH_USER, World.Story.BLOCKED_RESTORE, "touches keys"),
            Bug.of(
                FakeUsers.Bug.FINALIZER_NEEDS_CLUSTER,
                World.Story.BLOCKED_RESTORE,
                "stay terminating"),
            Bug.of(
                FakeUsers.Bug.RESTORED_STORE_IS_OPEN, World.Story.RESTORE_IN_PLACE, "works again"),
            Bug.of(
                FakeBucket.Bug.DRILL_SUCCEEDS,
                World.Story.BLOCKED_RESTORE,
                "deletes a backup of another"),
            Bug.of(
                FakeBucket.Bug.STALE_VOLUMES_CONTINUE,
                World.Story.BLOCKED_RESTORE,
                "is taken for the future"))
        .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> assertFound(bug)));
  }

  /// @param sign a part of the violation that the bug must cause
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "WRONG_PREFIX, WRITES_ARE_OVERLOOKED, a correction keeps",
    "OUTDATED_PREFIX, FORMER_PREFIX_IS_NOT_TOLD, lost in silence",
    "STAGING_COPY, LAST_UPLOAD_WINS, in silence",
    "IDLING_CLUSTER, LAST_UPLOAD_WINS, lost in silence",
    "FORGOTTEN_RESTORE, CORRECTION_IS_IGNORED, lost in silence",
    "FORGOTTEN_ADOPTION, WAIT_MEANS_IGNORE, a second restore",
    "POINT_BESIDE_VOLUMES, ADOPTION_WINS, the point that was named",
    "LEFT_OVER_POINT, REVISIONS_ARE_REUSED, lost in silence",
    "OUTDATED_PREFIX, SILENCE_OPENS, open without saying so"
  })
  void plantedBug_isFoundByAMistake(Mistakes.Kind kind, Mistakes.Bug bug, String sign) {
    for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
      var world = new OrdinaryWorld(new SplittableRandom(seed), PlannerSimulationTest::sound);
      world.owner.planted.add(bug);
      if (world.isSmall()
          && String.valueOf(catchThrowable(() -> world.runMistake(kind))).contains(sign)) {
        new OrdinaryWorld(new SplittableRandom(seed), PlannerSimulationTest::sound)
            .runMistake(kind);
        System.out.printf("seed %d finds: %s%n", seed, bug);
        return;
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }

  private static void assertFound(Bug bug) {
    for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
      var world = new World(new SplittableRandom(seed), bug.planner());
      bug.plant().accept(world);
      if (world.story() == bug.story()
          && String.valueOf(catchThrowable(world::run)).contains(bug.sign())) {
        // It is the bug that was found only if the same world is passed without it.
        new World(new SplittableRandom(seed), PlannerSimulationTest::sound).run();
        System.out.printf("seed %d finds: %s%n", seed, bug.name());
        return;
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }
}
