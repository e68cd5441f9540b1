package io.kvorum.operator;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The cluster `default/demo`, for tests that need one.
public final class Demo {
  public static final String UID = "7b1e0a52-0000-4000-8000-000000000001";
  public static final String CLIENT_TLS = "tls: {client: {source: Operator}}";

  private static final KubernetesSerialization JSON = new KubernetesSerialization();

  private Demo() {}

  /// The cluster with these fields in its spec. It serves in plaintext unless they name a source.
  public static StoreCluster cluster(String fields) {
    ObjectNode cluster = JSON.convertValue(stating(fields), ObjectNode.class);
    ObjectNode client = cluster.withObject("/spec/tls/client");
    if (!client.has("source")) {
      client.put("source", "None");
    }
    return JSON.convertValue(cluster, StoreCluster.class);
  }

  /// The cluster with only these fields in its spec.
  public static StoreCluster stating(String fields) {
    return Serialization.unmarshal(
        "metadata: {name: demo, namespace: default, uid: %s}\nspec: {%s}".formatted(UID, fields),
        StoreCluster.class);
  }

  public static ClusterSettings settings(String fields) {
    return ClusterSettings.of(cluster(fields), PodPolicy.DEFAULT);
  }

  public static ClusterSettings settingsWithUid(String uid) {
    StoreCluster cluster = cluster("");
    cluster.getMetadata().setUid(uid);
    return ClusterSettings.of(cluster, PodPolicy.DEFAULT);
  }

  public static Step.CreatePod createPod(Scheme peerScheme) {
    return new Step.CreatePod(
        "demo-1", Step.StartsAs.EXISTING, List.of(), peerScheme, PodState.Role.VOTER, "");
  }

  public static Pod pod(ClusterSettings settings) {
    return ClusterObjects.pod(settings, createPod(Scheme.HTTPS));
  }

  public static StoreMember member(ClusterSettings settings) {
    return ClusterObjects.record(
        settings, new Step.CreateStoreMember("demo-1", 1, Step.Origin.FIRST, "http://a", ""));
  }

  public static StoreState state(ClusterRecord record) {
    var state = new StoreState();
    state.setSpec(StoreStates.spec(UID, record));
    return state;
  }

  /// What is seen of a cluster without members.
  public static ObservedState observed(CertificateState certificates) {
    return observed(ClusterRecord.NONE, List.of(), new ReadResult.Known<>(List.of()), certificates);
  }

  public static ObservedState observed(
      ClusterRecord record,
      List<ObservedMember> members,
      ReadResult<List<MemberListEntry>> list,
      CertificateState certificates) {
    return new ObservedState(
        Instant.EPOCH,
        record,
        new ObservedState.Supports(
            true,
            true,
            List.of(),
            OptionalInt.of(2),
            ObservedState.BootstrapState.EXISTING,
            false,
            List.of(),
            false),
        members,
        list,
        "c1",
        ObservedState.Leftovers.NONE,
        ObservedState.Rejected.NOTHING,
        List.of(),
        RecoveryState.NONE,
        certificates,
        Map.of(),
        ObservedStandby.NONE,
        1,
        new ReadResult.Known<>(List.of()));
  }

  /// A new object with what a backup tool keeps of the old one: no UID and no status.
  public static <T extends CustomResource<?, ?>> T restored(T object, String name) {
    T copy = Serialization.clone(object);
    copy.setMetadata(
        new ObjectMetaBuilder()
            .withName(name)
            .withNamespace(object.getMetadata().getNamespace())
            .withAnnotations(object.getMetadata().getAnnotations())
            .build());
    copy.setStatus(null);
    return copy;
  }
}
