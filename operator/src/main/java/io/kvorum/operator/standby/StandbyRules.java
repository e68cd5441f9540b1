package io.kvorum.operator.standby;

import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.model.DataOrigin.ImportStage;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// The planner's rules for a standby, and what a standby forbids the other rules.
public final class StandbyRules {
  /// The most reimports within [#REIMPORT_TTL]. Each leaves the old volumes behind.
  private static final int MAX_REIMPORTS = 3;

  private static final Duration REIMPORT_TTL = Duration.ofHours(6);
  private static final Duration REIMPORT_RETRY = Duration.ofMinutes(1);

  /// How long a deletion waits for the fence to be lifted. It covers the start of a new agent.
  private static final Duration DELETION_LIMIT = Duration.ofMinutes(2);

  private StandbyRules() {}

  /// The steps that clients wait for. They go before all others, even in a paused cluster.
  public static Stream<Step> urgent(Situation s) {
    return Stream.concat(
        CutOverRules.urgent(s),
        s.standby().record().filter(Phases::mayBeFenced).stream()
            .flatMap(_ -> AgentPodRules.create(s)));
  }

  /// The other steps. None of them is a wait, so they hold up no repair.
  public static Stream<Step> next(Situation s) {
    return s.desired().paused()
        ? Stream.concat(rememberFence(s), CutOverRules.next(s))
        : Stream.of(
                rememberFence(s),
                rememberStage(s),
                AgentPodRules.next(s),
                CutOverRules.next(s),
                reimport(s))
            .flatMap(steps -> steps);
  }

  /// Whether this cluster is the fenced source of another. A minority may have missed the fence.
  public static boolean isFenced(Situation s) {
    return s.observed().alarms().stream().anyMatch(StoreAlarm::isFence)
        || (s.origin().fenced() && !s.hasQuorum());
  }

  private static Stream<Step> rememberFence(Situation s) {
    boolean fenced = isFenced(s);
    return fenced == s.origin().fenced() || !s.clusterRecord().bootstrapped()
        ? Stream.empty()
        : Stream.of(
            new Step.UpdateClusterState(
                s.clusterRecord().withOrigin(s.origin().withFence(fenced)),
                fenced ? "a cut-over has fenced this cluster" : "the fence is lifted"));
  }

  /// Records the import's stage, because a recovery needs it when the store cannot tell it.
  private static Stream<Step> rememberStage(Situation s) {
    ImportStage stage = s.importStage();
    return s.standby().seen() != null
            && s.origin().recovery() == null
            && stage != s.origin().importStage()
            && (stage != ImportStage.OPEN || s.standby().isExpected(s.origin()))
        ? Stream.of(
            new Step.UpdateClusterState(
                s.clusterRecord().withOrigin(s.origin().at(stage)),
                stage == ImportStage.STANDBY
                    ? "the cluster is a standby"
                    : "the cluster takes writes"))
        : Stream.empty();
  }

  /// Imports again if the source has compacted too much. Other problems are left to a person.
  private static Stream<Step> reimport(Situation s) {
    String id = s.clusterRecord().clusterId();
    List<ObservedStandby.Reimport> all = s.standby().reimports();
    if (id == null
        || !s.standby().imports()
        || !s.standby().cutOvers().isEmpty()
        || s.origin().recovery() != null
        || all.stream().anyMatch(each -> each.ended() == null)
        || s.standby()
            .record()
            .filter(record ->
                record.getPhase() == Phase.FOLLOWING
                    && record.getProblem() == Problem.SOURCE_COMPACTED)
            .isEmpty()) {
      return Stream.empty();
    }
    String prefix = s.naming().cluster() + "-reimport-";
    Optional<Instant> failed =
        all.stream()
            .filter(each -> each.name().equals(prefix + id))
            .findFirst()
            .map(ObservedStandby.Reimport::ended);
    if (failed.isPresent()) {
      return s.observed().now().isAfter(failed.get().plus(REIMPORT_RETRY))
          ? Stream.of(new Step.DeleteReimport(prefix + id, "the failed reimport is retried"))
          : Stream.empty();
    }
    return all.stream().filter(each -> each.name().startsWith(prefix)).count() < MAX_REIMPORTS
        ? Stream.of(
            new Step.CreateReimport(
                prefix + id,
                id,
                REIMPORT_TTL,
                "the source has compacted revisions that the standby lacks"))
        : Stream.empty();
  }

  /// Why another rule's step has to wait.
  public static Optional<String> delay(Situation s, Step step) {
    if (step instanceof Step.CreateJob && AgentPodRules.areStarting(s)) {
      return Optional.of("the agents start to watch the source before its snapshot is taken");
    }
    return needsQuorum(s) && disturbsHealthyMember(s, step)
        ? Optional.of("healthy members stay as they are while the source may be fenced")
        : Optional.empty();
  }

  /// Whether the source may be fenced, or soon will be. Lifting a fence needs the standby's quorum.
  private static boolean needsQuorum(Situation s) {
    return s.standby()
        .record()
        .map(CutOverRules::isUnderWay)
        .orElseGet(() ->
            s.importStage() == ImportStage.STANDBY
                && s.origin().recovery() == null
                && s.clusterRecord().bootstrapped()
                && s.hasQuorum()
                && !s.standby().agents().isEmpty());
  }

  /// Whether the step moves the leader or stops a healthy member, while no alarm calls for that. A
  /// hibernation repairs nothing by stopping a member, so it also spares one that seems down.
  private static boolean disturbsHealthyMember(Situation s, Step step) {
    boolean stops = step instanceof Step.DeletePod || step instanceof Step.RemoveMember;
    return s.observed().alarms().isEmpty()
        && (step instanceof Step.MoveLeader
            || (stops && s.hibernates())
            || (stops
                && s.listedMembers().stream()
                    .anyMatch(listed ->
                        listed.name().equals(step.member())
                            && listed.healthy()
                            && listed.member() != null
                            && !s.isCrashLooping(listed.member()))));
  }

  /// Whether clients are waiting, or are about to. A cut-over that is stuck is polled as usual.
  public static boolean isTimeCritical(Situation s) {
    return s.standby()
        .record()
        .filter(record ->
            s.standby().cutOvers().stream()
                .anyMatch(each ->
                    each.owns(record)
                        && (Set.of(Phase.PREPARED, Phase.FENCED, Phase.COPIED)
                                .contains(record.getPhase())
                            || CutOverRules.sinceFence(s, record)
                                    .compareTo(each.maxPause().plus(Phases.MARGIN))
                                < 0)))
        .isPresent();
  }

  /// Why a restore or recovery must not begin. Only a reimport makes a standby again, and each of
  /// them drops the record that names the fence.
  public static Optional<Finding> rejection(Situation s, OperationRequest request) {
    ObservedStandby standby = s.standby();
    if (s.importStage() != ImportStage.STANDBY) {
      return liftsFence(s, request).or(() -> releasesLeases(s, request));
    }
    if (standby
        .record()
        .map(CutOverRules::isUnderWay)
        .orElseGet(() -> standby.cutOvers().stream().anyMatch(each -> each.request().runs()))) {
      return Optional.of(
          new Finding(
              Reason.REQUEST_REJECTED,
              "a cut-over is under way; wait for it, or delete its StoreOperation"));
    }
    boolean recovers = request.type() == OperationType.RECOVER_QUORUM;
    return standby.isReimport(request.uid()) || (recovers && !standby.imports())
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Reason.REQUEST_REJECTED,
                "the cluster is a standby, and would take writes beside its source; use a Restore with reimport, or "
                    + (recovers
                        ? "shut the source down and remove spec.bootstrap.importFrom"
                        : "cut over first")));
  }

  /// Rejects a restore that would lift a cut-over's fence, which no backup has.
  public static Optional<Finding> liftsFence(Situation s, OperationRequest request) {
    if (!restoresBackup(s, request) || !isFenced(s)) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.REQUEST_REJECTED,
            "a cut-over has fenced this cluster, and a restore would lift the fence; shut its successor down, then run etcdctl alarm disarm, or restore into a new StoreCluster"));
  }

  /// Rejects a restore that would release the leases that the source may still renew. Without a
  /// quorum no CutOver can end DRAINING, but an edit can say that the source is gone.
  private static Optional<Finding> releasesLeases(Situation s, OperationRequest request) {
    boolean drains = s.importStage() == ImportStage.DRAINING && s.standby().imports();
    if (!drains || !restoresBackup(s, request)) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Reason.REQUEST_REJECTED,
            "the source may still renew leases, so a restore could give a lock a second holder; shut the source down and remove spec.bootstrap.importFrom"));
  }

  private static boolean restoresBackup(Situation s, OperationRequest request) {
    return request.type() == OperationType.RESTORE && !s.standby().isReimport(request.uid());
  }

  /// Whether a standby needs the finalizer: only during a cut-over, because it blocks a namespace
  /// that has lost its operator. A record that cannot be read changes nothing.
  public static boolean needsFinalizer(Situation s) {
    return s.importStage() == ImportStage.STANDBY
        && ((!s.standby().cutOvers().isEmpty() && s.desired().replicas() > 0)
            || s.standby()
                .record()
                .map(CutOverRules::isUnderWay)
                .orElse(s.observed().supports().hasFinalizer()));
  }

  /// The next step of a standby that was deleted at this time. It is empty if the source is not
  /// fenced, and [Step.Done] if the wait for that is given up.
  public static Optional<Step> beforeDeletion(Situation s, Instant deleted) {
    boolean mayBeFenced =
        s.standby()
            .record()
            .map(CutOverRules::isUnderWay)
            .orElseGet(() ->
                s.origin().importStage() == ImportStage.STANDBY && s.origin().recovery() == null);
    if (!mayBeFenced) {
      return Optional.empty();
    }
    if (s.observed().now().isAfter(deleted.plus(DELETION_LIMIT))
        || s.observed().members().stream()
            .allMatch(member -> member.pod() instanceof PodState.Absent)) {
      return Optional.of(
          new Step.Done(
              "the source may still reject writes: the standby was deleted before it could check that no fence is left; run etcdctl alarm list there, and etcdctl alarm disarm if it shows CORRUPT"));
    }
    return Stream.concat(
            CutOverRules.rollBack(s, "the StoreCluster was deleted"), AgentPodRules.create(s))
        .filter(step -> s.objection(step).isEmpty())
        .findFirst()
        .or(() -> Optional.of(new Step.Wait("the deletion waits until the source is not fenced")));
  }
}
