package io.kvorum.operator.members;

import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Rolling updates of the Pod template and the peer URL scheme: one member at a time, the leader
/// last, and each healthy again before the next.
///
/// All members get their TLS files before any peer URL changes to https. With the files a member
/// listens on both schemes, so changing its URL disconnects no one.
public final class RolloutRules {

  private RolloutRules() {}

  /// Lets a rolling update proceed when a new member has no capacity. That member is removed first,
  /// or it would take the capacity of a restarting voter. With fewer than three voters the update
  /// waits, because a restart would lose the quorum.
  public static Optional<Step> rollOutBeforeGrowth(Situation s) {
    List<ListedMember> learners =
        s.learners().stream().filter(listed -> listed.member() != null).toList();
    boolean noRoom =
        learners.stream().anyMatch(RolloutRules::lacksRoom)
            || s.observed().rejected().steps().keySet().stream()
                .anyMatch(
                    step -> step instanceof Step.CreateVolume || step instanceof Step.CreatePod);
    boolean underWay = s.change(Change.Restart.class).isPresent();
    boolean safe =
        s.voters().size() > 2
            && s.healthyVoters() == s.voters().size()
            && s.move().isEmpty()
            && learners.stream().noneMatch(ListedMember::healthy);
    if (!safe || !(noRoom || underWay)) {
      return Optional.empty();
    }
    return rollOut(s)
        .filter(step -> !(step instanceof Step.Wait) && s.objection(step).isEmpty())
        .map(step ->
            learners.isEmpty() || step instanceof Step.UpdateClusterState
                ? step
                : new Step.RemoveMember(
                    learners.getFirst().name(),
                    learners.getFirst().entry().id(),
                    RemovalCause.ABANDONED,
                    "its Pod cannot be scheduled; a new learner is added after the voters are updated"));
  }

  private static boolean lacksRoom(ListedMember listed) {
    return listed.member() != null
        && listed.member().pod() instanceof PodState.Present pod
        && pod.problem() == PodState.Problem.UNSCHEDULABLE;
  }

  public static Optional<Step> rollOut(Situation s) {
    List<ListedMember> behind = behind(s).stream().filter(listed -> !mustMove(s, listed)).toList();
    boolean restartsOne = s.change(Change.Restart.class).isPresent();
    if (behind.isEmpty() || waitsForOther(s, restartsOne)) {
      return restartsOne ? settled(s) : awaitMove(s);
    }
    ListedMember next = chosen(s, behind);
    boolean mayBegin = SpaceRules.awaitsRaisedQuota(s) || s.mayRollOut();
    // A repair begins at any time, but its member may have recovered since.
    boolean mayContinue =
        s.runs(new Change.Restart(next.name()))
            && (!next.healthy()
                || MaintenanceWindow.isOpen(
                    s.desired().maintenanceWindows(), s.change().orElseThrow().startedAt()));
    return mayBegin || mayContinue ? Optional.of(rollOut(s, next)) : Optional.empty();
  }

  /// Whether a restart would stop a healthy voter for good. A [Move] takes its place.
  public static boolean mustMove(Situation s, ListedMember listed) {
    return listed.healthy() && listed.member() != null && s.isMisplaced(listed.member());
  }

  /// Waits while a voter must be moved, but no [Move] is due. A change that is over ends first.
  private static Optional<Step> awaitMove(Situation s) {
    if (s.change().isPresent() || !s.mayRollOut()) {
      return Optional.empty();
    }
    return behind(s).stream()
        .flatMap(listed -> Stream.ofNullable(listed.member()))
        .findFirst()
        .map(member ->
            awaitReadyPods(s)
                .orElseGet(() ->
                    new Step.Wait(
                        member.name()
                            + " is not restarted while its node is "
                            + s.whyClosed(member))));
  }

  private static Optional<Step> awaitReadyPods(Situation s) {
    return s.ownVoters().stream()
        .filter(listed -> !s.canServe(listed))
        .findFirst()
        .map(listed -> new Step.Wait("waiting for the Pod of " + listed.name() + " to be ready"));
  }

  public static List<ListedMember> behind(Situation s) {
    boolean haveFiles =
        s.ownVoters().stream()
            .noneMatch(listed ->
                listed.member() != null
                    && listed.member().pod() instanceof PodState.Present pod
                    && s.isOutdated(listed.member(), pod));
    return s.ownVoters().stream()
        .filter(listed -> haveFiles ? otherScheme(s, listed) : outdated(s, listed))
        .toList();
  }

  /// The members whose Pods have an outdated template or still accept plaintext from peers.
  public static List<String> outdatedMembers(Situation s) {
    String wanted = s.desired().templates().of(s.desired().peerScheme());
    return s.observed().members().stream()
        .filter(member ->
            member.pod() instanceof PodState.Present pod && !pod.template().equals(wanted))
        .map(ObservedMember::name)
        .toList();
  }

  /// Whether a restarted member is not healthy yet. The next restart waits for it.
  private static boolean waitsForOther(Situation s, boolean restartsOne) {
    return restartsOne
        && s.voters().stream().anyMatch(listed -> !listed.healthy() && !outdated(s, listed));
  }

  private static Optional<Step> settled(Situation s) {
    return s.voters().stream()
        .filter(listed -> !listed.healthy())
        .findFirst()
        .map(listed -> new Step.Wait("waiting for " + listed.name() + " to start again"));
  }

  private static boolean outdated(Situation s, ListedMember listed) {
    return listed.member() != null
        && listed.member().pod() instanceof PodState.Present pod
        && s.needsNewPod(listed.member(), pod);
  }

  /// Whether the peer URL must change to https. It never changes back, because a member without
  /// certificates could not connect to the others.
  private static boolean otherScheme(Situation s, ListedMember listed) {
    return Scheme.of(listed.entry().peerUrl()) == Scheme.HTTP
        && s.desired().peerScheme() == Scheme.HTTPS;
  }

  /// Chooses the member to restart. In order of priority: an unhealthy one, one that cannot serve,
  /// one whose restart has begun, a follower, the leader. A degraded voter that serves comes last,
  /// because it could not prove the new settings.
  private static ListedMember chosen(Situation s, List<ListedMember> behind) {
    return behind.stream()
        .min(
            Comparator.comparing(ListedMember::healthy)
                .thenComparing(s::canServe)
                .thenComparing(listed -> !s.runs(new Change.Restart(listed.name())))
                .thenComparing(ListedMember::degraded)
                .thenComparing(s::leads)
                .thenComparing(Comparator.comparingInt(Situation::serial).reversed()))
        .orElseThrow();
  }

  private static Step rollOut(Situation s, ListedMember listed) {
    String reason =
        outdated(s, listed)
            ? "it restarts because its Pod spec has changed"
            : "its peer URL changes to https";
    if (s.voters().size() > 2 && !canRestart(s, listed)) {
      return new Step.Wait(
          "restarting " + listed.name() + " would leave too few healthy voters for a quorum");
    }
    if (listed.member() != null && s.remediation(listed.member()).keepsPod()) {
      return MembershipRules.awaitHealth(s, listed);
    }
    Optional<Step> wait = awaitReadyPods(s);
    if (s.canServe(listed) && wait.isPresent()) {
      return wait.get();
    }
    boolean canHandOver = s.leads(listed) && s.voters().size() > 1;
    Step step =
        canHandOver ? MembershipRules.moveLeader(s, listed, reason) : change(s, listed, reason);
    return s.within(new Change.Restart(listed.name()), reason, step);
  }

  private static boolean canRestart(Situation s, ListedMember listed) {
    int healthyWithout = s.healthyVoters() - (listed.healthy() ? 1 : 0);
    return healthyWithout >= Situation.quorum(s.voters().size());
  }

  private static Step change(Situation s, ListedMember listed, String reason) {
    if (listed.member() != null
        && outdated(s, listed)
        && listed.member().pod() instanceof PodState.Present pod) {
      return pod.terminating()
          ? new Step.Wait("waiting for " + listed.name() + " to stop")
          : DataSafety.withoutPod(listed.member(), pod, reason);
    }
    return new Step.UpdatePeerUrl(
        listed.name(),
        listed.entry().id(),
        s.naming().peerUrl(listed.name(), s.desired().peerScheme()),
        reason);
  }
}
