package io.kvorum.operator.members;

import io.kvorum.crds.MemberPhase;
import io.kvorum.operator.model.Canary;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.Step.InitialMember;
import io.kvorum.operator.model.VolumeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Repairs Pods and volumes without changing the membership. This needs no quorum, and often
/// restores it.
public final class RepairRules {

  private RepairRules() {}

  /// With `replicas: 0`, deletes every Pod and keeps every volume.
  public static Stream<Step> hibernate(Situation s) {
    if (!s.hibernates()) {
      return Stream.empty();
    }
    if (s.change().isPresent()) {
      return Stream.of(
          new Step.UpdateClusterState(
              s.clusterRecord().finished(), "spec.replicas is 0, so the change is cancelled"));
    }
    Stream<Step> pods = s.observed().members().stream().flatMap(RepairRules::stopPod);
    Step last =
        s.observed().members().stream()
            .filter(RepairRules::stopsSoon)
            .findFirst()
            .<Step>map(member -> new Step.Wait(member.name() + " is stopping"))
            .orElseGet(() -> new Step.Done("spec.replicas is 0"));
    return Stream.concat(pods, Stream.of(last));
  }

  /// Whether the member's Pod is terminating and will end. On a lost node it may never end.
  private static boolean stopsSoon(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && pod.terminating()
        && pod.node().mayBeReady()
        && pod.problem() != PodState.Problem.STUCK;
  }

  private static Stream<Step> stopPod(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && !pod.terminating()
        ? Stream.of(DataSafety.withoutPod(member, pod, "spec.replicas is 0; its volume is kept"))
        : Stream.empty();
  }

  /// Creates, expands, relabels or restarts the volume and the Pod of each member.
  public static Stream<Step> inPlace(Situation s) {
    return s.observed().members().stream()
        .filter(member -> belongs(s, member))
        .flatMap(member -> Stream.concat(repairVolume(s, member), repairPod(s, member).stream()))
        .flatMap(step -> RecordRules.withSettingsRecorded(s, step));
  }

  /// Whether the member belongs to the cluster. The seed of a bootstrapped cluster does so before
  /// its ID is recorded. So do all members whose StoreMembers were restored from a backup.
  private static boolean belongs(Situation s, ObservedMember member) {
    boolean added =
        member.record().memberId() != null
            || (s.clusterRecord().bootstrapped()
                && (member.seed() || s.clusterRecord().clusterId() == null));
    return added && member.record().phase() != MemberPhase.REMOVED;
  }

  /// Creates or expands the member's volume. Health does not matter: a full volume may be the
  /// cause. A voter never gets a new volume, because it would forget its votes. Nor does a member
  /// with no store to join.
  public static Stream<Step> repairVolume(Situation s, ObservedMember member) {
    return switch (member.volume()) {
      case ReadResult.Unknown<VolumeState> _ -> Stream.empty();
      case ReadResult.Known<VolumeState>(VolumeState.Absent()) ->
          member.record().volumeUid() == null && !member.record().phase().votes() && s.listKnown()
              ? Stream.of(s.createVolume(member))
              : Stream.empty();
      case ReadResult.Known<VolumeState>(VolumeState.Foreign()) -> Stream.empty();
      case ReadResult.Known<VolumeState>(VolumeState.Present volume) ->
          volume.bytes() < s.desired().volumeBytes()
                  && volume.capacity() > 0
                  && !volume.terminating()
              ? Stream.of(
                  new Step.ExpandVolume(
                      member.name(), s.desired().volumeBytes(), "spec.storage.size was increased"))
              : Stream.empty();
    };
  }

  private static Optional<Step> repairPod(Situation s, ObservedMember member) {
    return switch (member.pod()) {
      case PodState.Absent() ->
          DataSafety.hasData(member)
                  && (!s.isNeverSeen() || s.observed().rejected().acceptsPod())
                  && (member.record().phase().votes() || member.seed() || !s.awaitsSecondLearner())
              ? Optional.of(createPod(s, member, Step.StartsAs.EXISTING, "it starts in a new Pod"))
              : Optional.empty();
      case PodState.Present pod -> repairPod(s, member, pod);
    };
  }

  private static Optional<Step> repairPod(
      Situation s, ObservedMember member, PodState.Present pod) {
    if (pod.terminating()) {
      return Optional.empty();
    }
    if (pod.phase() == PodState.Phase.FINISHED) {
      return delete(member, pod, "the Pod has terminated and will be recreated");
    }
    if (member.isSuspended()) {
      return Optional.empty();
    }
    Optional<Step> unrestrict = unrestrict(s, member, pod);
    boolean isNeeded = member.record().phase().votes() || s.lacksVoter();
    if (unrestrict.isPresent() && isNeeded) {
      return unrestrict;
    }
    boolean down = !member.answers() && !pod.ready();
    if (s.needsNewPod(member, pod)) {
      Optional<Step> retry = retry(s, member, pod, down);
      if (retry.isPresent()) {
        return retry;
      }
    }
    ListedMember listed = s.listingOf(member);
    if (down && isNeeded && listed != null && cannotJoin(s, listed, pod)) {
      return delete(member, pod, "its initial-cluster list is out of date");
    }
    boolean votes = pod.role() == PodState.Role.VOTER;
    if (listed != null
        && listed.entry().learner() == votes
        && (votes || !s.origin().keepsClientsOut())) {
      return Optional.of(
          new Step.LabelPod(
              member.name(),
              pod.uid(),
              votes ? PodState.Role.LEARNER : PodState.Role.VOTER,
              votes
                  ? "it is a learner and must not receive client traffic"
                  : "it is a voter and can receive client traffic"));
    }
    return Optional.empty();
  }

  /// Deletes a Pod that fits no node because it avoids the other members, once it need not. A
  /// successor still waits for a node that is being started for it.
  private static Optional<Step> unrestrict(
      Situation s, ObservedMember member, PodState.Present pod) {
    return pod.problem() == PodState.Problem.UNSCHEDULABLE
            && pod.placement().restricted()
            && (member.record().phase().votes() || !member.awaitsOrderedNode())
            && s.avoided(member).equals(Spread.Avoided.NOTHING)
        ? delete(member, pod, "it may now share a node with another member")
        : Optional.empty();
  }

  /// Replaces a failed or outdated Pod of a successor that is not in the member list yet.
  static Optional<Step> retryPlacement(
      Situation s, ObservedMember successor, PodState.Present pod) {
    if (pod.terminating()) {
      return Optional.empty();
    }
    if (pod.phase() == PodState.Phase.FINISHED) {
      return delete(successor, pod, "retrying with the current Pod spec");
    }
    return unrestrict(s, successor, pod)
        .or(() ->
            s.needsNewPod(successor, pod) ? retry(s, successor, pod, true) : Optional.empty());
  }

  /// The next step towards the spec's Pod settings, for a member that fails with older ones.
  private static Optional<Step> retry(
      Situation s, ObservedMember member, PodState.Present pod, boolean down) {
    Canary canary = s.canary();
    if (down || (isCutOffByItsPod(s, member) && !s.remediation(member).keepsPod())) {
      String why =
          (down ? "it is down" : "it has no leader") + "; retrying with the current Pod spec";
      Optional<Step> step =
          canary.isAwaitedBy(member.name()) ? canary.volunteer(member) : delete(member, pod, why);
      if (step.isPresent()) {
        return step;
      }
    }
    return canary.failsWithOldSettings(member, pod) && !restartsCanary(s)
        ? Optional.of(canary.enlist(member, "it fails with the old Pod spec"))
        : Optional.empty();
  }

  /// Whether a canary is about to get its new Pod.
  private static boolean restartsCanary(Situation s) {
    return s.observed().members().stream()
        .anyMatch(other ->
            s.canary().includes(other.name())
                && !other.answers()
                && (other.pod() instanceof PodState.Present pod
                    ? s.isOutdated(other, pod) && (!pod.terminating() || stopsSoon(other))
                    : DataSafety.hasData(other)));
  }

  /// Whether the member has no leader although no voter is down or restarting.
  private static boolean isCutOffByItsPod(Situation s, ObservedMember member) {
    boolean anotherRestarts =
        s.change(Change.Restart.class)
            .map(restart -> s.member(restart.member()))
            .filter(other -> !s.canary().worksWithNewSettings(other))
            .isPresent();
    return member.isCutOff()
        && (!anotherRestarts || s.canary().includes(member.name()))
        && (s.listKnown() || s.spread().voters().stream().allMatch(RepairRules::stays));
  }

  private static boolean stays(ObservedMember member) {
    return member.answers() && DataSafety.pinsVolume(member.pod());
  }

  /// Whether the Pod's `--initial-cluster` is stale. A joining member must list exactly the current
  /// members. A wiped member needs the list too, to learn from the others that it was wiped.
  private static boolean cannotJoin(Situation s, ListedMember listed, PodState.Present pod) {
    Set<String> peerUrls =
        s.listedMembers().stream()
            .map(other -> other.entry().peerUrl())
            .collect(Collectors.toSet());
    boolean givesUp =
        pod.exitCode().orElse(0) == 1
            && s.observed().rejected().acceptsPod()
            && pod.node().mayBeReady();
    return (listed.entry().name().isEmpty() || givesUp) && !pod.initialPeerUrls().equals(peerUrls);
  }

  private static Optional<Step> delete(ObservedMember member, PodState.Present pod, String reason) {
    return Optional.of(DataSafety.withoutPod(member, pod, reason));
  }

  /// The step that creates a member's Pod, with an `--initial-cluster` of the current members.
  public static Step createPod(
      Situation s, ObservedMember member, Step.StartsAs startsAs, String reason) {
    ListedMember listed = s.listingOf(member);
    boolean votes =
        listed == null
            ? member.seed() || member.record().phase().votes()
            : !listed.entry().learner();
    // An adopted volume may hold another store, or outdated data, so it gets no clients yet.
    boolean isUnconfirmed =
        (listed == null && s.clusterRecord().bootstrapped() && !member.record().phase().votes())
            || s.origin().keepsClientsOut();
    PodState.Role role = votes && !isUnconfirmed ? PodState.Role.VOTER : PodState.Role.LEARNER;
    return new Step.CreatePod(
        member.name(),
        startsAs,
        initialCluster(s, member),
        s.schemeOf(member),
        s.wantsSuspended(member) || s.isCheckingPlacement(member) ? PodState.Role.SUSPENDED : role,
        votes ? "" : predecessor(s, member),
        s.avoided(member),
        s.canary().settingsFor(member.name()),
        reason);
  }

  private static String predecessor(Situation s, ObservedMember joining) {
    return s.replacement()
        .filter(_ -> s.isSuccessor(joining.name()))
        .map(ClusterRecord.Replacement::member)
        .orElse("");
  }

  private static List<InitialMember> initialCluster(Situation s, ObservedMember starting) {
    var initial = new ArrayList<InitialMember>();
    if (s.listKnown()) {
      for (ListedMember listed : s.listedMembers()) {
        initial.add(new InitialMember(listed.name(), listed.entry().peerUrl()));
      }
    } else {
      for (ObservedMember member : s.observed().members()) {
        boolean belongs =
            member.name().equals(starting.name()) || member.record().memberId() != null;
        if (belongs && member.record().phase() != MemberPhase.REMOVED) {
          initial.add(new InitialMember(member.name(), member.record().peerUrl()));
        }
      }
    }
    return List.copyOf(initial);
  }
}
