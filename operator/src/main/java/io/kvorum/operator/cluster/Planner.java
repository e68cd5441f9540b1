package io.kvorum.operator.cluster;

import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.members.CorruptionRules;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.MembershipRules;
import io.kvorum.operator.members.MoveRules;
import io.kvorum.operator.members.OtherDataRules;
import io.kvorum.operator.members.RecordRules;
import io.kvorum.operator.members.RepairRules;
import io.kvorum.operator.members.ReplacementRules;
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
import io.kvorum.operator.recovery.ComparisonRules;
import io.kvorum.operator.recovery.LateRestoreRules;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.recovery.RecoveryRules;
import io.kvorum.operator.standby.StandbyRules;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// Chooses the next step for a cluster. The cluster is in one mode, and each mode is one list of
/// rules. The first rule that returns a step wins.
///
/// A `repair` needs no quorum and often restores it. One that is blocked is skipped, so that it
/// does not hold up the others. A `change` that is blocked makes the later rules wait.
///
/// A membership change is planned only if a quorum of healthy voters exists before and after it.
/// The store checks that again. A failed member is removed before its replacement is added, and a
/// member is added only while all voters are healthy, as etcd's reconfiguration checks require.
///
/// These orders of the normal mode matter for safety:
///
/// - `SupportRules` comes before any member is added, so that the first member is told that the
///   cluster exists and cannot form a second one.
/// - `ComparisonRules.begin` comes before `remember`, whose cluster ID lets the clients in.
/// - `remember` comes before the rules that act on members, because they trust the records for a
///   member's ID, its volume and the length of its outage.
/// - `LastBackupRules` comes before `hibernate`, because a backup needs the members.
/// - `hibernate` comes before `inPlace`, which would bring the stopped Pods back.
/// - The repairs come before `listAndQuorum`, because they may be what restores the quorum. No rule
///   after it runs without a member list and a quorum.
/// - `adopt` comes before the rules that count members, or one whose StoreMember is lost would get
///   a successor.
/// - `CorruptionRules` comes before members are added, because they could copy the wrong data and
///   outvote the sound members.
/// - `giveWay` comes before `removePredecessor`, which trusts the recorded move.
/// - `removeSurplus` comes before `replaceFailed`, so that a failed surplus voter just leaves.
/// - `MoveRules.begin` comes before `promoteLearner`, which removes a learner that nothing needs.
/// - `awaitHealthyVoters` separates the rules that mend the cluster from those that may disturb
///   only a healthy one.
public final class Planner {

  /// The urgent steps of a cut-over. They go first in every mode, because clients wait for them.
  private static final Rule CUT_OVER = repair(StandbyRules::urgent);

  /// The mode after the record of a recovery is lost. Only a person knows which data is wanted.
  private static final List<Rule> STATE_LOST =
      List.of(
          CUT_OVER,
          change(s -> RecoveryRequests.lostRecord(s).map(lost -> new Step.Wait(lost.message()))));

  private static final List<Rule> PAUSED =
      List.of(
          CUT_OVER,
          repair(OtherDataRules::mark),
          repair(OperationRules::answer),
          repair(StandbyRules::next),
          change(_ -> Optional.of(new Step.Done("spec.paused is true"))));

  /// The mode for what a lost record, or a previous cluster of this name, has left.
  private static final List<Rule> ADOPTING =
      List.of(
          CUT_OVER,
          change(s -> adoption(s).filter(Step.UpdateClusterState.class::isInstance)),
          repair(OperationRules::answer),
          change(Planner::adoption));

  /// A recovery from a lost quorum, or a restore in place. While it waits, the members that are
  /// meant to run are repaired.
  private static final List<Rule> RECOVERING =
      List.of(
          CUT_OVER,
          repair(SupportRules::next),
          repair(TlsRotationRules::next),
          repair(OperationRules::answer),
          repair(StandbyRules::next),
          repair(s -> RecoveryRules.next(s).filter(step -> !(step instanceof Step.Wait)).stream()),
          besideRecovery(RecordRules::remember),
          besideRecovery(AdoptionRules::adoptVolumes),
          besideRecovery(s -> RecordRules.adopt(s).stream()),
          besideRecovery(SuspensionRules::restart),
          besideRecovery(RepairRules::inPlace),
          change(RecoveryRules::next));

  private static final List<Rule> NORMAL =
      List.of(
          CUT_OVER,
          repair(SupportRules::next),
          repair(ComparisonRules::begin),
          repair(RecordRules::remember),
          repair(MoveRules::completePlan),
          repair(OtherDataRules::mark),
          repair(RecordRules::rememberLastSeen),
          repair(TlsRotationRules::next),
          repair(RecordRules::cleanUp),
          repair(AdoptionRules::adoptVolumes),
          repair(OperationRules::answer),
          repair(StandbyRules::next),
          repair(RecoveryRules::acknowledge),
          repair(LastBackupRules::next),
          repair(RepairRules::hibernate),
          repair(SuspensionRules::restart),
          repair(RepairRules::inPlace),
          repair(RecordRules::confirmVolumes),
          repair(ComparisonRules::next),
          repair(LateRestoreRules::next),
          Planner::nextChange);

  /// The last rules of the normal mode. Only these remove members.
  private static final List<Rule> CHANGES =
      List.of(
          change(BootstrapRules::form),
          change(Planner::listAndQuorum),
          change(RecordRules::adopt),
          change(CorruptionRules::next),
          change(SpaceRules::next),
          change(OperationRules::moveLeader),
          change(MoveRules::giveWay),
          change(MoveRules::removePredecessor),
          change(MembershipRules::removeSurplus),
          change(ReplacementRules::replaceFailed),
          change(MoveRules::begin),
          change(RolloutRules::rollOutBeforeGrowth),
          change(MembershipRules::promoteLearner),
          change(MembershipRules::awaitHealthyVoters),
          change(MembershipRules::add),
          change(RolloutRules::rollOut),
          change(Planner::finish),
          change(LateRestoreRules::await));

  /// Returns a step or nothing, and adds the steps that it found blocked to `objections`.
  private interface Rule {
    Optional<Step> apply(Situation s, Set<Decision.Objection> objections);
  }

  private Planner() {}

  public static Decision next(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    var objections = new LinkedHashSet<Decision.Objection>();
    Step step =
        first(mode(s), s, objections)
            .orElseGet(() ->
                objections.isEmpty()
                    ? new Step.Done("the cluster matches the spec")
                    : new Step.Wait(objections.getFirst().why()));
    return new Decision(step, List.copyOf(objections));
  }

  private static Optional<Step> first(
      List<Rule> rules, Situation s, Set<Decision.Objection> objections) {
    for (Rule rule : rules) {
      Optional<Step> step = rule.apply(s, objections);
      if (step.isPresent()) {
        return step;
      }
    }
    return Optional.empty();
  }

  /// The next change. Before it, the StoreMembers are made to say whom it removes and why, because
  /// that alone decides later what becomes of a volume.
  private static Optional<Step> nextChange(Situation s, Set<Decision.Objection> objections) {
    Optional<Step> next = first(CHANGES, s, objections);
    String leaving = next.filter(Step.RemoveMember.class::isInstance).map(Step::member).orElse("");
    List<Rule> before =
        List.of(
            repair(_ -> RecordRules.cancelRemovals(s, leaving)),
            change(_ -> next.flatMap(step -> RecordRules.recordRemoval(s, step))));
    return first(before, s, objections).or(() -> next);
  }

  private static List<Rule> mode(Situation s) {
    if (RecoveryRequests.lostRecord(s).isPresent()) {
      return STATE_LOST;
    }
    if (s.desired().paused()) {
      return PAUSED;
    }
    if (adoption(s).isPresent()) {
      return ADOPTING;
    }
    return RecoveryRules.next(s).isPresent() ? RECOVERING : NORMAL;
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

  private static Rule repair(Function<Situation, Stream<Step>> steps) {
    return (s, objections) ->
        steps.apply(s).filter(step -> obstacle(s, step, objections).isEmpty()).findFirst();
  }

  private static Rule besideRecovery(Function<Situation, Stream<Step>> steps) {
    return repair(s -> steps.apply(s).filter(step -> RecoveryRules.mayRun(s, step.member())));
  }

  private static Rule change(Function<Situation, Optional<Step>> next) {
    return (s, objections) ->
        next.apply(s)
            .map(step -> obstacle(s, step, objections).<Step>map(Step.Wait::new).orElse(step));
  }

  /// Why the step cannot be taken now; empty if it can. The reason is also added to `objections`,
  /// unless it is a cut-over's delay, which ends by itself.
  private static Optional<String> obstacle(
      Situation s, Step step, Set<Decision.Objection> objections) {
    return StandbyRules.delay(s, step)
        .or(() -> {
          Optional<String> why = s.objection(step);
          why.ifPresent(words -> objections.add(new Decision.Objection(step, words)));
          return why;
        });
  }

  private static Optional<Step> adoption(Situation s) {
    return RecoveryRules.deleteStrayJob(s)
        .or(() -> RecoveryRules.undoUnrecorded(s))
        .or(() -> AdoptionRules.begin(s));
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
    return s.change()
        .map(change ->
            new Step.UpdateClusterState(
                s.clusterRecord().finished(),
                change.type().text() + " " + change.target() + " is done"));
  }
}
