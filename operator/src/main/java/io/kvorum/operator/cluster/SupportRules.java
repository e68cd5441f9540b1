package io.kvorum.operator.cluster;

import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.standby.StandbyRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Keeps the objects around the members up to date: Services, the bootstrap ConfigMap, the
/// disruption budget, the finalizer, and the metadata of all objects.
final class SupportRules {
  /// A member that has not responded after this time is not expected to join soon.
  private static final Duration JOINS_WITHIN = Duration.ofMinutes(2);

  private SupportRules() {}

  static Stream<Step> next(Situation s) {
    var steps = new ArrayList<Step>();
    ObservedState.Supports there = s.observed().supports();
    if (!there.peerService()) {
      steps.add(new Step.ApplyPeerService("members need the peer Service to reach each other"));
    }
    if (there.clientService()) {
      there
          .formerServices()
          .forEach(name ->
              steps.add(
                  new Step.DeleteService(name, "the client Service is no longer named " + name)));
    } else {
      steps.add(
          new Step.ApplyClientService("clients need the client Service to reach the members"));
    }
    bootstrapState(s).ifPresent(steps::add);
    disruptionBudget(s).ifPresent(steps::add);
    there
        .mislabelled()
        .forEach(object ->
            steps.add(
                new Step.UpdateMetadata(
                    object, object.name() + " must have the cluster's labels and annotations")));
    finalizer(s).ifPresent(steps::add);
    return steps.stream();
  }

  private static Optional<Step> bootstrapState(Situation s) {
    boolean formed = s.clusterRecord().bootstrapped() || s.wasFormedBefore();
    var wanted = formed ? ObservedState.BootstrapState.EXISTING : ObservedState.BootstrapState.NEW;
    return s.observed().supports().bootstrapState() == wanted
        ? Optional.empty()
        : Optional.of(
            new Step.ApplyBootstrapState(
                wanted,
                formed
                    ? "the cluster is bootstrapped and must not be bootstrapped again"
                    : "the cluster is not bootstrapped yet"));
  }

  /// Adds or removes the finalizer. A cluster whose volumes are deleted with it needs one, so that
  /// the operator can read the policy at that time. Until then the volumes have no owner.
  private static Optional<Step> finalizer(Situation s) {
    ObservedState.Supports there = s.observed().supports();
    if (!s.desired().retention().keepOnClusterDelete()) {
      return there.hasFinalizer()
          ? Optional.empty()
          : Optional.of(new Step.AddFinalizer("volumes are deleted with the cluster"));
    }
    if (StandbyRules.needsFinalizer(s)) {
      return there.hasFinalizer()
          ? Optional.empty()
          : Optional.of(
              new Step.AddFinalizer("a deleted standby must not leave its source fenced"));
    }
    // Keep the finalizer until no volume has an owner, or garbage collection would delete it.
    return there.hasFinalizer()
            && there.mislabelled().stream()
                .noneMatch(object -> object.kind() == ObservedState.ObjectName.Kind.VOLUME)
        ? Optional.of(new Step.RemoveFinalizer("volumes are kept when the cluster is deleted"))
        : Optional.empty();
  }

  /// Sets the disruption budget to the quorum of the current or the desired voters, whichever is
  /// larger. With one or two voters it allows one eviction, or it would block a drain for ever.
  private static Optional<Step> disruptionBudget(Situation s) {
    if (!s.listKnown() && s.clusterRecord().bootstrapped()) {
      return Optional.empty();
    }
    int voters = Math.max(s.voters().size(), grows(s) ? Math.max(1, s.desired().replicas()) : 1);
    int wanted = Math.min(Situation.quorum(voters), voters - 1);
    return s.observed().supports().disruptionBudget().equals(OptionalInt.of(wanted))
        ? Optional.empty()
        : Optional.of(
            new Step.ApplyDisruptionBudget(
                wanted,
                "set the minimum number of voters that must stay available during a drain"));
  }

  /// Whether missing voters are about to join. A drain does not wait for those that cannot, unless
  /// there are fewer than three voters: evicting any would lose the quorum.
  private static boolean grows(Situation s) {
    return !s.clusterRecord().bootstrapped()
        || s.voters().size() <= 2
        || (s.change().isEmpty() && s.learners().isEmpty())
        || s.operationIsYoungerThan(JOINS_WITHIN)
        || s.hasLearnerUnderWay();
  }
}
