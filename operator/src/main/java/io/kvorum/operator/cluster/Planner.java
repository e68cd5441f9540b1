package io.kvorum.operator.cluster;

import io.kvorum.crds.Finding;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.members.CorruptionRules;
import io.kvorum.operator.members.MembershipRules;
import io.kvorum.operator.members.RecordRules;
import io.kvorum.operator.members.RepairRules;
import io.kvorum.operator.members.RolloutRules;
import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.members.SuspensionRules;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.Deletion;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.recovery.RecoveryRules;
import io.kvorum.operator.standby.StandbyRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Chooses the next step for a cluster. The first rule that returns a step wins.
///
/// Clients wait during a cut-over, so its steps go before all of these:
///
/// 1. A cluster that is not bootstrapped deals with what a previous cluster of its name left.
/// 2. A recovery from a lost quorum or a restore suspends the other rules about members. While it
///    waits, `BESIDE_RECOVERY` repairs those that are meant to run.
/// 3. `REPAIRS` need no quorum and often restore it. A repair that is blocked is skipped, so that
///    it does not hold up the others.
/// 4. `CHANGES` bootstrap the cluster, change its membership and restart members. All but the first
///    need the member list and a quorum of healthy voters.
///
/// A membership change is planned only if a quorum of healthy voters exists before and after it.
/// The store checks that again. A failed member is removed before its replacement is added, and a
/// member is added only while all voters are healthy, as etcd's reconfiguration checks require.
public final class Planner {

  private static final List<Function<Situation, Stream<Step>>> REPAIRS =
      List.of(
          SupportRules::next,
          RecordRules::remember,
          RecordRules::rememberLastSeen,
          TlsRotationRules::next,
          RecordRules::cleanUp,
          AdoptionRules::adoptVolumes,
          OperationRules::answer,
          StandbyRules::next,
          RecoveryRules::acknowledge,
          RepairRules::hibernate,
          SuspensionRules::restart,
          RepairRules::inPlace,
          RecordRules::confirmVolumes);

  private static final List<Function<Situation, Stream<Step>>> DURING_RECOVERY =
      List.of(
          SupportRules::next, TlsRotationRules::next, OperationRules::answer, StandbyRules::next);

  private static final List<Function<Situation, Stream<Step>>> BESIDE_RECOVERY =
      List.of(
          RecordRules::remember,
          AdoptionRules::adoptVolumes,
          s -> RecordRules.adopt(s).stream(),
          SuspensionRules::restart,
          RepairRules::inPlace);

  private static final List<Function<Situation, Optional<Step>>> CHANGES =
      List.of(
          BootstrapRules::form,
          Planner::listAndQuorum,
          RecordRules::adopt,
          CorruptionRules::next,
          SpaceRules::next,
          OperationRules::moveLeader,
          MembershipRules::pauseMove,
          MembershipRules::removeSurplus,
          MembershipRules::replaceFailed,
          MembershipRules::giveUpMove,
          RolloutRules::rollOutBeforeGrowth,
          MembershipRules::promoteLearner,
          MembershipRules::awaitHealthyVoters,
          MembershipRules::add,
          RolloutRules::rollOut,
          Planner::finish);

  private Planner() {}

  public static Decision next(DesiredState desired, ObservedState observed) {
    var situation = new Situation(desired, observed);
    var objections = new ArrayList<Decision.Objection>();
    Optional<Step> urgent =
        StandbyRules.urgent(situation)
            .filter(step -> isPossible(situation, step, objections))
            .findFirst();
    if (urgent.isPresent()) {
      return new Decision(urgent.get(), List.copyOf(objections));
    }
    Optional<Finding> lostRecord = RecoveryRequests.lostRecord(situation);
    if (lostRecord.isPresent()) {
      return new Decision(new Step.Wait(lostRecord.get().message()), List.of());
    }
    Optional<Step> instead =
        desired.paused()
            ? Optional.of(new Step.Done("spec.paused is true"))
            : RecoveryRules.deleteStrayJob(situation)
                .or(() -> RecoveryRules.undoUnrecorded(situation))
                .or(() -> AdoptionRules.begin(situation));
    if (instead.isPresent()) {
      // StoreOperations still get their status updates.
      Optional<Step> answer =
          Stream.concat(
                  instead.get() instanceof Step.UpdateClusterState
                      ? Stream.<Step>empty()
                      : OperationRules.answer(situation),
                  desired.paused() ? StandbyRules.next(situation) : Stream.empty())
              .filter(save -> isPossible(situation, save, objections))
              .findFirst();
      return new Decision(answer.orElse(instead.get()), List.copyOf(objections));
    }
    Optional<Step> recovery = RecoveryRules.next(situation);
    Step step =
        (recovery.isPresent() ? DURING_RECOVERY : REPAIRS)
            .stream()
                .flatMap(rule -> rule.apply(situation))
                .filter(repair -> StandbyRules.delay(situation, repair).isEmpty())
                .filter(repair -> isPossible(situation, repair, objections))
                .findFirst()
                .or(() -> recovery.map(next -> orRepair(situation, next, objections)))
                .orElseGet(() -> change(situation, objections));
    return new Decision(step, List.copyOf(objections));
  }

  /// The next step for a cluster that is being deleted. It applies the retention policy that the
  /// spec has now. An orphaning deletion keeps the volumes.
  public static Step next(DesiredState desired, Deletion deletion) {
    if (deletion.stage() == Deletion.Stage.SETTLED) {
      return new Step.Done("the cluster is deleted");
    }
    boolean volumesGo = !desired.retention().keepOnClusterDelete() && !deletion.orphans();
    String reason =
        volumesGo ? "volumes are deleted with the cluster" : "volumes outlive the cluster";
    return deletion.volumes().entrySet().stream()
        .filter(volume -> volume.getValue() != volumesGo)
        .<Step>map(volume -> new Step.SetVolumeOwner(volume.getKey(), volumesGo, reason))
        .findFirst()
        .orElseGet(() ->
            deletion.stage() == Deletion.Stage.WAITS_FOR_OPERATOR
                ? new Step.RemoveFinalizer(reason)
                : new Step.Done(reason));
  }

  private static boolean isPossible(Situation s, Step step, List<Decision.Objection> objections) {
    Optional<String> why = s.objection(step);
    why.ifPresent(words -> objections.add(new Decision.Objection(step, words)));
    return why.isEmpty();
  }

  private static Step orWait(Situation s, Step step, List<Decision.Objection> objections) {
    return isPossible(s, step, objections)
        ? StandbyRules.delay(s, step).<Step>map(Step.Wait::new).orElse(step)
        : new Step.Wait(objections.getLast().why());
  }

  private static Step orRepair(Situation s, Step ofRecovery, List<Decision.Objection> objections) {
    Step step = orWait(s, ofRecovery, objections);
    return BESIDE_RECOVERY.stream()
        .filter(_ -> step instanceof Step.Wait)
        .flatMap(rule -> rule.apply(s))
        .filter(
            repair -> RecoveryRules.mayRun(s, repair.member()) && isPossible(s, repair, objections))
        .findFirst()
        .orElse(step);
  }

  private static Step change(Situation s, List<Decision.Objection> objections) {
    for (Function<Situation, Optional<Step>> rule : CHANGES) {
      Optional<Step> step = rule.apply(s);
      if (step.isPresent()) {
        return orWait(s, step.get(), objections);
      }
    }
    return objections.isEmpty()
        ? new Step.Done("the cluster matches the spec")
        : new Step.Wait(objections.getFirst().why());
  }

  private static Optional<Step> listAndQuorum(Situation s) {
    if (s.membership() instanceof ReadResult.Unknown<List<MemberListEntry>>(String why)) {
      return Optional.of(new Step.Wait("cannot read the member list: " + why));
    }
    if (!s.hasQuorum()) {
      return Optional.of(
          new Step.Wait(
              "only %d of %d voters are healthy; the operator needs a quorum of %d to make changes"
                  .formatted(
                      s.healthyVoters(), s.voters().size(), Situation.quorum(s.voters().size()))));
    }
    return Optional.empty();
  }

  private static Optional<Step> finish(Situation s) {
    return s.operation()
        .map(operation ->
            new Step.UpdateClusterState(
                s.clusterRecord().finished(),
                operation.type().text() + " " + operation.target() + " is done"));
  }
}
