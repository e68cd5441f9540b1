package io.kvorum.operator.plan;

import io.kvorum.operator.plan.MemberRecord.Phase;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What is written down about members, and what is done with what has no place any more.
final class Records {

  private Records() {}

  /// What was learned and is not written down yet.
  static Stream<Step> remember(Situation s) {
    if (!s.latches().bootstrapped() && formed(s)) {
      String id = s.listKnown() ? s.observed().clusterId() : null;
      return Stream.of(new Step.SaveLatches(s.formed(id), "the cluster is bootstrapped"));
    }
    if (s.latches().clusterId() == null && s.listKnown()) {
      return Stream.of(
          new Step.SaveLatches(s.formed(s.observed().clusterId()), "recording the cluster ID"));
    }
    // The end of an outage is first: the next one must not count from its beginning.
    return s.observed().members().stream()
        .sorted(Comparator.comparing(m -> m.record().outage() == null || !m.seesLeader()))
        .flatMap(member -> remember(s, member));
  }

  private static Stream<Step> remember(Situation s, Member member) {
    MemberRecord learned = learned(s, member);
    return learned.equals(member.record())
        ? Stream.empty()
        : Stream.of(
            new Step.SaveRecord(
                member.name(), member.record(), learned, whatIsNew(member.record(), learned)));
  }

  /// A member that ever had an ID proves that the cluster was formed, should the status be lost,
  /// and so does the ConfigMap.
  private static boolean formed(Situation s) {
    return s.listKnown()
        || s.wasFormedBefore()
        || s.observed().members().stream().anyMatch(m -> m.record().memberId() != null);
  }

  private static MemberRecord learned(Situation s, Member member) {
    MemberRecord old = member.record();
    Seat seat = s.seatOf(member);
    String id = old.memberId() == null && seat != null ? seat.listed().id() : old.memberId();
    String volume = old.volumeUid() == null ? volumeUid(member) : old.volumeUid();
    if (!s.listKnown()) {
      return new MemberRecord(old.phase(), old.peerUrl(), id, volume, old.outage(), old.reason());
    }
    if (seat == null) {
      Phase phase = id == null ? Phase.JOINING : Phase.GONE;
      String reason = id == null ? "" : "it is no longer in the member list";
      return new MemberRecord(phase, old.peerUrl(), id, volume, null, reason);
    }
    String url = seat.listed().peerUrl();
    if (seat.listed().learner()) {
      return new MemberRecord(Phase.LEARNER, url, id, volume, null, "");
    }
    return voter(s, seat, member, new MemberRecord(Phase.VOTER, url, id, volume, null, ""));
  }

  private static MemberRecord voter(Situation s, Seat seat, Member member, MemberRecord whenWell) {
    MemberRecord.Outage before = member.record().outage();
    if (seat.well() || s.sleeps() || (before == null && !isDown(member))) {
      return whenWell;
    }
    Verdict verdict = s.verdict(seat);
    boolean counts =
        before == null
            || (s.desired().failurePolicy().replaceAutomatically()
                && !(verdict instanceof Verdict.NeverReplaced)
                && !(verdict instanceof Verdict.NeedsOwner));
    return new MemberRecord(
        Phase.SUSPECT,
        whenWell.peerUrl(),
        whenWell.memberId(),
        whenWell.volumeUid(),
        counts ? MemberRecord.Outage.goesOn(before, s.observed().now()) : before,
        verdict.why());
  }

  /// Silent to the operator and not ready to Kubernetes: two witnesses.
  private static boolean isDown(Member member) {
    return !member.answers() && !member.isReady();
  }

  private static @Nullable String volumeUid(Member member) {
    return member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present volume)
            && !volume.terminating()
        ? volume.uid()
        : null;
  }

  private static String whatIsNew(MemberRecord old, MemberRecord learned) {
    if (old.phase() != learned.phase()) {
      return learned.reason().isEmpty()
          ? "it is now " + learned.phase().text()
          : "it is now " + learned.phase().text() + ": " + learned.reason();
    }
    if (old.memberId() == null && learned.memberId() != null) {
      return "recording its member ID";
    }
    if (old.volumeUid() == null && learned.volumeUid() != null) {
      return "recording its volume";
    }
    if (!old.peerUrl().equals(learned.peerUrl())) {
      return "its peer URL has changed";
    }
    return learned.reason().equals(old.reason()) ? "it is still down" : learned.reason();
  }

  /// Members that left the list, records of members that were never announced, Pods without record.
  static Stream<Step> clearAway(Situation s) {
    Stream<Step> members = s.observed().members().stream().flatMap(member -> clearAway(s, member));
    return s.listKnown() ? Stream.concat(members, strays(s)) : members;
  }

  /// A first member that is not in the list was made for a volume that was there before it: the
  /// data under it is not the cluster's to delete.
  private static Stream<Step> clearAway(Situation s, Member member) {
    boolean left = member.record().phase() == Phase.GONE;
    String why =
        left
            ? "it left the cluster"
            : cannotJoin(member)
                ? "its PersistentVolumeClaim name is taken by an unrelated claim"
                : abandoned(s, member) ? "it never joined and is no longer needed" : "";
    if (why.isEmpty()) {
      return Stream.empty();
    }
    return Stream.of(
        endsOperation(s, member)
            ? new Step.SaveLatches(s.latches().finished(), member.name() + ": " + why)
            : clearAway(member, left ? keepsVolume(s, member) : member.seed(), why));
  }

  private static boolean cannotJoin(Member member) {
    return Copies.isForeign(member) && member.record().memberId() == null;
  }

  /// An operation about a member ends with it, else its name could be given a second time.
  private static boolean endsOperation(Situation s, Member member) {
    return s.operation().filter(o -> o.target().equals(member.name())).isPresent();
  }

  private static boolean keepsVolume(Situation s, Member member) {
    return (s.wasReplaced(member.name()) || s.isAskedToLeave(member.name()))
        ? s.desired().retention().keepOnReplace()
        : s.desired().retention().keepOnScaleDown();
  }

  private static boolean abandoned(Situation s, Member member) {
    boolean seedOfUnformed = member.seed() && !s.latches().bootstrapped();
    return member.record().phase() == Phase.JOINING
        && member.record().memberId() == null
        && s.listKnown()
        && s.seatOf(member) == null
        && !seedOfUnformed
        && s.operation().filter(o -> o.target().equals(member.name())).isEmpty();
  }

  /// The volume goes first: bound to no Pod any more it could be taken by nobody.
  static Step clearAway(Member member, boolean keepVolume, String reason) {
    if (!keepVolume
        && member.volume() instanceof Reading.Known<VolumeState>(VolumeState.Present volume)
        && !volume.terminating()) {
      return new Step.DeleteVolume(member.name(), volume.uid(), reason);
    }
    if (member.pod() instanceof PodState.Present pod && !pod.terminating()) {
      return Copies.withoutPod(member, pod, reason);
    }
    return new Step.DeleteRecord(member.name(), reason);
  }

  private static Stream<Step> strays(Situation s) {
    return s.observed().leftovers().pods().stream()
        .filter(stray -> !stray.terminating())
        .filter(stray -> s.seats().stream().noneMatch(seat -> sitsAs(s, seat, stray.name())))
        .map(
            stray -> new Step.DeletePod(stray.name(), stray.uid(), true, "the Pod belongs to no member"));
  }

  private static boolean sitsAs(Situation s, Seat seat, String name) {
    return s.naming().isPeerUrlOf(name, seat.listed().peerUrl());
  }

  /// A member of the list that bears a peer URL of this operator's, and whose record is gone.
  static Optional<Step> adopt(Situation s) {
    for (Seat seat : s.seats()) {
      int serial = s.naming().serialOfPeerUrl(seat.listed().peerUrl()).orElse(0);
      if (seat.member() == null && serial > 0) {
        return Optional.of(
            new Step.CreateRecord(
                s.naming().member(serial),
                serial,
                false,
                seat.listed().peerUrl(),
                "it is in the member list but has no StoreMember"));
      }
    }
    return Optional.empty();
  }
}
