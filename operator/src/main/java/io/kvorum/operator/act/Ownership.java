package io.kvorum.operator.act;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.observe.StatusMapper;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Manages the owner references, labels and finalizer of a cluster's objects.
///
/// Volumes have no owner while the cluster exists, because garbage collection would ignore the
/// retention policy. With `onClusterDelete: Delete` the cluster has a finalizer, and becomes the
/// owner of its volumes only when it is deleted.
///
/// A cluster can also adopt the orphaned objects of a previous cluster with the same name.
public final class Ownership {

  /// The types to adopt. StoreMembers come last: while an orphaned one remains, an interrupted
  /// adoption is resumed.
  private static final List<Class<? extends HasMetadata>> TYPES =
      List.of(
          PersistentVolumeClaim.class,
          Pod.class,
          Service.class,
          ConfigMap.class,
          PodDisruptionBudget.class,
          StoreMember.class);

  /// The finalizer that Kubernetes sets during an orphaning deletion.
  private static final String ORPHANS = "orphan";

  private static final PatchContext JSON_PATCH =
      new PatchContext.Builder()
          .withPatchType(PatchType.JSON)
          .withFieldManager(StepExecutor.FIELD_MANAGER)
          .build();

  /// An operation of a JSON patch (RFC 6902).
  private record Operation(String op, String path, Object value) {}

  private final KubernetesClient client;
  private final RecentWrites recent;

  public Ownership(KubernetesClient client, RecentWrites recent) {
    this.client = client;
    this.recent = recent;
  }

  /// Applies the current retention policy to a cluster that is being deleted, and removes its
  /// finalizer. An orphaning deletion keeps the volumes. It runs only once, although a cache may
  /// still show the cluster afterwards.
  public void finalizeDeletion(ClusterSettings settings) {
    StoreCluster there = cluster(settings);
    if (there == null || !there.hasFinalizer(Labels.FINALIZER)) {
      return;
    }
    boolean go = !settings.keepsVolumesOfDeletedCluster() && cascades(settings, there);
    volumes(settings)
        .filter(volume -> ClusterObjects.isOwned(settings, volume) != go)
        .forEach(volume -> claim(settings, volume, go));
    setFinalizer(settings, false);
  }

  /// Handles a cluster that was deleted before it got its finalizer. Kubernetes garbage-collects
  /// volumes whose owner is gone.
  public void collectVolumes(ClusterSettings settings) {
    if (!settings.keepsVolumesOfDeletedCluster()) {
      volumes(settings).forEach(volume -> claim(settings, volume, true));
    }
  }

  /// False for an orphaning deletion. Kubernetes then sets a finalizer while it removes the owner
  /// references, and afterwards the objects exist without an owner.
  private boolean cascades(ClusterSettings settings, StoreCluster there) {
    if (there.hasFinalizer(ORPHANS)) {
      return false;
    }
    return TYPES.stream()
        .filter(type -> type != PersistentVolumeClaim.class)
        .flatMap(type -> objects(settings, type))
        .filter(object -> Labels.areOf(settings, object.getMetadata().getLabels()))
        .allMatch(object -> ClusterObjects.isOwned(settings, object));
  }

  private @Nullable StoreCluster cluster(ClusterSettings settings) {
    return client
        .resources(StoreCluster.class)
        .inNamespace(settings.naming().namespace())
        .withName(settings.naming().cluster())
        .get();
  }

  /// Repairs the labels and owner references of one StoreMember or volume.
  StepOutcome mark(ClusterSettings settings) {
    Stream.concat(
            unlabelled(settings),
            volumes(settings).filter(volume -> !ClusterObjects.isMarked(settings, volume)))
        .findFirst()
        .ifPresent(object -> claim(settings, object));
    return new StepOutcome.Made();
  }

  /// The StoreMembers and volumes whose labels were removed. A StoreMember is recognized by its
  /// owner reference, and a volume by the UID in its StoreMember.
  private Stream<HasMetadata> unlabelled(ClusterSettings settings) {
    return client
        .resources(StoreMember.class)
        .inNamespace(settings.naming().namespace())
        .list()
        .getItems()
        .stream()
        .filter(record -> ClusterObjects.isOwn(settings, record))
        .flatMap(record -> Stream.<HasMetadata>concat(Stream.of(record), volumeOf(record)))
        .filter(object -> !Labels.hasClusterLabels(settings, object));
  }

  private Stream<PersistentVolumeClaim> volumeOf(StoreMember record) {
    return Stream.ofNullable(
            client
                .persistentVolumeClaims()
                .inNamespace(record.getMetadata().getNamespace())
                .withName(record.getMetadata().getName())
                .get())
        .filter(
            claim -> claim.getMetadata().getUid().equals(StatusMapper.record(record).volumeUid()));
  }

  private Stream<PersistentVolumeClaim> volumes(ClusterSettings settings) {
    return objects(settings, PersistentVolumeClaim.class)
        .filter(volume -> Labels.areOf(settings, volume.getMetadata().getLabels()));
  }

  /// Adopts the orphaned objects of one previous cluster, preferring one that left StoreMembers.
  /// Volumes of other previous clusters are not changed.
  StepOutcome inherit(ClusterSettings settings) {
    Stream.of(StoreMember.class, PersistentVolumeClaim.class)
        .flatMap(type -> orphans(settings, type))
        .map(Labels::clusterOf)
        .findFirst()
        .ifPresent(earlier -> inherit(settings, earlier));
    return new StepOutcome.Made();
  }

  private void inherit(ClusterSettings settings, String earlier) {
    for (Class<? extends HasMetadata> type : TYPES) {
      orphans(settings, type)
          .filter(object -> Labels.clusterOf(object).equals(earlier))
          .forEach(object -> claim(settings, object));
    }
  }

  private <T extends HasMetadata> Stream<T> orphans(ClusterSettings settings, Class<T> type) {
    return objects(settings, type).filter(object -> ClusterObjects.isOrphan(settings, object));
  }

  private <T extends HasMetadata> Stream<T> objects(ClusterSettings settings, Class<T> type) {
    return client
        .resources(type)
        .inNamespace(settings.naming().namespace())
        .withLabel(Labels.CLUSTER, settings.naming().cluster())
        .list()
        .getItems()
        .stream()
        .filter(object -> Labels.isFor(settings.naming(), object));
  }

  /// Sets the labels and owner reference that the object should have while the cluster exists.
  void claim(ClusterSettings settings, HasMetadata object) {
    claim(settings, object, !(object instanceof PersistentVolumeClaim));
  }

  private void claim(ClusterSettings settings, HasMetadata object, boolean owned) {
    var owners = new ArrayList<>(object.getMetadata().getOwnerReferences());
    owners.removeIf(owner -> settings.uid().equals(owner.getUid()));
    if (owned) {
      owners.add(ClusterObjects.owner(settings));
    }
    var labels = new TreeMap<>(object.getMetadata().getLabels());
    labels.put(Labels.CLUSTER, settings.naming().cluster());
    labels.put(Labels.CLUSTER_UID, settings.uid());
    if (object instanceof PersistentVolumeClaim) {
      labels.remove(Labels.INSTANCE);
    }
    recent.wrote(
        patch(
            object,
            List.of(
                new Operation("add", "/metadata/labels", labels),
                new Operation("add", "/metadata/ownerReferences", owners))));
  }

  StepOutcome setFinalizer(ClusterSettings settings, boolean waits) {
    StoreCluster there = cluster(settings);
    if (there != null && there.hasFinalizer(Labels.FINALIZER) != waits) {
      Stream<String> others =
          there.getMetadata().getFinalizers().stream()
              .filter(finalizer -> !finalizer.equals(Labels.FINALIZER));
      Stream<String> wanted = waits ? Stream.concat(others, Stream.of(Labels.FINALIZER)) : others;
      patch(there, List.of(new Operation("add", "/metadata/finalizers", wanted.toList())));
    }
    return new StepOutcome.Made();
  }

  /// Patches with optimistic locking.
  private HasMetadata patch(HasMetadata seen, List<Operation> operations) {
    var version =
        new Operation(
            "replace", "/metadata/resourceVersion", seen.getMetadata().getResourceVersion());
    return client
        .resource(seen)
        .patch(
            JSON_PATCH,
            Serialization.asJson(Stream.concat(Stream.of(version), operations.stream()).toList()));
  }
}
