package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.standby.CoordinatorRules.Seen;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.ObservedStandby.CutOver;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.standby.StandbyRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A source and a model of the agents around a [ClusterSimulation], under the real planner.
///
/// Invariants: at most one side takes writes; no agent and no healthy voter is stopped under a
/// fence; the standby opens within `maxPause`; the source is stopped only when that is safe, and
/// DRAINING ends only after it; an operation's result is true.
final class CutOverSimulation {
  private static final Duration MAX_PAUSE = Duration.ofSeconds(10);
  private static final DesiredState PAUSED = Demo.settings("paused: true").desired();

  final ClusterSimulation world = new ClusterSimulation(3, false);
  final List<Agent> agents = new ArrayList<>();
  final Map<String, CutOver> operations = new LinkedHashMap<>();
  final List<ObservedStandby.Reimport> reimports = new ArrayList<>();
  final List<Step> steps = new ArrayList<>();
  StandbyRecord record = StandbyRecord.getDefaultInstance();
  boolean imports = true;
  boolean paused;
  boolean awaitsAuth;
  boolean agentsFit = true;
  boolean recordIsReadable = true;
  boolean sourceIsReadable = true;
  boolean fenced;
  boolean sourceRuns = true;
  boolean hasMembersElsewhere;
  boolean redirected;
  boolean scaledDown;
  boolean gone;
  List<String> damage = List.of();
  @Nullable Instant deleted;

  /// Asked before and after each write. The operator crashes if it says so.
  BooleanSupplier crashes = () -> false;

  private boolean sourceTerminates;
  private long version;
  private int names;
  private Instant fencedAt = Instant.EPOCH;
  private @Nullable Seen seen;

  CutOverSimulation() {
    world.restoreFrom(FakeRecovery.IMPORT);
    runUntil(() -> world.store.voters().size() == 3 && steps.getLast() instanceof Step.Done);
  }

  String cutOver(StoreOperationSpec.Fence fence, boolean redirects, CutOverRisk... accepted) {
    String name = "cut" + ++names;
    ObjectRef source = redirects ? new ObjectRef("etcd") : null;
    var spec = new StoreOperationSpec.CutOver(fence, "10s", source, source, Set.of(accepted));
    operations.put(name, new CutOver(withoutStatus(name), spec, source(spec)));
    return name;
  }

  void wipeStatus(String name) {
    operations.computeIfPresent(
        name, (_, before) -> new CutOver(withoutStatus(name), before.spec(), before.source()));
  }

  private static OperationRequest withoutStatus(String name) {
    return new OperationRequest(
        name, name, OperationType.CUT_OVER, "", OperationRequest.Progress.NONE, null, "", 0);
  }

  String awaitEnd(String name) {
    runUntil(() -> progress(name).phase().isFinal());
    return progress(name).reason().text() + ": " + progress(name).message();
  }

  OperationRequest.Progress progress(String name) {
    CutOver found = operations.get(name);
    return (found == null
            ? Objects.requireNonNull(world.kubernetes.requests.get(name))
            : found.request())
        .progress();
  }

  void runUntil(BooleanSupplier done) {
    for (int round = 0; !done.getAsBoolean(); round++) {
      if (round == 2_000) {
        throw new AssertionError("no progress in " + record + " after " + steps.getLast());
      }
      round();
    }
  }

  void run(int seconds) {
    Instant end = world.now.plusSeconds(seconds);
    runUntil(() -> world.now.isAfter(end));
  }

  /// The agents act between the operator's observation and its write.
  void round() {
    Situation s = observe();
    Step step =
        deleted == null
            ? Planner.next(s.desired(), s.observed()).step()
            : StandbyRules.beforeDeletion(s, deleted)
                .orElseGet(() -> new Step.Done("it is deleted"));
    steps.add(step);
    boolean rests = step instanceof Step.Wait || step instanceof Step.Done;
    gone |= deleted != null && step instanceof Step.Done;
    tick(Duration.ofMillis(rests ? 1_000 : 70));
    if (survives() && !gone) {
      perform(step);
      var _ = survives();
    }
    assertThat(
            Phases.takesWrites(record)
                && sourceRuns
                && !fenced
                && record.getProblem() != Problem.SOURCE_UNFENCED)
        .as("both sides take writes")
        .isFalse();
  }

  private boolean survives() {
    if (!crashes.getAsBoolean()) {
      return true;
    }
    seen = null;
    return false;
  }

  Situation observe() {
    boolean reads =
        recordIsReadable && world.hasQuorum() && world.kubernetes.clusterRecord.clusterId() != null;
    if (reads) {
      seen =
          Seen.of(
              seen,
              StandbyState.newBuilder().setVersion(version).setRecord(record).build(),
              world.now.toEpochMilli());
    }
    world.standby =
        new ObservedStandby(
            imports,
            reads ? seen : null,
            awaitsAuth,
            List.copyOf(agents),
            operations.values().stream()
                .filter(each -> !each.request().progress().phase().isFinal())
                .map(each -> new CutOver(each.request(), each.spec(), source(each.spec())))
                .toList(),
            List.copyOf(reimports));
    return new Situation(paused ? PAUSED : world.desired, world.observe());
  }

  private ReadResult<ObservedStandby.Source> source(StoreOperationSpec.CutOver spec) {
    if (!sourceIsReadable) {
      return new ReadResult.Unknown<>("forbidden");
    }
    boolean redirects = spec.statefulSetRef() != null;
    boolean setRuns = sourceRuns && !(hasMembersElsewhere && scaledDown);
    List<String> pods = redirects && setRuns ? List.of("etcd-0") : List.of();
    List<String> found = redirects ? damage : List.of();
    return new ReadResult.Known<>(
        new ObservedStandby.Source(
            new ObservedStandby.Preflight(found, found, List.of("a warning")),
            redirects && !(redirected && scaledDown)
                ? new Step.RedirectClients("etcd", pods, scaledDown ? null : "etcd", "clients move")
                : null,
            pods,
            redirects && scaledDown && !setRuns));
  }

  void loseAgent(int index) {
    agents.set(index, in(agents.get(index), Agent.State.NODE_LOST));
  }

  private Agent in(Agent agent, Agent.State state) {
    return new Agent(
        agent.name(),
        agent.node(),
        state,
        state == Agent.State.RUNNING ? world.now : agent.since(),
        agent.members(),
        false,
        null);
  }

  void tick(Duration time) {
    long second = world.now.getEpochSecond();
    world.tick(time);
    if (second == world.now.getEpochSecond() || gone) {
      return;
    }
    sourceRuns &= hasMembersElsewhere || !(sourceTerminates && scaledDown);
    agents.replaceAll(each ->
        agentsFit && each.state() == Agent.State.STARTING ? in(each, Agent.State.RUNNING) : each);
    long working =
        agents.stream()
            .filter(each -> each.runs() && each.members().stream().anyMatch(world::runs))
            .count();
    if (working > 0 && world.hasQuorum() && record.getPhase() != Phase.OPEN) {
      write(followed(working > 1));
    }
  }

  private StandbyRecord followed(boolean hasWitness) {
    StandbyRecord.Builder next = record.toBuilder();
    if (sourceRuns) {
      next.setCompleteUnixMillis(world.now.toEpochMilli());
    } else if (record.getProblem() == Problem.NONE) {
      next.setProblem(Problem.SOURCE_UNAVAILABLE);
    }
    boolean isLate = world.now.isAfter(fencedAt.plus(MAX_PAUSE).plusSeconds(5));
    return switch (record.getPhase()) {
      case PREPARING -> next.setPhase(Phase.PREPARED).build();
      case PREPARED -> {
        fenced = hasWitness;
        fencedAt = world.now;
        yield (hasWitness ? next.setPhase(Phase.FENCED).setFence(version) : next).build();
      }
      case FENCED ->
          isLate
              ? Phases.rollBack(record, "too late")
              : next.setPhase(Phase.COPIED).setFencedUnixMillis(fencedAt.toEpochMilli()).build();
      case COPIED -> isLate ? Phases.rollBack(record, "too late") : record;
      case UNFENCING -> {
        fenced = false;
        yield next.setPhase(Phase.FOLLOWING).build();
      }
      case PROBING -> {
        fenced &= !sourceRuns;
        yield sourceRuns
            ? Phases.rollBack(record, "the source answers")
            : next.setPhase(Phase.SOURCE_LOST).build();
      }
      case FOLLOWING -> {
        fenced = false;
        yield next.build();
      }
      case SOURCE_LOST, DRAINING, OPEN, UNRECOGNIZED -> next.build();
    };
  }

  private void write(StandbyRecord next) {
    assertThat(Phases.allows(record, next)).as("%s to %s", record, next).isTrue();
    record = next;
    version++;
  }

  private void perform(Step step) {
    switch (step) {
      case Step.CreateAgent create -> {
        names++;
        agents.add(
            new Agent(
                "agent" + names,
                "node" + names,
                Agent.State.STARTING,
                world.now,
                create.members(),
                false,
                agentsFit ? null : "no node fits"));
      }
      case Step.DeleteAgent delete -> {
        assertThat(fenced && !Phases.takesWrites(record)).as("the fence at %s", step).isFalse();
        agents.removeIf(each -> each.name().equals(delete.pod()));
      }
      case Step.UpdateStandby update -> {
        var _ = update(update);
      }
      case Step.OpenStandby open -> {
        if (update(open.update()) && open.redirect() != null && survives()) {
          redirect();
        }
      }
      case Step.RedirectClients _ -> redirect();
      case Step.CreateReimport create ->
          reimports.add(
              new ObservedStandby.Reimport(
                  create.name(), world.askForRestore(create.clusterId()), null));
      case Step.UpdateOperationStatus save when save.request().type() == OperationType.CUT_OVER ->
          save(save);
      default -> {
        if (fenced
            && !Phases.takesWrites(record)
            && (step instanceof Step.DeletePod || step instanceof Step.RemoveMember)) {
          assertThat(world.runs(step.member())).as("under the fence: %s", step).isFalse();
        }
        if (step instanceof Step.CreateJob && imports && agentsFit) {
          assertThat(agents)
              .as("the agents at the snapshot")
              .anyMatch(each -> each.runs() && each.members().contains(step.member()));
        }
        var _ = world.perform(step);
      }
    }
  }

  private boolean update(Step.UpdateStandby update) {
    if (!world.hasQuorum() || !update.before().getRecord().equals(record)) {
      return false;
    }
    switch (update.record().getPhase()) {
      case PREPARING ->
          assertThat(progress(update.record().getRequest().getId()).warnings()).isNotEmpty();
      case DRAINING ->
          assertThat(world.now)
              .as("the opening")
              .isBefore(fencedAt.plus(MAX_PAUSE).plusMillis(100));
      case OPEN -> assertThat(sourceRuns).as("the source at %s", update).isFalse();
      default -> {}
    }
    write(update.record());
    return true;
  }

  private void redirect() {
    assertThat(Phases.takesWrites(record)).isTrue();
    assertThat(damage).isEmpty();
    redirected = true;
    if (survives()) {
      sourceTerminates = true;
      scaledDown |= survives();
    }
  }

  private void save(Step.UpdateOperationStatus save) {
    CutOver before = Objects.requireNonNull(operations.get(save.request().name()));
    OperationRequest.Phase phase = save.progress().phase();
    assertThat(phase).isGreaterThanOrEqualTo(before.request().progress().phase());
    if (phase == OperationRequest.Phase.SUCCEEDED) {
      assertThat(Phases.takesWrites(record)).isTrue();
      assertThat(before.spec().serviceRef() == null || (redirected && !sourceRuns))
          .as("clients have moved")
          .isTrue();
    } else if (phase == OperationRequest.Phase.FAILED && before.owns(record)) {
      boolean liftsEarlierFence =
          !before.fences()
              && record.getPhase() == Phase.UNFENCING
              && record.getAbandonedFencesList().contains(record.getFence());
      assertThat(record.getPhase() == Phase.FOLLOWING || liftsEarlierFence)
          .as("a failed request is rolled back: %s", record)
          .isTrue();
    }
    operations.put(
        save.request().name(),
        new CutOver(
            before.request().at(save.progress(), world.now), before.spec(), before.source()));
  }
}
