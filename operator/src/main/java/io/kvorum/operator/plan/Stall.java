package io.kvorum.operator.plan;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A state that no step of the planner ends: a person has to act.
///
/// @param reason one word for it
/// @param why what is wrong, and what would end it
/// @param member whom it is about; empty if it is about the cluster
public record Stall(String reason, String why, Optional<Member> member) {

  /// The worst one, if the cluster is in any.
  public static Optional<Stall> of(Desired desired, Observed observed) {
    var s = new Situation(desired, observed);
    return s.sleeps()
        ? Optional.empty()
        : dataLost(s).or(() -> ofMembers(s)).or(() -> ofStrangers(s));
  }

  private static Optional<Stall> dataLost(Situation s) {
    List<Member> voters =
        s.observed().members().stream().filter(m -> m.record().phase().votes()).toList();
    List<Member> lost =
        voters.stream().filter(m -> s.diagnosis().of(m) instanceof Verdict.DataGone).toList();
    if (s.listKnown()
        || lost.isEmpty()
        || voters.size() - lost.size() >= Situation.quorum(voters.size())) {
      return Optional.empty();
    }
    List<Member> left = voters.stream().filter(m -> !lost.contains(m)).toList();
    String why =
        "the data of %s is lost, and too few copies remain for a quorum; %s"
            .formatted(
                names(lost),
                left.isEmpty()
                    ? "restore a backup into a new cluster"
                    : "keep the volume of %s, which may be newer than any backup"
                        .formatted(names(left)));
    return Optional.of(new Stall("DataLost", why, Optional.empty()));
  }

  private static String names(List<Member> members) {
    return members.stream().map(Member::name).collect(Collectors.joining(", "));
  }

  private static Optional<Stall> ofMembers(Situation s) {
    return s.observed().members().stream()
        .filter(m -> !m.answers() && m.record().phase() != MemberRecord.Phase.GONE)
        .filter(m -> m.seed() || m.record().memberId() != null)
        .filter(m -> Stream.ofNullable(s.seatOf(m)).noneMatch(s::isToBeReplaced))
        .flatMap(m ->
            whyNotReplaced(s, m).map(why -> new Stall("MemberDown", why, Optional.of(m))).stream())
        .findFirst();
  }

  private static Optional<String> whyNotReplaced(Situation s, Member member) {
    Verdict verdict = s.diagnosis().of(member);
    boolean manual =
        !s.desired().failurePolicy().replaceAutomatically() && member.record().phase().votes();
    return switch (verdict) {
      case Verdict.Recovering _, Verdict.NeverReplaced _ -> Optional.empty();
      case Verdict.NeedsOwner(String why) -> Optional.of(why);
      case Verdict.Failed _, Verdict.DataGone _ ->
          Optional.of(verdict.why() + ", and failurePolicy.mode is Manual").filter(_ -> manual);
    };
  }

  /// Members that somebody else added: a voter that is down holds up every change, a learner every
  /// new member.
  private static Optional<Stall> ofStrangers(Situation s) {
    return s.seats().stream()
        .filter(seat -> seat.member() == null)
        .filter(seat -> s.naming().serialOfPeerUrl(seat.listed().peerUrl()).isEmpty())
        .filter(seat -> seat.listed().learner() ? s.ownVoters().size() < s.wanted() : !seat.well())
        .findFirst()
        .map(seat ->
            new Stall(
                "ForeignMember",
                ("member %s was not added by the operator and %s; to remove it, run etcdctl" + " member remove %s")
                    .formatted(
                        seat.name(),
                        seat.listed().learner() ? "is still a learner" : "is not responding",
                        seat.listed().id()),
                Optional.empty()));
  }
}
