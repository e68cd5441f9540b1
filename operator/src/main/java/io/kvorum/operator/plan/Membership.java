package io.kvorum.operator.plan;

import io.kvorum.operator.plan.Latches.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Who belongs to the cluster. Called only with a known list and a quorum of well voters.
final class Membership {

  /// A learner blocks every other change of its kind; one that did not even start by then never
  /// will.
  static final Duration LEARNER_START_LIMIT = Duration.ofMinutes(10);

  private Membership() {}

  /// More voters than wanted: one of them goes, the worst first.
  static Optional<Step> removeSurplus(Situation s) {
    List<Seat> own = s.ownVoters();
    if (own.size() <= s.size()) {
      return Optional.empty();
    }
    Seat victim = victim(s, own);
    String reason =
        count(s)
            + (victim.well() ? "" : "; " + s.verdict(victim).why())
            + (isLeaving(s, victim) ? "; " + whyLeaving(s, victim) : "");
    if (!victim.well() || !s.isToBeReplaced(victim)) {
      return Optional.of(remove(s, victim, reason));
    }
    return settle(s).or(() -> Optional.of(removeOnRequest(s, victim, reason)));
  }

  /// The cluster remembers the replacement, because the request may be deleted before the old
  /// volume's fate is decided.
  private static Step removeOnRequest(Situation s, Seat victim, String reason) {
    if (s.wasReplaced(victim.name())) {
      return remove(s, victim, reason);
    }
    Instant now = s.observed().now();
    return new Step.SaveLatches(
        s.latches()
            .replacing(new Latches.Replacement(victim.name(), now, whyLeaving(s, victim)))
            .begin(Kind.REMOVE_MEMBER, victim.name(), now, reason),
        Kind.REMOVE_MEMBER.text() + " begins: " + reason);
  }

  private static String whyLeaving(Situation s, Seat seat) {
    return s.isToBeReplaced(seat)
        ? Requests.asker(s) + " requested its replacement"
        : "its volume is being deleted";
  }

  /// One that has to leave and can; then one that is not well before one that is, one of the
  /// fullest zone before others, any before the leader, the newest before older ones; one whose
  /// removal is under way before all of its kind.
  private static Seat victim(Situation s, List<Seat> own) {
    return own.stream()
        .min(
            Comparator.comparing((Seat seat) -> !(isLeaving(s, seat) && s.mayLose(seat)))
                .thenComparing(Seat::well)
                .thenComparingLong(
                    seat -> -own.stream().filter(other -> other.zone().equals(seat.zone())).count())
                .thenComparing(s::leads)
                .thenComparing(seat -> !s.operationIs(Kind.REMOVE_MEMBER, seat.name()))
                .thenComparing(Comparator.comparingInt(Situation::serial).reversed()))
        .orElseThrow();
  }

  private static boolean isLeaving(Situation s, Seat seat) {
    return s.leaving().filter(seat::equals).isPresent();
  }

  private static Step remove(Situation s, Seat victim, String reason) {
    if (!s.mayLose(victim)) {
      return tooFewWithout(victim);
    }
    Step step =
        s.leads(victim)
            ? moveLeader(s, victim, reason)
            : new Step.RemoveMember(victim.name(), victim.listed().id(), reason);
    return s.within(Kind.REMOVE_MEMBER, victim.name(), reason, step);
  }

  private static Step tooFewWithout(Seat seat) {
    return new Step.Wait("removing %s would leave too few healthy voters for a quorum".formatted(seat.name()));
  }

  static Step moveLeader(Situation s, Seat leader, String reason) {
    return s.successorOf(leader)
        .<Step>map(to ->
            new Step.MoveLeader(
                leader.listed().id(), to.listed().id(), leader.name() + " is the leader and must step down: " + reason))
        .orElseGet(() -> new Step.Wait("no healthy voter can take over leadership from " + leader.name()));
  }

  /// A voter that will not come back makes room for a new member. One whose data is gone is first,
  /// for it waits for no successor; then one whose replacement has begun.
  static Optional<Step> replaceFailed(Situation s) {
    return s.ownVoters().stream()
        .filter(seat -> !seat.well() && due(s, seat))
        .min(
            Comparator.comparing((Seat seat) -> s.verdict(seat) instanceof Verdict.Failed)
                .thenComparing(seat -> !s.wasReplaced(seat.name())))
        .map(seat -> replace(s, seat, verdictOnDue(s, seat)));
  }

  /// A member that is replaced on request counts as failed, unless its data is gone.
  private static Verdict verdictOnDue(Situation s, Seat seat) {
    Verdict verdict = s.verdict(seat);
    return s.isToBeReplaced(seat) && !(verdict instanceof Verdict.DataGone)
        ? new Verdict.Failed(verdict.why() + "; " + whyLeaving(s, seat))
        : verdict;
  }

  /// A request waits for no policy, only for a learner that is about to take the place anyway.
  private static boolean due(Situation s, Seat seat) {
    if (s.isToBeReplaced(seat) && s.learners().stream().allMatch(each -> each.member() == null)) {
      return true;
    }
    if (!s.desired().failurePolicy().replaceAutomatically()) {
      return false;
    }
    return switch (s.verdict(seat)) {
      case Verdict.Recovering _ -> false;
      case Verdict.NeverReplaced _ -> false;
      case Verdict.NeedsOwner _ -> false;
      case Verdict.DataGone _ -> true;
      case Verdict.Failed _ -> waitedLongEnough(s, seat);
    };
  }

  /// Between two replacements the cluster rests, for the load of one can make others look dead. Who
  /// was down before the latest began is no such case.
  private static boolean waitedLongEnough(Situation s, Seat seat) {
    MemberRecord.Outage outage = seat.member() == null ? null : seat.member().record().outage();
    if (outage == null) {
      return false;
    }
    Instant now = s.observed().now();
    Latches.Replacement latest = s.latches().lastReplacement();
    var policy = s.desired().failurePolicy();
    boolean rested =
        latest == null
            || latest.member().equals(seat.name())
            || outage.since().isBefore(latest.at())
            || !now.isBefore(latest.at().plus(policy.minTimeBetweenReplacements()));
    return rested && !now.isBefore(outage.since().plus(policy.replaceAfter()));
  }

  /// Who takes the place gets a name first. While the old member's data may be intact, the new one
  /// also gets a node before the old one is given up: what keeps the one from running may keep the
  /// other, too.
  private static Step replace(Situation s, Seat failed, Verdict verdict) {
    String why = verdict.why();
    if (!s.mayLose(failed)) {
      return tooFewWithout(failed);
    }
    Optional<String> successor =
        s.operation()
            .filter(o -> o.kind() == Kind.REPLACE_MEMBER && isNew(s, o.target()))
            .filter(o -> s.wasReplaced(failed.name()) && !isStranded(s, o))
            .map(Latches.Operation::target);
    if (successor.isEmpty()) {
      var replacement = new Latches.Replacement(failed.name(), s.observed().now(), why);
      return begin(
          s,
          s.latches().replacing(replacement),
          Kind.REPLACE_MEMBER,
          "replaces " + failed.name() + ": " + why);
    }
    return Optional.of(successor.get())
        .filter(_ -> verdict instanceof Verdict.Failed)
        .flatMap(name -> freesItsPlace(failed) ? prepare(s, name) : place(s, name))
        .orElseGet(() -> new Step.RemoveMember(failed.name(), failed.listed().id(), why));
  }

  /// Whether its container runs and fails where others do not. Its successor may need the room that
  /// its Pod takes, on a node or in a quota.
  private static boolean freesItsPlace(Seat failed) {
    return failed.member() != null
        && failed.member().pod() instanceof PodState.Present pod
        && pod.node() == PodState.NodeState.READY
        && pod.life() == PodState.Life.RUNNING
        && !pod.ready()
        && !pod.terminating();
  }

  /// Whether a successor's empty volume ties it to a node that is lost, or can't be mounted:
  /// another one tries anew.
  private static boolean isStranded(Situation s, Latches.Operation replacement) {
    Member successor = s.member(replacement.target());
    return successor != null
        && successor.pod() instanceof PodState.Present pod
        && switch (pod.node()) {
          case READY, UNKNOWN -> pod.trouble() == PodState.Trouble.STUCK;
          case NOT_READY, GONE -> true;
          case UNBOUND ->
              s.observed().now().isAfter(replacement.startedAt().plus(LEARNER_START_LIMIT));
        };
  }

  /// What comes before a member is announced to the store: its record, and a place for its data.
  private static Optional<Step> prepare(Situation s, String name) {
    Member next = s.member(name);
    if (next == null) {
      int serial = s.naming().serial(name).orElseThrow();
      String url = s.naming().peerUrl(name, s.schemeInUse());
      return Optional.of(new Step.CreateRecord(name, serial, false, url, whyAdd(s)));
    }
    return next.record().volumeUid() == null ? Optional.of(s.createVolume(next)) : Optional.empty();
  }

  /// What is left to do until a node has started the Pod of a member that is not announced yet.
  private static Optional<Step> place(Situation s, String name) {
    Optional<Step> step = prepare(s, name);
    Member next = s.member(name);
    if (step.isPresent() || next == null) {
      return step;
    }
    return switch (next.pod()) {
      case PodState.Absent() ->
          Optional.of(
              Repairs.createPod(s, next, Step.StartsAs.EXISTING, "it must be running before the failed member is removed"));
      case PodState.Present pod
          when !pod.terminating()
              && (s.renewable(next, pod) || pod.life() == PodState.Life.FINISHED) ->
          Optional.of(Copies.withoutPod(next, pod, "retrying with the current Pod spec"));
      case PodState.Present pod ->
          pod.node().mayBeReady()
                  && pod.life() == PodState.Life.RUNNING
                  && pod.trouble() == PodState.Trouble.NONE
              ? Optional.empty()
              : Optional.of(new Step.Wait(name + " must start before the failed member is removed"));
    };
  }

  /// A learner is promoted as soon as the store agrees, or taken away when it is of no use.
  static Optional<Step> bringLearnerIn(Situation s) {
    if (s.awaitsSecondLearner()) {
      return Optional.empty();
    }
    List<Step> steps =
        s.learners().stream()
            .sorted(Comparator.comparingInt(Situation::serial))
            .flatMap(learner -> bringIn(s, learner).stream())
            .toList();
    return steps.stream()
        .filter(step -> !(step instanceof Step.Wait))
        .findFirst()
        .or(() -> steps.stream().findFirst());
  }

  /// Somebody else's learner is theirs, and in the way only of ours.
  private static Optional<Step> bringIn(Situation s, Seat learner) {
    if (learner.member() != null) {
      return Optional.of(bringIn(s, learner, learner.member()));
    }
    return s.ownVoters().size() < s.wanted()
        ? Optional.of(new Step.Wait("learner " + learner.name() + " was not added by the operator and blocks new members"))
        : Optional.empty();
  }

  private static Step bringIn(Situation s, Seat seat, Member learner) {
    String useless = whyUseless(s, seat, learner);
    if (!useless.isEmpty()) {
      return s.within(
          Kind.REMOVE_MEMBER,
          learner.name(),
          useless,
          new Step.RemoveMember(learner.name(), seat.listed().id(), useless));
    }
    if (!seat.well()) {
      return new Step.Wait(
          s.verdict(seat) instanceof Verdict.Recovering
              ? learner.name() + " is starting as a learner"
              : "learner %s is unhealthy: %s".formatted(learner.name(), s.verdict(seat).why()));
    }
    int votersAfter = s.voters().size() + 1;
    if (s.wellVoters() + 1 < Situation.quorum(votersAfter)) {
      return new Step.Wait("promoting " + learner.name() + " would leave too few healthy voters for a quorum");
    }
    return joining(
        s,
        learner.name(),
        "the learner is healthy",
        new Step.Promote(learner.name(), seat.listed().id(), "the learner is healthy"));
  }

  private static String whyUseless(Situation s, Seat seat, Member learner) {
    if (s.ownVoters().size() >= s.wanted()) {
      return "it is no longer needed";
    }
    if (Copies.isDoomed(learner)) {
      return "its volume is being deleted";
    }
    if (s.asksForAnotherSize(learner)) {
      return "its unbound PersistentVolumeClaim does not match spec.storage.size";
    }
    if (seat.well()) {
      return "";
    }
    if (s.diagnosis().of(learner) instanceof Verdict.DataGone(String why)) {
      return why;
    }
    // By the operator's own clock where possible: that of the API server may differ.
    Instant limit =
        s.operation()
            .filter(o -> o.kind() == Kind.ADD_MEMBER || o.kind() == Kind.REPLACE_MEMBER)
            .map(Latches.Operation::startedAt)
            .orElse(learner.createdAt())
            .plus(LEARNER_START_LIMIT);
    boolean late = !learner.answers() && !s.observed().now().isBefore(limit);
    return late ? "it did not start within " + LEARNER_START_LIMIT.toMinutes() + " minutes" : "";
  }

  /// Runs within the operation that brings the member in, be it for growth or for a replacement.
  private static Step joining(Situation s, String name, String reason, Step step) {
    return isBroughtIn(s, name) ? step : s.begin(Kind.ADD_MEMBER, name, reason);
  }

  /// Two learners share the operation of either.
  private static boolean isBroughtIn(Situation s, String name) {
    return s.operationIs(Kind.REPLACE_MEMBER, name)
        || s.seats().stream().anyMatch(seat -> s.operationIs(Kind.ADD_MEMBER, seat.name()));
  }

  /// Nothing new is begun while a voter is not well, for whatever reason.
  static Optional<Step> settle(Situation s) {
    return s.voters().stream()
        .filter(seat -> !seat.well())
        .filter(seat -> !s.operationIs(Kind.UPDATE_MEMBER, seat.name()))
        .findFirst()
        .map(seat -> new Step.Wait(seat.name() + " is unhealthy: " + s.verdict(seat).why()));
  }

  /// Fewer members than wanted: one is announced, first here, then to the store.
  static Optional<Step> add(Situation s) {
    if (s.ownVoters().size() >= s.wanted()) {
      return Optional.empty();
    }
    if (s.wellVoters() < s.voters().size()) {
      return Optional.of(new Step.Wait("a member can be added only while all voters are healthy"));
    }
    return Optional.of(
        s.operation()
            .filter(o -> o.kind() == Kind.ADD_MEMBER || o.kind() == Kind.REPLACE_MEMBER)
            .filter(o -> isNew(s, o.target()))
            .map(o -> prepare(s, o.target()).orElseGet(() -> announce(s, o.target())))
            .orElseGet(() -> begin(s, s.latches(), Kind.ADD_MEMBER, whyAdd(s))));
  }

  /// A target that can still become a member: the newest serial, without record or with one that
  /// has no ID and has not lost its volume.
  private static boolean isNew(Situation s, String target) {
    Member there = s.member(target);
    return s.naming().serial(target).orElse(0) == s.latches().lastSerial()
        && (there == null || (there.record().memberId() == null && !hasLostVolume(there)));
  }

  private static boolean hasLostVolume(Member member) {
    return member.record().volumeUid() != null
        && member.volume() instanceof Reading.Known<VolumeState>
        && !Copies.dataIsThere(member);
  }

  private static Step announce(Situation s, String name) {
    String url = Objects.requireNonNull(s.member(name)).record().peerUrl();
    return new Step.AddLearner(name, url, whyAdd(s));
  }

  private static String count(Situation s) {
    int members = s.ownVoters().size();
    return "the cluster has %d %s and should have %d".formatted(members, members == 1 ? "member" : "members", s.size());
  }

  private static String whyAdd(Situation s) {
    return s.leaving()
        .map(seat ->
            s.isToBeReplaced(seat)
                ? "replaces %s, as requested by %s".formatted(seat.name(), Requests.asker(s))
                : "replaces %s, whose volume is being deleted".formatted(seat.name()))
        .orElseGet(() -> count(s));
  }

  private static Step begin(Situation s, Latches latches, Kind kind, String reason) {
    int serial = s.nextSerial();
    String name = s.naming().member(serial);
    return new Step.SaveLatches(
        latches.allocate(serial).begin(kind, name, s.observed().now(), reason),
        kind.text() + " begins with " + name + ": " + reason);
  }
}
