package io.kvorum.operator.recovery;

import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.members.RecordRules;
import io.kvorum.operator.members.ReplacementRules;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryRecord.Stage;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.standby.StandbyRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Recovers from a lost quorum, or restores in place: a backup or the survivor's data becomes the
/// first member of a new cluster.
///
/// While these rules wait, the members that are meant to run are repaired. They stop every old Pod,
/// so that the old cluster cannot serve beside the new one. They never write or delete an old
/// volume. A restore in place stops them only once its Job has shown that the new member has room.
///
/// The new member is fenced until it has started: it has no StoreMember, and its Pod and volume
/// lack the cluster's label. No Service selects it, and no other rule or later cluster adopts it.
/// So up to then a recovery is undone by deleting it, and the usual repairs bring the old Pods
/// back.
public final class RecoveryRules {

  /// How long a recovery that is blocked keeps the old members stopped. Kubernetes takes six
  /// minutes to detach a volume from a lost node.
  private static final Duration BLOCKED_LIMIT = Duration.ofMinutes(10);

  /// How long a restore that is blocked keeps a member from being replaced.
  private static final Duration YIELD_LIMIT = Duration.ofMinutes(1);

  /// How long the room that a Job has left counts as free. It is also how long a restore keeps the
  /// old members stopped if another Pod has taken that room after all.
  private static final Duration ROOM_LIMIT = Duration.ofMinutes(1);

  private RecoveryRules() {}

  public static Optional<Step> next(Situation s) {
    RecoveryRecord recovery = s.origin().recovery();
    if (recovery != null) {
      Step step = proceed(s, recovery);
      return reasonToYield(s, recovery, step)
          .map(why -> fail(s, recovery, why.reason(), why.message()))
          .or(() -> Optional.of(step));
    }
    // A stale cache may still show old members, which no other rule must start or clean up.
    return Optional.ofNullable(s.origin().lastRecovery())
        .flatMap(last -> retirements(s, last).findFirst())
        .or(() -> RecoveryRequests.current(s).filter(OperationRequest::runs).map(r -> begin(s, r)));
  }

  /// Whether a repair may run this member, although these rules have a step. A recovery whose
  /// StoreOperation has ended can only be undone, even if that cannot be recorded.
  public static boolean mayRun(Situation s, String member) {
    RecoveryRecord recovery = s.origin().recovery();
    RecoveryRecord last = s.origin().committedRecovery();
    return (recovery == null
            || recovery.copiesInPlace()
            || (!isRequested(s, recovery) && !(s.job() instanceof RestoreJobState.Active))
            || recovery.stage().compareTo(Stage.UNDOING) >= 0)
        && (last == null
            || s.naming().serial(member).orElse(0) >= s.naming().serial(last.member()).orElse(0));
  }

  private static boolean isRequested(Situation s, RecoveryRecord recovery) {
    return LateRestoreRules.isLate(recovery)
        ? LateRestoreRules.isRequested(s, recovery)
        : RecoveryRequests.current(s).isPresent();
  }

  /// Why the recovery fails. If its record cannot be written, only the StoreOperation can say so.
  static Optional<Finding> failure(Situation s, RecoveryRecord recovery) {
    if (recovery.stage().compareTo(Stage.UNDOING) >= 0) {
      return Optional.ofNullable(recovery.failure());
    }
    return next(s)
        .filter(Step.UpdateClusterState.class::isInstance)
        .filter(_ -> recovery.inPlace() || !s.operationIsYoungerThan(BLOCKED_LIMIT))
        .flatMap(s::objection)
        .map(why -> new Finding(Reason.REQUEST_REJECTED, why));
  }

  /// Deletes a Job that has lost its record and its volume. It would fill the next volume of that
  /// name.
  public static Optional<Step> deleteStrayJob(Situation s) {
    return s.observed().recovery().strayJobs().stream()
        .<Step>map(member -> new Step.DeleteJob(member, "its record and its volume were lost"))
        .filter(step -> s.objection(step).isEmpty())
        .findFirst();
  }

  /// Undoes a restore whose record was lost while the old members serve. Its operation begins
  /// again.
  public static Optional<Step> undoUnrecorded(Situation s) {
    return s.observed().recovery().unexplainedVolumes().stream()
        .filter(
            name -> !s.clusterRecord().bootstrapped() && RecoveryRequests.isBesideQuorum(s, name))
        .findFirst()
        .map(name ->
            new Step.UpdateClusterState(
                s.formed(s.observed().clusterId())
                    .withLastSerial(s.naming().serial(name).orElseThrow())
                    .recovering(
                        new RecoveryRecord(
                            "",
                            "",
                            "",
                            name,
                            "",
                            RecoveryRequests.shortfall(s),
                            Stage.UNDOING,
                            null,
                            0,
                            null,
                            true)),
                "the record of the restore to %s was lost, so it is undone".formatted(name)));
  }

  /// Why a recovery that cannot take this step gives way to the old members. They cannot be
  /// replaced beside it, because their successors would count as members of the new cluster.
  private static Optional<Finding> reasonToYield(Situation s, RecoveryRecord recovery, Step step) {
    if (recovery.stage().compareTo(Stage.UNDOING) >= 0
        || step instanceof Step.UpdateClusterState
        || s.job() instanceof RestoreJobState.Unknown) {
      return Optional.empty();
    }
    ObservedMember candidate = Objects.requireNonNull(s.observed().recovery().candidate());
    Optional<String> rejection =
        s.objection(step)
            .or(() ->
                Optional.ofNullable(s.observed().rejected().pod())
                    .map(Finding::message)
                    .filter(_ ->
                        recovery.data() != null && candidate.pod() instanceof PodState.Absent));
    if (recovery.inPlace() && rejection.isPresent() && !awaitsAcceptance(s, recovery, step)) {
      return rejection.map(why -> new Finding(Reason.REQUEST_REJECTED, why));
    }
    Optional<String> obstacle = rejection.or(() -> RecoveryRequests.obstacle(s, recovery));
    boolean isOverdue;
    if (obstacle.isEmpty() && s.job() instanceof RestoreJobState.Active) {
      isOverdue = !s.operationIsYoungerThan(BLOCKED_LIMIT) && delaysReplacement(s);
    } else if (recovery.copiesInPlace()) {
      isOverdue = !s.operationIsYoungerThan(YIELD_LIMIT) && needsMember(s);
    } else if (recovery.inPlace() && candidate.has(PodState.Problem.UNSCHEDULABLE)) {
      isOverdue = s.observed().now().isAfter(candidate.createdAt().plus(ROOM_LIMIT));
    } else {
      isOverdue =
          !s.operationIsYoungerThan(BLOCKED_LIMIT)
              && s.observed().now().isAfter(candidate.createdAt().plus(BLOCKED_LIMIT));
    }
    // A stop ends by itself, because a Pod that lingers is fenced.
    boolean waits = step instanceof Step.Wait && recovery.stage() != Stage.STOPPING;
    return obstacle
        .or(() -> Optional.of(step.reason()).filter(_ -> waits))
        .filter(_ -> isOverdue)
        .map(why ->
            new Finding(
                Reason.RECOVERY_BLOCKED,
                why
                    + "; the operation is given up so that the old members can be repaired; fix the cause and try again"));
  }

  /// Whether the rejection of this step is waited out. That costs nothing while the old members
  /// serve.
  private static boolean awaitsAcceptance(Situation s, RecoveryRecord recovery, Step step) {
    ObservedState.Rejection rejection = s.observed().rejected().steps().get(step.identity());
    return recovery.copiesInPlace()
        && rejection != null
        && !rejection.isPermanent()
        && !Obstacle.hasLasted(rejection.since(), rejection.last());
  }

  private static boolean needsMember(Situation s) {
    return s.hasQuorum()
        && (s.voters().size() < s.size()
            || s.ownVoters().stream().anyMatch(voter -> ReplacementRules.due(s, voter)));
  }

  /// Whether a replacement waits for the restore. One that was stuck before does not stop a Job
  /// that runs, or a cluster without room for a successor could never be restored.
  private static boolean delaysReplacement(Situation s) {
    Instant start = s.change().map(ChangeRecord::startedAt).orElse(Instant.EPOCH);
    ClusterRecord.Replacement latest = s.clusterRecord().lastReplacement();
    boolean lacksSuccessor =
        s.hasQuorum()
            && s.voters().size() < s.size()
            && latest != null
            && latest.at().plus(BLOCKED_LIMIT).isAfter(start);
    return lacksSuccessor
        || s.ownVoters().stream()
            .filter(voter -> ReplacementRules.due(s, voter))
            .flatMap(voter -> Stream.ofNullable(voter.member()))
            .flatMap(member ->
                Optional.ofNullable(member.record().outage())
                    .map(outage -> s.remediation(member).replacementTime().orElse(outage.since()))
                    .stream())
            .anyMatch(due -> due.plus(YIELD_LIMIT).isAfter(start));
  }

  private static Step begin(Situation s, OperationRequest request) {
    boolean inPlace = request.type() == OperationType.RESTORE;
    String reason =
        "StoreOperation %s %s"
            .formatted(
                request.name(),
                inPlace ? "requested it" : "names %s as survivor".formatted(request.member()));
    String survivor = inPlace ? leader(s) : request.member();
    return begin(s, request.uid(), inPlace, survivor, request.confirmedClusterId(), reason);
  }

  /// Begins a restore in place that no StoreOperation has requested.
  static Step.UpdateClusterState beginInPlace(Situation s, String requestUid, String reason) {
    String clusterId = Objects.requireNonNull(s.clusterRecord().clusterId());
    return begin(s, requestUid, true, leader(s), clusterId, reason);
  }

  private static Step.UpdateClusterState begin(
      Situation s,
      String requestUid,
      boolean inPlace,
      String survivor,
      String clusterId,
      String reason) {
    int serial = s.nextSerial();
    String name = s.naming().member(serial);
    Change change = inPlace ? new Change.Restore(name) : new Change.Recover(name);
    var recovery =
        new RecoveryRecord(
            requestUid,
            survivor,
            clusterId,
            name,
            s.naming().peerUrl(name, s.desired().peerScheme()),
            RecoveryRequests.shortfall(s),
            inPlace ? Stage.COPYING : Stage.STOPPING,
            null,
            s.observed().recovery().highestRevision(),
            null,
            inPlace);
    return new Step.UpdateClusterState(
        s.clusterRecord()
            .withLastSerial(serial)
            .begin(change, s.observed().now(), reason)
            .recovering(recovery),
        change.type().text() + " begins with the new member " + name + ": " + reason);
  }

  private static String leader(Situation s) {
    return s.leader().map(ListedMember::name).orElse("");
  }

  private static Step proceed(Situation s, RecoveryRecord recovery) {
    ObservedMember candidate = Objects.requireNonNull(s.observed().recovery().candidate());
    // The new cluster gets StoreMembers only after the switch. So this record is an old copy that
    // somebody has put back, and undoing the recovery would delete a live volume.
    if (recovery.stage() != Stage.SWITCHING
        && s.observed().members().stream()
            .anyMatch(member -> member.serial() >= candidate.serial())) {
      return new Step.UpdateClusterState(
          s.formed(null).recovering(null).finished(), "the recorded recovery ended long ago");
    }
    return switch (recovery.stage()) {
      case STOPPING -> reasonToUndo(s, recovery).orElseGet(() -> stop(s, recovery));
      case COPYING -> reasonToUndo(s, recovery).orElseGet(() -> copy(s, recovery, candidate));
      case STARTING -> reasonToUndo(s, recovery).orElseGet(() -> start(s, recovery, candidate));
      case UNDOING -> unlessRejected(s, undo(s, candidate));
      case SWITCHING, DONE, ACKNOWLEDGED ->
          retirements(s, recovery).findFirst().orElseGet(() -> enlist(s, recovery, candidate));
    };
  }

  private static Optional<Step> reasonToUndo(Situation s, RecoveryRecord recovery) {
    boolean isLate = LateRestoreRules.isLate(recovery);
    if (!isRequested(s, recovery)) {
      String why = isLate ? "it is no longer wanted" : "its StoreOperation has ended";
      return Optional.of(fail(s, recovery, Reason.CANCELLED, why));
    }
    var needless =
        recovery.inPlace()
            ? Optional.<Finding>empty()
            : RecoveryRequests.quorum(s).or(() -> RecoveryRequests.returnedNodes(s, recovery));
    return needless
        .or(() -> RecoveryRequests.endangeredVolume(s))
        .or(() -> RecoveryRequests.current(s).flatMap(each -> StandbyRules.liftsFence(s, each)))
        .or(() ->
            recovery.stage() == Stage.STARTING || recovery.inPlace()
                ? Optional.empty()
                : RecoveryRequests.unusable(s, recovery.survivor()))
        .map(why -> fail(s, recovery, why.reason(), why.message()))
        .or(() ->
            recovery.stage() == Stage.STOPPING || recovery.copiesInPlace()
                ? Optional.empty()
                : oldPods(s)
                    .findFirst()
                    .map(pod ->
                        fail(
                            s,
                            recovery,
                            Reason.RECOVERY_BLOCKED,
                            pod + " has a Pod again; stop whatever creates it, and try again")))
        .or(() -> isLate ? LateRestoreRules.check(s, recovery) : Optional.empty());
  }

  private static Stream<String> oldPods(Situation s) {
    return Stream.concat(
        s.observed().members().stream()
            .filter(member -> member.pod() instanceof PodState.Present)
            .map(ObservedMember::name),
        s.observed().leftovers().pods().stream().map(ObservedState.Stray::name));
  }

  /// Stops the members that respond last. Until then a quorum that comes back is still noticed.
  private static Step stop(Situation s, RecoveryRecord recovery) {
    if (recovery.inPlace() && s.job() instanceof RestoreJobState.Present) {
      return s.deleteJob(recovery.member(), "its result is recorded");
    }
    // The leader has every acknowledged write, and keeps the lead if it is the last to stop.
    if (recovery.inPlace() && !leader(s).isEmpty() && !leader(s).equals(recovery.survivor())) {
      return save(s, recovery.withSurvivor(leader(s)), leader(s) + " is the last leader");
    }
    boolean othersRun =
        s.observed().members().stream()
            .anyMatch(member ->
                !member.name().equals(recovery.survivor())
                    && member.pod() instanceof PodState.Present);
    Stream<Step> strays = s.observed().leftovers().pods().stream().map(RecoveryRules::stop);
    Stream<Step> members =
        s.observed().members().stream()
            .filter(member ->
                !(recovery.inPlace() && othersRun && member.name().equals(recovery.survivor())))
            .sorted(Comparator.comparing(ObservedMember::answers))
            .flatMap(member ->
                member.pod() instanceof PodState.Present pod
                    ? Stream.of(stop(recovery, member, pod))
                    : Stream.empty());
    List<Step> steps = Stream.concat(strays, members).toList();
    return steps.stream()
        .filter(step -> !(step instanceof Step.Wait))
        .findFirst()
        .or(() -> steps.stream().findFirst())
        .orElseGet(() ->
            save(
                s,
                recovery.at(recovery.inPlace() ? Stage.STARTING : Stage.COPYING),
                "the old members are stopped"));
  }

  private static Step stop(ObservedState.Stray pod) {
    return pod.terminating()
        ? new Step.FencePod(pod.name(), pod.uid(), true, "the Pod belongs to no member")
        : new Step.DeletePod(pod.name(), pod.uid(), false, "the Pod belongs to no member");
  }

  /// Stops an old member. A Pod that never ends, as on a lost node, is fenced instead. The
  /// survivor's is waited for, because its volume must be at rest.
  private static Step stop(RecoveryRecord recovery, ObservedMember member, PodState.Present pod) {
    if (!pod.terminating()) {
      return new Step.DeletePod(
          member.name(), pod.uid(), false, "the old members must stop; its volume is kept");
    }
    return lingers(pod) && (recovery.inPlace() || !member.name().equals(recovery.survivor()))
        ? new Step.FencePod(
            member.name(), pod.uid(), true, "its Pod does not end, so it leaves the Services")
        : new Step.Wait(member.name() + " is terminating");
  }

  static boolean lingers(PodState.Present pod) {
    return pod.node() == PodState.NodeState.NOT_READY
        || pod.node() == PodState.NodeState.GONE
        || pod.problem() == PodState.Problem.STUCK;
  }

  private static Step copy(Situation s, RecoveryRecord recovery, ObservedMember candidate) {
    boolean begins =
        s.job() instanceof RestoreJobState.Absent
            && candidate.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Absent _);
    if (begins) {
      return new Step.CreateFencedVolume(s.createVolume(candidate));
    }
    return withoutVolume(s, recovery, candidate).orElseGet(() -> runJob(s, recovery));
  }

  private static Step runJob(Situation s, RecoveryRecord recovery) {
    String job = "Job " + Naming.restoreJob(recovery.member());
    return switch (s.job()) {
      case RestoreJobState.Absent() ->
          new Step.CreateJob(
              recovery.member(),
              recovery.peerUrl(),
              recovery.survivor(),
              RecoveryRequests.current(s).map(OperationRequest::name).orElse(""),
              !recovery.inPlace() && StandbyRules.isFenced(s),
              recovery.inPlace() ? nodesOfOldMembers(s) : List.of(),
              "copying " + what(recovery) + " to its volume");
      case RestoreJobState.Unknown(String why) -> new Step.Wait(why);
      case RestoreJobState.Unsettled(String why) -> new Step.Wait(why);
      case RestoreJobState.Active(_, _, _, RestoreJobState.Fallback fallback)
          when fallback != null ->
          RestoreRules.fallBack(s, recovery.member(), fallback);
      case RestoreJobState.Active active ->
          new Step.Wait(job + " is copying " + what(recovery) + active.progress());
      case RestoreJobState.Succeeded done when recovery.inPlace() && !isFree(s, done.room()) ->
          s.deleteJob(
              recovery.member(), "it runs again, to show that the new member still has room");
      case RestoreJobState.Succeeded(var _, RestoredData data, var _) ->
          save(
              s,
              recovery.copied(
                  data.succeeding(
                      Stream.concat(
                          Stream.of(
                              recovery.formerClusterId()
                                  + (s.standby().isReimport(recovery.requestUid())
                                      ? "/reimported"
                                      : "")),
                          s.origin().latestData().stream().flatMap(RestoredData::lineage))),
                  s.observed().recovery().highestRevision()),
              "revision " + data.revision() + " is copied");
      case RestoreJobState.Failed(var _, Reason reason, String message) ->
          fail(
              s,
              recovery,
              Reason.JOB_FAILED,
              "%s failed with %s: %s".formatted(job, reason.text(), message));
    };
  }

  /// The nodes whose members have the Pod that the new one will have, and so make room for it.
  private static List<String> nodesOfOldMembers(Situation s) {
    return s.observed().members().stream()
        .flatMap(member ->
            member.pod() instanceof PodState.Present pod
                    && !pod.terminating()
                    && pod.phase() == PodState.Phase.RUNNING
                    && pod.node().mayBeReady()
                    && !s.isOutdated(member, pod)
                ? Stream.of(pod.placement().node())
                : Stream.empty())
        .filter(node -> takesPods(s, node))
        .distinct()
        .toList();
  }

  /// Whether the new member can run where its Job has just run, so that the old ones may stop.
  /// Otherwise only the scheduler can tell. A Job that finds its work done ends at once.
  private static boolean isFree(Situation s, RestoreJobState.Room room) {
    return Duration.between(room.unfinishedAt(), s.observed().now()).abs().compareTo(ROOM_LIMIT) < 0
        && room.template().equals(s.desired().templates().https())
        && (room.besideMember()
            ? nodesOfOldMembers(s).contains(room.node())
            : takesPods(s, room.node()));
  }

  /// An operator that may not read Nodes has to assume so.
  private static boolean takesPods(Situation s, String name) {
    NodeView node = s.observed().nodes().get(name);
    return node == null ? s.observed().nodes().isEmpty() : node.ready() && !node.cordoned();
  }

  static String what(RecoveryRecord recovery) {
    return recovery.inPlace() ? "the restored data" : "the data of " + recovery.survivor();
  }

  /// The step to take if the new member's volume cannot be used.
  private static Optional<Step> withoutVolume(
      Situation s, RecoveryRecord recovery, ObservedMember candidate) {
    return switch (candidate.volume()) {
      case ReadResult.Unknown<VolumeState>(String why) -> Optional.of(new Step.Wait(why));
      case ReadResult.Known<VolumeState>(VolumeState.Present volume)
          when !volume.terminating() && !volume.lost() ->
          Optional.empty();
      case ReadResult.Known<VolumeState> _ ->
          Optional.of(
              fail(
                  s,
                  recovery,
                  Reason.RECOVERY_BLOCKED,
                  "PersistentVolumeClaim %s was deleted, or belongs to something else; try again"
                      .formatted(candidate.name())));
    };
  }

  private static Step start(Situation s, RecoveryRecord recovery, ObservedMember candidate) {
    if (s.job() instanceof RestoreJobState.Present) {
      return s.deleteJob(candidate.name(), "its result is recorded");
    }
    return withoutVolume(s, recovery, candidate)
        .orElseGet(() ->
            switch (candidate.pod()) {
              case PodState.Absent() -> createPod(s, recovery);
              case PodState.Present pod -> await(s, recovery, candidate, pod);
            });
  }

  private static Step createPod(Situation s, RecoveryRecord recovery) {
    return s.observed().rejected().acceptsPod()
        ? new Step.CreateFencedPod(
            new Step.CreatePod(
                recovery.member(),
                Step.StartsAs.EXISTING,
                List.of(new Step.InitialMember(recovery.member(), recovery.peerUrl())),
                Scheme.of(recovery.peerUrl()),
                PodState.Role.VOTER,
                "it starts the new cluster with " + what(recovery)))
        : s.awaitAcceptedPod();
  }

  private static Step await(
      Situation s, RecoveryRecord recovery, ObservedMember candidate, PodState.Present pod) {
    if (candidate.isReady()) {
      return new Step.UpdateClusterState(
          LateRestoreRules.switched(s, recovery)
              .formed(Objects.requireNonNull(recovery.data()).clusterID())
              .recovering(recovery.at(Stage.SWITCHING)),
          candidate.name() + " has started and takes the place of the old members");
    }
    if (!pod.terminating()
        && (pod.phase() == PodState.Phase.FINISHED || s.needsNewPod(candidate, pod))) {
      return DataSafety.withoutPod(candidate, pod, "retrying with the current Pod spec");
    }
    return new Step.Wait(candidate.name() + " is starting with " + what(recovery));
  }

  /// Deletes the new member. It ends after the StoreOperation, which would otherwise begin again.
  private static Step undo(Situation s, ObservedMember candidate) {
    String reason = "the recovery is undone";
    if (s.job() instanceof RestoreJobState.Present) {
      return s.deleteJob(candidate.name(), reason);
    }
    if (candidate.pod() instanceof PodState.Present pod && !pod.terminating()) {
      return new Step.DeletePod(candidate.name(), pod.uid(), true, reason);
    }
    if (candidate.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && !volume.terminating()) {
      return new Step.DeleteVolume(candidate.name(), volume.uid(), reason);
    }
    return RecoveryRequests.current(s).isPresent() || s.job() instanceof RestoreJobState.Unknown
        ? new Step.Wait(reason)
        : new Step.UpdateClusterState(
            s.clusterRecord().recovering(null).finished(), reason + ", and the old members return");
  }

  /// Returns `undo`, or skips a rejected deletion if a member is needed. The rest stays fenced.
  private static Step unlessRejected(Situation s, Step undo) {
    return s.objection(undo)
        .filter(_ -> needsMember(s) && RecoveryRequests.current(s).isEmpty())
        .<Step>map(why ->
            new Step.UpdateClusterState(
                s.clusterRecord().recovering(null).finished(),
                "the recovery is undone, but delete what is left of %s: %s"
                    .formatted(undo.member(), why)))
        .orElse(undo);
  }

  /// The writes that must pass a dry run before this step. Clients wait for them after the switch,
  /// when the old members can no longer return.
  public static List<Step> dryRuns(Situation s, Step step) {
    ObservedMember first = s.observed().recovery().candidate();
    RecoveryRecord next =
        step instanceof Step.UpdateClusterState save
            ? save.clusterRecord().origin().recovery()
            : null;
    if (!(next != null
        && next.stage() == Stage.SWITCHING
        && !next.equals(s.origin().recovery())
        && first != null
        && first.pod() instanceof PodState.Present pod)) {
      return List.of();
    }
    var steps = new ArrayList<>(retirements(s, next).toList());
    for (ObservedMember old : s.observed().members()) {
      steps.add(new Step.RetireVolume(old.name(), next, ""));
      // It stands in for the new StoreMember, which does not exist yet.
      steps.add(new Step.UpdateMemberState(old.name(), old.record(), old.record(), ""));
    }
    steps.add(enlist(s, next, first));
    steps.add(new Step.FencePod(first.name(), pod.uid(), false, ""));
    return List.copyOf(steps);
  }

  /// Retires the old members: StoreMembers first, or the operator would relabel their volumes.
  private static Stream<Step> retirements(Situation s, RecoveryRecord recovery) {
    int first = s.naming().serial(recovery.member()).orElse(0);
    String reason = "it belongs to the old cluster";
    Stream<Step> storeMembers =
        s.observed().members().stream()
            .filter(member -> member.serial() < first)
            .map(member -> new Step.DeleteStoreMember(member.name(), member.uid(), reason));
    Stream<Step> volumes =
        s.observed().leftovers().volumes().keySet().stream()
            .filter(name -> s.naming().serial(name).orElse(first) < first)
            .sorted(Comparator.comparing(recovery.survivor()::equals))
            .map(name ->
                new Step.RetireVolume(
                    name,
                    recovery,
                    "its volume is kept, with the data from before the "
                        + (recovery.inPlace() ? "restore" : "recovery")));
    return Stream.concat(storeMembers, volumes);
  }

  /// Makes the new member an ordinary one. Clients reach it only after its volume is recorded.
  private static Step enlist(Situation s, RecoveryRecord recovery, ObservedMember candidate) {
    String reason = "it is the first member of the new cluster";
    ObservedMember seed = s.member(candidate.name());
    if (seed == null) {
      return new Step.CreateStoreMember(
          candidate.name(), candidate.serial(), Step.Origin.FIRST, recovery.peerUrl(), reason);
    }
    return RecordRules.remember(s, seed)
        .findFirst()
        .orElseGet(() ->
            seed.pod() instanceof PodState.Absent && candidate.pod() instanceof PodState.Present pod
                ? new Step.FencePod(seed.name(), pod.uid(), false, reason)
                : new Step.UpdateClusterState(
                    s.clusterRecord()
                        .recovered(
                            recovery.at(recovery.inPlace() ? Stage.ACKNOWLEDGED : Stage.DONE))
                        .finished(),
                    "the cluster is recovered: " + recovery.loss()));
  }

  /// Records that the spec has acknowledged the loss, so that it can be removed again.
  public static Stream<Step> acknowledge(Situation s) {
    RecoveryRecord last = s.origin().lastRecovery();
    return last != null
            && last.stage() == Stage.DONE
            && s.clusterRecord().clusterId() != null
            && s.clusterRecord().clusterId().equals(s.desired().dataLossAcknowledgedFor())
        ? Stream.of(
            new Step.UpdateClusterState(
                s.clusterRecord().recovered(last.at(Stage.ACKNOWLEDGED)),
                "the possible loss of data is acknowledged"))
        : Stream.empty();
  }

  private static Step fail(Situation s, RecoveryRecord recovery, Reason reason, String message) {
    if (LateRestoreRules.isLate(recovery) && reason != Reason.CANCELLED) {
      return LateRestoreRules.failed(s, recovery, new RestoreJobState.Failed("", reason, message));
    }
    return save(
        s, recovery.undone(new Finding(reason, message)), "the recovery is given up: " + message);
  }

  private static Step save(Situation s, RecoveryRecord recovery, String reason) {
    return new Step.UpdateClusterState(s.clusterRecord().recovering(recovery), reason);
  }
}
