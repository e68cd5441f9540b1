package io.kvorum.operator.plan;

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
              "Kubernetes refused the peer Service or the bootstrap ConfigMap, which the"
                  + " first member needs"));
    }
    Optional<Stall> obstacle = RestoreRules.obstacle(s);
    if (obstacle.isPresent()) {
      return Optional.of(new Step.Wait(obstacle.get().why()));
    }
    Optional<ObservedMember> seed =
        s.observed().members().stream().filter(ObservedMember::seed).findFirst();
    return Optional.of(
        seed.map(member -> RestoreRules.assign(s, member).orElseGet(() -> start(s, member)))
            .orElseGet(() -> announce(s)));
  }

  /// The first member's StoreMember fixes its peer URL. So it is not created while the Pod would be
  /// rejected, because the edit that fixes the spec may change the URL's scheme.
  private static Step announce(Situation s) {
    if (!s.observed().refused().pod().isEmpty()) {
      return new Step.Wait(s.observed().refused().pod());
    }
    Optional<ClusterRecord.Operation> begun =
        s.operation().filter(o -> o.kind() == ClusterRecord.Kind.BOOTSTRAP_CLUSTER);
    if (begun.isEmpty()) {
      int serial = s.nextSerial();
      String name = s.naming().member(serial);
      return new Step.SaveClusterRecord(
          s.clusterRecord()
              .allocate(serial)
              .begin(
                  ClusterRecord.Kind.BOOTSTRAP_CLUSTER,
                  name,
                  s.observed().now(),
                  "the cluster does not exist yet"),
          "BootstrapCluster begins with " + name);
    }
    String name = begun.get().target();
    return new Step.CreateRecord(
        name,
        s.naming().serial(name).orElseThrow(),
        true,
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
      return startAgain(s, seed, "it lost its volume before the cluster was bootstrapped");
    }
    if (s.asksForAnotherSize(seed)) {
      return startAgain(
          s, seed, "its unbound PersistentVolumeClaim does not match spec.storage.size");
    }
    return RestoreRules.fill(s, seed).orElseGet(() -> run(s, seed));
  }

  private static Step run(Situation s, ObservedMember seed) {
    Step.StartsAs startsAs =
        RestoreRules.applies(s) ? Step.StartsAs.EXISTING : Step.StartsAs.TOLD_BY_CONFIG_MAP;
    return switch (seed.pod()) {
      case PodState.Absent() when !s.observed().refused().pod().isEmpty() ->
          new Step.Wait(s.observed().refused().pod());
      case PodState.Absent() ->
          RepairRules.createPod(s, seed, startsAs, "it is the first member of the cluster");
      case PodState.Present pod -> await(s, seed, pod);
    };
  }

  /// Restarts the bootstrap. The cluster has not been reported as bootstrapped, so deleting the
  /// first volume loses nothing.
  static Step startAgain(Situation s, ObservedMember seed, String why) {
    if (s.operation().isPresent()) {
      return new Step.SaveClusterRecord(s.clusterRecord().finished(), seed.name() + ": " + why);
    }
    return RecordRules.cleanUp(seed, false, why);
  }

  private static Step await(Situation s, ObservedMember seed, PodState.Present pod) {
    boolean down = !seed.answers() && !pod.ready() && !pod.terminating();
    if (down && (pod.phase() == PodState.Phase.FINISHED || s.renewable(seed, pod))) {
      return DataSafety.withoutPod(seed, pod, "it is down; retrying with the current Pod spec");
    }
    return new Step.Wait(seed.name() + " is starting and will bootstrap the cluster");
  }
}
