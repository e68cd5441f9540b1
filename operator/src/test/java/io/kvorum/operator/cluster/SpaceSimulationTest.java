package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.crds.OperationType;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Stores and disks fill in the worlds of [FaultScenario]. A client that overwrites the same keys
/// is served for ever, and NOSPACE ends when its cause has.
final class SpaceSimulationTest {
  private static final int SEEDS = 30;
  private static final String SERVED = "a client that overwrites its keys is served";
  private static final String ENDS = "NOSPACE ends when its cause has";

  /// Replaces the step of the sound planner.
  private interface Mistake extends BiFunction<Situation, Step, Step> {}

  @Test
  void fullStores_serveAgain() {
    Seeds.forEach(SEEDS, random -> run(random, (_, step) -> step));
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
        planted("nothing is compacted", SERVED, never(Step.Compact.class)),
        planted("nothing is defragmented", ENDS, never(Step.Defragment.class)),
        planted("the alarm is never ended", ENDS, never(Step.Disarm.class)),
        planted(
            "the leader is defragmented first",
            "the leader is defragmented last",
            (s, step) ->
                step instanceof Step.Defragment ? defragment(s.leader()).orElse(step) : step),
        planted(
            "two members are defragmented at once",
            "all voters serve before",
            (s, step) ->
                defragment(
                        s.voters().stream()
                            .filter(voter -> !s.leads(voter) && isFragmented(voter))
                            .findFirst())
                    .orElse(step)),
        planted(
            "recent history is compacted",
            "recent history is kept",
            (_, step) ->
                step instanceof Step.Compact(long revision, String why)
                    ? new Step.Compact(revision + 60, why)
                    : step));
  }

  private static DynamicTest planted(String name, String sign, Mistake mistake) {
    return DynamicTest.dynamicTest(
        name,
        () ->
            assertThatThrownBy(
                    () -> {
                      for (int seed = 1; seed <= SEEDS; seed++) {
                        run(new SplittableRandom(seed), mistake);
                      }
                    })
                .hasMessageContaining(sign));
  }

  private static Mistake never(Class<? extends Step> type) {
    return (_, step) -> type.isInstance(step) ? new Step.Done("forgotten") : step;
  }

  private static Optional<Step> defragment(Optional<ListedMember> voter) {
    return voter.map(listed -> new Step.Defragment(listed.name(), listed.entry().id(), "hasty"));
  }

  private static boolean isFragmented(ListedMember voter) {
    SpaceUsage usage = voter.member() == null ? SpaceUsage.UNKNOWN : voter.member().space();
    return usage.databaseBytes() - usage.liveBytes() > FakeSpace.QUOTA_BYTES / 3;
  }

  private static void run(RandomGenerator random, Mistake mistake) {
    new Run(random, mistake).run();
  }

  private static final class Run {
    private final RandomGenerator random;
    private final Mistake mistake;
    private final FaultScenario scenario;
    private final ClusterSimulation world;
    private final FakeSpace space;

    Run(RandomGenerator random, Mistake mistake) {
      this.random = new SplittableRandom(random.nextLong());
      this.mistake = mistake;
      this.scenario = new FaultScenario(random, this::plan, o -> o);
      this.world = scenario.world;
      this.space = world.space;
    }

    private Step plan(DesiredState desired, ObservedState observed) {
      Step step =
          mistake.apply(
              new Situation(desired, observed), PlannerSimulationTest.sound(desired, observed));
      if (step instanceof Step.Defragment defragment) {
        space.verify(defragment);
      }
      return step;
    }

    void run() {
      world.limitSpace(FakeSpace.QUOTA_BYTES);
      space.liveBytes = random.nextLong(FakeSpace.QUOTA_BYTES / 2);
      space.writeBytes = random.nextLong(50, 150);
      scenario.awaitHealthyVoters(scenario::isDone);
      requireService();
      scenario.beTurbulent(() -> {
        if (random.nextInt(30) == 0) {
          space.restartOperator();
        }
      });
      space.clientWrites = false;
      scenario.undoEdits();
      scenario.awaitHealthyVoters(_ -> world.converged());
      requireEndOfAlarm();
      scenario.runFor(Duration.ofMinutes(3));
      scenario.calmDown();
      world.kubernetes.deadNodes.clear();
      fillAndMakeRoom();
      requireEndOfAlarm();
      requireService();
    }

    private void fillAndMakeRoom() {
      long live = space.liveBytes;
      boolean disk = !world.desired.runsEtcd() && random.nextBoolean();
      String member = scenario.anyMember(random);
      if (disk) {
        space.fullDisk = world.store.byUrl(world.url(member)).orElseThrow().id();
      } else {
        space.liveBytes = FakeSpace.QUOTA_BYTES;
      }
      space.clientWrites = true;
      scenario.runFor(Duration.ofMinutes(8));
      scenario.status.requireStalled();
      if (disk) {
        world.ask(OperationType.REPLACE_MEMBER, member);
      } else if (random.nextBoolean()) {
        space.liveBytes = live;
      } else {
        world.limitSpace(3 * FakeSpace.QUOTA_BYTES);
        world.use(world.desired.peerScheme(), new DesiredState.Templates("roomy", "roomys"));
        world.follow(true, random.nextBoolean() ? FaultScenario.NEVER : List.of());
      }
    }

    private void requireEndOfAlarm() {
      Instant limit = world.now.plus(Duration.ofMinutes(7));
      scenario.awaitHealthyVoters(_ -> !space.isFull() || world.now.isAfter(limit));
      assertThat(world.store.alarms).as(ENDS).isEmpty();
    }

    /// The client writes as much as the quota.
    private void requireService() {
      space.clientWrites = true;
      space.rejectedWrites = 0;
      scenario.runFor(Duration.ofSeconds(world.desired.quota().bytes() / space.writeBytes));
      assertThat(space.rejectedWrites).as(SERVED).isZero();
    }
  }
}
