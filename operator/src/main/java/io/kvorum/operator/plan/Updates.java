package io.kvorum.operator.plan;

import io.kvorum.operator.plan.Latches.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Brings running members to the wanted template and the wanted scheme of their peer URL: one at a
/// time, the leader last, each well again before the next.
///
/// All have the files for TLS before the URL of any says https, for then the others dial it so.
/// With the files a member listens for both schemes, so the change of its URL cuts nobody off.
final class Updates {

  private Updates() {}

  /// A member that Kubernetes has no room for holds up no update of those that run. It is removed
  /// first, or it would take the room of a voter that restarts. With fewer than three voters a
  /// restart would stop the store, so the update waits all the same.
  static Optional<Step> renewBeforeGrowth(Situation s) {
    List<Seat> learners = s.learners().stream().filter(seat -> seat.member() != null).toList();
    boolean noRoom =
        learners.stream().anyMatch(Updates::isUnschedulable)
            || s.observed().refused().steps().keySet().stream()
                .anyMatch(
                    step -> step instanceof Step.CreateVolume || step instanceof Step.CreatePod);
    boolean underWay = s.operation().filter(o -> o.kind() == Kind.UPDATE_MEMBER).isPresent();
    boolean safe =
        s.voters().size() > 2
            && s.wellVoters() == s.voters().size()
            && s.leaving().isEmpty()
            && learners.stream().noneMatch(Seat::well);
    if (!safe || !(noRoom || underWay)) {
      return Optional.empty();
    }
    return renew(s)
        .filter(step -> !(step instanceof Step.Wait) && s.objection(step).isEmpty())
        .map(step ->
            learners.isEmpty() || step instanceof Step.SaveLatches
                ? step
                : new Step.RemoveMember(
                    learners.getFirst().name(),
                    learners.getFirst().listed().id(),
                    "there is no capacity for it, so the voters are updated first"));
  }

  private static boolean isUnschedulable(Seat seat) {
    return seat.member() != null
        && seat.member().pod() instanceof PodState.Present pod
        && pod.trouble() == PodState.Trouble.UNSCHEDULABLE;
  }

  static Optional<Step> renew(Situation s) {
    List<Seat> behind = behind(s);
    boolean renewsOne = s.operation().filter(o -> o.kind() == Kind.UPDATE_MEMBER).isPresent();
    if (behind.isEmpty() || waitsForOther(s, renewsOne)) {
      return renewsOne ? settled(s) : Optional.empty();
    }
    Seat next = chosen(s, behind);
    boolean mayBegin = Window.isOpen(s.desired().maintenanceWindows(), s.observed().now());
    return mayBegin || s.operationIs(Kind.UPDATE_MEMBER, next.name())
        ? Optional.of(renew(s, next))
        : Optional.empty();
  }

  static List<Seat> behind(Situation s) {
    boolean haveFiles =
        s.ownVoters().stream()
            .noneMatch(seat ->
                seat.member() != null
                    && seat.member().pod() instanceof PodState.Present pod
                    && s.isOutdated(seat.member(), pod));
    return s.ownVoters().stream()
        .filter(seat -> haveFiles ? otherScheme(s, seat) : outdated(s, seat))
        .toList();
  }

  /// The member whose renewal is under way is well again before another one's begins.
  private static boolean waitsForOther(Situation s, boolean renewsOne) {
    return renewsOne && s.voters().stream().anyMatch(seat -> !seat.well() && !outdated(s, seat));
  }

  private static Optional<Step> settled(Situation s) {
    return s.voters().stream()
        .filter(seat -> !seat.well())
        .findFirst()
        .map(seat -> new Step.Wait(seat.name() + " is starting with the new Pod spec"));
  }

  private static boolean outdated(Situation s, Seat seat) {
    return seat.member() != null
        && seat.member().pod() instanceof PodState.Present pod
        && s.renewable(seat.member(), pod);
  }

  /// No edit takes a URL back from https: a member without the files could not dial the others.
  private static boolean otherScheme(Situation s, Seat seat) {
    return Scheme.of(seat.listed().peerUrl()) == Scheme.HTTP
        && s.desired().peerScheme() == Scheme.HTTPS;
  }

  /// A renewal that is half done is completed first; the leader is last.
  private static Seat chosen(Situation s, List<Seat> behind) {
    return behind.stream()
        .min(
            Comparator.comparing(Seat::well)
                .thenComparing(Seat::ready)
                .thenComparing(seat -> !s.operationIs(Kind.UPDATE_MEMBER, seat.name()))
                .thenComparing(s::leads)
                .thenComparing(Comparator.comparingInt(Situation::serial).reversed()))
        .orElseThrow();
  }

  private static Step renew(Situation s, Seat seat) {
    String reason = outdated(s, seat) ? "its Pod spec has changed" : "its peer URL changes to https";
    if (s.voters().size() > 2 && !restable(s, seat)) {
      return new Step.Wait("restarting " + seat.name() + " would leave too few healthy voters for a quorum");
    }
    Optional<Seat> unready = s.ownVoters().stream().filter(other -> !other.ready()).findFirst();
    if (seat.ready() && unready.isPresent()) {
      return new Step.Wait("the Pod of " + unready.get().name() + " is not ready");
    }
    boolean canHandOver = s.leads(seat) && s.voters().size() > 1;
    Step step = canHandOver ? Membership.moveLeader(s, seat, reason) : change(s, seat, reason);
    return s.within(Kind.UPDATE_MEMBER, seat.name(), reason, step);
  }

  private static boolean restable(Situation s, Seat seat) {
    int wellWithout = s.wellVoters() - (seat.well() ? 1 : 0);
    return wellWithout >= Situation.quorum(s.voters().size());
  }

  private static Step change(Situation s, Seat seat, String reason) {
    if (seat.member() != null
        && outdated(s, seat)
        && seat.member().pod() instanceof PodState.Present pod) {
      return pod.terminating()
          ? new Step.Wait(seat.name() + " is terminating and will restart with the new Pod spec")
          : Copies.withoutPod(seat.member(), pod, reason);
    }
    return new Step.UpdatePeerUrl(
        seat.name(),
        seat.listed().id(),
        s.naming().peerUrl(seat.name(), s.desired().peerScheme()),
        reason);
  }
}
