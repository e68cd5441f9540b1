package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.kubernetes.Finalizers;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.RecentWrites;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.Deletion;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Manages the owner references and labels of a cluster's objects.
///
/// Volumes have no owner while the cluster exists, because garbage collection would ignore the
/// retention policy. With `whenDeleted: Delete` the cluster has a finalizer, and becomes the owner
/// of its volumes only when it is deleted.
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

  private static final Map<ObservedState.ObjectName.Kind, Class<? extends HasMetadata>> REPAIRED =
      Map.of(
          ObservedState.ObjectName.Kind.STORE_MEMBER,
          StoreMember.class,
          ObservedState.ObjectName.Kind.VOLUME,
          PersistentVolumeClaim.class,
          ObservedState.ObjectName.Kind.POD,
          Pod.class,
          ObservedState.ObjectName.Kind.CONFIG_MAP,
          ConfigMap.class,
          ObservedState.ObjectName.Kind.STORE_STATE,
          StoreState.class);

  /// An operation of a JSON patch (RFC 6902).
  private record Operation(String op, String path, Object value) {}

  private final KubernetesClient client;
  private final RecentWrites recent;

  public Ownership(KubernetesClient client, RecentWrites recent) {
    this.client = client;
    this.recent = recent;
  }

  /// Observes a deletion. It reads from the API server, because a cache may still show the
  /// finalizer. It leaves out the volumes with other data, so the cluster never owns them.
  ///
  /// @param vanished whether the StoreCluster was seen to go without a deletion timestamp. An
  ///   orphaning deletion would have set one.
  Deletion observeDeletion(ClusterSettings settings, boolean vanished) {
    StoreCluster there = cluster(settings);
    boolean waits =
        there != null
            && settings.uid().equals(there.getMetadata().getUid())
            && there.hasFinalizer(Labels.FINALIZER);
    var volumes = new TreeMap<String, Boolean>();
    volumes(settings)
        .filter(volume -> !PodMapper.annotation(volume, Labels.OTHER_DATA).equals("true"))
        .forEach(volume ->
            volumes.put(volume.getMetadata().getName(), ClusterObjects.isOwned(settings, volume)));
    return new Deletion(
        waits
            ? Deletion.Stage.WAITS_FOR_OPERATOR
            : vanished ? Deletion.Stage.SKIPPED_FINALIZER : Deletion.Stage.SETTLED,
        there != null && waits && !cascades(settings, there),
        volumes);
  }

  StepOutcome setOwner(ClusterSettings settings, Step.SetVolumeOwner step) {
    volumes(settings)
        .filter(volume -> volume.getMetadata().getName().equals(step.member()))
        .forEach(
            volume -> recent.wrote(patch(volume, List.of(owners(settings, volume, step.owned())))));
    return new StepOutcome.Applied();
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
  static ObservedState.ObjectName name(HasMetadata object) {
    return REPAIRED.entrySet().stream()
        .filter(kind -> kind.getValue().isInstance(object))
        .map(kind -> new ObservedState.ObjectName(kind.getKey(), object.getMetadata().getName()))
        .findFirst()
        .orElseThrow();
  }

  /// Repairs one object's metadata, if it is still the cluster's.
  StepOutcome repair(ClusterSettings settings, ObservedState.ObjectName name) {
    HasMetadata there =
        client
            .resources(Objects.requireNonNull(REPAIRED.get(name.kind())))
            .inNamespace(settings.naming().namespace())
            .withName(name.name())
            .get();
    if (there == null || !belongs(settings, there)) {
      return new StepOutcome.Conflict(name.name() + " is no longer an object of this cluster");
    }
    return ClusterObjects.hasItsMetadata(settings, claim(settings, there))
        ? new StepOutcome.Applied()
        : new StepOutcome.Rejected(
            "Kubernetes changed the metadata while storing it; check its admission webhooks");
  }

  /// A terminating Pod without the cluster's label is fenced, and stays so. A volume without labels
  /// is known by the UID in its StoreMember.
  private boolean belongs(ClusterSettings settings, HasMetadata object) {
    if (object instanceof PersistentVolumeClaim && !Labels.hasClusterLabels(settings, object)) {
      StoreMember member =
          client
              .resources(StoreMember.class)
              .inNamespace(settings.naming().namespace())
              .withName(object.getMetadata().getName())
              .get();
      return member != null
          && ClusterObjects.isOwn(settings, member)
          && object.getMetadata().getUid().equals(MemberMapper.record(member).volumeUid());
    }
    return (object instanceof Pod && object.isMarkedForDeletion())
        ? Labels.hasClusterLabels(settings, object)
        : ClusterObjects.isOwn(settings, object);
  }

  private Stream<PersistentVolumeClaim> volumes(ClusterSettings settings) {
    return objects(settings, PersistentVolumeClaim.class)
        .filter(volume -> Labels.areOf(settings, volume.getMetadata().getLabels()));
  }

  /// Adopts the orphaned objects of one previous cluster, preferring one that left StoreMembers.
  /// Volumes of other previous clusters are not changed.
  StepOutcome inherit(ClusterSettings settings) {
    List<StoreMember> storeMembers = objects(settings, StoreMember.class).toList();
    Stream.<HasMetadata>concat(
            storeMembers.stream().filter(record -> ClusterObjects.isOrphan(settings, record)),
            adoptable(
                settings,
                storeMembers,
                objects(settings, PersistentVolumeClaim.class).map(Trimming::trim).toList()))
        .map(Labels::clusterOf)
        .findFirst()
        .ifPresent(earlier -> inherit(settings, earlier));
    return new StepOutcome.Applied();
  }

  private void inherit(ClusterSettings settings, String earlier) {
    for (Class<? extends HasMetadata> type : TYPES) {
      orphans(settings, type)
          .filter(object -> Labels.clusterOf(object).equals(earlier))
          .forEach(object -> {
            object.getMetadata().getAnnotations().put(Labels.ADOPTED_FROM, earlier);
            claim(settings, object);
          });
    }
  }

  /// The orphaned volumes that belong with what the cluster has. Any other would start a second
  /// store, and the members that are not in its member list would be deleted.
  static Stream<PersistentVolumeClaim> adoptable(
      ClusterSettings settings,
      List<StoreMember> storeMembers,
      Collection<PersistentVolumeClaim> claims) {
    List<PersistentVolumeClaim> volumes = claims.stream().filter(Ownership::mayHoldData).toList();
    List<HasMetadata> own =
        Stream.<HasMetadata>concat(storeMembers.stream(), volumes.stream())
            .filter(object -> ClusterObjects.isOwn(settings, object))
            .toList();
    return volumes.stream()
        .filter(volume -> ClusterObjects.isOrphan(settings, volume))
        .filter(volume ->
            own.isEmpty() || own.stream().anyMatch(object -> belongsWith(volume, object)));
  }

  private static boolean belongsWith(PersistentVolumeClaim orphan, HasMetadata own) {
    return orphan.getMetadata().getName().equals(own.getMetadata().getName())
        || Labels.clusterOf(orphan)
            .equals(own.getMetadata().getAnnotations().get(Labels.ADOPTED_FROM));
  }

  /// No Pod can mount a claim that is being deleted. One that was never bound has no data, unless
  /// it names a source: a claim of a snapshot may be pending until its first Pod comes.
  static boolean mayHoldData(PersistentVolumeClaim claim) {
    var spec = claim.getSpec();
    return !claim.isMarkedForDeletion()
        && !awaitsRestore(claim)
        && (claim.getStatus() == null
            || !"Pending".equals(claim.getStatus().getPhase())
            || spec.getVolumeName() != null
            || spec.getSelector() != null
            || spec.getDataSource() != null
            || spec.getDataSourceRef() != null);
  }

  /// Whether the claim has at most a copy of a backup. An operator that does not know this mark may
  /// have started the member, but has then removed the other one.
  private static boolean awaitsRestore(PersistentVolumeClaim claim) {
    return Stream.of(Labels.AWAITS_RESTORE, Labels.REDUNDANT)
        .allMatch(mark -> PodMapper.annotation(claim, mark).equals("true"));
  }

  private <T extends HasMetadata> Stream<T> orphans(ClusterSettings settings, Class<T> type) {
    return objects(settings, type).filter(object -> ClusterObjects.isOrphan(settings, object));
  }

  private <T extends HasMetadata> Stream<T> objects(ClusterSettings settings, Class<T> type) {
    return Pages.list(
            client
                .resources(type)
                .inNamespace(settings.naming().namespace())
                .withLabel(Labels.CLUSTER, settings.naming().cluster()))
        .filter(object -> Labels.isFor(settings.naming(), object));
  }

  /// Sets the labels and owner reference that the object should have while the cluster exists.
  HasMetadata claim(ClusterSettings settings, HasMetadata object) {
    ObjectMeta inherited = Labels.inherit(settings, object);
    Map<String, String> labels = inherited.getLabels();
    labels.put(Labels.CLUSTER, settings.naming().cluster());
    labels.put(Labels.CLUSTER_UID, settings.uid());
    if (object instanceof PersistentVolumeClaim) {
      labels.remove(Labels.INSTANCE);
    }
    HasMetadata patched =
        patch(
            object,
            List.of(
                new Operation("add", "/metadata/labels", labels),
                new Operation("add", "/metadata/annotations", inherited.getAnnotations()),
                owners(settings, object, !(object instanceof PersistentVolumeClaim))));
    recent.wrote(patched);
    return patched;
  }

  private static Operation owners(ClusterSettings settings, HasMetadata object, boolean owned) {
    var owners = new ArrayList<>(object.getMetadata().getOwnerReferences());
    owners.removeIf(owner -> settings.uid().equals(owner.getUid()));
    if (owned) {
      owners.add(ClusterObjects.owner(settings));
    }
    return new Operation("add", "/metadata/ownerReferences", owners);
  }

  StepOutcome setFinalizer(ClusterSettings settings, boolean wanted) {
    StoreCluster there = cluster(settings);
    if (there != null && settings.uid().equals(there.getMetadata().getUid())) {
      Finalizers.set(client, there, Labels.FINALIZER, wanted);
    }
    return new StepOutcome.Applied();
  }

  /// Patches with optimistic locking.
  private HasMetadata patch(HasMetadata seen, List<Operation> operations) {
    var version =
        new Operation(
            "replace", "/metadata/resourceVersion", seen.getMetadata().getResourceVersion());
    return client
        .resource(seen)
        .patch(
            KubernetesClients.patch(PatchType.JSON),
            Serialization.asJson(Stream.concat(Stream.of(version), operations.stream()).toList()));
  }
}
