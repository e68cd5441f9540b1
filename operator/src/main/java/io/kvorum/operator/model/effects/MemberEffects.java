package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.model.effects.MemberObjects.Claim;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import java.time.Instant;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// What steps make of a member's StoreMember, claim and Pod. As in the executor, a late step leaves
/// an object alone that exists already, is gone, or has another UID.
public final class MemberEffects {
  private MemberEffects() {}

  public static MemberObjects apply(
      DesiredState desired, Instant now, MemberObjects there, Step.OfMember step) {
    Recorded stored = there.storeMember();
    Claim claim = there.claim();
    return switch (step) {
      case Step.CreateStoreMember create ->
          stored == null ? there.with(joining(create, now)) : there;
      case Step.UpdateMemberState save ->
          stored != null
              ? there.with(
                  new Recorded(
                      stored.uid(),
                      stored.serial(),
                      stored.seed(),
                      stored.createdAt(),
                      save.record()))
              : there;
      case Step.DeleteStoreMember delete ->
          isStoreMember(there, delete.uid()) ? new MemberObjects(null, there.pod(), claim) : there;
      case Step.CreateVolume create ->
          claim.state() instanceof VolumeState.Absent
              ? there.with(unbound(create, stored == null))
              : there;
      case Step.ExpandVolume expand ->
          claim.state() instanceof VolumeState.Present v
              ? there.with(claim.with(copy(v, v.terminating(), expand.bytes(), v.found())))
              : there;
      case Step.DeleteVolume delete ->
          onClaim(there, delete.uid(), v -> claim.with(copy(v, true, v.bytes(), v.found())));
      case Step.ConfirmVolume confirm -> {
        boolean found = !isStoreMember(there, confirm.memberUid());
        yield onClaim(
            there,
            confirm.uid(),
            v -> new Claim(copy(v, v.terminating(), v.bytes(), found), false, false));
      }
      case Step.RetainVolume retain ->
          onClaim(there, retain.uid(), v -> new Claim(v, true, claim.otherData()));
      case Step.MarkOtherData mark ->
          onClaim(there, mark.uid(), v -> new Claim(v, claim.redundant(), true));
      case Step.CreatePod create ->
          there.pod() instanceof PodState.Absent ? there.with(pending(desired, create)) : there;
      case Step.LabelPod label ->
          onPod(there, label.uid(), pod -> copy(pod, pod.terminating(), label.role()));
      case Step.DeletePod delete ->
          !delete.withVolume() && claim.state() instanceof VolumeState.Present v && v.terminating()
              ? there
              : onPod(there, delete.uid(), pod -> copy(pod, true, pod.role()));
    };
  }

  private static boolean isStoreMember(MemberObjects there, String uid) {
    return there.storeMember() != null && there.storeMember().uid().equals(uid);
  }

  private static Recorded joining(Step.CreateStoreMember create, Instant now) {
    return new Recorded(
        create.member(),
        create.serial(),
        create.seed(),
        now,
        StoreMemberRecord.joining(create.peerUrl()));
  }

  private static Claim unbound(Step.CreateVolume create, boolean found) {
    return new Claim(
        new VolumeState.Present(create.member(), false, false, create.bytes(), 0, false, found),
        create.redundant(),
        false);
  }

  private static MemberObjects onClaim(
      MemberObjects there, String uid, Function<VolumeState.Present, Claim> change) {
    return there.claim().state() instanceof VolumeState.Present volume && volume.uid().equals(uid)
        ? there.with(change.apply(volume))
        : there;
  }

  private static VolumeState copy(
      VolumeState.Present v, boolean terminating, long bytes, boolean found) {
    return new VolumeState.Present(
        v.uid(), terminating, v.lost(), bytes, v.capacity(), v.outdated(), found);
  }

  /// A Pod with earlier settings is outdated. Their text stands for its hash.
  private static PodState pending(DesiredState desired, Step.CreatePod create) {
    return new PodState.Present(
        create.member(),
        false,
        PodState.Phase.PENDING,
        false,
        create.settings() instanceof Step.PodSettings.Proven proven
                && !proven.text().equals(desired.podSettings())
            ? proven.text()
            : desired.templates().of(create.peerScheme()),
        create.role(),
        PodState.NodeState.UNBOUND,
        PodState.Problem.NONE,
        0,
        OptionalInt.empty(),
        create.initialCluster().stream()
            .map(Step.InitialMember::peerUrl)
            .collect(Collectors.toSet()),
        new PodState.Placement(
            "", "", !create.avoided().equals(Spread.Avoided.NOTHING), 0, false, false));
  }

  private static MemberObjects onPod(
      MemberObjects there, String uid, UnaryOperator<PodState.Present> change) {
    return there.pod() instanceof PodState.Present pod && pod.uid().equals(uid)
        ? there.with(change.apply(pod))
        : there;
  }

  private static PodState.Present copy(
      PodState.Present pod, boolean terminating, PodState.Role role) {
    return new PodState.Present(
        pod.uid(),
        terminating,
        pod.phase(),
        pod.ready(),
        pod.template(),
        role,
        pod.node(),
        pod.problem(),
        pod.restarts(),
        pod.exitCode(),
        pod.initialPeerUrls(),
        pod.placement());
  }
}
