package io.kvorum.operator.cluster;

import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.recovery.RecoveryRequests;
import io.kvorum.operator.recovery.RestoreRules;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Handles what a previous cluster of the same name left, before this one is bootstrapped.
/// Otherwise two clusters could serve behind one Service.
final class AdoptionRules {

  private AdoptionRules() {}

  /// Adopts orphaned running members. Retained volumes are adopted or ignored as the spec says, and
  /// nothing is bootstrapped until it says so.
  static Optional<Step> begin(Situation s) {
    ObservedState.Earlier earlier = s.observed().leftovers().earlier();
    if (s.clusterRecord().bootstrapped()) {
      boolean areLate =
          s.isNeverSeen()
              && s.origin().recovery() == null
              && earlier.volumes().size() == 1
              && (s.desired().existingVolumes() == StorageSpec.ExistingVolumes.ADOPT
                  || earlier.volumes().getFirst().stream()
                      .anyMatch(name -> s.member(name) != null));
      return areLate
          ? Optional.of(new Step.AdoptMembers("more volumes of the previous cluster have come"))
          : Optional.empty();
    }
    if (!earlier.ending().isEmpty()) {
      return Optional.of(
          new Step.Wait(
              "a previous cluster with this name is still being deleted: "
                  + String.join(", ", earlier.ending())));
    }
    if (earlier.members()) {
      return Optional.of(
          new Step.AdoptMembers(
              "adopting the running members of a previous cluster with this name"));
    }
    List<String> volumes = s.observed().existingVolumes();
    Optional<Step> wait =
        RecoveryRequests.lostSuccessor(s)
            .map(why -> RestoreRules.discard(s).orElse(new Step.Wait(why)));
    if (wait.isPresent() || volumes.isEmpty() || !s.observed().members().isEmpty()) {
      return wait;
    }
    return switch (s.desired().existingVolumes()) {
      case IGNORE -> ignore(s);
      case WAIT ->
          Optional.of(
              new Step.Wait(
                  ("PersistentVolumeClaims %s hold data of a previous cluster with this name;"
                          + " set spec.storage.existingVolumes to Adopt to use the data, or to Ignore to"
                          + " %s")
                      .formatted(
                          String.join(", ", volumes),
                          RestoreRules.applies(s) ? "start from spec.bootstrap" : "start empty")));
      case ADOPT ->
          Optional.of(
              RestoreRules.objectionToAdoption(s)
                  .<Step>map(Step.Wait::new)
                  .orElseGet(() -> adopt(s, earlier, volumes)));
    };
  }

  /// Applies `existingVolumes: Ignore`. It waits if the volumes are this cluster's own: its record
  /// was lost then, and starting empty would form a second cluster.
  private static Optional<Step> ignore(Situation s) {
    return s.hasVolumesWithoutRecord()
        ? Optional.of(
            new Step.Wait(
                "PersistentVolumeClaims %s hold data of this cluster, whose StoreState and StoreMembers are lost; set spec.storage.existingVolumes to Adopt"
                    .formatted(String.join(", ", s.observed().leftovers().volumes().keySet()))))
        : Optional.empty();
  }

  /// Applies `existingVolumes: Adopt`. It waits if the volumes are of several clusters, because one
  /// cluster's data would be lost.
  private static Step adopt(Situation s, ObservedState.Earlier earlier, List<String> volumes) {
    String reason = "spec.storage.existingVolumes is Adopt";
    if (s.observed().hasOnlyOtherData()) {
      return new Step.Wait(
          ("PersistentVolumeClaims %s hold other data than their cluster had; to start from them,"
                  + " remove their annotation kvorum.io/other-data; otherwise delete them, or set"
                  + " spec.storage.existingVolumes to Ignore")
              .formatted(String.join(", ", volumes)));
    }
    if (earlier.areSeveral()) {
      return new Step.Wait(
          ("PersistentVolumeClaims hold data of several previous clusters with this"
                  + " name: %s; remove the label kvorum.io/cluster from those you do not want to"
                  + " adopt. A cluster that began beside older volumes has the higher numbers")
              .formatted(
                  earlier.volumes().stream()
                      .map(each -> "[" + String.join(", ", each) + "]")
                      .collect(Collectors.joining(" and "))));
    }
    return earlier.volumes().isEmpty()
        ? new Step.UpdateClusterState(
            s.formed(null).begin(new Change.Adopt(volumes.getFirst()), s.observed().now(), reason),
            "starting the cluster from its existing volumes")
        : new Step.AdoptMembers(reason);
  }

  /// Creates a StoreMember for each volume without one, while an adopted cluster has not responded
  /// yet or StoreMembers are missing. The members learn the membership from their data.
  static Stream<Step> adoptVolumes(Situation s) {
    long recorded =
        s.observed().members().stream().filter(m -> m.record().memberId() != null).count();
    boolean recordsAreLost = recorded < s.clusterRecord().lastSeen().voters() && !s.hibernates();
    boolean neverSeen = s.clusterRecord().clusterId() == null;
    return s.clusterRecord().bootstrapped() && !s.listKnown() && (neverSeen || recordsAreLost)
        ? s.observed().leftovers().volumes().entrySet().stream()
            .filter(volume -> !s.observed().leftovers().otherData().contains(volume.getKey()))
            .map(volume -> adoptVolumes(s, volume.getKey(), volume.getValue()))
        : Stream.empty();
  }

  private static Step adoptVolumes(Situation s, String name, Scheme scheme) {
    return new Step.CreateStoreMember(
        name,
        s.naming().serial(name).orElseThrow(),
        Step.Origin.EXISTING_VOLUME,
        s.naming().peerUrl(name, scheme),
        "its volume already exists");
  }
}
