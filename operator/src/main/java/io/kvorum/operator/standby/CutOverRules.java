package io.kvorum.operator.standby;

import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.standby.CutOverRequest;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.standby.CoordinatorRules;
import io.kvorum.node.standby.CoordinatorRules.Next;
import io.kvorum.node.standby.CoordinatorRules.Seen;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.model.DataOrigin.ImportStage;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.ObservedStandby.CutOver;
import io.kvorum.operator.model.ObservedStandby.Source;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.OperationRequest.Progress;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the StoreOperations of the type CutOver. [CoordinatorRules] decides about the record. These
/// rules add the preflight check before it, and the redirection of the clients after it.
///
/// They remember nothing: the record names its operation, and the source's objects show what is
/// left to do. A record whose operation is gone is rolled back.
final class CutOverRules {
  private static final String UNREADABLE_SOURCE = "cannot read the source's objects: ";

  /// What one operation reports, and its step if it has one.
  private record Outcome(Progress progress, @Nullable Step step) {}

  private final Situation s;
  private final CutOver cutOver;

  private CutOverRules(Situation s, CutOver cutOver) {
    this.s = s;
    this.cutOver = cutOver;
  }

  static boolean isUnderWay(StandbyRecord record) {
    return record.getPhase() != Phase.FOLLOWING && !Phases.takesWrites(record);
  }

  /// The steps of the request that the record names.
  static Stream<Step> urgent(Situation s) {
    return s.standby().record().stream()
        .flatMap(record ->
            s.standby().cutOvers().stream()
                .filter(each -> each.owns(record))
                .findFirst()
                .map(each -> Stream.ofNullable(new CutOverRules(s, each).outcome().step()))
                .orElseGet(() -> rollBack(s, "its StoreOperation was deleted")));
  }

  /// An operation begins only when all statuses are saved. So its warnings precede the fence, and
  /// the end of the former request is not overwritten.
  static Stream<Step> next(Situation s) {
    var statuses = new ArrayList<Step>();
    var steps = new ArrayList<Step>();
    for (CutOver each : s.standby().cutOvers()) {
      Outcome outcome = new CutOverRules(s, each).outcome();
      if (!outcome.progress().equals(each.request().progress())) {
        statuses.add(new Step.UpdateOperationStatus(each.request(), outcome.progress()));
      } else if (outcome.step() != null) {
        steps.add(outcome.step());
      }
    }
    return statuses.isEmpty() ? steps.stream() : statuses.stream();
  }

  static Stream<Step> rollBack(Situation s, String why) {
    return Optional.ofNullable(s.standby().seen()).stream()
        .map(Seen::state)
        .filter(state -> !Phases.rollBack(state.getRecord(), why).equals(state.getRecord()))
        .map(state ->
            new Step.UpdateStandby(
                state,
                Phases.rollBack(state.getRecord(), why),
                "the cut-over is rolled back: " + why));
  }

  private Outcome outcome() {
    Seen seen = s.standby().seen();
    if (seen == null) {
      return withoutRecord();
    }
    StandbyRecord record = seen.state().getRecord();
    Next next = CoordinatorRules.next(seen, request(record));
    if (!cutOver.owns(record)) {
      return admit(seen.state(), next);
    }
    Optional<Step> cancel = interruption().flatMap(why -> rollBack(s, why.message()).findFirst());
    if (cancel.isPresent()) {
      return running(cancel.get());
    }
    return switch (next) {
      case Next.Wait(String message) -> waiting(message);
      case Next.Failed failed -> failed(failed, record);
      case Next.Succeeded _ -> withSource(source -> finish(seen.state(), source));
      case Next.Write(StandbyRecord wanted, String message) -> {
        var update = new Step.UpdateStandby(seen.state(), wanted, message);
        yield Phases.takesWrites(wanted)
            ? withSource(source -> open(update, source))
            : running(update);
      }
    };
  }

  private Outcome withoutRecord() {
    if (cutOver.request().runs()) {
      return waiting(
          "the standby's record cannot be read; a fence stays until the cluster has a quorum again");
    }
    if (s.importStage() == ImportStage.OPEN && s.origin().recovery() == null) {
      return failed(Reason.REQUEST_REJECTED, "the cluster takes writes already");
    }
    return interruption()
        .map(why -> failed(why.reason(), why.message()))
        .orElseGet(() -> queued("waiting until the standby has a leader"));
  }

  private CutOverRequest request(StandbyRecord record) {
    boolean sourceAnswers = !agents().isEmpty() && StandbyHealthRules.isFollowing(s, record);
    return CutOverRequest.newBuilder()
        .setId(cutOver.request().uid())
        .setWithoutFence(!cutOver.fences())
        .setWithoutProbe(needsNoAgent() && !sourceAnswers)
        .setMaxPauseMillis(cutOver.maxPause().toMillis())
        .setWitness(
            agents().stream().map(Agent::node).distinct().count() > 1
                ? CutOverRequest.Witness.OTHER_NODE
                : CutOverRequest.Witness.OTHER_PROCESS)
        .build();
  }

  private List<Agent> agents() {
    return AgentPodRules.usable(s).stream().filter(Agent::runs).toList();
  }

  private boolean needsNoAgent() {
    return !cutOver.fences() && cutOver.spec().accepts(CutOverRisk.SPLIT_BRAIN);
  }

  private Optional<Finding> interruption() {
    if (s.desired().paused()) {
      return Optional.of(new Finding(Reason.PAUSED, "spec.paused is true"));
    }
    if (s.desired().replicas() == 0) {
      return Optional.of(new Finding(Reason.HIBERNATED, "spec.replicas is 0"));
    }
    if (s.importStage() == ImportStage.STANDBY && !s.standby().imports() && !needsNoAgent()) {
      String why = "the cluster has no spec.bootstrap.importFrom, so no agent can reach the source";
      return Optional.of(new Finding(Reason.SOURCE_UNAVAILABLE, why));
    }
    return Optional.empty();
  }

  private Outcome admit(StandbyState state, Next next) {
    StandbyRecord record = state.getRecord();
    Optional<Finding> interruption = interruption();
    if (interruption.isPresent()) {
      return failed(interruption.get().reason(), interruption.get().message());
    }
    if (s.origin().recovery() != null
        || s.observed().requests().stream()
            .anyMatch(each -> each.type() == OperationType.RESTORE)) {
      return queued("waiting until the cluster is restored");
    }
    if (next instanceof Next.Write(StandbyRecord wanted, String message)) {
      return withSource(source ->
          rejected(source)
              .or(() -> uncounted(record, source))
              .or(this::awaitAgents)
              .or(this::awaitMembers)
              .orElseGet(
                  () -> begin(source, message, new Step.UpdateStandby(state, wanted, message))));
    }
    // An earlier cut-over may have left the Service and the StatefulSet as they were.
    if (next instanceof Next.Failed
        && Phases.takesWrites(record)
        && record.hasRequest()
        && (cutOver.spec().serviceRef() != null || cutOver.spec().statefulSetRef() != null)) {
      return withSource(source ->
          cutOver.request().runs()
              ? finish(state, source)
              : rejected(source)
                  .or(() -> uncounted(record, source))
                  .orElseGet(() -> begin(source, "redirecting the clients", null)));
    }
    return next instanceof Next.Failed failed ? failed(failed, record) : waiting(next.message());
  }

  /// A stopped StatefulSet ends DRAINING, but only its replicas show that it has all members.
  private Optional<Outcome> uncounted(StandbyRecord record, Source source) {
    Step.RedirectClients redirect = source.redirect();
    return record.getPhase() == Phase.DRAINING
            && !cutOver.request().runs()
            && cutOver.spec().statefulSetRef() != null
            && (redirect == null || redirect.statefulSet() == null)
        ? Optional.of(
            failed(
                Reason.REQUEST_REJECTED,
                "the StatefulSet is scaled to 0 already, and members outside it may still renew leases; leave out statefulSetRef, and use fence: None once all are shut down"))
        : Optional.empty();
  }

  private Optional<Outcome> rejected(Source source) {
    return rejection(source).map(why -> failed(Reason.REQUEST_REJECTED, why));
  }

  private Optional<String> rejection(Source source) {
    if (!s.observed().alarms().isEmpty() && (cutOver.fences() || source.redirect() != null)) {
      return Optional.of(
          "this cluster has an alarm, so the source's clients could not write here; see its status");
    }
    if (StandbyHealthRules.splitBrain(s).isPresent()
        && !cutOver.spec().accepts(CutOverRisk.SPLIT_BRAIN)) {
      return Optional.of(
          "the source may have writes that this cluster lacks; to give them up, add SplitBrain to cutOver.accept");
    }
    return Optional.of(source.preflight().rejections())
        .filter(all -> !all.isEmpty())
        .map(all -> "the preflight check has failed. " + String.join(" ", all));
  }

  private Optional<Outcome> awaitAgents() {
    if (needsNoAgent() || agents().size() >= (cutOver.fences() ? AgentPodRules.AGENTS : 1)) {
      return Optional.empty();
    }
    String need =
        cutOver.fences()
            ? "a fence needs two agents; "
            : "the source cannot be queried; if it is shut down, add SplitBrain to cutOver.accept; ";
    String why = need + AgentPodRules.obstacle(s).orElse("too few agents run");
    return Optional.of(
        isOverdue() || !s.standby().imports()
            ? failed(Reason.AGENT_UNAVAILABLE, why)
            : waiting("waiting for the agents to start; " + why));
  }

  /// With a voter down, one more loss would leave the source fenced. So would a deletion without
  /// the finalizer and the recorded stage. Nobody expects a fence in a later maintenance window.
  private Optional<Outcome> awaitMembers() {
    if (cutOver.fences() && hasOutdatedPod()) {
      return Optional.of(
          s.mayRollOut()
              ? waitOrFail("all members run with the current spec")
              : failed(
                  Reason.REQUEST_REJECTED,
                  "the members wait for a maintenance window to get the current spec; first run "
                      + s.naming().kubectl("kvorum rollout", s.naming().cluster())));
    }
    // The preflight check reads the bundle, which a kubelet may not have delivered yet.
    if (cutOver.fences() && TlsRotationRules.progress(s.observed().certificates()).isPresent()) {
      return Optional.of(waitOrFail("all members have the current certificates"));
    }
    boolean isSettled =
        s.observed().supports().hasFinalizer()
            && s.origin().importStage() == ImportStage.STANDBY
            && s.change().isEmpty()
            && s.healthyVoters() >= Math.max(s.size(), s.voters().size());
    return isSettled || !cutOver.fences()
        ? Optional.empty()
        : Optional.of(waitOrFail("all members are healthy, and none is being changed"));
  }

  private Outcome waitOrFail(String condition) {
    return isOverdue()
        ? failed(Reason.TIMED_OUT, "nothing was done; try again when " + condition)
        : waiting("waiting until " + condition);
  }

  private boolean isOverdue() {
    Instant started = cutOver.request().startedAt();
    return started != null && Obstacle.hasLasted(started, s.observed().now());
  }

  /// The preflight check reads TLS, limits and authentication from the spec.
  private boolean hasOutdatedPod() {
    return s.observed().members().stream()
        .anyMatch(each -> each.pod() instanceof PodState.Present pod && s.isOutdated(each, pod));
  }

  private Outcome begin(Source source, String message, @Nullable Step step) {
    var warnings = new ArrayList<>(source.preflight().warnings());
    if (hasOutdatedPod()) {
      warnings.add(
          "Members run with an earlier spec, whose TLS, limits and authentication are not checked; see the cluster's status.");
    }
    return new Outcome(
        new Progress(OperationRequest.Phase.RUNNING, Reason.RUNNING, message, "", "", warnings),
        step);
  }

  private Outcome open(Step.UpdateStandby update, Source source) {
    boolean isLate =
        cutOver.fences() && sinceFence(s, update.record()).compareTo(cutOver.maxPause()) > 0;
    return running(
        rejection(source)
            .or(() ->
                Optional.of(
                        "the source was fenced for more than %d ms"
                            .formatted(cutOver.maxPause().toMillis()))
                    .filter(_ -> isLate))
            .flatMap(why -> rollBack(s, why).findFirst())
            .orElseGet(() -> new Step.OpenStandby(update, source.redirect())));
  }

  private Outcome finish(StandbyState state, Source source) {
    StandbyRecord record = state.getRecord();
    Step redirect = source.redirect();
    if (redirect != null) {
      return s.objection(redirect)
          .map(why ->
              new Outcome(
                  progress(
                      OperationRequest.Phase.RUNNING,
                      Reason.REQUEST_REJECTED,
                      "the cluster takes writes, but the clients are not redirected: " + why),
                  redirect))
          .orElseGet(() -> running(redirect));
    }
    if (!source.pods().isEmpty()) {
      return waiting(
          "the cluster takes writes; waiting for the source's Pods to stop: %s; check their nodes if that lasts"
              .formatted(String.join(", ", source.pods())));
    }
    // The end of DRAINING would also end the report of a split brain.
    if (source.stopped()
        && record.getPhase() == Phase.DRAINING
        && record.getProblem() != Problem.SOURCE_UNFENCED) {
      return running(
          new Step.UpdateStandby(
              state, CoordinatorRules.sourceStopped(record), "the source has stopped"));
    }
    return new Outcome(
        progress(
            OperationRequest.Phase.SUCCEEDED,
            Reason.SUCCEEDED,
            "the cluster takes writes; " + record.getResult() + pause(record, source)),
        null);
  }

  private String pause(StandbyRecord record, Source source) {
    if (!cutOver.fences() || record.getFencedUnixMillis() == 0) {
      return "";
    }
    return source.stopped() && cutOver.spec().serviceRef() != null
        ? "; the clients' pause, from the fence until the source had stopped, was at most %d ms"
            .formatted(sinceFence(s, record).toMillis())
        : "; the pause of the source's clients began at %s, and lasts until they connect to this cluster"
            .formatted(Instant.ofEpochMilli(record.getFencedUnixMillis()));
  }

  static Duration sinceFence(Situation s, StandbyRecord record) {
    return Duration.between(Instant.ofEpochMilli(record.getFencedUnixMillis()), s.observed().now());
  }

  private Outcome withSource(Function<Source, Outcome> rule) {
    return switch (cutOver.source()) {
      case ReadResult.Known<Source>(Source source) -> rule.apply(source);
      case ReadResult.Unknown<Source>(String why) ->
          isOverdue() && !cutOver.request().runs()
              ? failed(Reason.TIMED_OUT, "nothing was done; " + UNREADABLE_SOURCE + why)
              : waiting(UNREADABLE_SOURCE + why);
    };
  }

  private Outcome running(Step step) {
    return new Outcome(
        progress(OperationRequest.Phase.RUNNING, Reason.RUNNING, step.reason()), step);
  }

  private Outcome waiting(String message) {
    return new Outcome(
        cutOver.request().runs()
            ? progress(OperationRequest.Phase.RUNNING, Reason.RUNNING, message)
            : progress(OperationRequest.Phase.WAITING, Reason.QUEUED, message),
        null);
  }

  /// Waits without starting the clock of [#isOverdue], because an import may take hours.
  private Outcome queued(String message) {
    return new Outcome(
        progress(cutOver.request().progress().phase(), Reason.QUEUED, message), null);
  }

  private Outcome failed(Next.Failed failed, StandbyRecord record) {
    Reason reason =
        switch (failed.failure()) {
          case NOT_A_STANDBY -> Reason.REQUEST_REJECTED;
          case SUPERSEDED -> Reason.SUPERSEDED;
          case NOT_FOLLOWING -> StandbyHealthRules.finding(record).reason();
          case ROLLED_BACK -> Reason.ROLLED_BACK;
          case SOURCE_NOT_LOST -> Reason.SOURCE_NOT_LOST;
        };
    return failed(reason, failed.message());
  }

  private Outcome failed(Reason reason, String message) {
    return new Outcome(progress(OperationRequest.Phase.FAILED, reason, message), null);
  }

  private Progress progress(OperationRequest.Phase phase, Reason reason, String message) {
    return cutOver.request().progress().to(phase, reason, message);
  }
}
