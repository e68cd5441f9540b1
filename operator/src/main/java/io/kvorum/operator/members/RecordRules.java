package io.kvorum.operator.members;

import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps the [ClusterRecord] and the StoreMembers up to date, and cleans up after removed members.
public final class RecordRules {

  private RecordRules() {}

  /// Saves what was observed and is not recorded yet.
  public static Stream<Step> remember(Situation s) {
    if (!s.clusterRecord().bootstrapped() && formed(s)) {
      String id = s.listKnown() ? s.observed().clusterId() : null;
      return Stream.of(new Step.UpdateClusterState(s.formed(id), "the cluster is bootstrapped"));
    }
    if (s.clusterRecord().clusterId() == null && s.listKnown()) {
      return Stream.of(
          new Step.UpdateClusterState(
              s.formed(s.observed().clusterId()), "recording the cluster ID"));
    }
    // Save ended outages first, so that a new outage is not counted from the old start time.
    return Stream.concat(
        rememberReplacement(s).stream(),
        s.observed().members().stream()
            .sorted(Comparator.comparing(m -> m.record().outage() == null || !m.seesLeader()))
            .flatMap(member -> remember(s, member)));
  }

  /// Records the running replacement once its member has left. The next one pauses after it.
  private static Optional<Step> rememberReplacement(Situation s) {
    return s.replacement()
        .filter(running ->
            !running.equals(s.clusterRecord().lastReplacement())
                && s.listKnown()
                && s.listedMembers().stream()
                    .noneMatch(listed -> hasName(s, listed, running.member())))
        .map(done ->
            new Step.UpdateClusterState(
                s.clusterRecord().withLastReplacement(done),
                "recording the replacement of " + done.member()));
  }

  public static Stream<Step> remember(Situation s, ObservedMember member) {
    StoreMemberRecord learned =
        learned(s, member)
            .withOtherData(DataSafety.holdsOtherData(s, member))
            .withRemovalCause(member.record().removalCause());
    return learned.equals(member.record())
        ? Stream.empty()
        : Stream.of(
            new Step.UpdateMemberState(
                member.name(), member.record(), learned, describeChange(member.record(), learned)));
  }

  /// Saves what the operator will need when the members no longer respond. The revision waits until
  /// no member has a leader, because saving one that still rises would hold up all other repairs.
  public static Stream<Step> rememberLastSeen(Situation s) {
    ClusterRecord.LastSeen before = s.clusterRecord().lastSeen();
    int replicas = s.desired().replicas();
    var seen =
        new ClusterRecord.LastSeen(
            s.listKnown() ? s.voters().size() : before.voters(),
            replicas > 0 && (before.complete() || (s.hasQuorum() && s.healthyVoters() >= replicas)),
            s.canary().canForgetOldSettings() ? s.desired().podSettings() : before.podSettings(),
            s.canary().pending(),
            clientTls(s),
            s.hasQuorum() || s.observed().members().stream().anyMatch(ObservedMember::seesLeader)
                ? before.highestRevision()
                : Math.max(before.highestRevision(), s.observed().recovery().highestRevision()));
    return seen.equals(before) || !s.clusterRecord().bootstrapped()
        ? Stream.empty()
        : Stream.of(
            new Step.UpdateClusterState(
                s.clusterRecord().withLastSeen(seen), "recording what the members report"));
  }

  /// Each member's client TLS, to be recorded. It follows the spec once the member runs with it. It
  /// gets stricter earlier: when the Pod settings are proven, or the cluster wakes.
  private static Map<String, TlsSpec.ClientAuth> clientTls(Situation s) {
    var all = new TreeMap<>(s.clusterRecord().lastSeen().clientTls());
    all.keySet().removeIf(name -> s.listKnown() && s.member(name) == null);
    boolean isProven = s.canary().provesNewSettings();
    for (ObservedMember m : s.observed().members()) {
      boolean runsWithSpec =
          m.answers() && m.pod() instanceof PodState.Present pod && !s.isOutdated(m, pod);
      boolean wakes =
          !s.clusterRecord().lastSeen().complete() && m.pod() instanceof PodState.Absent;
      if (runsWithSpec || ((isProven || wakes) && s.desired().isStricterThan(all.get(m.name())))) {
        all.compute(m.name(), (_, _) -> s.desired().clientTls());
      }
    }
    return all;
  }

  /// Records what a new Pod gets before the step creates it: unproven settings, or stricter client
  /// TLS. That Pod may serve and be lost before the operator sees it.
  static Stream<Step> withSettingsRecorded(Situation s, Step step) {
    ObservedMember member = s.member(step.member());
    if (!(step instanceof Step.CreatePod) || member == null) {
      return Stream.of(step);
    }
    Optional<Step> before = s.canary().volunteer(member).or(() -> recordClientTls(s, member));
    return Stream.concat(before.stream(), Stream.of(step));
  }

  private static Optional<Step> recordClientTls(Situation s, ObservedMember member) {
    ClusterRecord.LastSeen seen = s.clusterRecord().lastSeen();
    TlsSpec.ClientAuth own = seen.clientTls().get(member.name());
    TlsSpec.ClientAuth next = s.canary().leastClientTls(member.name());
    return next != null && (own == null || next.compareTo(own) < 0)
        ? Optional.of(
            new Step.UpdateClusterState(
                s.clusterRecord().withLastSeen(seen.withClientTls(member.name(), next)),
                "recording the client TLS of " + member.name()))
        : Optional.empty();
  }

  /// Whether the cluster has bootstrapped. If its record was lost, a member ID or the ConfigMap
  /// still proves it.
  private static boolean formed(Situation s) {
    return s.listKnown()
        || s.wasFormedBefore()
        || s.observed().members().stream().anyMatch(m -> m.record().memberId() != null);
  }

  private static StoreMemberRecord learned(Situation s, ObservedMember member) {
    StoreMemberRecord old = member.record();
    ListedMember listed = s.listingOf(member);
    String id = old.memberId() == null && listed != null ? listed.entry().id() : old.memberId();
    String volume = old.volumeUid() == null ? volumeUid(member) : old.volumeUid();
    if (!s.listKnown()) {
      StoreMemberRecord.Outage outage = old.outage();
      if (outage != null && !member.seesLeader() && !s.hibernates()) {
        outage = outage.pause(s.observed().now());
      }
      return new StoreMemberRecord(
          old.phase(), old.peerUrl(), id, volume, old.node(), outage, old.reason());
    }
    if (listed == null) {
      MemberPhase phase = id == null ? MemberPhase.JOINING : MemberPhase.REMOVED;
      String reason = id == null ? "" : "it is no longer in the member list";
      return new StoreMemberRecord(phase, old.peerUrl(), id, volume, old.node(), null, reason);
    }
    String url = listed.entry().peerUrl();
    if (listed.entry().learner()) {
      StoreMemberRecord.Outage outage =
          MembershipRules.isLate(s, member)
              ? StoreMemberRecord.Outage.extend(old.outage(), s.observed().now(), false)
              : null;
      return new StoreMemberRecord(MemberPhase.LEARNER, url, id, volume, old.node(), outage, "");
    }
    return voter(
        s,
        listed,
        member,
        new StoreMemberRecord(MemberPhase.VOTER, url, id, volume, member.node(), null, ""));
  }

  private static StoreMemberRecord voter(
      Situation s, ListedMember listed, ObservedMember member, StoreMemberRecord whenHealthy) {
    StoreMemberRecord.Outage before = member.record().outage();
    if (listed.healthy() && before != null && s.isCrashLooping(member)) {
      // A short return does not end the outage.
      return new StoreMemberRecord(
          MemberPhase.VOTER,
          whenHealthy.peerUrl(),
          whenHealthy.memberId(),
          whenHealthy.volumeUid(),
          member.node(),
          StoreMemberRecord.Outage.extend(before, s.observed().now(), false),
          s.diagnose(listed).why());
    }
    boolean isUnreadyCanary = s.canary().isUnready(member);
    boolean isWell =
        !member.isDegraded()
            && !isUnreadyCanary
            && (listed.healthy() || (before == null && !isDown(member)));
    if (isWell || s.hibernates()) {
      return whenHealthy;
    }
    MemberDiagnosis diagnosis = s.diagnose(listed);
    if (isUnreadyCanary && !diagnosis.why().equals(member.record().reason())) {
      before = null;
    }
    if (before != null && before.drained() && s.remediation(member).hasLostItsNodeForGood()) {
      // This end of a drain gives it no new chance to return, so the outage goes on.
      before = new StoreMemberRecord.Outage(before.since(), before.seen(), false);
    }
    boolean counts =
        before == null
            || (s.desired().failurePolicy().replaceAutomatically()
                && diagnosis.remedy() != MemberDiagnosis.Remedy.NONE
                && diagnosis.remedy() != MemberDiagnosis.Remedy.OWNER);
    return new StoreMemberRecord(
        listed.healthy() ? MemberPhase.VOTER : MemberPhase.UNREACHABLE,
        whenHealthy.peerUrl(),
        whenHealthy.memberId(),
        whenHealthy.volumeUid(),
        member.node(),
        counts
            ? StoreMemberRecord.Outage.extend(
                before, s.observed().now(), diagnosis.reason() == Reason.NODE_CORDONED)
            : before,
        diagnosis.why());
  }

  /// Whether the operator and the kubelet agree that the member is down: it is silent or has no
  /// leader, and its Pod is not ready.
  private static boolean isDown(ObservedMember member) {
    return !member.seesLeader() && !member.isReady();
  }

  private static @Nullable String volumeUid(ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
            && !volume.terminating()
        ? volume.uid()
        : null;
  }

  private static String describeChange(StoreMemberRecord old, StoreMemberRecord learned) {
    if (old.phase() != learned.phase()) {
      return learned.reason().isEmpty()
          ? "it is now " + learned.phase().text()
          : "it is now " + learned.phase().text() + ": " + learned.reason();
    }
    if (old.otherData() != learned.otherData()) {
      return learned.otherData()
          ? "recording that its volume holds other data"
          : "its volume holds the data of the majority again";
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
    if (!old.node().equals(learned.node())) {
      return "recording its node";
    }
    if (learned.outage() == null) {
      return "its outage has ended";
    }
    if (learned.phase() == MemberPhase.LEARNER) {
      return "the learner is overdue";
    }
    return learned.reason().equals(old.reason()) ? "it is still down" : learned.reason();
  }

  /// Marks volumes as this store's, once their members have followed the same leader as a quorum.
  public static Stream<Step> confirmVolumes(Situation s) {
    return s.listedMembers().stream()
        .filter(s::followsQuorum)
        .flatMap(listed -> Stream.ofNullable(listed.member()))
        .filter(DataSafety::hasData)
        .flatMap(member -> confirmVolume(s, member).stream());
  }

  static Optional<Step> confirmVolume(Situation s, ObservedMember member) {
    return member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
            && (volume.found()
                || s.observed().leftovers().otherData().contains(member.name())
                || s.observed().leftovers().redundant().contains(member.name()))
        ? Optional.of(
            new Step.ConfirmVolume(
                member.name(), volume.uid(), member.uid(), "its volume holds this store"))
        : Optional.empty();
  }

  /// Records why a member leaves, if the step removes it and its StoreMember does not say so yet.
  public static Optional<Step> recordRemoval(Situation s, Step step) {
    if (!(step instanceof Step.RemoveMember remove)) {
      return Optional.empty();
    }
    ObservedMember member = Objects.requireNonNull(s.member(remove.member()));
    return setRemovalCause(
        member, remove.cause(), "recording why it leaves: " + remove.cause().text());
  }

  /// Clears the removal cause of the members that are still listed, except `leaving`. Otherwise its
  /// volume would be deleted if somebody else removed such a member later.
  public static Stream<Step> cancelRemovals(Situation s, String leaving) {
    return s.listedMembers().stream()
        .flatMap(listed -> Stream.ofNullable(listed.member()))
        .filter(member -> !member.name().equals(leaving))
        .flatMap(member -> setRemovalCause(member, null, "it stays for now").stream());
  }

  private static Optional<Step> setRemovalCause(
      ObservedMember member, @Nullable RemovalCause cause, String reason) {
    StoreMemberRecord old = member.record();
    return old.removalCause() == cause
        ? Optional.empty()
        : Optional.of(
            new Step.UpdateMemberState(member.name(), old, old.withRemovalCause(cause), reason));
  }

  /// Cleans up removed members, members that never joined, and Pods without a StoreMember.
  public static Stream<Step> cleanUp(Situation s) {
    Stream<Step> members =
        s.observed().members().stream()
            .flatMap(member -> Stream.concat(retain(s, member), cleanUp(s, member)));
    return s.listKnown() ? Stream.concat(members, strays(s)) : members;
  }

  /// Marks a removed member's volume as retained, to tell it from one of another store later.
  private static Stream<Step> retain(Situation s, ObservedMember member) {
    String uid = volumeUid(member);
    if (uid == null
        || member.record().phase() != MemberPhase.REMOVED
        || !keepsVolume(s, member)
        || member.health() instanceof MemberHealth.WrongCluster
        || DataSafety.mayHoldOtherWrites(s, member)
        || s.observed().leftovers().redundant().contains(member.name())) {
      return Stream.empty();
    }
    return Stream.of(
        new Step.RetainVolume(member.name(), uid, "spec.storage.retention keeps its volume"));
  }

  /// The next step in cleaning up one member.
  private static Stream<Step> cleanUp(Situation s, ObservedMember member) {
    boolean left = member.record().phase() == MemberPhase.REMOVED;
    if (!left && !cannotJoin(member) && !abandoned(s, member)) {
      return Stream.empty();
    }
    String why =
        left
            ? "it left the cluster"
            : cannotJoin(member)
                ? "an unrelated PersistentVolumeClaim has its name"
                : "it never joined and is no longer needed";
    if (endsChange(s, member)) {
      return Stream.of(
          new Step.UpdateClusterState(s.clusterRecord().finished(), member.name() + ": " + why));
    }
    boolean retained = left && keepsVolume(s, member);
    // Without its Pod, nothing would show whose data it has. That Pod goes next, as a stray one.
    return Stream.of(
        member.health() instanceof MemberHealth.WrongCluster
            ? new Step.DeleteStoreMember(
                member.name(), member.uid(), why + "; its volume holds another cluster and is kept")
            : cleanUp(member, retained || DataSafety.mayHoldOtherWrites(s, member), why));
  }

  private static boolean cannotJoin(ObservedMember member) {
    return DataSafety.isForeign(member) && member.record().memberId() == null;
  }

  /// Whether the running change is the member's. It must end first, or the name could be reused.
  private static boolean endsChange(Situation s, ObservedMember member) {
    return s.change().filter(o -> o.target().equals(member.name())).isPresent();
  }

  /// Whether a removed member's volume is kept. That of an abandoned learner never is, or each
  /// attempt would leave one. That of a member that somebody else removed always is.
  private static boolean keepsVolume(Situation s, ObservedMember member) {
    return switch (member.record().removalCause()) {
      case SCALE_DOWN -> s.desired().retention().keepOnScaleDown();
      case REPLACED -> s.desired().retention().keepOnReplace();
      case ABANDONED -> false;
      case null -> true;
    };
  }

  private static boolean abandoned(Situation s, ObservedMember member) {
    boolean seedOfUnformed = member.seed() && !s.clusterRecord().bootstrapped();
    return member.record().phase() == MemberPhase.JOINING
        && member.record().memberId() == null
        && s.listKnown()
        && s.listingOf(member) == null
        && !seedOfUnformed
        && s.change().filter(o -> o.target().equals(member.name())).isEmpty();
  }

  /// The next deletion of a member: its volume, so that nothing reuses it, its Pod, its
  /// StoreMember.
  public static Step cleanUp(ObservedMember member, boolean keepVolume, String reason) {
    if (!keepVolume
        && member.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Present volume)
        && !volume.terminating()) {
      return new Step.DeleteVolume(member.name(), volume.uid(), reason);
    }
    if (member.pod() instanceof PodState.Present pod && !pod.terminating()) {
      return DataSafety.withoutPod(member, pod, reason);
    }
    return new Step.DeleteStoreMember(member.name(), member.uid(), reason);
  }

  private static Stream<Step> strays(Situation s) {
    return s.observed().leftovers().pods().stream()
        .filter(stray -> !stray.terminating())
        .filter(stray ->
            s.listedMembers().stream().noneMatch(listed -> hasName(s, listed, stray.name())))
        .map(stray ->
            new Step.DeletePod(stray.name(), stray.uid(), true, "the Pod belongs to no member"));
  }

  private static boolean hasName(Situation s, ListedMember listed, String name) {
    return s.naming().isPeerUrlOf(name, listed.entry().peerUrl());
  }

  /// Recreates the missing StoreMember of a listed member that has one of the operator's peer URLs.
  public static Optional<Step> adopt(Situation s) {
    for (ListedMember listed : s.listedMembers()) {
      int serial = s.naming().serialOfPeerUrl(listed.entry().peerUrl()).orElse(0);
      if (listed.member() == null && serial > 0) {
        return Optional.of(
            new Step.CreateStoreMember(
                s.naming().member(serial),
                serial,
                Step.Origin.JOINS,
                listed.entry().peerUrl(),
                "it is in the member list but has no StoreMember"));
      }
    }
    return Optional.empty();
  }

  /// Restarts the bootstrap. The cluster has not been reported as bootstrapped, so deleting the
  /// first volume loses nothing.
  public static Step startAgain(Situation s, ObservedMember seed, String why) {
    if (s.change().isPresent()) {
      return new Step.UpdateClusterState(s.clusterRecord().finished(), seed.name() + ": " + why);
    }
    return RecordRules.cleanUp(seed, false, why);
  }
}
