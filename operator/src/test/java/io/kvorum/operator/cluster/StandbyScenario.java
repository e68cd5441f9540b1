package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.StoreOperationSpec.Fence;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.Scheme;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// A cut-over under faults. Whatever fails, one side takes writes, and a later cut-over succeeds.
final class StandbyScenario {
  final CutOverSimulation sim = new CutOverSimulation();
  private final RandomGenerator random;

  StandbyScenario(RandomGenerator random) {
    this.random = random;
    int odds = 3 + random.nextInt(40);
    sim.crashes = () -> random.nextInt(odds) == 0;
    var _ = sim.cutOver(Fence.ALARM, random.nextBoolean());
  }

  /// One round, perhaps with a fault.
  void disturb() {
    if (!sim.gone) {
      fault();
      sim.round();
      assertThat(
              !sim.fenced
                  || Phases.takesWrites(sim.record)
                  || sim.world.kubernetes.supports.hasFinalizer())
          .as("a finalizer guards the fence")
          .isTrue();
    }
  }

  void finish() {
    sim.crashes = () -> false;
    sim.recordIsReadable = true;
    // Only a quorum can lift the fence, and a paused cluster gets no Pods.
    sim.paused &= sim.world.hasQuorum();
    sim.runUntil(
        () -> sim.gone || (sim.deleted == null && (!sim.fenced || Phases.takesWrites(sim.record))));
    if (sim.gone) {
      assertThat(sim.fenced)
          .as("the fence after the deletion")
          .isEqualTo(Phases.takesWrites(sim.record));
      return;
    }
    sim.paused = false;
    sim.damage = List.of();
    sim.world.scale(3);
    List.copyOf(sim.operations.keySet()).forEach(sim::awaitEnd);
    sim.run(15);
    // An operation may have been deleted just after it had stopped the source.
    if (sim.scaledDown && sim.record.getPhase() == Phase.DRAINING) {
      sim.runUntil(() -> sim.record.getProblem() == Problem.SOURCE_UNAVAILABLE);
      assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false))).startsWith("Succeeded");
    }
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("Succeeded");
    sim.runUntil(sim.agents::isEmpty);
    assertThat(sim.record.getPhase()).isEqualTo(Phase.OPEN);
  }

  private void fault() {
    sim.recordIsReadable = random.nextInt(8) > 0;
    switch (random.nextInt(80)) {
      case 0 -> sim.operations.clear();
      case 1 -> sim.paused = !sim.paused;
      case 2 -> sim.agents.clear();
      case 3 ->
          IntStream.range(0, sim.agents.size())
              .filter(_ -> random.nextBoolean())
              .forEach(sim::loseAgent);
      case 4, 5, 6 -> {
        var _ = sim.cutOver(random.nextInt(3) > 0 ? Fence.ALARM : Fence.NONE, random.nextBoolean());
      }
      case 7 -> sim.tick(Duration.ofSeconds(random.nextInt(20)));
      case 8 -> sim.damage = List.of("its volumes would be deleted");
      case 9 -> sim.world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
      case 10 -> sim.world.scale(random.nextInt(2) * 5);
      case 11 -> sim.deleted = sim.world.now;
      case 12 -> sim.world.kubernetes.pods.remove("demo-" + random.nextInt(1, 4));
      default -> {}
    }
  }
}
