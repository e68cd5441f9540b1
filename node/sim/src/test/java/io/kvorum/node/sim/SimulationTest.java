package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.AnyCommands;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

/// Many runs, each from its seed; `-Dseeds=N` runs more.
class SimulationTest {
  private static final int DEFAULT_SEEDS = 50;

  /// Runs that have shown a flaw once, in the core or in the simulation.
  private static final long[] REGRESSIONS = {
    // A leader with a learner read alone what the learner had already acknowledged more of.
    852_983_639_462L,
    // A leader whose last fellow was just removed read alone what that one had acknowledged more
    // of.
    747_799_168_512L,
    // An answer to a membership change showed members without what they had published just before.
    43,
    50,
    75,
    // The end was judged while a member still applied what others had applied since.
    196_714_308_808L,
    // Everything was demanded of a learner that was added after all others had caught up.
    747_799_154_061L,
    747_799_156_867L,
    // A read was demanded of a member that came up to find its log damaged.
    998_591_535_316L,
    998_591_536_208L,
    998_591_536_815L,
    // A write was demanded of a cluster whose only member has lost its log.
    928_873_729_439L,
    // The same, while one that does not know of its removal still counted others.
    765_097_572_387L,
    765_097_607_602L,
    // A refusal that was doubled on its way made a member forward a command a second time.
    765_097_599_678L
  };

  /// The same, of plans with leases.
  private static final long[] REGRESSIONS_WITH_LEASES = {
    // The disk failed when a recycled segment's new name was to be durable, and again when the next
    // process had written the header of another into it: the old name came back.
    549_592_685_312L,
    // What was committed in term 4 was demanded of a leader that won term 3 late, as its entry was
    // from term 2.
    549_592_710_785L
  };

  @Test
  void seedsThatFoundSomething_passNow() {
    for (long seed : REGRESSIONS) {
      Simulation.run(SimulationPlan.withoutLeases(seed), PlantedBug.NONE);
    }
    for (long seed : REGRESSIONS_WITH_LEASES) {
      Simulation.run(SimulationPlan.withoutShortcuts(seed), PlantedBug.NONE);
    }
  }

  /// After a power loss, a learner did not know of its promotion, and its log was too long to vote
  /// for the only other member. `RestartDuringChangeTest` tries related cases.
  @Test
  void promotedLearner_withTheLongestLog_campaigns() {
    Simulation.run(1_076_688_744_236L, PlantedBug.NONE);
  }

  /// One of two voters removed itself and lost its log before the other had heard of the commit.
  /// The other has no quorum by all that it can know.
  @Test
  void removalThatOnlyALostLogKnew_needsThatLogRepaired() {
    // The steps of one seed, with the timing of another.
    SimulationPlan steps = SimulationPlan.of(940_239_287_155L);
    var plan = new SimulationPlan(14, steps.faultProfile(), steps.steps());
    assertThat(Simulation.run(plan, PlantedBug.NONE).repaired()).isTrue();
  }

  /// A new leader ended leases by what it had applied when it was elected, not by what its
  /// predecessor had told their holders.
  @Test
  void leases_ofHoldersThatRenewed_liveOnWithNewLeaders() {
    Simulation.run(SimulationPlan.withoutShortcuts(243), PlantedBug.NONE);
    // The new leader took up its predecessor's word when it had begun to count down.
    Simulation.run(SimulationPlan.withoutShortcuts(1_087_293_097_981L), PlantedBug.NONE);
  }

  @Test
  void cluster_isSafeUnderFaultsAndLiveAfterThem() {
    var runs = new ArrayList<Simulation.Summary>();
    Seeds.forEachSeed(DEFAULT_SEEDS, (seed, _) -> runs.add(Simulation.run(seed, PlantedBug.NONE)));
    if (runs.size() < DEFAULT_SEEDS) {
      return;
    }
    long repaired = runs.stream().filter(Simulation.Summary::repaired).count();
    System.out.printf("simulation: %d of %d seeds needed a repaired log%n", repaired, runs.size());
    assertThat(Soak.areTooMany(repaired, runs.size())).as("too many repaired logs").isFalse();
    // A simulation in which nothing happens finds nothing.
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
                  new PlanStep.Nonsense(random.nextInt(plan.faultProfile().members()), bytes);
              steps.add(new PlanStep(steps.size(), tick, nonsense));
            }
          }
          steps.sort(Comparator.comparingInt(PlanStep::tick));
          Simulation.run(plan.with(plan.faultProfile(), steps), PlantedBug.NONE);
        });
  }

  /// What `./kvorum sim` does with fresh seeds, here with one that is known to fail.
  @Test
  void soak_namesTheSeedsThatFail() {
    var told = new ByteArrayOutputStream();
    var out = new PrintStream(told, true, StandardCharsets.UTF_8);
    var soak = new Soak(PlantedBug.READS_BEFORE_APPLIED, () -> 0, out);
    assertThat(soak.run(1, new Soak.Limits(1, 1))).isFalse();
    assertThat(told.toString(StandardCharsets.UTF_8))
        .contains("seed 1 fails; ./kvorum sim --seed 1 replays it");
  }

  /// The same seed is the same run: else it could not be replayed.
  @Test
  void seed_determinesTheRun() {
    for (int seed = 1; seed <= Effort.choose(3, 10); seed++) {
      assertThat(Simulation.run(seed, PlantedBug.NONE))
          .isEqualTo(Simulation.run(seed, PlantedBug.NONE));
    }
  }

  @Test
  void failure_isShrunkToTheStepsThatMatter() {
    PropertyViolation shrunk = failure(1, PlantedBug.READS_BEFORE_APPLIED);
    assertThat(shrunk.property()).isEqualTo("linearizability");
    assertThat(shrunk.plan().steps()).hasSizeLessThan(10);
    assertThat(SimulationPlan.of(1).steps()).hasSizeGreaterThan(50);
    assertThat(failure(1, PlantedBug.READS_BEFORE_APPLIED))
        .as("its timeline, replayed")
        .hasMessage(shrunk.getMessage());
  }

  private static PropertyViolation failure(long seed, PlantedBug bug) {
    try {
      Simulation.run(seed, bug);
    } catch (PropertyViolation violated) {
      return violated;
    }
    throw new AssertionError("seed " + seed + " does not find " + bug);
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
