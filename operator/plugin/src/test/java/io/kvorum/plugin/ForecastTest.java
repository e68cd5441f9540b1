package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Action;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.operator.cluster.ClusterSimulation;
import io.kvorum.operator.cluster.NodePool;
import io.kvorum.operator.cluster.OrdinaryWorld;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A forecast names the steps that the operator then takes. They are taken in a
/// [ClusterSimulation], which shares only the steps' effects with the forecast: there Pods take
/// time, and the store rejects steps.
@Tag("slow")
final class ForecastTest {

  private static final int SEEDS = 80;
  private static final int MOST_PASSES = 5_000;

  @Test
  void forecast_isWhatHappens() {
    Seeds.forEach(
        SEEDS,
        random -> {
          var world = new ClusterSimulation(random.nextInt(1, 6), random.nextBoolean());
          requireForecastComesTrue(world);
          for (int round = 2; round < 6; round++) {
            edit(world, random, "t" + round);
            edit(world, random, "t" + round);
            requireForecastComesTrue(world);
          }
        });
  }

  private static void edit(ClusterSimulation world, RandomGenerator random, String template) {
    var members = world.members();
    String member = members.get(random.nextInt(members.size()));
    var templates = new DesiredState.Templates(template, template + "s");
    switch (random.nextInt(7)) {
      case 0, 1 -> world.scale(random.nextInt(1, 6));
      case 2 -> world.use(world.desired.peerScheme(), templates);
      case 3 -> world.use(Scheme.HTTPS, templates);
      case 4 -> world.grow(world.desired.volumeBytes() + 10);
      case 5 -> world.ask(OperationType.MOVE_LEADER, member);
      default -> world.ask(OperationType.REPLACE_MEMBER, member);
    }
  }

  @Test
  void forecast_inOrdinaryWorlds_namesWhatHappensToEachMember() {
    Seeds.forEach(Effort.choose(10, 60), random -> OrdinaryWorld.run(random, ForecastTest::check));
  }

  /// The plugin does not know which steps Kubernetes has just rejected, or when old Pods end.
  private static Consumer<List<Step>> check(DesiredState desired, ObservedState observed) {
    Forecast forecast = Forecast.of(desired, observed);
    return made -> {
      if (forecast.end() != Forecast.End.UNKNOWN
          && observed.leftovers().earlier().ending().isEmpty()
          && observed.rejected().steps().isEmpty()
          && observed.members().stream().noneMatch(each -> awaitsScheduler(observed, each))) {
        List<Step> planned = forecast.entries().stream().map(Forecast.Entry::step).toList();
        assertThat(fates(observed, planned))
            .as("the plan %s, and then %s", texts(planned), texts(made))
            .isEqualTo(fates(observed, made));
        assertThat(forecast.end()).as(forecast.why()).isEqualTo(Forecast.End.DONE);
      }
    };
  }

  /// No plan knows whether such a member's volume can follow it, or a node is about to arrive.
  private static boolean awaitsScheduler(ObservedState observed, ObservedMember member) {
    NodeView node = observed.nodes().get(member.node());
    return member.has(PodState.Problem.UNSCHEDULABLE)
        || (member.record().phase().votes()
            && !member.answers()
            && (node == null || node.cordoned()));
  }

  /// Which of the observed members the steps remove, and which they give a new Pod.
  private static Map<String, String> fates(ObservedState observed, List<Step> steps) {
    var fates = new TreeMap<String, String>();
    for (Step step : steps) {
      if (step.reason().matches(".* because (it shares node|zone) .*")) {
        // The moves that spread members come last, and follow from the scheduler's choices.
        break;
      } else if (step instanceof Step.RemoveMember) {
        fates.put(step.member(), "removed");
      } else if (step instanceof Step.CreatePod) {
        fates.put(step.member(), "restarted");
      }
    }
    fates.keySet().retainAll(observed.members().stream().map(ObservedMember::name).toList());
    return fates;
  }

  @Test
  void forecast_ofAnEditDuringADrain_isWhatHappens() {
    var world = new ClusterSimulation(3, false);
    carryOut(world);
    int node = world.nodeOf("demo-3");
    world.drain(node);
    world.tick(Duration.ofSeconds(1));
    while (!world.observe().members().getLast().has(PodState.Problem.UNSCHEDULABLE)) {
      world.perform(Planner.next(world.desired, world.observe()).step());
      world.tick(Duration.ofSeconds(1));
    }
    world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
    requireForecastComesTrue(world);
    assertThat(world.members()).doesNotContain("demo-3");
  }

  @Test
  void forecast_ofANewPool_isWhatHappens() {
    var world = new ClusterSimulation(3, false);
    carryOut(world);
    new NodePool(world, false, _ -> {}).select("@new");
    requireForecastComesTrue(world);
    assertThat(world.members()).containsExactly("demo-4", "demo-5", "demo-6");
  }

  @Test
  void forecast_saysWhatACutOverWillChange() {
    var world = new ClusterSimulation(3, false);
    var source =
        new ObservedStandby.Source(
            new ObservedStandby.Preflight(List.of("a hook"), List.of(), List.of()),
            new Step.RedirectClients("front", List.of(), "etcd", ""),
            List.of(),
            false);
    var cutOver =
        new ObservedStandby.CutOver(
            new OperationRequest(
                "move",
                "u",
                OperationType.CUT_OVER,
                "",
                OperationRequest.Progress.NONE,
                null,
                "",
                0),
            new StoreOperationSpec.CutOver(StoreOperationSpec.Fence.ALARM, "10s", null, null, null),
            new ReadResult.Known<>(source));
    world.standby = new ObservedStandby(true, null, false, List.of(), List.of(cutOver), List.of());

    assertThat(Forecast.of(world.desired, world.observe()).why())
        .contains("cut-over move", "Service front", "StatefulSet etcd", "a hook");
  }

  @Test
  void forecast_withALostNode_isWhatHappens() {
    var world = new ClusterSimulation(3, false);
    carryOut(world);
    world.loseNodeOf("demo-2");
    world.tick(Duration.ofMinutes(1));
    world.scale(4);
    requireForecastComesTrue(world);
  }

  /// Without a quorum, a lost Pod returns with the settings that worked, and is restarted later.
  @Test
  void forecast_ofAnEditBesideLostPods_isWhatHappens() {
    var world = new ClusterSimulation(3, false);
    world.namesPodSettings = true;
    world.scale(3);
    carryOut(world);
    world.losePodOf("demo-2");
    world.losePodOf("demo-3");
    world.tick(Duration.ofSeconds(1));
    world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));

    Forecast forecast = Forecast.of(world.desired, world.observe());

    assertThat(texts(forecast.entries().stream().map(Forecast.Entry::step).toList()))
        .filteredOn(text -> text.startsWith(Action.DELETE_POD.name()))
        .anyMatch(text -> text.contains("demo-2"))
        .isSubsetOf(texts(carryOut(world)));
  }

  @Test
  void forecast_ofAScaleDownBesideALostPod_isWhatHappens() {
    var world = new ClusterSimulation(5, false);
    carryOut(world);
    world.losePodOf("demo-2");
    world.scale(3);

    check(world.desired, world.observe()).accept(carryOut(world));

    assertThat(world.members()).doesNotContain("demo-2");
  }

  @Test
  void forecast_ofSleepAndWaking_isWhatHappens() {
    var world = new ClusterSimulation(3, false);
    carryOut(world);
    world.scale(0);
    requireForecastComesTrue(world);
    world.scale(5);
    requireForecastComesTrue(world);
  }

  @Test
  void forecast_endsWhereVolumesOfAnEarlierClusterAreTakenUp() {
    var world = new ClusterSimulation(1, false);
    carryOut(world);
    world.startOver(false);
    world.tick(Duration.ofSeconds(1));
    assertThat(Forecast.of(world.desired, world.observe()).why()).contains("existingVolumes");
    world.decide(StorageSpec.ExistingVolumes.ADOPT);
    assertThat(Forecast.of(world.desired, world.observe()).end()).isEqualTo(Forecast.End.UNKNOWN);
  }

  private static void requireForecastComesTrue(ClusterSimulation world) {
    Forecast forecast = Forecast.of(world.desired, world.observe());
    assertThat(texts(forecast.entries().stream().map(Forecast.Entry::step).toList()))
        .containsExactlyElementsOf(texts(carryOut(world)));
    assertThat(forecast.end()).isEqualTo(Forecast.End.DONE);
  }

  private static List<String> texts(List<Step> steps) {
    return steps.stream()
        .filter(step -> step.action().hasEvent())
        .map(step -> step.action() + " " + step.member() + ": " + step.reason())
        .toList();
  }

  /// The steps that are made until the planner is done.
  static List<Step> carryOut(ClusterSimulation world) {
    var made = new ArrayList<Step>();
    for (int pass = 0; pass < MOST_PASSES; pass++) {
      Step step = Planner.next(world.desired, world.observe()).step();
      if (step instanceof Step.Done) {
        return made;
      }
      boolean performed = world.perform(step);
      if (performed) {
        made.add(step);
      }
      boolean waits = !performed || step instanceof Step.Wait;
      world.tick(Duration.ofMillis(waits ? 1_000 : 10));
    }
    throw new AssertionError("the planner is not done after " + made.getLast());
  }
}
