package io.kvorum.operator.plan;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A problem that the planner cannot fix, so the user has to act.
///
/// @param reason the reason of the `Stalled` condition
/// @param why what is wrong and how to fix it
/// @param member the affected member; empty if it is the whole cluster
public record Stall(String reason, String why, Optional<ObservedMember> member) {

  /// The most serious stall, if there is any.
  public static Optional<Stall> of(DesiredState desired, ObservedState observed) {
    var s = new Situation(desired, observed);
    RecoveryRecord recovery = s.origin().recovery();
    if (recovery != null) {
      return RecoveryRequests.obstacle(s, recovery)
          .map(why ->
              new Stall(
                  "RecoveryBlocked",
                  why + "; fix that, or delete the StoreOperation to get the old members back",
                  Optional.empty()));
    }
    return s.hibernates()
        ? Optional.empty()
        : RestoreRules.stall(s)
            .or(() -> dataLost(s))
            .or(() -> ofMembers(s))
            .or(() -> ofForeignMembers(s));
  }

  private static Optional<Stall> dataLost(Situation s) {
    List<ObservedMember> voters =
        s.observed().members().stream().filter(m -> m.record().phase().votes()).toList();
    List<ObservedMember> lost =
        voters.stream()
            .filter(m -> s.failureDetector().of(m) instanceof MemberDiagnosis.DataGone)
            .toList();
    if (s.listKnown()
        || lost.isEmpty()
        || voters.size() - lost.size() >= Situation.quorum(voters.size())) {
      return Optional.empty();
    }
    List<ObservedMember> left = voters.stream().filter(m -> !lost.contains(m)).toList();
    String why =
        "the data of %s is lost, and too few copies remain for a quorum; %s"
            .formatted(
                names(lost),
                left.isEmpty()
                    ? "restore a backup into a new cluster"
                    : "keep the volume of %s, and run kubectl kvorum recover %s -n %s to choose between it and a backup"
                        .formatted(names(left), s.naming().cluster(), s.naming().namespace()));
    return Optional.of(new Stall("DataLost", why, Optional.empty()));
  }

  private static String names(List<ObservedMember> members) {
    return members.stream().map(ObservedMember::name).collect(Collectors.joining(", "));
  }

  private static Optional<Stall> ofMembers(Situation s) {
    return s.observed().members().stream()
        .filter(m -> !m.answers() && m.record().phase() != StoreMemberRecord.Phase.GONE)
        .filter(m -> m.seed() || m.record().memberId() != null)
        .filter(m -> Stream.ofNullable(s.listingOf(m)).noneMatch(s::isToBeReplaced))
        .flatMap(m ->
            whyNotReplaced(s, m).map(why -> new Stall("MemberDown", why, Optional.of(m))).stream())
        .findFirst();
  }

  private static Optional<String> whyNotReplaced(Situation s, ObservedMember member) {
    MemberDiagnosis diagnosis = s.failureDetector().of(member);
    boolean manual =
        !s.desired().failurePolicy().replaceAutomatically() && member.record().phase().votes();
    return switch (diagnosis) {
      case MemberDiagnosis.Recovering _, MemberDiagnosis.NeverReplaced _ -> Optional.empty();
      case MemberDiagnosis.NeedsUser(String why) -> Optional.of(why);
      case MemberDiagnosis.Failed _, MemberDiagnosis.DataGone _ ->
          Optional.of(
                  diagnosis.why()
                      + "; it is not replaced because spec.failurePolicy.mode is Manual")
              .filter(_ -> manual);
    };
  }

  /// Checks the members that the operator did not add. Such a voter blocks every change while it is
  /// down, and such a learner blocks every new member.
  private static Optional<Stall> ofForeignMembers(Situation s) {
    return s.listedMembers().stream()
        .filter(listed -> listed.member() == null)
        .filter(listed -> s.naming().serialOfPeerUrl(listed.entry().peerUrl()).isEmpty())
        .filter(listed ->
            listed.entry().learner() ? s.ownVoters().size() < s.wanted() : !listed.healthy())
        .findFirst()
        .map(listed ->
            new Stall(
                "ForeignMember",
                ("member %s was not added by the operator and %s; to remove it, run etcdctl"
                        + " member remove %s")
                    .formatted(
                        listed.name(),
                        listed.entry().learner() ? "is still a learner" : "is not responding",
                        listed.entry().id()),
                Optional.empty()));
  }
}
