package io.kvorum.operator.pods;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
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
import io.kvorum.crds.ServiceSpec;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreMemberSpec;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import java.util.List;
import java.util.Map;
import java.util.Objects;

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
    return new ObjectMetaBuilder()
        .withName(name)
        .withNamespace(settings.naming().namespace())
        .withLabels(Labels.ofCluster(settings))
        .withOwnerReferences(owner(settings));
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
        .withPorts(ports(settings))
        .endSpec()
        .build();
  }

  /// The Service through which clients reach the ready voters.
  public static Service clientService(ClusterSettings settings) {
    ServiceSpec asked = settings.service();
    String type = Objects.requireNonNullElse(asked.type(), "ClusterIP");
    // Never expose the peer port outside the Kubernetes cluster.
    List<ServicePort> ports =
        type.equals("ClusterIP") ? ports(settings) : List.of(ports(settings).getFirst());
    return new ServiceBuilder()
        .withMetadata(
            metadata(settings, settings.naming().clientService())
                .addToAnnotations(asked.annotations())
                .build())
        .withNewSpec()
        .withType(type)
        .withLoadBalancerSourceRanges(asked.loadBalancerSourceRanges())
        .withIpFamilyPolicy(asked.ipFamilyPolicy())
        .withIpFamilies(asked.ipFamilies())
        .addToSelector(Labels.CLUSTER, settings.naming().cluster())
        .addToSelector(Labels.ROLE, PodState.Role.VOTER.text())
        .withPorts(ports)
        .endSpec()
        .build();
  }

  /// The port names determine the SRV records, so they follow etcd's DNS discovery convention.
  private static List<ServicePort> ports(ClusterSettings settings) {
    return List.of(
        port(
            settings.tls(Plane.CLIENT) == null ? "etcd-client" : "etcd-client-ssl",
            Naming.CLIENT_PORT),
        port(
            settings.tls(Plane.PEER) == null ? "etcd-server" : "etcd-server-ssl",
            Naming.PEER_PORT));
  }

  private static ServicePort port(String name, int port) {
    return new ServicePortBuilder()
        .withName(name)
        .withPort(port)
        .withNewTargetPort(port)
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

  public static ConfigMap bootstrapState(ClusterSettings settings, boolean isNew) {
    return new ConfigMapBuilder()
        .withMetadata(metadata(settings, settings.naming().bootstrapState()).build())
        .addToData(PodTemplate.STATE_KEY, isNew ? "new" : "existing")
        .build();
  }

  /// Builds the Pod for a step, with the cluster as its owner.
  public static Pod pod(ClusterSettings settings, Step.CreatePod step) {
    Pod pod = PodTemplate.pod(settings, step);
    pod.getMetadata().setOwnerReferences(List.of(owner(settings)));
    return pod;
  }

  public static PersistentVolumeClaim volume(
      ClusterSettings settings, String member, long bytes, Scheme peerScheme) {
    boolean asWritten = bytes == ClusterSettings.bytes(settings.size());
    return new PersistentVolumeClaimBuilder()
        .withMetadata(
            metadata(settings, member)
                .addToAnnotations(Labels.PEER_SCHEME, peerScheme.text())
                .addToLabels(Labels.MEMBER, member)
                .removeFromLabels(Labels.INSTANCE)
                .withOwnerReferences(List.of())
                .build())
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(settings.storage().storageClassName())
        .withNewResources()
        .addToRequests("storage", new Quantity(asWritten ? settings.size() : Long.toString(bytes)))
        .endResources()
        .endSpec()
        .build();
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

  /// Whether a volume has the expected labels and is not owned by the cluster.
  public static boolean isMarked(ClusterSettings settings, PersistentVolumeClaim volume) {
    return !isOwned(settings, volume)
        && Labels.hasClusterLabels(settings, volume)
        && !volume.getMetadata().getLabels().containsKey(Labels.INSTANCE);
  }

  /// Whether an object with this cluster's name label was left behind by a previous cluster.
  public static boolean isOrphan(ClusterSettings settings, HasMetadata object) {
    return !Labels.areOf(settings, object.getMetadata().getLabels())
        && object.getMetadata().getOwnerReferences().isEmpty()
        && object.getMetadata().getDeletionTimestamp() == null;
  }

  public static StoreMember record(ClusterSettings settings, Step.CreateRecord step) {
    var record = new StoreMember();
    record.setMetadata(
        metadata(settings, step.member()).addToLabels(Labels.MEMBER, step.member()).build());
    record.setSpec(
        new StoreMemberSpec(
            settings.naming().cluster(), step.serial(), step.seed(), step.peerUrl()));
    return record;
  }
}
