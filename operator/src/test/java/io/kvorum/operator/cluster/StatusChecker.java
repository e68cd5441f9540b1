package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/// Checks the status of a simulated cluster against its real state.
final class StatusChecker {
  /// By the number of replicas.
  private static final List<ClusterSettings> SETTINGS =
      IntStream.rangeClosed(0, 5)
          .mapToObj(
              "{\"metadata\":{\"name\":\"demo\",\"namespace\":\"default\"},\"spec\":{\"replicas\":%d,\"storage\":{\"size\":\"100\"}}}"
                  ::formatted)
          .map(text ->
              ClusterSettings.of(
                  Serialization.unmarshal(text, StoreCluster.class), PodPolicy.DEFAULT))
          .toList();

  private final ClusterSimulation world;
  private final UnaryOperator<ObservedState> reported;
  private final StoreCluster cluster = new StoreCluster();
  private boolean noTrouble;

  StatusChecker(ClusterSimulation world, UnaryOperator<ObservedState> reported) {
    this.world = world;
    this.reported = reported;
  }

  /// Makes the status of a look that is fresh. Troubles may wait for the book-keeping before them.
  void judge(ObservedState observed, Step step) {
    report(observed, new Decision(step, List.of()));
    require(!is("Available") || world.hasQuorum(), "Available without a quorum");
    require(
        !is("Ready")
            || world.desired.replicas() == 0
            || (world.silentVoters() == 0
                && world.store.voters().size() >= world.desired.replicas()),
        "Ready while a member is missing");
    require(!noTrouble || !(is("Degraded") || is("Stalled")), "trouble in planned work");
    require(
        !is("Ready")
            || world.desired.replicas() > 0
            || world.kubernetes.pods.values().stream().noneMatch(pod -> pod.running),
        "Ready as hibernated while a member runs");
    boolean recovers = observed.clusterRecord().origin().recovery() != null;
    if (step instanceof Step.Wait && !recovers && world.desired.replicas() > 0 && !is("Degraded")) {
      require(
          observed.members().stream().noneMatch(StatusChecker::fitsNoNode),
          "all well while a member fits no node");
      require(
          observed.members().stream().noneMatch(StatusChecker::losesItsVolume),
          "all well while a claim is being deleted");
    }
  }

  void wipe() {
    cluster.setStatus(null);
  }

  /// From now on nothing fails.
  void expectNoTrouble() {
    noTrouble = true;
  }

  /// Whether the owner is told to look at the member.
  boolean callsFor(String member) {
    return Stall.of(world.desired, world.observe())
        .flatMap(Stall::member)
        .filter(stalled -> stalled.name().equals(member))
        .isPresent();
  }

  void requireHealthy() {
    reportNow();
    require(is("Ready") && !is("Degraded") && !is("Stalled"), "not healthy at rest");
  }

  void requireStalled() {
    reportNow();
    require(is("Stalled"), "nobody is called to a dead end");
  }

  private void reportNow() {
    ObservedState observed = world.observe();
    report(observed, Planner.next(world.desired, observed));
  }

  private static boolean fitsNoNode(ObservedMember member) {
    return stays(member)
        && member.pod() instanceof PodState.Present pod
        && pod.trouble() == PodState.Trouble.UNSCHEDULABLE;
  }

  private static boolean losesItsVolume(ObservedMember member) {
    return stays(member)
        && member.answers()
        && member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && volume.terminating();
  }

  private static boolean stays(ObservedMember member) {
    return member.record().phase() != MemberPhase.REMOVED
        && (member.seed() || member.record().memberId() != null);
  }

  private void report(ObservedState observed, Decision decision) {
    ClusterSettings settings = SETTINGS.get(world.desired.replicas());
    // The world's templates are mere names.
    String template = settings.desired().templates().https();
    ObservedState seen =
        BuggyPlanners.withPods(
            reported.apply(observed),
            pod -> BuggyPlanners.with(pod, template, pod.trouble(), pod.exitCode()));
    cluster.getMetadata().setGeneration((long) world.desired.replicas());
    cluster.setStatus(StatusBuilder.of(cluster, settings, seen, Map.of(), StepResult.of(decision)));
  }

  private boolean is(String type) {
    return Objects.requireNonNull(cluster.getStatus().conditions()).stream()
        .anyMatch(each -> each.getType().equals(type) && each.getStatus().equals("True"));
  }

  private void require(boolean truth, String lie) {
    if (!truth) {
      throw new AssertionError(lie + ": " + cluster.getStatus());
    }
  }
}
