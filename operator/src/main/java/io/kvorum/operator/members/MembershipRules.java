package io.kvorum.operator.members;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement.Cause;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Incompatibility;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Adds, promotes, removes and replaces members. These rules run only when the member list is known
/// and a quorum of voters is healthy.
public final class MembershipRules {

  /// How long a learner may take to start before it is removed. It blocks other new members.
  static final Duration LEARNER_START_LIMIT = Duration.ofMinutes(10);

  /// How long a running learner may be silent after that.
  private static final Duration LEARNER_SILENCE_LIMIT = Duration.ofMinutes(2);

  private MembershipRules() {}

  /// Pauses a move while voters are unhealthy but not down, as after one missed call. No [Move] is
  /// due then, so the later rules would remove the successor as surplus. A learner that makes
  /// progress is kept however long it has taken, because it does not count towards the quorum.
  public static Optional<Step> pauseMove(Situation s) {
    boolean catchesUp = s.ownVoters().size() == s.size() && s.hasLearnerUnderWay();
    boolean moves =
        s.listedMembers().stream().filter(listed -> listed.member() != null).count() > s.size()
            && s.change().filter(ClusterRecord.Change::servesReplacement).isPresent()
            && s.leaving().isEmpty()
            && (catchesUp || s.operationIsYoungerThan(LEARNER_START_LIMIT));
    return moves && s.voters().stream().allMatch(voter -> isProbablyUp(s, voter))
        ? awaitHealthyVoters(s)
        : Optional.empty();
  }

  private static boolean isProbablyUp(Situation s, ListedMember voter) {
    if (voter.healthy()) {
      return voter.member() == null || !s.isCrashLooping(voter.member());
    }
    // A degraded voter has an outage while it is up.
    boolean isSlow =
        s.isReplacedAsDegraded(voter) && s.diagnose(voter).reason() == Reason.NOT_RESPONDING;
    return voter.member() != null
        && (isSlow || voter.member().record().outage() == null)
        && !due(s, voter);
  }

  /// Removes one voter if there are more than desired.
  public static Optional<Step> removeSurplus(Situation s) {
    List<ListedMember> own = s.ownVoters();
    if (own.size() <= s.size()) {
      return Optional.empty();
    }
    ListedMember victim = orDegradedVoter(s, victim(s, own));
    if (s.isSuspended(victim.member())) {
      return Optional.of(
          new Step.Wait(victim.name() + " is suspended, and is not removed until it is resumed"));
    }
    if (isAwayDuringMove(s, victim)) {
      return awaitHealthyVoters(s);
    }
    String reason =
        count(s)
            + (victim.healthy() ? "" : "; " + s.diagnose(victim).why())
            + (isLeaving(s, victim) ? "; " + reasonToRemove(s, victim) : "");
    // A successor takes the place of one voter. Any other leaves by a scale-down.
    Optional<ClusterRecord.Change> move =
        s.change()
            .filter(o -> o.type() == ChangeType.REPLACE_MEMBER)
            .filter(o -> own.stream().anyMatch(listed -> listed.name().equals(o.target())))
            .filter(o ->
                o.replaces() == null
                    || own.stream().anyMatch(listed -> s.isBeingReplaced(listed.name())));
    if (move.isPresent() && (victim.healthy() || s.isBeingReplaced(victim.name()))) {
      return Optional.of(
          remove(s, victim, move.get().target() + " " + move.get().reason(), reason));
    }
    if (!s.isToBeReplaced(victim)) {
      return Optional.of(remove(s, victim, null, reason));
    }
    Optional<Step> wait = victim.healthy() ? awaitHealthyVoters(s) : Optional.empty();
    return wait.or(() -> Optional.of(remove(s, victim, reasonToRemove(s, victim), reason)));
  }

  /// Whether the voter would be removed in place of the one that is being replaced, although the
  /// failure policy still waits for it.
  private static boolean isAwayDuringMove(Situation s, ListedMember voter) {
    return !voter.healthy()
        && !isLeaving(s, voter)
        && !s.isReplacedAsDegraded(voter)
        && s.ownVoters().size() == s.size() + 1
        && s.ownVoters().stream().noneMatch(each -> due(s, each))
        && s.change()
            .filter(o -> o.servesReplacement() && !o.target().equals(voter.name()))
            .isPresent();
  }

  /// The voter to remove: the degraded one that is being replaced if `victim` stays away for long,
  /// and otherwise `victim`. The quorum must not depend on a degraded voter during a drain.
  private static ListedMember orDegradedVoter(Situation s, ListedMember victim) {
    ObservedMember member = Objects.requireNonNull(victim.member());
    boolean staysAway =
        isAwayDuringMove(s, victim)
            && (s.isDrained(member) || s.isSuspended(member) || s.remediation(member).needsOwner());
    return s.ownVoters().stream()
        .filter(each -> staysAway && each.healthy() && s.isReplacedAsDegraded(each))
        .filter(each -> mayLose(s, each))
        .findFirst()
        .orElse(victim);
  }

  private static String reasonToRemove(Situation s, ListedMember listed) {
    return s.isToBeReplaced(listed)
        ? s.requester() + " requested its replacement"
        : s.move().map(Move::why).orElse("its volume is being deleted");
  }

  /// Chooses the voter to remove. In order of priority: one that must leave and can be spared, an
  /// unhealthy one, one that is due for replacement, a degraded one, a crash-looping one, one in
  /// the fullest zone or on the fullest node, a follower, one whose removal has begun, the newest.
  private static ListedMember victim(Situation s, List<ListedMember> own) {
    return own.stream()
        .min(
            Comparator.comparing((ListedMember listed) ->
                    !(isLeaving(s, listed)
                        && mayLose(s, listed)
                        && !isNeededInScaleDown(s, listed)))
                .thenComparing(ListedMember::healthy)
                .thenComparing(listed -> listed.healthy() || !due(s, listed))
                .thenComparing(listed -> !listed.degraded())
                .thenComparing(listed -> !s.isCrashLooping(Objects.requireNonNull(listed.member())))
                .thenComparing(
                    listed -> Objects.requireNonNull(listed.member()), s.spread().fullestFirst())
                .thenComparing(s::leads)
                .thenComparing(listed -> !s.changeIs(ChangeType.REMOVE_MEMBER, listed.name()))
                .thenComparing(Comparator.comparingInt(Situation::serial).reversed()))
        .orElseThrow();
  }

  /// Whether a scale-down should keep this voter: it is healthy and not degraded, and without it
  /// too few such voters would remain for a quorum.
  private static boolean isNeededInScaleDown(Situation s, ListedMember voter) {
    List<ListedMember> fit =
        s.voters().stream().filter(each -> each.healthy() && !each.degraded()).toList();
    return s.ownVoters().size() > s.wanted()
        && fit.contains(voter)
        && fit.size() == Situation.quorum(s.voters().size() - 1);
  }

  private static boolean isLeaving(Situation s, ListedMember listed) {
    return s.leaving().filter(listed::equals).isPresent();
  }

  /// The next step in removing a voter, in a change of its own.
  ///
  /// @param whyReplaced null unless another member takes its place
  static Step remove(
      Situation s, ListedMember victim, @Nullable String whyReplaced, String reason) {
    String name = victim.name();
    if (!mayLose(s, victim)) {
      return tooFewWithout(s, victim);
    }
    if (!s.changeIs(ChangeType.REMOVE_MEMBER, name)) {
      Instant now = s.observed().now();
      Cause cause = isLeaving(s, victim) ? Cause.DISPLACEMENT : Cause.FAILURE;
      ClusterRecord.Replacement replaces =
          whyReplaced == null
              ? null
              : s.replacementOf(name)
                  .orElse(new ClusterRecord.Replacement(name, now, whyReplaced, cause, List.of()));
      return new Step.UpdateClusterState(
          s.clusterRecord().begin(ChangeType.REMOVE_MEMBER, name, now, reason, replaces),
          ChangeType.REMOVE_MEMBER.text() + " begins for " + name + ": " + reason);
    }
    boolean isReplaced =
        whyReplaced != null
            || s.isBeingReplaced(name)
            || DataSafety.losesVolumeWithPod(Objects.requireNonNull(victim.member()));
    RemovalCause cause = isReplaced ? RemovalCause.REPLACED : RemovalCause.SCALE_DOWN;
    return s.leads(victim)
        ? moveLeader(s, victim, reason)
        : new Step.RemoveMember(name, victim.entry().id(), cause, reason);
  }

  /// Whether a healthy quorum with the same data remains without the voter. Each removal asks this.
  private static boolean mayLose(Situation s, ListedMember voter) {
    return s.mayLose(voter) && CorruptionRules.mayLose(s, voter);
  }

  private static Step tooFewWithout(Situation s, ListedMember listed) {
    return new Step.Wait(
        "removing %s would leave too few %s for a quorum"
            .formatted(
                listed.name(), s.mayLose(listed) ? "voters with the same data" : "healthy voters"));
  }

  static Step moveLeader(Situation s, ListedMember leader, String reason) {
    return s.successorOf(leader)
        .<Step>map(to ->
            new Step.MoveLeader(
                leader.entry().id(),
                to.entry().id(),
                leader.name() + " hands over the leadership first: " + reason))
        .orElseGet(
            () -> new Step.Wait("no healthy voter can take over leadership from " + leader.name()));
  }

  /// Replaces a failed voter. One that has lost its data comes first, because it need not wait for
  /// its replacement to start. Next is one whose replacement has begun.
  public static Optional<Step> replaceFailed(Situation s) {
    return s.ownVoters().stream()
        .filter(listed -> !s.isSuspended(listed.member()) && due(s, listed))
        .min(
            Comparator.comparing((ListedMember listed) -> !CorruptionRules.mayLose(s, listed))
                .thenComparing(listed -> !s.diagnose(listed).dataIsLost())
                .thenComparing(listed -> !s.isBeingReplaced(listed.name())))
        .map(listed -> replace(s, listed));
  }

  /// Whether to replace the voter now. One that endangers the quorum is not waited for, even if it
  /// runs just now: once it is down, nothing can be changed. A StoreOperation overrides the failure
  /// policy, and waits only for a learner that is about to replace the voter anyway.
  public static boolean due(Situation s, ListedMember listed) {
    ObservedMember member = Objects.requireNonNull(listed.member());
    if (s.endangersQuorum(listed) && s.remediation(member).mayBeReplaced()) {
      return true;
    }
    boolean requested =
        s.isToBeReplaced(listed)
            && (CorruptionRules.doubtsData(s)
                || s.learners().stream().allMatch(each -> each.member() == null));
    return !listed.healthy() && (requested || s.remediation(member).isDue());
  }

  /// The next step in replacing a failed voter. The new member is named first. If the old member's
  /// data may be intact, the new Pod must also start before the old member is removed, because the
  /// same cause may stop both.
  private static Step replace(Situation s, ListedMember failed) {
    MemberDiagnosis diagnosis = s.diagnose(failed);
    String why =
        diagnosis.why()
            + (s.isToBeReplaced(failed) && !diagnosis.dataIsLost()
                ? "; " + reasonToRemove(s, failed)
                : "");
    if (!mayLose(s, failed)) {
      return tooFewWithout(s, failed);
    }
    Optional<String> successor =
        s.change()
            .filter(o -> o.type() == ChangeType.REPLACE_MEMBER && isNew(s, o.target()))
            .filter(o -> s.isBeingReplaced(failed.name()) && !isStranded(s, o))
            .map(ClusterRecord.Change::target);
    if (successor.isEmpty()) {
      return begin(
          s,
          replacement(s, failed, why),
          ChangeType.REPLACE_MEMBER,
          "replaces " + failed.name() + " because " + why);
    }
    if (!diagnosis.dataIsLost()) {
      String name = successor.get();
      Optional<Step> preparation =
          failed.healthy() || holdsCapacity(failed) ? prepare(s, name) : place(s, name);
      if (preparation.isPresent()) {
        return preparation.get();
      }
    }
    return s.leads(failed)
        ? moveLeader(s, failed, why)
        : new Step.RemoveMember(failed.name(), failed.entry().id(), RemovalCause.REPLACED, why);
  }

  /// The voter's replacement, if it begins now.
  private static ClusterRecord.Replacement replacement(
      Situation s, ListedMember voter, String why) {
    Instant now = s.observed().now();
    if (voter.degraded() || s.isReplacedAsDegraded(voter)) {
      return new ClusterRecord.Replacement(voter.name(), now, why, Cause.DEGRADATION, List.of());
    }
    if (!s.remediation(Objects.requireNonNull(voter.member())).isDisplaced()) {
      return new ClusterRecord.Replacement(voter.name(), now, why, Cause.FAILURE, List.of());
    }
    List<String> cordoned =
        s.spread().voters().stream()
            .filter(other -> !other.name().equals(voter.name()) && s.isCordoned(other))
            .map(ObservedMember::node)
            .toList();
    return new ClusterRecord.Replacement(voter.name(), now, why, Cause.DISPLACEMENT, cordoned);
  }

  /// Whether its container is running but not ready. The replacement may need the capacity that its
  /// Pod uses, on a node or in a quota.
  private static boolean holdsCapacity(ListedMember failed) {
    return failed.member() != null
        && failed.member().pod() instanceof PodState.Present pod
        && pod.node() == PodState.NodeState.READY
        && pod.phase() == PodState.Phase.RUNNING
        && !pod.ready()
        && !pod.terminating();
  }

  /// Whether the replacement's empty volume is bound to a lost node or cannot be mounted. Another
  /// replacement is then tried.
  private static boolean isStranded(Situation s, ClusterRecord.Change replacement) {
    ObservedMember successor = s.member(replacement.target());
    return successor != null
        && successor.pod() instanceof PodState.Present pod
        && switch (pod.node()) {
          case READY, UNKNOWN -> pod.problem() == PodState.Problem.STUCK;
          case NOT_READY, GONE -> true;
          case UNBOUND ->
              s.observed().now().isAfter(replacement.startedAt().plus(LEARNER_START_LIMIT));
        };
  }

  /// Creates the StoreMember and the volume, which must exist before the member is added.
  private static Optional<Step> prepare(Situation s, String name) {
    ObservedMember next = s.member(name);
    if (next == null) {
      int serial = s.naming().serial(name).orElseThrow();
      String url = s.naming().peerUrl(name, s.schemeInUse());
      return Optional.of(
          new Step.CreateStoreMember(name, serial, Step.Origin.JOINS, url, reasonToAdd(s)));
    }
    return next.record().volumeUid() == null ? Optional.of(s.createVolume(next)) : Optional.empty();
  }

  /// The next step towards a running Pod for a member that has not been added yet.
  private static Optional<Step> place(Situation s, String name) {
    Optional<Step> step = prepare(s, name);
    ObservedMember next = s.member(name);
    if (step.isPresent() || next == null) {
      return step;
    }
    return switch (next.pod()) {
      case PodState.Absent() ->
          s.canary()
              .volunteer(next)
              .or(() ->
                  Optional.of(
                      RepairRules.createPod(
                          s,
                          next,
                          Step.StartsAs.EXISTING,
                          "the replacement must be running before the failed member is removed")));
      case PodState.Present pod ->
          RepairRules.retryPlacement(s, next, pod).or(() -> awaitStart(name, pod));
    };
  }

  private static Optional<Step> awaitStart(String successor, PodState.Present pod) {
    return pod.node().mayBeReady()
            && pod.phase() == PodState.Phase.RUNNING
            && pod.problem() == PodState.Problem.NONE
        ? Optional.empty()
        : Optional.of(new Step.Wait(successor + " must start before the failed member is removed"));
  }

  /// Gives up an optional move whose successor is rejected, fits no node or does not start.
  public static Optional<Step> giveUpMove(Situation s) {
    boolean rejected =
        s.observed().rejected().steps().keySet().stream()
            .anyMatch(step -> step instanceof Step.CreateVolume || step instanceof Step.CreatePod);
    return s.change()
        .filter(o ->
            o.type() == ChangeType.REPLACE_MEMBER
                && s.ownVoters().size() == s.size()
                && s.move().filter(Move::optional).isPresent())
        .map(o -> s.member(o.target()))
        .filter(next ->
            !next.seesLeader()
                && (rejected
                    || (!mayBeBusy(s, next)
                        && !s.operationIsYoungerThan(
                            next.has(PodState.Problem.UNSCHEDULABLE)
                                ? Move.NEW_NODE_LIMIT
                                : LEARNER_START_LIMIT))))
        .map(next ->
            new Step.UpdateClusterState(
                s.clusterRecord().moveFailed(s.observed().now()),
                next.name() + " cannot start, so the move is tried again later"));
  }

  /// Promotes a learner as soon as the store allows it, or removes one that cannot be promoted.
  public static Optional<Step> promoteLearner(Situation s) {
    if (s.awaitsSecondLearner()) {
      return Optional.empty();
    }
    List<Step> steps =
        s.learners().stream()
            .sorted(Comparator.comparingInt(Situation::serial))
            .flatMap(learner -> promoteOrRemove(s, learner).stream())
            .toList();
    return steps.stream()
        .filter(step -> !(step instanceof Step.Wait))
        .findFirst()
        .or(() -> steps.stream().findFirst());
  }

  /// The next step for a learner. One that the operator did not add stays, but blocks new members.
  private static Optional<Step> promoteOrRemove(Situation s, ListedMember learner) {
    if (learner.member() != null) {
      return Optional.of(promoteOrRemove(s, learner, learner.member()));
    }
    return s.ownVoters().size() < s.wanted()
        ? Optional.of(
            new Step.Wait(
                "learner "
                    + learner.name()
                    + " was not added by the operator and blocks new members"))
        : Optional.empty();
  }

  private static Step promoteOrRemove(Situation s, ListedMember listed, ObservedMember learner) {
    Optional<String> useless = reasonToRemoveLearner(s, listed, learner);
    if (useless.isPresent()) {
      return s.within(
          ChangeType.REMOVE_MEMBER,
          learner.name(),
          useless.get(),
          new Step.RemoveMember(
              learner.name(), listed.entry().id(), RemovalCause.ABANDONED, useless.get()));
    }
    if (!listed.healthy()) {
      return new Step.Wait(
          s.diagnose(listed).remedy() == MemberDiagnosis.Remedy.WAIT
              ? "waiting for %s to start and copy the data".formatted(learner.name())
              : "learner %s is unhealthy: %s".formatted(learner.name(), s.diagnose(listed).why()));
    }
    if (CorruptionRules.doubtsData(s)) {
      return new Step.Wait(learner.name() + " is not promoted until the alarm CORRUPT ends");
    }
    int votersAfter = s.voters().size() + 1;
    if (s.healthyVoters() + 1 < Situation.quorum(votersAfter)) {
      return new Step.Wait(
          "promoting " + learner.name() + " would leave too few healthy voters for a quorum");
    }
    // A voter may come to hold the only copy of a write, so its claim must not say otherwise.
    if (learner.volume() instanceof ReadResult.Unknown<?>) {
      return new Step.Wait("the PersistentVolumeClaim of " + learner.name() + " cannot be read");
    }
    String why = "the learner has the data and becomes a voter";
    return RecordRules.confirmVolume(s, learner)
        .orElseGet(() ->
            joining(
                s,
                learner.name(),
                why,
                new Step.Promote(learner.name(), listed.entry().id(), why)));
  }

  private static Optional<String> reasonToRemoveLearner(
      Situation s, ListedMember listed, ObservedMember learner) {
    if (s.ownVoters().size() >= s.wanted()) {
      return Optional.of("it is no longer needed");
    }
    if (DataSafety.losesVolumeWithPod(learner)) {
      return Optional.of("its volume is being deleted");
    }
    if (s.asksForAnotherVolume(learner)) {
      return Optional.of("its unbound PersistentVolumeClaim does not match spec.storage");
    }
    if (listed.healthy()) {
      return Optional.empty();
    }
    MemberDiagnosis diagnosis = s.diagnose(listed);
    if (diagnosis.dataIsLost()
        || (diagnosis.remedy().replaces() && hasLostItsNode(listed, learner))) {
      return Optional.of(diagnosis.why());
    }
    // Another learner of the same version would fare no better.
    return isLate(s, learner) && !mayBeBusy(s, learner) && !Incompatibility.affects(s, learner)
        ? Optional.of("it did not start within " + LEARNER_START_LIMIT.toMinutes() + " minutes")
        : Optional.empty();
  }

  /// Whether a learner should have a leader by now, and is not seen to have one.
  static boolean isLate(Situation s, ObservedMember learner) {
    // Prefer a time from the operator's own clock, because the API server's may differ.
    Instant limit =
        s.change()
            .filter(o -> o.type() == ChangeType.ADD_MEMBER || o.type() == ChangeType.REPLACE_MEMBER)
            .map(ClusterRecord.Change::startedAt)
            .orElse(learner.createdAt())
            .plus(LEARNER_START_LIMIT);
    return !learner.seesLeader()
        && s.catchUp(learner).isEmpty()
        && !s.observed().now().isBefore(limit);
  }

  /// Whether a silent learner may only be busy. One missed call must not cost it a long catch-up.
  private static boolean mayBeBusy(Situation s, ObservedMember learner) {
    StoreMemberRecord.Outage outage = learner.record().outage();
    return learner.record().phase() == MemberPhase.LEARNER
        && learner.pod() instanceof PodState.Present pod
        && pod.phase() == PodState.Phase.RUNNING
        && !s.isCrashLooping(learner)
        && (outage == null
            || s.observed().now().isBefore(outage.since().plus(LEARNER_SILENCE_LIMIT)));
  }

  /// Whether a learner's node is lost. It blocks other new members, so it is not waited for. One
  /// that has never run and fits no node does not count: the next would not fit either.
  private static boolean hasLostItsNode(ListedMember listed, ObservedMember learner) {
    return learner.pod() instanceof PodState.Present pod
        && switch (pod.node()) {
          case NOT_READY, GONE -> true;
          case UNBOUND -> !listed.entry().name().isEmpty();
          case READY, UNKNOWN -> false;
        };
  }

  /// Returns the step if a change that adds or replaces the member is running. Otherwise begins one
  /// that adds it.
  private static Step joining(Situation s, String name, String reason, Step step) {
    return isJoining(s, name) ? step : s.begin(ChangeType.ADD_MEMBER, name, reason);
  }

  /// Whether a change that adds this member runs. Two learners that join together share one.
  private static boolean isJoining(Situation s, String name) {
    return s.changeIs(ChangeType.REPLACE_MEMBER, name)
        || s.listedMembers().stream()
            .anyMatch(listed -> s.changeIs(ChangeType.ADD_MEMBER, listed.name()));
  }

  /// Starts nothing new while any voter is unhealthy.
  public static Optional<Step> awaitHealthyVoters(Situation s) {
    return s.voters().stream()
        .filter(listed -> !listed.healthy())
        .filter(listed -> !s.changeIs(ChangeType.UPDATE_MEMBER, listed.name()))
        .findFirst()
        .map(listed -> awaitHealth(s, listed));
  }

  static Step awaitHealth(Situation s, ListedMember voter) {
    return new Step.Wait("waiting for %s: %s".formatted(voter.name(), s.diagnose(voter).why()));
  }

  /// Adds one member if there are fewer than desired.
  public static Optional<Step> add(Situation s) {
    if (s.ownVoters().size() >= s.wanted()) {
      return Optional.empty();
    }
    if (s.healthyVoters() < s.voters().size()) {
      return Optional.of(new Step.Wait("a member can be added only while all voters are healthy"));
    }
    Optional<Move> move = s.ownVoters().size() == s.size() ? s.move() : Optional.empty();
    return Optional.of(
        s.change()
            .filter(o -> o.type() == ChangeType.ADD_MEMBER || o.type() == ChangeType.REPLACE_MEMBER)
            .filter(o -> isNew(s, o.target()))
            .map(o -> prepare(s, o.target()).orElseGet(() -> addLearner(s, o.target())))
            .orElseGet(() ->
                begin(
                    s,
                    move.filter(due -> due.optional() && due.voter().degraded())
                        .map(due -> replacement(s, due.voter(), due.why()))
                        .orElse(null),
                    move.isPresent() ? ChangeType.REPLACE_MEMBER : ChangeType.ADD_MEMBER,
                    reasonToAdd(s))));
  }

  /// Whether the target can still become a member. It must have the newest serial. If it has a
  /// StoreMember, that must have no ID and must not have lost its volume.
  private static boolean isNew(Situation s, String target) {
    ObservedMember there = s.member(target);
    return s.naming().serial(target).orElse(0) == s.clusterRecord().lastSerial()
        && (there == null || (there.record().memberId() == null && !hasLostVolume(there)));
  }

  private static boolean hasLostVolume(ObservedMember member) {
    return member.record().volumeUid() != null
        && member.volume() instanceof ReadResult.Known<VolumeState>
        && !DataSafety.hasData(member);
  }

  private static Step addLearner(Situation s, String name) {
    String url = Objects.requireNonNull(s.member(name)).record().peerUrl();
    return new Step.AddLearner(name, url, reasonToAdd(s));
  }

  private static String count(Situation s) {
    int members = s.ownVoters().size();
    return "the cluster has %d %s and should have %d"
        .formatted(members, members == 1 ? "member" : "members", s.size());
  }

  private static String reasonToAdd(Situation s) {
    Move move = s.move().orElse(null);
    if (move != null) {
      return s.ownVoters().size() == s.size()
          ? "replaces %s because %s".formatted(move.voter().name(), move.why())
          : count(s);
    }
    return s.leaving()
        .map(listed ->
            s.isToBeReplaced(listed)
                ? "replaces %s, as requested by %s".formatted(listed.name(), s.requester())
                : "replaces %s, whose volume is being deleted".formatted(listed.name()))
        .orElseGet(() -> count(s));
  }

  private static Step begin(
      Situation s, ClusterRecord.@Nullable Replacement replaces, ChangeType kind, String reason) {
    int serial = s.nextSerial();
    String name = s.naming().member(serial);
    return new Step.UpdateClusterState(
        s.clusterRecord().allocate(serial).begin(kind, name, s.observed().now(), reason, replaces),
        kind.text() + " begins with the new member " + name + ": " + reason);
  }
}
