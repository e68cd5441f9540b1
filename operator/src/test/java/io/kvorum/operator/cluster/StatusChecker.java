package io.kvorum.operator.cluster;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.Demo;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Checks the status of a simulated cluster against its real state.
final class StatusChecker {
  /// By the fields of their spec. Building them takes long.
  private static final Map<List<Object>, ClusterSettings> SETTINGS = new ConcurrentHashMap<>();

  private static final Pattern WITHOUT_NAMESPACE =
      Pattern.compile("kubectl (?!uncordon|[^;]* -n default)");

  private final ClusterSimulation world;
  private final UnaryOperator<ObservedState> reported;
  private final StoreCluster cluster = new StoreCluster();
  private boolean noProblems;
  private boolean noHelp;
  private Instant successorLackedNode = Instant.MIN;

  StatusChecker(ClusterSimulation world, UnaryOperator<ObservedState> reported) {
    this.world = world;
    this.reported = reported;
  }

  /// Makes the status of a fresh observation. Problems may wait for the book-keeping before them.
  void verify(ObservedState observed, Step step) {
    world.checkRepairs(observed, step);
    report(
        observed,
        new Decision(
            step,
            observed.rejected().steps().isEmpty()
                ? List.of()
                : Planner.next(world.desired, observed).objections()));
    require(!is("Available") || world.hasQuorum(), "Available without a quorum");
    require(
        !is("Ready")
            || world.desired.replicas() == 0
            || (world.silentVoters() == 0
                && world.store.voters().size() >= world.desired.replicas()),
        "Ready while a member is missing");
    require(!is("Available") || !world.space.isFull(), "Available without space");
    require(!is("Available") || !world.store.isCorrupt(), "Available while CORRUPT");
    require(!noProblems || !(is("Degraded") || is("Stalled")), "trouble in planned work");
    require(
        !is("Ready")
            || world.desired.replicas() > 0
            || world.kubernetes.pods.values().stream().noneMatch(pod -> pod.running),
        "Ready as hibernated while a member runs");
    Instant time = cluster.getStatus().observedTime();
    require(
        time != null
            && Duration.between(time, observed.now()).abs().compareTo(StatusBuilder.HEARTBEAT) < 0,
        "the status does not show its age");
    verifyTolerance();
    verifyCause(observed);
    if (noHelp) {
      verifyPromises(step);
    }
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

  /// Makes the status of an observation that lacks objects. It must bring no false news.
  void verifyAbsence(ObservedState observed, Step step) {
    StoreClusterStatus before = saved();
    report(observed, new Decision(step, List.of()));
    require(
        before == null
            || !before.hasQuorum()
            || cluster.getStatus().hasQuorum()
            || !new Situation(world.desired, world.observe()).hasQuorum(),
        "an unconfirmed absence ends the quorum");
    require(
        world.copies() < Situation.quorum(world.store.voters().size())
            || !observed.members().isEmpty()
            || StatusBuilder.news(before, cluster.getStatus()).stream()
                .noneMatch(news -> news.reason() == Reason.DATA_LOST),
        "an unconfirmed absence is DataLost");
  }

  @Nullable StoreClusterStatus saved() {
    return cluster.getStatus();
  }

  private void verifyTolerance() {
    FakeKubernetes kubernetes = world.kubernetes;
    if (Objects.requireNonNullElse(cluster.getStatus().failuresTolerated(), 0) > 0) {
      for (int node = 0; node < kubernetes.nodes; node++) {
        int lost = node;
        require(
            world.survives(each ->
                each == lost
                    || (kubernetes.zones > 1
                        && kubernetes.zone(each).equals(kubernetes.zone(lost)))),
            "one may fail, but not that node or zone");
      }
    }
  }

  /// The reason for a member's problem is true, and the commands in its message would work.
  private void verifyCause(ObservedState observed) {
    Finding finding =
        ConditionList.ifTrue(cluster.getStatus().conditions(), ConditionType.DEGRADED).orElse(null);
    ObservedMember member =
        finding == null
            ? null
            : observed.members().stream()
                .filter(each ->
                    finding.message().startsWith(each.name() + " on ")
                        || finding.message().startsWith(each.name() + ":"))
                .findFirst()
                .orElse(null);
    if (finding == null || member == null) {
      return;
    }
    FakeKubernetes kubernetes = world.kubernetes;
    FakeKubernetes.Pod pod = kubernetes.pods.get(member.name());
    FakeKubernetes.Volume volume = kubernetes.volumes.get(member.name());
    boolean nodeLost =
        pod != null && kubernetes.node(pod, world.now) == PodState.NodeState.NOT_READY;
    require(
        switch (finding.reason()) {
          case NODE_CORDONED -> !kubernetes.cordoned.isEmpty() && (pod == null || !pod.running);
          case NODE_LOST ->
              !kubernetes.deadNodes.isEmpty()
                  || (volume != null && kubernetes.absent.contains(volume.node));
          case POD_MISSING -> pod == null;
          case DAMAGED -> volume != null && volume.damaged;
          case STARTING, RESTARTING, NOT_RESPONDING -> pod != null && !nodeLost;
          default -> true;
        },
        "a cause that is not true");
    require(
        !finding.message().contains("kubectl logs")
            || (pod != null
                && pod.mounted
                && !nodeLost
                && (pod.restarts > 0 || !finding.message().contains("--previous"))),
        "logs that do not exist");
    require(
        !WITHOUT_NAMESPACE.matcher(finding.message()).find(), "a command without the namespace");
  }

  /// A member that is down is replaced neither before the time in the status nor long after it. The
  /// time that its successor waits for the autoscaler does not count. Nor do the minutes that it
  /// may wait for a node of its own, because the operator cannot know that there is no autoscaler.
  private void verifyPromises(Step step) {
    ChangeRecord change = world.kubernetes.clusterRecord.change();
    boolean mayInsist =
        change != null
            && change.startedAt().plus(Move.NEW_NODE_LIMIT).isAfter(world.now.plus(world.skew));
    if (change != null
        && world.kubernetes.pods.values().stream()
            .filter(pod -> pod.node < 0 && pod.role == PodState.Role.SUSPENDED)
            .anyMatch(pod ->
                !world.kubernetes.onDemand.isEmpty()
                    || (mayInsist && !pod.avoided.equals(Spread.Avoided.NOTHING)))) {
      successorLackedNode = world.now.plus(world.skew);
    }
    require(!is("Stalled"), "a person is called although the operator copes");
    for (MemberStatus member : Objects.requireNonNull(cluster.getStatus().members())) {
      Instant now = world.now.plus(world.skew);
      Instant promised = member.replacementTime();
      require(
          promised == null
              || member.role() != MemberStatus.Role.VOTER
              || !(step instanceof Step.Wait)
              || Collections.max(List.of(promised, successorLackedNode))
                  .isAfter(now.minus(Duration.ofMinutes(2))),
          "a promise that was not kept");
      boolean givenUp =
          step instanceof Step.RemoveMember
              && step.member().equals(member.name())
              && member.role() == MemberStatus.Role.VOTER
              && !member.healthy()
              && world.store.voters().size() <= world.desired.replicas();
      require(
          !givenUp || (promised != null && !promised.isAfter(now)),
          "a replacement that was not announced");
    }
  }

  /// From now on nothing happens that needs a person.
  void expectNoHelp() {
    noHelp = true;
  }

  void requireReason(ConditionType type, Reason reason) {
    if (type == ConditionType.STALLED) {
      reportAfterWaiting();
    } else {
      reportNow();
    }
    require(
        ConditionList.hasReason(cluster.getStatus().conditions(), type, reason),
        "not " + reason.text());
  }

  void wipe() {
    cluster.setStatus(null);
  }

  /// From now on nothing fails.
  void expectNoProblems() {
    noProblems = true;
  }

  /// Whether the owner is told to look at the member.
  boolean callsFor(String member) {
    return Stall.of(world.desired, world.observe())
        .flatMap(Stall::member)
        .filter(stalled -> stalled.name().equals(member))
        .isPresent();
  }

  /// Whether the owner is asked if this member's volume holds the store that they want.
  boolean doubts(String member) {
    return Stall.of(world.desired, world.observe())
        .filter(stall -> stall.reason() == Reason.AMBIGUOUS_CLUSTER && stall.why().contains(member))
        .isPresent();
  }

  void requireHealthy() {
    reportNow();
    require(is("Ready") && !is("Degraded") && !is("Stalled"), "not healthy at rest");
  }

  void requireStalled() {
    reportAfterWaiting();
    require(is("Stalled"), "nobody is called to a dead end");
  }

  /// Makes the status as if the present obstacle had lasted for as long as any is waited for.
  void reportAfterWaiting() {
    reportNow();
    ConditionList.find(cluster.getStatus().conditions(), ConditionType.WAITING)
        .ifPresent(waiting ->
            waiting.setLastTransitionTime(
                Instant.parse(waiting.getLastTransitionTime()).minus(Obstacle.LIMIT).toString()));
    reportNow();
  }

  void reportNow() {
    ObservedState observed = world.observe();
    report(observed, Planner.next(world.desired, observed));
  }

  private static boolean fitsNoNode(ObservedMember member) {
    return stays(member)
        && member.pod() instanceof PodState.Present pod
        && pod.problem() == PodState.Problem.UNSCHEDULABLE;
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

  /// The real settings that the simulation's desired state stands for.
  static ClusterSettings settings(ClusterSimulation world) {
    return SETTINGS.computeIfAbsent(
        List.of(
            world.desired.replicas(),
            world.desired.runsEtcd() ? "Etcd" : "Kvorum",
            Math.min(world.desired.volumeBytes(), FakeKubernetes.VOLUME_BYTES),
            world.desired.existingVolumes().text(),
            world.desired.quota().bytes(),
            world.desired.failurePolicy().replaceAfter().toSeconds(),
            world.desired.peerScheme() == Scheme.HTTPS ? "Operator" : "None",
            world.desired.paused(),
            new TreeSet<>(world.desired.suspendedMembers()),
            world.desired.restore() == null
                ? ""
                : ", bootstrap: {restore: " + world.recoveries.restoreSpec + "}"),
        fields ->
            Demo.settings(
                "replicas: %d, engine: %s, storage: {size: %d, existingVolumes: %s}, config: {quotaBackendBytes: %d}, failurePolicy: {replaceAfter: %ds}, tls: {peer: {source: %s}}, paused: %s, suspendedMembers: %s%s"
                    .formatted(fields.toArray())));
  }

  private void report(ObservedState observed, Decision decision) {
    ClusterSettings settings = settings(world);
    // The world's templates are mere names.
    DesiredState.Templates named = world.desired.templates();
    DesiredState.Templates real = settings.desired().templates();
    ObservedState seen =
        BuggyPlanners.withPods(
            reported.apply(observed),
            pod -> {
              String template =
                  pod.template().equals(named.http())
                      ? real.http()
                      : pod.template().equals(named.https()) ? real.https() : pod.template();
              return BuggyPlanners.with(pod, template, pod.problem(), pod.exitCode());
            });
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
