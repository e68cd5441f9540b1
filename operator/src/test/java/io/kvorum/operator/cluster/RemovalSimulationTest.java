package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What becomes of a removed member's volume, if something interferes after any write. The planner
/// has only the stored records, so each step is also a restart of the operator.
final class RemovalSimulationTest {

  private static final String LEAVING = "demo-3";

  /// Why `LEAVING` is removed from a cluster of three.
  enum Story {
    SCALE_DOWN,
    FAILURE,
    DEGRADATION,
    REQUEST,
    MOVE
  }

  private static final List<Consumer<Run>> INTERFERENCES =
      List.of(
          _ -> {},
          run -> run.world.loseState(),
          run -> run.world.kubernetes.requests.clear(),
          run -> run.world.scale(5),
          Run::hibernate);

  static List<Arguments> removals() {
    var all = new ArrayList<Arguments>();
    for (Story story : Story.values()) {
      for (int at = 0; at < INTERFERENCES.size(); at++) {
        all.add(Arguments.of(story, false, at));
        all.add(Arguments.of(story, true, at));
      }
    }
    return Seeds.sample(all);
  }

  @ParameterizedTest
  @MethodSource("removals")
  void volume_followsThePolicyForItsCause_whateverHappensAfterTheRemoval(
      Story story, boolean keeps, int at) {
    for (int writes = 0; ; writes++) {
      var run = new Run(PlannerSimulationTest::sound);
      // The policy for the other cause is the opposite.
      run.world.keepsOnScaleDown = keeps == (story == Story.SCALE_DOWN);
      run.world.keepsOnReplace = !run.world.keepsOnScaleDown;
      run.begin(story);
      run.until(() -> !run.isListed());
      run.write(writes);
      if (!run.world.members().contains(LEAVING)) {
        break;
      }

      INTERFERENCES.get(at).accept(run);
      run.settle();

      assertThat(run.world.kubernetes.volumes.containsKey(LEAVING))
          .as("the volume is kept, with interference %d after %d writes", at, writes)
          .isEqualTo(keeps);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SCALE_DOWN", "FAILURE"})
  void memberThatStaysAfterAll_keepsItsVolumeIfSomebodyElseRemovesIt(Story story) {
    undoAfterEachWrite(story, PlannerSimulationTest::sound);
  }

  @ParameterizedTest
  @EnumSource(names = {"SCALE_DOWN", "FAILURE"})
  void staleCause_isFound(Story story) {
    assertThatThrownBy(() -> undoAfterEachWrite(story, BuggyPlanners::ofStaleCauses))
        .hasMessageContaining("the volume of a member that somebody else removed");
  }

  @ParameterizedTest
  @EnumSource
  void member_staysWhileItsCauseCannotBeRecorded(Story story) {
    var run = new Run(PlannerSimulationTest::sound);
    run.world.forbidden =
        step -> step instanceof Step.UpdateMemberState save && save.record().removalCause() != null;
    run.begin(story);
    run.until(() -> run.last.reason().equals("a policy forbids it"));
    run.pass(Duration.ofMinutes(2));
    assertThat(run.isListed()).isTrue();

    run.world.forbidden = _ -> false;
    run.settle();
    assertThat(run.world.kubernetes.volumes).doesNotContainKey(LEAVING);
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILURE", "DEGRADATION", "REQUEST", "MOVE"})
  void replacementThatTheFirstReleaseBegan_endsWithTheSameSuccessor(Story story) {
    for (int writes = 0; ; writes++) {
      var run = new Run(PlannerSimulationTest::sound);
      run.world.keepsOnScaleDown = true;
      run.begin(story);
      run.until(() -> run.world.kubernetes.clusterRecord.change() != null);
      run.write(writes);
      if (run.world.kubernetes.clusterRecord.change() == null) {
        break;
      }

      run.world.kubernetes.clusterRecord = asOfFirstRelease(run.world.kubernetes.clusterRecord);
      run.settle();

      assertThat(run.world.kubernetes.volumes)
          .as("the volumes, with an upgrade after %d writes", writes)
          .containsOnlyKeys("demo-1", "demo-2", "demo-4");
    }
  }

  /// The record as 0.1.0 would have stored it. That has named a working voter only if it was
  /// degraded, and has recorded a requested replacement as an addition.
  private static ClusterRecord asOfFirstRelease(ClusterRecord clusterRecord) {
    var state = new StoreState();
    state.setSpec(StoreStates.spec("u", clusterRecord));
    ObjectNode change = state.getSpec().data().withObjectProperty("change");
    String motive = change.path("motive").asText();
    change.remove(List.of("order", "motive"));
    if (!motive.isEmpty() && !motive.equals("Degraded")) {
      change.remove("replaces");
    }
    if (motive.equals("Requested")) {
      change.put("type", "AddMember");
    }
    return Observer.clusterRecord(state, "u");
  }

  /// Each attempt would leave a volume, and a learner has no write that the voters lack.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void learnerThatIsGivenUp_leavesNoVolume(boolean makesRoomForAnEdit) {
    var run = new Run(PlannerSimulationTest::sound);
    run.world.keepsOnScaleDown = true;
    run.world.keepsOnReplace = true;
    run.world.follow(true, List.of());
    run.world.scale(4);
    run.world.forbidden = step -> step instanceof Step.CreatePod && step.member().equals("demo-4");
    run.until(() -> run.last instanceof Step.CreatePod);
    if (makesRoomForAnEdit) {
      run.world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
    }

    run.settle();

    assertThat(run.world.kubernetes.volumes)
        .containsOnlyKeys("demo-1", "demo-2", "demo-3", "demo-5");
  }

  private static void undoAfterEachWrite(
      Story story, BiFunction<DesiredState, ObservedState, Step> planner) {
    for (int writes = 0; ; writes++) {
      var run = new Run(planner);
      run.begin(story);
      run.write(writes);
      if (!run.isListed()) {
        return;
      }
      run.world.scale(3);
      run.volume().cutOff = false;
      run.until(() -> run.last instanceof Step.Done);
      assertThat(run.isListed()).as("it stays after %d writes", writes).isTrue();

      run.world.removeByHand(LEAVING);
      run.settle();

      assertThat(run.world.kubernetes.volumes)
          .as("the volume of a member that somebody else removed, after %d writes", writes)
          .containsKey(LEAVING);
    }
  }

  private static final class Run {
    private static final int MOST_PASSES = 1_000;

    final ClusterSimulation world = new ClusterSimulation(3, false);
    final BiFunction<DesiredState, ObservedState, Step> planner;
    Step last = new Step.Wait("");

    Run(BiFunction<DesiredState, ObservedState, Step> planner) {
      this.planner = planner;
      settle();
    }

    void begin(Story story) {
      world.follow(true, List.of());
      switch (story) {
        case SCALE_DOWN -> world.scale(2);
        case FAILURE -> volume().cutOff = true;
        case DEGRADATION -> volume().slow = true;
        case REQUEST -> world.ask(OperationType.REPLACE_MEMBER, LEAVING);
        case MOVE -> volume().failsProbes = true;
      }
    }

    FakeKubernetes.Volume volume() {
      return Objects.requireNonNull(world.kubernetes.volumes.get(LEAVING));
    }

    boolean isListed() {
      return world.store.find(entry -> entry.member().equals(LEAVING)).isPresent();
    }

    void hibernate() {
      int replicas = world.desired.replicas();
      world.scale(0);
      until(() -> last instanceof Step.Done);
      world.scale(replicas);
    }

    void write(int writes) {
      for (int done = 0; done < writes; done++) {
        until(() -> !rests());
      }
    }

    void pass(Duration time) {
      var end = world.now.plus(time);
      until(() -> world.now.isAfter(end));
    }

    void settle() {
      until(() -> last instanceof Step.Done && world.converged());
    }

    void until(BooleanSupplier done) {
      for (int pass = 0; pass < MOST_PASSES; pass++) {
        last = planner.apply(world.desired, world.observe());
        try {
          world.perform(last);
        } catch (FakeKubernetes.Forbidden _) {
          // The next observation has the rejection.
        }
        world.tick(Duration.ofSeconds(rests() ? 20 : 1));
        if (done.getAsBoolean()) {
          return;
        }
      }
      throw new AssertionError("the cluster is stuck at " + last);
    }

    private boolean rests() {
      return last instanceof Step.Wait || last instanceof Step.Done;
    }
  }
}
