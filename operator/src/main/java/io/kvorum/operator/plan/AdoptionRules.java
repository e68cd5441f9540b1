package io.kvorum.operator.plan;

import io.kvorum.operator.plan.ClusterRecord.Kind;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Handles what a previous cluster of the same name left, before this one is bootstrapped.
/// Otherwise two clusters could serve behind one Service.
final class AdoptionRules {

  /// The reason for creating a StoreMember for an existing volume.
  static final String VOLUME_EXISTS = "its volume already exists";

  private AdoptionRules() {}

  /// Adopts orphaned running members. Retained volumes are adopted or ignored as the spec says, and
  /// nothing is bootstrapped until it says so.
  static Optional<Step> begin(Situation s) {
    ObservedState.Earlier earlier = s.observed().leftovers().earlier();
    if (s.clusterRecord().bootstrapped()) {
      return Optional.empty();
    }
    if (!earlier.ending().isEmpty()) {
      return Optional.of(
          new Step.Wait(
              "a previous cluster with this name is still being deleted: "
                  + String.join(", ", earlier.ending())));
    }
    if (earlier.members()) {
      return Optional.of(
          new Step.Inherit("adopting the running members of a previous cluster with this name"));
    }
    List<String> volumes = s.observed().existingVolumes();
    if (volumes.isEmpty() || !s.observed().members().isEmpty()) {
      return Optional.empty();
    }
    return switch (s.desired().existingVolumes()) {
      case IGNORE -> Optional.empty();
      case UNDECIDED ->
          Optional.of(
              new Step.Wait(
                  ("PersistentVolumeClaims %s hold data of a previous cluster with this name;"
                          + " set spec.storage.existingVolumes to Adopt to use the data, or to Ignore to"
                          + " %s")
                      .formatted(
                          String.join(", ", volumes),
                          RestoreRules.applies(s) ? "restore the backup" : "start empty")));
      case ADOPT -> Optional.of(adopt(s, earlier, volumes));
    };
  }

  /// The volumes of several clusters cannot be adopted together, because one cluster's data would
  /// be lost.
  private static Step adopt(Situation s, ObservedState.Earlier earlier, List<String> volumes) {
    String reason = "spec.storage.existingVolumes is Adopt";
    if (earlier.areSeveral()) {
      return new Step.Wait(
          ("PersistentVolumeClaims hold data of several previous clusters with this"
                  + " name: %s; remove the label kvorum.io/cluster from those you do not want to"
                  + " adopt")
              .formatted(
                  earlier.volumes().stream()
                      .map(each -> "[" + String.join(", ", each) + "]")
                      .collect(Collectors.joining(" and "))));
    }
    return earlier.volumes().isEmpty()
        ? new Step.SaveClusterRecord(
            s.formed(null)
                .begin(Kind.TAKE_UP_VOLUMES, volumes.getFirst(), s.observed().now(), reason),
            "starting the cluster from its existing volumes")
        : new Step.Inherit(reason);
  }

  /// Creates a StoreMember for each volume without one, while an adopted cluster has not responded
  /// yet or StoreMembers are missing. The members learn the membership from their data.
  static Stream<Step> adoptVolumes(Situation s) {
    long recorded =
        s.observed().members().stream().filter(m -> m.record().memberId() != null).count();
    boolean recordsAreLost = recorded < s.observed().lastVoters() && !s.hibernates();
    boolean unheard = s.clusterRecord().clusterId() == null;
    return s.clusterRecord().bootstrapped() && !s.listKnown() && (unheard || recordsAreLost)
        ? s.observed().leftovers().volumes().entrySet().stream()
            .map(volume -> adoptVolumes(s, volume.getKey(), volume.getValue()))
        : Stream.empty();
  }

  private static Step adoptVolumes(Situation s, String name, Scheme scheme) {
    return new Step.CreateRecord(
        name,
        s.naming().serial(name).orElseThrow(),
        true,
        s.naming().peerUrl(name, scheme),
        VOLUME_EXISTS);
  }
}
