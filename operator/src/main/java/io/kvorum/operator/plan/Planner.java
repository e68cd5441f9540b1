package io.kvorum.operator.plan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;

/// Chooses the next step for a cluster. The first rule that returns a step wins.
///
/// 1. A cluster that is not bootstrapped deals with what a previous cluster of its name left.
/// 2. A recovery from a lost quorum suspends all other rules about members.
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
          Planner::supports,
          RecordRules::remember,
          RecordRules::cleanUp,
          AdoptionRules::adoptVolumes,
          OperationRules::answer,
          RecoveryRules::acknowledge,
          RepairRules::hibernate,
          HoldRules::restart,
          RepairRules::inPlace);

  private static final List<Function<Situation, Stream<Step>>> DURING_RECOVERY =
      List.of(Planner::supports, OperationRules::answer);

  private static final List<Function<Situation, Optional<Step>>> CHANGES =
      List.of(
          BootstrapRules::form,
          Planner::listAndQuorum,
          RecordRules::adopt,
          OperationRules::moveLeader,
          MembershipRules::removeSurplus,
          MembershipRules::replaceFailed,
          UpdateRules::renewBeforeGrowth,
          MembershipRules::promoteLearner,
          MembershipRules::awaitHealthyVoters,
          MembershipRules::add,
          UpdateRules::renew,
          Planner::finish);

  /// A member that has not responded after this time is not expected to join soon.
  private static final Duration JOINS_WITHIN = Duration.ofMinutes(2);

  private Planner() {}

  public static Decision next(DesiredState desired, ObservedState observed) {
    var situation = new Situation(desired, observed);
    var objections = new ArrayList<Decision.Objection>();
    Optional<Step> instead =
        desired.paused()
            ? Optional.of(new Step.Done("spec.paused is true"))
            : AdoptionRules.begin(situation);
    if (instead.isPresent()) {
      // StoreOperations still get their status updates.
      Optional<Step> answer =
          OperationRules.answer(situation)
              .filter(save -> isPossible(situation, save, objections))
              .findFirst();
      return new Decision(answer.orElse(instead.get()), List.copyOf(objections));
    }
    Optional<Step> recovery = RecoveryRules.next(situation);
    Step step =
        (recovery.isPresent() ? DURING_RECOVERY : REPAIRS)
            .stream()
                .flatMap(rule -> rule.apply(situation))
                .filter(repair -> isPossible(situation, repair, objections))
                .findFirst()
                .or(() -> recovery.map(next -> orWait(situation, next, objections)))
                .orElseGet(() -> change(situation, objections));
    return new Decision(step, List.copyOf(objections));
  }

  private static boolean isPossible(Situation s, Step step, List<Decision.Objection> objections) {
    Optional<String> why = s.objection(step);
    why.ifPresent(words -> objections.add(new Decision.Objection(step, words)));
    return why.isEmpty();
  }

  private static Step orWait(Situation s, Step step, List<Decision.Objection> objections) {
    return isPossible(s, step, objections) ? step : new Step.Wait(objections.getLast().why());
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

  private static Stream<Step> supports(Situation s) {
    var missing = new ArrayList<Step>();
    ObservedState.Supports there = s.observed().supports();
    if (!there.peerService()) {
      missing.add(
          support(
              Step.Support.PEER_SERVICE, 0, "members need the peer Service to reach each other"));
    }
    if (!there.clientService()) {
      missing.add(
          support(
              Step.Support.CLIENT_SERVICE,
              0,
              "clients need the client Service to reach the members"));
    }
    boolean formed = s.clusterRecord().bootstrapped() || s.wasFormedBefore();
    var wantedState =
        formed ? ObservedState.BootstrapState.EXISTING : ObservedState.BootstrapState.NEW;
    if (there.bootstrapState() != wantedState) {
      missing.add(
          support(
              Step.Support.BOOTSTRAP_STATE,
              formed ? 0 : 1,
              formed
                  ? "the cluster is bootstrapped and must not be bootstrapped again"
                  : "the cluster is not bootstrapped yet"));
    }
    disruptionBudget(s).ifPresent(missing::add);
    return Stream.concat(missing.stream(), retention(s));
  }

  /// A cluster whose volumes are deleted with it needs a finalizer, so that the operator can read
  /// the policy at that time. Until then the volumes have no owner.
  private static Stream<Step> retention(Situation s) {
    boolean keeps = s.desired().retention().keepOnClusterDelete();
    ObservedState.Supports there = s.observed().supports();
    var steps = new ArrayList<Step>();
    if (!there.volumesMarked()) {
      steps.add(
          support(
              Step.Support.VOLUMES_MARKED,
              0,
              "volumes must have the cluster's labels and no owner reference"));
    }
    // Keep the finalizer until no volume has an owner, or garbage collection would delete it.
    if (keeps ? there.deletionWaits() && there.volumesMarked() : !there.deletionWaits()) {
      steps.add(
          support(
              Step.Support.DELETION_WAITS,
              keeps ? 0 : 1,
              keeps
                  ? "volumes are kept when the cluster is deleted"
                  : "volumes are deleted with the cluster"));
    }
    return steps.stream();
  }

  /// The budget is the quorum of the current or the desired voters, whichever is larger. With one
  /// or two voters it allows one eviction, because it would otherwise block the drain forever.
  private static Optional<Step> disruptionBudget(Situation s) {
    if (!s.listKnown() && s.clusterRecord().bootstrapped()) {
      return Optional.empty();
    }
    int voters = Math.max(s.voters().size(), grows(s) ? Math.max(1, s.desired().replicas()) : 1);
    int wanted = Math.min(Situation.quorum(voters), voters - 1);
    return s.observed().supports().disruptionBudget().equals(OptionalInt.of(wanted))
        ? Optional.empty()
        : Optional.of(
            support(
                Step.Support.DISRUPTION_BUDGET,
                wanted,
                "set the minimum number of voters that must stay available during a drain"));
  }

  /// Whether missing voters are about to join. A drain does not wait for those that cannot, unless
  /// only two voters are left: evicting either would lose the quorum.
  private static boolean grows(Situation s) {
    return !s.clusterRecord().bootstrapped()
        || s.voters().size() == 2
        || (s.operation().isEmpty() && s.learners().isEmpty())
        || s.operationIsYoungerThan(JOINS_WITHIN)
        || s.learners().stream().anyMatch(ListedMember::healthy);
  }

  private static Step support(Step.Support what, int value, String reason) {
    return new Step.ApplySupport(what, value, reason);
  }

  private static Optional<Step> listAndQuorum(Situation s) {
    if (s.observed().membership()
        instanceof ReadResult.Unknown<List<MemberListEntry>>(String why)) {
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
            new Step.SaveClusterRecord(
                s.clusterRecord().finished(),
                operation.kind().text() + " " + operation.target() + " is done"));
  }
}
