package io.kvorum.operator.members;

import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Incompatibility;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Adds, promotes and removes members. These rules run only when the member list is known and a
/// quorum of voters is healthy.
public final class MembershipRules {

  /// How long a learner may take to start before it is removed. It blocks other new members.
  static final Duration LEARNER_START_LIMIT = Duration.ofMinutes(10);

  /// How long a running learner may be silent after that.
  private static final Duration LEARNER_SILENCE_LIMIT = Duration.ofMinutes(2);

  /// A new member may answer the kubelet before it answers the operator, but not for this long.
  private static final Duration FIRST_CALL_LIMIT = Duration.ofMinutes(1);

  private MembershipRules() {}

  /// Removes one voter if there are more than desired.
  public static Optional<Step> removeSurplus(Situation s) {
    if (s.ownVoters().size() <= s.size()) {
      return Optional.empty();
    }
    // A voter that would have to move goes first, which saves the move.
    Optional<MoveRules.Candidate> toMove =
        MoveRules.due(s)
            .filter(each -> each.motive().isUrgent() || s.healthyVoters() == s.voters().size())
            .findFirst();
    ListedMember victim = victim(s, toMove.map(MoveRules.Candidate::voter));
    Optional<MoveRules.Candidate> savedMove = toMove.filter(each -> each.voter().equals(victim));
    String reason =
        count(s)
            + (victim.healthy() ? "" : "; " + s.diagnose(victim).why())
            + savedMove.map(each -> "; " + each.motive().why(s, victim)).orElse("");
    Optional<ClusterRecord.Replacement> replaces = replacementByRemoval(s, victim, savedMove);
    return awaitHealthyVoters(s)
        .filter(_ -> replaces.isPresent() && victim.healthy())
        .or(() -> Optional.of(remove(s, victim, replaces, reason)));
  }

  /// Present if the removal completes a replacement: a running one, or one that was requested.
  private static Optional<ClusterRecord.Replacement> replacementByRemoval(
      Situation s, ListedMember victim, Optional<MoveRules.Candidate> savedMove) {
    return s.replacementOf(victim.name())
        .filter(_ -> s.isBeingRemoved(victim.name()))
        .or(() ->
            savedMove
                .filter(each -> each.motive() == Motive.REQUESTED)
                .map(each -> each.replacement(s)));
  }

  /// Chooses the voter to remove. In order of priority: one that is to leave anyway and can be
  /// spared, an unhealthy one, one that is due for replacement, a degraded one, a crash-looping
  /// one, one in the fullest zone or on the fullest node, a follower, one whose removal has begun,
  /// the newest.
  private static ListedMember victim(Situation s, Optional<ListedMember> leaving) {
    Optional<ListedMember> preferred =
        s.replacement()
            .map(ClusterRecord.Replacement::member)
            .filter(s::isBeingRemoved)
            .flatMap(s::voter)
            .filter(_ -> s.healthyVoters() == s.voters().size())
            .or(() -> leaving)
            .filter(voter -> mayLose(s, voter) && !isNeededInScaleDown(s, voter));
    return preferred.orElseGet(() ->
        Collections.min(
            s.ownVoters(),
            Comparator.comparing(ListedMember::healthy)
                .thenComparing(listed -> listed.healthy() || !ReplacementRules.due(s, listed))
                .thenComparing(listed -> !listed.degraded())
                .thenComparing(listed -> !s.isCrashLooping(Objects.requireNonNull(listed.member())))
                .thenComparing(
                    listed -> Objects.requireNonNull(listed.member()), s.spread().fullestFirst())
                .thenComparing(s::leads)
                .thenComparing(listed -> !s.isBeingRemoved(listed.name()))
                .thenComparing(Comparator.comparingInt(Situation::serial).reversed())));
  }

  /// Whether a scale-down should keep this voter: it is healthy and not degraded, and without it
  /// too few such voters would remain for a quorum.
  private static boolean isNeededInScaleDown(Situation s, ListedMember voter) {
    List<ListedMember> fit =
        s.voters().stream().filter(each -> each.healthy() && !each.degraded()).toList();
    return s.ownVoters().size() > s.size() + 1
        && fit.contains(voter)
        && fit.size() == Situation.quorum(s.voters().size() - 1);
  }

  /// The next step in removing a voter. It begins a change, unless the running one removes it.
  ///
  /// @param replaces present if another member takes its place
  static Step remove(
      Situation s,
      ListedMember victim,
      Optional<ClusterRecord.Replacement> replaces,
      String reason) {
    String name = victim.name();
    if (s.isSuspended(victim.member())) {
      return new Step.Wait(name + " is suspended, and is not removed until it is resumed");
    }
    if (!mayLose(s, victim)) {
      return tooFewWithout(s, victim);
    }
    if (!s.isBeingRemoved(name)) {
      return s.begin(new Change.Shrink(name, replaces), reason);
    }
    boolean isReplaced =
        replaces.isPresent()
            || DataSafety.losesVolumeWithPod(Objects.requireNonNull(victim.member()));
    RemovalCause cause = isReplaced ? RemovalCause.REPLACED : RemovalCause.SCALE_DOWN;
    return s.leads(victim)
        ? moveLeader(s, victim, reason)
        : new Step.RemoveMember(name, victim.entry().id(), cause, reason);
  }

  /// Whether a healthy quorum with the same data remains without the voter. Each removal asks this.
  static boolean mayLose(Situation s, ListedMember voter) {
    return s.mayLose(voter) && CorruptionRules.mayLose(s, voter);
  }

  static Step tooFewWithout(Situation s, ListedMember listed) {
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

  /// Creates the StoreMember and the volume, which must exist before the member is added.
  static Optional<Step> prepare(Situation s, String name) {
    ObservedMember next = s.member(name);
    if (next == null) {
      int serial = s.naming().serial(name).orElseThrow();
      String url = s.naming().peerUrl(name, s.schemeInUse());
      return Optional.of(
          new Step.CreateStoreMember(name, serial, Step.Origin.JOINS, url, reasonToAdd(s)));
    }
    return next.record().volumeUid() == null ? Optional.of(s.createVolume(next)) : Optional.empty();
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
    return s.lacksVoter()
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
          new Change.Shrink(learner.name(), Optional.empty()),
          useless.get(),
          new Step.RemoveMember(
              learner.name(), listed.entry().id(), RemovalCause.ABANDONED, useless.get()));
    }
    if (!listed.healthy()) {
      MemberDiagnosis diagnosis = s.diagnose(listed);
      boolean isStarting =
          diagnosis.remedy() == MemberDiagnosis.Remedy.WAIT
              || (diagnosis.reason() == Reason.UNREACHABLE
                  && s.operationIsYoungerThan(FIRST_CALL_LIMIT));
      return new Step.Wait(
          isStarting
              ? "waiting for %s to start and copy the data".formatted(learner.name())
              : "learner %s is unhealthy: %s".formatted(learner.name(), diagnosis.why()));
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
    if (!s.lacksVoter()) {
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
            .filter(change -> change.plan().addsMember())
            .map(ChangeRecord::startedAt)
            .orElse(learner.createdAt())
            .plus(LEARNER_START_LIMIT);
    return !learner.seesLeader()
        && s.catchUp(learner).isEmpty()
        && !s.observed().now().isBefore(limit);
  }

  /// Whether a silent learner may only be busy. One missed call must not cost it a long catch-up.
  static boolean mayBeBusy(Situation s, ObservedMember learner) {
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
    return isJoining(s, name) ? step : s.begin(new Change.Grow(name), reason);
  }

  /// Whether a change that adds this member runs. Two learners that join together share one.
  private static boolean isJoining(Situation s, String name) {
    return s.isSuccessor(name)
        || s.listedMembers().stream().anyMatch(listed -> s.runs(new Change.Grow(listed.name())));
  }

  /// Starts nothing new while any voter is unhealthy.
  public static Optional<Step> awaitHealthyVoters(Situation s) {
    return s.voters().stream()
        .filter(listed -> !listed.healthy())
        .filter(listed -> !s.runs(new Change.Restart(listed.name())))
        .findFirst()
        .map(listed -> awaitHealth(s, listed));
  }

  static Step awaitHealth(Situation s, ListedMember voter) {
    return new Step.Wait("waiting for %s: %s".formatted(voter.name(), s.diagnose(voter).why()));
  }

  /// Adds one member if there are fewer than desired.
  public static Optional<Step> add(Situation s) {
    if (!s.lacksVoter()) {
      return Optional.empty();
    }
    if (s.healthyVoters() < s.voters().size()) {
      return Optional.of(new Step.Wait("a member can be added only while all voters are healthy"));
    }
    return Optional.of(
        newMember(s)
            .map(name -> prepare(s, name).orElseGet(() -> addLearner(s, name)))
            .orElseGet(() -> beginWithNewMember(s, new Change.Grow(nextName(s)), count(s))));
  }

  /// The member that the running change adds, if it is still to be added to the member list.
  static Optional<String> newMember(Situation s) {
    return s.joining().filter(name -> isNew(s, name));
  }

  static String nextName(Situation s) {
    return s.naming().member(s.nextSerial());
  }

  /// Whether the target can still become a member. It must have the newest serial. If it has a
  /// StoreMember, that must have no ID and must not have lost its volume.
  static boolean isNew(Situation s, String target) {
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
    return s.change()
        .filter(_ -> s.ownVoters().size() >= s.size())
        .map(ChangeRecord::reason)
        .orElseGet(() -> count(s));
  }

  /// Begins a change that adds a member, and records that its name is taken.
  static Step beginWithNewMember(Situation s, Change plan, String reason) {
    ClusterRecord before = s.clusterRecord();
    int serial = Math.max(before.lastSerial(), s.naming().serial(plan.member()).orElseThrow());
    return new Step.UpdateClusterState(
        before.withLastSerial(serial).begin(plan, s.observed().now(), reason),
        "%s begins with the new member %s: %s"
            .formatted(plan.type().text(), plan.member(), reason));
  }
}
