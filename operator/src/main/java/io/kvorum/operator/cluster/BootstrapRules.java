package io.kvorum.operator.cluster;

import io.kvorum.crds.Finding;
import io.kvorum.operator.members.RecordRules;
import io.kvorum.operator.members.RepairRules;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.recovery.RestoreRules;
import java.util.Optional;

/// Bootstraps a cluster. This happens once, and all later members join it.
final class BootstrapRules {

  private BootstrapRules() {}

  static Optional<Step> form(Situation s) {
    if (s.clusterRecord().bootstrapped()) {
      return Optional.empty();
    }
    ObservedState.Supports there = s.observed().supports();
    if (!there.peerService() || there.bootstrapState() == ObservedState.BootstrapState.ABSENT) {
      return Optional.of(
          new Step.Wait(
              "Kubernetes rejected the peer Service or the bootstrap ConfigMap, which the"
                  + " first member needs"));
    }
    Optional<Finding> obstacle = RestoreRules.obstacle(s);
    if (obstacle.isPresent()) {
      return Optional.of(new Step.Wait(obstacle.get().message()));
    }
    Optional<ObservedMember> seed =
        s.observed().members().stream().filter(ObservedMember::seed).findFirst();
    return Optional.of(
        seed.map(member -> RestoreRules.assign(s, member).orElseGet(() -> start(s, member)))
            .orElseGet(() -> createFirstMember(s)));
  }

  /// The next step towards the first StoreMember. It waits while the Pod would be rejected, because
  /// that object fixes the peer URL, and the edit that repairs the spec may change its scheme.
  private static Step createFirstMember(Situation s) {
    if (!s.observed().rejected().acceptsPod()) {
      return s.awaitAcceptedPod();
    }
    Optional<Change.Bootstrap> begun = s.change(Change.Bootstrap.class);
    if (begun.isEmpty()) {
      int serial = s.nextSerial();
      String name = s.naming().member(serial);
      return new Step.UpdateClusterState(
          s.clusterRecord()
              .withLastSerial(serial)
              .withSource(SourceRecord.of("", SourceRecord.Verdict.EMPTY, "", s.observed().now()))
              .begin(
                  new Change.Bootstrap(name), s.observed().now(), "the cluster does not exist yet"),
          "BootstrapCluster begins with " + name);
    }
    String name = begun.get().member();
    return new Step.CreateStoreMember(
        name,
        s.naming().serial(name).orElseThrow(),
        Step.Origin.FIRST,
        s.naming().peerUrl(name, s.desired().peerScheme()),
        "it is the first member of the cluster");
  }

  private static Step start(Situation s, ObservedMember seed) {
    boolean volumeKnown = seed.volume() instanceof ReadResult.Known<VolumeState>;
    if (!volumeKnown) {
      return new Step.Wait("the PersistentVolumeClaim of " + seed.name() + " cannot be read");
    }
    if (seed.record().volumeUid() == null) {
      return s.createVolume(seed);
    }
    if (!DataSafety.hasData(seed)) {
      return RecordRules.startAgain(
          s, seed, "it lost its volume before the cluster was bootstrapped");
    }
    if (s.asksForAnotherVolume(seed)) {
      return RecordRules.startAgain(
          s, seed, "its unbound PersistentVolumeClaim does not match spec.storage");
    }
    return RepairRules.repairVolume(s, seed)
        .filter(step -> s.objection(step).isEmpty())
        .findFirst()
        .or(() -> RestoreRules.fill(s, seed))
        .orElseGet(() -> run(s, seed));
  }

  private static Step run(Situation s, ObservedMember seed) {
    Step.StartsAs startsAs =
        RestoreRules.applies(s) ? Step.StartsAs.EXISTING : Step.StartsAs.FROM_CONFIG_MAP;
    return switch (seed.pod()) {
      case PodState.Absent() when !s.observed().rejected().acceptsPod() -> s.awaitAcceptedPod();
      case PodState.Absent() ->
          RepairRules.createPod(s, seed, startsAs, "it is the first member of the cluster");
      case PodState.Present pod -> await(s, seed, pod);
    };
  }

  private static Step await(Situation s, ObservedMember seed, PodState.Present pod) {
    boolean down = !seed.answers() && !pod.ready() && !pod.terminating();
    if (down && (pod.phase() == PodState.Phase.FINISHED || s.needsNewPod(seed, pod))) {
      return DataSafety.withoutPod(seed, pod, "it is down; retrying with the current Pod spec");
    }
    return new Step.Wait("waiting for the first member, " + seed.name() + ", to start");
  }
}
