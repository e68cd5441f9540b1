package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServicePortBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.kvorum.crds.Api;
import io.kvorum.crds.ApiName;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.ServiceSpec;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreMemberSpec;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Builds a cluster's Services, ConfigMap, PodDisruptionBudget, volume claims and StoreMembers.
public final class ClusterObjects {

  private ClusterObjects() {}

  /// The owner reference for all objects except volumes, so that they are deleted with the cluster.
  public static OwnerReference owner(ClusterSettings settings) {
    return new OwnerReferenceBuilder()
        .withApiVersion(Api.GROUP + "/" + Api.VERSION)
        .withKind("StoreCluster")
        .withName(settings.naming().cluster())
        .withUid(settings.uid())
        .withController(true)
        .withBlockOwnerDeletion(false)
        .build();
  }

  /// The metadata for an object that the cluster owns.
  public static ObjectMetaBuilder metadata(ClusterSettings settings, String name) {
    return metadata(settings, name, null);
  }

  /// The same, with further labels and annotations on top of the inherited ones.
  public static ObjectMetaBuilder metadata(
      ClusterSettings settings, String name, @Nullable MetadataSpec own) {
    ObjectMeta metadata =
        new ObjectMetaBuilder()
            .withName(name)
            .withNamespace(settings.naming().namespace())
            .withLabels(Labels.ofCluster(settings))
            .withOwnerReferences(owner(settings))
            .build();
    return Labels.inherit(metadata, settings.inheritedMetadata().and(own)).edit();
  }

  /// The headless Service for peer traffic. It publishes unready addresses, because members must
  /// reach each other to become ready.
  public static Service peerService(ClusterSettings settings) {
    return new ServiceBuilder()
        .withMetadata(metadata(settings, settings.naming().peerService()).build())
        .withNewSpec()
        .withClusterIP("None")
        .withPublishNotReadyAddresses(true)
        .withSelector(Map.of(Labels.CLUSTER, settings.naming().cluster()))
        .withPorts(port(settings, Plane.CLIENT), port(settings, Plane.PEER))
        .endSpec()
        .build();
  }

  /// The Service through which clients reach the ready voters.
  public static Service clientService(ClusterSettings settings) {
    ServiceSpec asked = settings.spec().service();
    return new ServiceBuilder()
        .withMetadata(metadata(settings, settings.clientService(), asked.metadata()).build())
        .withNewSpec()
        .withType(asked.type().text())
        .withLoadBalancerSourceRanges(
            Optional.ofNullable(asked.loadBalancerSourceRanges()).stream()
                .flatMap(Set::stream)
                .toList())
        .withIpFamilyPolicy(asked.ipFamilyPolicy() == null ? null : asked.ipFamilyPolicy().text())
        .withIpFamilies(
            Optional.ofNullable(asked.ipFamilies()).stream()
                .flatMap(List::stream)
                .map(ApiName::text)
                .toList())
        .addToSelector(Labels.CLUSTER, settings.naming().cluster())
        .addToSelector(Labels.ROLE, PodState.Role.VOTER.text())
        .withPorts(port(settings, Plane.CLIENT))
        .endSpec()
        .build();
  }

  /// The port names determine the SRV records, so they follow etcd's DNS discovery convention.
  private static ServicePort port(ClusterSettings settings, Plane plane) {
    String name =
        (plane == Plane.PEER ? "etcd-server" : "etcd-client")
            + (settings.encrypts(plane) ? "-ssl" : "");
    return new ServicePortBuilder()
        .withName(name)
        .withPort(plane.port())
        .withNewTargetPort(plane.port())
        .withProtocol("TCP")
        .build();
  }

  /// `minAvailable` is an integer, because a percentage would shrink with the members. Only voters
  /// count. A Pod that is not ready may always be evicted.
  public static PodDisruptionBudget disruptionBudget(ClusterSettings settings, int minAvailable) {
    return new PodDisruptionBudgetBuilder()
        .withMetadata(metadata(settings, settings.naming().cluster()).build())
        .withNewSpec()
        .withNewMinAvailable(minAvailable)
        .withNewSelector()
        .addToMatchLabels(Labels.CLUSTER, settings.naming().cluster())
        .addToMatchLabels(Labels.ROLE, PodState.Role.VOTER.text())
        .endSelector()
        .withUnhealthyPodEvictionPolicy("AlwaysAllow")
        .endSpec()
        .build();
  }

  public static ConfigMap bootstrapState(
      ClusterSettings settings, ObservedState.BootstrapState state) {
    return new ConfigMapBuilder()
        .withMetadata(metadata(settings, settings.naming().bootstrapState()).build())
        .addToData(
            PodTemplate.STATE_KEY, state == ObservedState.BootstrapState.NEW ? "new" : "existing")
        .build();
  }

  /// Builds the Pod for a step, with the cluster as its owner.
  public static Pod pod(ClusterSettings settings, Step.CreatePod step) {
    Pod pod = PodTemplate.pod(settings, step);
    pod.getMetadata().setOwnerReferences(List.of(owner(settings)));
    pod.setMetadata(Labels.inherit(settings, pod));
    return pod;
  }

  public static PersistentVolumeClaim volume(
      ClusterSettings settings, String member, long bytes, Scheme peerScheme) {
    Quantity size = settings.spec().storage().size();
    return new PersistentVolumeClaimBuilder()
        .withMetadata(
            metadata(settings, member)
                .addToAnnotations(Labels.PEER_SCHEME, peerScheme.text())
                .addToAnnotations(Labels.CLIENT_TLS, KeptAccess.annotation(settings))
                .addToAnnotations(Labels.NAMESPACE, settings.naming().namespace())
                .addToAnnotations(Labels.SIZE, Long.toString(ClusterSettings.bytes(size)))
                .addToAnnotations(
                    Labels.CLASS,
                    Objects.toString(settings.spec().storage().storageClassName(), ""))
                .addToLabels(Labels.MEMBER, member)
                .removeFromLabels(Labels.INSTANCE)
                .withOwnerReferences(List.of())
                .build())
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(settings.spec().storage().storageClassName())
        .withNewResources()
        .addToRequests(
            "storage",
            bytes == ClusterSettings.bytes(size) ? size : new Quantity(Long.toString(bytes)))
        .endResources()
        .endSpec()
        .build();
  }

  /// Whether the spec has asked for another class or a smaller size since the claim was made. An
  /// expansion that was never granted does not count. Without a class in the spec, any bound claim
  /// will do.
  public static boolean isOutdated(
      ClusterSettings settings, PersistentVolumeClaim claim, long capacity) {
    long bytes = settings.desired().volumeBytes();
    Map<String, String> made = claim.getMetadata().getAnnotations();
    String size = made.getOrDefault(Labels.SIZE, "");
    String wanted = settings.spec().storage().storageClassName();
    return (size.matches("[0-9]{1,18}") && Long.parseLong(size) > bytes && capacity > bytes)
        || (wanted == null && capacity == 0 && !made.getOrDefault(Labels.CLASS, "").isEmpty())
        || (wanted != null
            && !wanted.equals(made.get(Labels.CLASS))
            && !wanted.equals(claim.getSpec().getStorageClassName()));
  }

  /// Whether Kubernetes deletes the object with the cluster.
  public static boolean isOwned(ClusterSettings settings, HasMetadata object) {
    return object.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> settings.uid().equals(owner.getUid()));
  }

  /// Whether the object belongs to this cluster, by its labels or by its owner reference.
  public static boolean isOwn(ClusterSettings settings, HasMetadata object) {
    return Labels.areOf(settings, object.getMetadata().getLabels()) || isOwned(settings, object);
  }

  /// Whether an object has the cluster's labels and inherited metadata. A volume must also have no
  /// owner, and nothing by which a deployment tool would prune it.
  public static boolean hasItsMetadata(ClusterSettings settings, HasMetadata object) {
    boolean mayBeDeleted =
        object instanceof PersistentVolumeClaim
            && (isOwned(settings, object)
                || object.getMetadata().getLabels().containsKey(Labels.INSTANCE));
    return !mayBeDeleted
        && Labels.hasClusterLabels(settings, object)
        && (object.isMarkedForDeletion() || Labels.hasInherited(settings, object));
  }

  /// Whether an object with this cluster's name label was left behind by a previous cluster.
  public static boolean isOrphan(ClusterSettings settings, HasMetadata object) {
    return !Labels.areOf(settings, object.getMetadata().getLabels())
        && object.getMetadata().getOwnerReferences().isEmpty()
        && object.getMetadata().getDeletionTimestamp() == null;
  }

  public static StoreMember record(ClusterSettings settings, Step.CreateStoreMember step) {
    var record = new StoreMember();
    record.setMetadata(
        metadata(settings, step.member()).addToLabels(Labels.MEMBER, step.member()).build());
    record.setSpec(
        new StoreMemberSpec(
            new ObjectRef(settings.naming().cluster()),
            step.serial(),
            step.seed(),
            step.peerUrl(),
            null));
    return record;
  }
}
