package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.kv.AnyCommands;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Many runs, each from its seed; `-Dseeds=N` runs more.
class SimulationTest {
  private static final int DEFAULT_SEEDS = 50;

  private static final PlantedBug BUG = PlantedBug.READS_BEFORE_APPLIED;
  private static final long FAILING_SEED = PlantedBugTest.seedThatFinds(BUG);

  /// One of two voters removed itself and lost its log before the other had heard of the commit.
  /// The other has no quorum by all that it can know.
  @Test
  void removalThatOnlyALostLogKnew_needsThatLogRepaired() {
    // The steps of one seed, with the timing of another.
    SimulationPlan steps = SimulationPlan.of(940_239_287_155L);
    var plan = new SimulationPlan(3, steps.faultProfile(), steps.steps());
    assertThat(Simulation.run(plan, PlantedBug.NONE).repaired())
        .as("the run needs a repair; if it has drifted, try other seeds for the timing")
        .isTrue();
  }

  @Test
  void cluster_isSafeUnderFaultsAndLiveAfterThem() {
    Seeds.forEachSeed(DEFAULT_SEEDS, (seed, _) -> Simulation.run(seed, PlantedBug.NONE));
  }

  /// The fixed seeds of the other tests meet few of these stories.
  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void halfAliveMember_losesItsClientsOnlyToAHealthyMajority(GrayFault fault) {
    for (int round = 0; round < Integer.getInteger("rounds", 2); round++) {
      Simulation.run(fault.seed(round), PlantedBug.NONE);
    }
  }

  @Test
  void mixedDirectories_neverSplitTheData() {
    Seeds.forEachSeed(
        20, (number, _) -> Simulation.run(MixedDirectories.seed(number), PlantedBug.NONE));
  }

  /// A simulation in which nothing happens finds nothing. Averages need many seeds, so their number
  /// is fixed.
  @Test
  @Tag("slow")
  void runs_exerciseTheCluster() {
    List<Simulation.Summary> runs =
        LongStream.rangeClosed(1, DEFAULT_SEEDS)
            .mapToObj(seed -> Simulation.run(seed, PlantedBug.NONE))
            .toList();
    long repaired = runs.stream().filter(Simulation.Summary::repaired).count();
    System.out.printf("simulation: %d of %d seeds needed a repaired log%n", repaired, runs.size());
    assertThat(Soak.areTooMany(repaired, runs.size())).as("too many repaired logs").isFalse();
    assertThat(mean(runs, Simulation.Summary::terms)).isGreaterThan(2);
    assertThat(mean(runs, Simulation.Summary::acknowledged)).isGreaterThan(20);
    assertThat(mean(runs, Simulation.Summary::operations)).isGreaterThan(40);
    assertThat(mean(runs, Simulation.Summary::delivered)).isGreaterThan(20);
    assertThat(mean(runs, Simulation.Summary::undecided)).isLessThan(0.1);
    assertThat(mean(runs, Simulation.Summary::renewals)).isGreaterThan(2);
    assertThat(mean(runs, Simulation.Summary::expiries)).isGreaterThan(0.6);
  }

  private static double mean(List<Simulation.Summary> runs, ToIntFunction<Simulation.Summary> of) {
    return runs.stream().mapToInt(of).average().orElseThrow();
  }

  @Test
  void soak_failsIfManySeedsNeedARepairedLog() {
    assertThat(Soak.areTooMany(1, 1)).isFalse();
    assertThat(Soak.areTooMany(10, 1_000)).isFalse();
    assertThat(Soak.areTooMany(11, 1_000)).isTrue();
  }

  @Test
  void entriesThatAreNoCommand_disturbNobody() {
    Seeds.forEachSeed(
        6,
        (seed, random) -> {
          SimulationPlan plan = SimulationPlan.of(seed);
          var commands = new AnyCommands(random);
          var steps = new ArrayList<>(plan.steps());
          for (int tick = 0; tick < plan.faultProfile().ticks(); tick++) {
            byte[] bytes = commands.next();
            if (CommandCodec.problem(bytes).isPresent()) {
              var nonsense =
                  new PlanStep.MalformedEntry(random.nextInt(plan.faultProfile().members()), bytes);
              steps.add(new PlanStep(steps.size(), tick, nonsense));
            }
          }
          steps.sort(Comparator.comparingInt(PlanStep::tick));
          Simulation.run(plan.with(plan.faultProfile(), steps), PlantedBug.NONE);
        });
  }

  /// What `./kvorum sim` does with fresh seeds, here with one that is known to fail.
  @Test
  @Tag("slow")
  void soak_namesTheSeedsThatFail() {
    var told = new ByteArrayOutputStream();
    var out = new PrintStream(told, true, StandardCharsets.UTF_8);
    var soak = new Soak(BUG, () -> 0, out);
    assertThat(soak.run(FAILING_SEED, new Soak.Limits(1, 1)))
        .as(PlantedBugTest.drifted(BUG))
        .isFalse();
    assertThat(told.toString(StandardCharsets.UTF_8))
        .contains("seed %1$d fails; ./kvorum sim --seed %1$d replays it".formatted(FAILING_SEED));
  }

  /// The same seed is the same run: else it could not be replayed.
  @Test
  void seed_determinesTheRun() {
    Seeds.forEachSeed(
        3,
        (seed, _) ->
            assertThat(Simulation.run(seed, PlantedBug.NONE))
                .isEqualTo(Simulation.run(seed, PlantedBug.NONE)));
  }

  @Test
  @Tag("slow")
  void failure_isShrunkToTheStepsThatMatter() {
    PropertyViolation shrunk = failure();
    assertThat(shrunk.property()).isEqualTo("linearizability");
    assertThat(shrunk.plan().steps()).hasSizeLessThan(10);
    assertThat(SimulationPlan.of(FAILING_SEED).steps()).hasSizeGreaterThan(50);
    assertThatThrownBy(() -> Simulation.run(shrunk.plan(), BUG))
        .as("its timeline, replayed")
        .hasMessage(shrunk.getMessage());
  }

  private static PropertyViolation failure() {
    try {
      Simulation.run(FAILING_SEED, BUG);
    } catch (PropertyViolation violated) {
      return violated;
    }
    throw new AssertionError(PlantedBugTest.drifted(BUG));
  }

  @Test
  void flappingLinks_unseatNoLeaderThatAMajorityHears() {
    Seeds.forEachSeed(15, (seed, _) -> Simulation.runFlapping(seed));
  }

  /// Of these seeds: where votes split, which no rule excludes, it takes another election.
  @Test
  void deadLeader_isReplacedFarBelowAnElectionTimeout() {
    for (long seed = 1; seed <= 50; seed++) {
      Simulation.runLeaderCrash(seed, new SplittableRandom(seed).nextInt(3, 6), 7);
    }
  }
}
