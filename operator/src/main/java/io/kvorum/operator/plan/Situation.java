package io.kvorum.operator.plan;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Desired and observed, joined: who sits in the store's list, who is well, who leads.
final class Situation {

  /// So long a learner's Pod waits for a second learner, which the store may refuse.
  private static final Duration SECOND_LEARNER_LIMIT = Duration.ofSeconds(30);

  private final Desired desired;
  private final Observed observed;
  private final List<Seat> seats;
  private final boolean listKnown;

  Situation(Desired desired, Observed observed) {
    this.desired = desired;
    this.observed = observed;
    switch (observed.membership()) {
      case Reading.Known<List<Listed>>(List<Listed> list) -> {
        listKnown = true;
        seats = list.stream().map(this::seat).toList();
      }
      case Reading.Unknown<List<Listed>> _ -> {
        listKnown = false;
        seats = List.of();
      }
    }
  }

  private Seat seat(Listed listed) {
    return new Seat(
        listed,
        observed.members().stream().filter(m -> isEntryOf(m, listed)).findFirst().orElse(null));
  }

  private boolean isEntryOf(Member member, Listed listed) {
    String id = member.record().memberId();
    return id == null
        ? naming().isPeerUrlOf(member.name(), listed.peerUrl())
        : id.equals(listed.id());
  }

  Desired desired() {
    return desired;
  }

  Observed observed() {
    return observed;
  }

  Naming naming() {
    return desired.naming();
  }

  boolean listKnown() {
    return listKnown;
  }

  List<Seat> seats() {
    return seats;
  }

  @Nullable Seat seatOf(Member member) {
    return seats.stream()
        .filter(seat -> seat.member() != null && seat.member().name().equals(member.name()))
        .findFirst()
        .orElse(null);
  }

  List<Seat> voters() {
    return seats.stream().filter(seat -> !seat.listed().learner()).toList();
  }

  List<Seat> learners() {
    return seats.stream().filter(seat -> seat.listed().learner()).toList();
  }

  /// Whether every Pod shall go and every volume stay. Not while a volume would go with its Pod:
  /// first its member moves to a new one.
  boolean sleeps() {
    return desired.replicas() == 0 && observed.members().stream().noneMatch(Copies::isDoomed);
  }

  /// How many members stay. With `replicas: 0` they are kept until they can sleep: an odd number,
  /// so that one who joined to let another leave is seen to be one too many.
  int size() {
    return desired.replicas() > 0 ? desired.replicas() : (ownVoters().size() - 1) | 1;
  }

  /// The voter that has to leave, if there is one: another takes its place before it goes. One that
  /// serves from a deleted volume comes before one that a request names.
  Optional<Seat> leaving() {
    return ownVoters().stream()
        .filter(seat -> seat.well() && seat.member() != null && Copies.isDoomed(seat.member()))
        .findFirst()
        .or(() -> requested(Request.Type.REPLACE_MEMBER));
  }

  /// The request whose turn it is: the one that runs, else the oldest.
  Optional<Request> request() {
    List<Request> all = observed.requests();
    return all.stream().filter(Request::runs).findFirst().or(() -> all.stream().findFirst());
  }

  /// The voter that the running request is about, if it is of this type.
  Optional<Seat> requested(Request.Type type) {
    return request()
        .filter(request -> request.runs() && request.type() == type && desired.replicas() > 0)
        .flatMap(request ->
            ownVoters().stream()
                .filter(seat -> seat.listed().id().equals(request.progress().memberId()))
                .findFirst());
  }

  /// Whether the running request asks to replace this voter.
  boolean isToBeReplaced(Seat seat) {
    return requested(Request.Type.REPLACE_MEMBER).filter(seat::equals).isPresent();
  }

  /// How many members there shall be now.
  int wanted() {
    return size() + (leaving().isPresent() ? 1 : 0);
  }

  /// Whether another learner is added before the first gets its Pod, so that both start at once. A
  /// member that joins must be told of all others, and only a single voter takes two in a row.
  boolean awaitsSecondLearner() {
    if (desired.maxLearners() < 2 || seats.size() != 2 || learners().size() != 1) {
      return false;
    }
    Member first = learners().getFirst().member();
    return wanted() > 2
        && learners().getFirst().listed().name().isEmpty()
        && first != null
        && first.pod() instanceof PodState.Absent
        && Copies.dataIsThere(first)
        && observed.refused().steps().isEmpty()
        && operation().filter(o -> o.kind() != Latches.Kind.REMOVE_MEMBER).isPresent()
        && operationIsYoungerThan(SECOND_LEARNER_LIMIT);
  }

  /// The clock may have been set back.
  boolean operationIsYoungerThan(Duration age) {
    return operation()
        .filter(o -> Duration.between(o.startedAt(), observed.now()).abs().compareTo(age) < 0)
        .isPresent();
  }

  /// The voters this operator has records of: those `replicas` speaks of.
  List<Seat> ownVoters() {
    return voters().stream().filter(seat -> seat.member() != null).toList();
  }

  int wellVoters() {
    return (int) voters().stream().filter(Seat::well).count();
  }

  boolean quorumIsWell() {
    return wellVoters() >= quorum(voters().size());
  }

  static int quorum(int voters) {
    return voters / 2 + 1;
  }

  /// Whether a quorum of those who stay is well once the voter is gone.
  boolean mayLose(Seat voter) {
    int wellWithout = wellVoters() - (voter.well() ? 1 : 0);
    return quorumIsWell() && wellWithout >= quorum(voters().size() - 1);
  }

  /// The voter that leads, as the first voter that is well says.
  Optional<Seat> leader() {
    return voters().stream()
        .filter(Seat::well)
        .map(seat -> ((Health.Up) seat.health()).leaderId())
        .findFirst()
        .flatMap(id -> voters().stream().filter(seat -> seat.listed().id().equals(id)).findFirst());
  }

  boolean leads(Seat seat) {
    return leader().filter(seat::equals).isPresent();
  }

  /// Who takes over when the leader has to rest: the voter that is well and newest.
  Optional<Seat> successorOf(Seat leader) {
    return voters().stream()
        .filter(seat -> seat.well() && !seat.equals(leader))
        .max(Comparator.comparingInt(Situation::serial).thenComparing(seat -> seat.listed().id()));
  }

  static int serial(Seat seat) {
    return seat.member() == null ? 0 : seat.member().serial();
  }

  Diagnosis diagnosis() {
    return new Diagnosis(
        desired,
        observed.members().stream()
            .filter(Diagnosis::isProof)
            .map(Diagnosis::template)
            .distinct()
            .toList());
  }

  /// What is said of a voter that is not well.
  Verdict verdict(Seat seat) {
    return seat.member() == null
        ? new Verdict.NeverReplaced("it was not added by the operator and is not responding")
        : diagnosis().of(seat.member());
  }

  /// The scheme of the peer URLs in use; a new member starts with it.
  Scheme schemeInUse() {
    return voters().stream()
        .map(seat -> Scheme.of(seat.listed().peerUrl()))
        .findFirst()
        .orElse(desired.peerScheme());
  }

  /// The scheme of a member's own peer URL.
  Scheme schemeOf(Member member) {
    Seat seat = seatOf(member);
    return Scheme.of(seat == null ? member.record().peerUrl() : seat.listed().peerUrl());
  }

  /// Whether the member's Pod is one of an earlier template.
  boolean isOutdated(Member member, PodState.Present pod) {
    return !pod.template().equals(desired.templates().of(schemeOf(member)));
  }

  /// Whether a Pod of an earlier template may make room: Kubernetes takes the present one.
  boolean renewable(Member member, PodState.Present pod) {
    return isOutdated(member, pod) && observed.refused().pod().isEmpty();
  }

  /// Why the step cannot be taken now, in the words of whom it would fail with.
  Optional<String> objection(Step step) {
    return Copies.objection(this, step)
        .or(() -> Optional.ofNullable(observed.refused().steps().get(step)));
  }

  Latches latches() {
    return observed.latches();
  }

  /// Whether the ConfigMap says that a cluster was formed of what is there, whatever became of the
  /// status: only a formed cluster's ever says so.
  boolean wasFormedBefore() {
    boolean anythingIsLeft =
        !observed.members().isEmpty()
            || !observed.leftovers().volumes().isEmpty()
            || !observed.leftovers().pods().isEmpty();
    return anythingIsLeft
        && observed.supports().bootstrapState() == Observed.BootstrapState.EXISTING;
  }

  Optional<Latches.Operation> operation() {
    return Optional.ofNullable(latches().operation());
  }

  @Nullable Member member(String name) {
    return observed.members().stream().filter(m -> m.name().equals(name)).findFirst().orElse(null);
  }

  /// Whether a request asks to replace the member, which may have left already.
  boolean isAskedToLeave(String name) {
    return observed.requests().stream()
        .anyMatch(r -> r.type() == Request.Type.REPLACE_MEMBER && r.member().equals(name));
  }

  /// Whether the latest replacement was, or is, that of this member.
  boolean wasReplaced(String name) {
    Latches.Replacement latest = latches().lastReplacement();
    return latest != null && latest.member().equals(name);
  }

  boolean operationIs(Latches.Kind kind, String target) {
    return operation().filter(o -> o.kind() == kind && o.target().equals(target)).isPresent();
  }

  /// The step itself if its operation is under way, else the step that begins the operation.
  Step within(Latches.Kind kind, String target, String reason, Step step) {
    return operationIs(kind, target) ? step : begin(kind, target, reason);
  }

  Step begin(Latches.Kind kind, String target, String reason) {
    return new Step.SaveLatches(
        latches().begin(kind, target, observed.now(), reason), kind.text() + " begins: " + reason);
  }

  Step createVolume(Member member) {
    return new Step.CreateVolume(
        member.name(), newVolumeBytes(), schemeOf(member), "a new member needs a volume");
  }

  /// A new volume is no smaller than the others, which may have been larger once: it gets their
  /// data. What they ask for and did not get does not count.
  private long newVolumeBytes() {
    return observed.members().stream()
        .map(Member::volume)
        .mapToLong(volume ->
            volume instanceof Reading.Known<VolumeState>(VolumeState.Present there)
                ? Math.min(there.bytes(), there.capacity())
                : 0)
        .reduce(desired.volumeBytes(), Math::max);
  }

  /// Whether its claim is not bound yet and is larger than one made now: the size may be why.
  boolean asksForAnotherSize(Member member) {
    return member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present claim)
        && claim.capacity() == 0
        && claim.bytes() > newVolumeBytes();
  }

  /// The latches of a cluster that is formed. Its name may have had another status before: then
  /// serials were given that this one does not know of.
  Latches formed(@Nullable String id) {
    return latches().formed(id).allocate(nextSerial() - 1);
  }

  /// The serial after all that were ever given, wherever one may still be written.
  int nextSerial() {
    int highest = Math.max(latches().lastSerial(), observed.leftovers().highestSerial());
    for (Member member : observed.members()) {
      highest = Math.max(highest, member.serial());
    }
    for (Seat seat : seats) {
      highest = Math.max(highest, naming().serialOfPeerUrl(seat.listed().peerUrl()).orElse(0));
    }
    for (Observed.Stray stray : observed.leftovers().pods()) {
      highest = Math.max(highest, naming().serial(stray.name()).orElse(0));
    }
    return highest + 1;
  }
}
