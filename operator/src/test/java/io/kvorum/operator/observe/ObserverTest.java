package io.kvorum.operator.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.RestoreJobState;
import io.kvorum.operator.plan.RestoredData;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.tls.TlsState;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Which objects the observer assigns to a cluster, and how it handles failed reads.
@EnableKubernetesMockClient(https = false)
final class ObserverTest {

  private static final String CLAIM = "/api/v1/namespaces/default/persistentvolumeclaims/demo-1";

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  private final List<HasMetadata> cached = new ArrayList<>();

  @BeforeEach
  void askOnce() {
    client.getConfiguration().setRequestRetryBackoffLimit(0);
  }

  private static StoreCluster cluster(String uid) {
    return Serialization.unmarshal(
        """
        apiVersion: kvorum.io/v1alpha1
        kind: StoreCluster
        metadata: {name: demo, namespace: default, uid: %s}
        spec: {version: "1"}
        """
            .formatted(uid),
        StoreCluster.class);
  }

  private static StoreMember recordOf(String uid) {
    return ClusterObjects.record(
        ClusterSettings.of(cluster(uid)), new Step.CreateRecord("demo-1", 1, true, "http://x", ""));
  }

  private static PersistentVolumeClaim volumeOf(String uid) {
    PersistentVolumeClaim volume =
        ClusterObjects.volume(ClusterSettings.of(cluster(uid)), "demo-1", 1, Scheme.HTTP);
    volume.getMetadata().setUid("claim");
    return volume;
  }

  private ObservedState look() {
    return look(cluster("now"));
  }

  private ObservedState look(StoreCluster cluster) {
    try (var stores = new AdminClient()) {
      var observer =
          new Observer(
              client,
              new Caches(),
              new MemberCalls(client, stores),
              new AppliedObjects(),
              Clock.systemUTC());
      return observer
          .observe(cluster, ClusterSettings.of(cluster), TlsState.NONE, Map.of())
          .observed();
    }
  }

  private void has(String path, String yaml) {
    server
        .expect()
        .get()
        .withPath(path)
        .andReturn(200, Serialization.unmarshal(yaml, Map.class))
        .always();
  }

  @Test
  void recovery_readsItsJobAndTheBackups_andNoPodFromTheCache() {
    StoreCluster cluster = cluster("now");
    cluster.setStatus(
        Serialization.unmarshal(
            "---\n{clusterID: a1, highestRevision: 8, recovery: {member: demo-4, stage: Copying, formerClusterID: a1}}",
            StoreClusterStatus.class));
    String pods = "/api/v1/namespaces/default/pods?labelSelector=";
    has(
        pods + "kvorum.io%2Fcluster%3Ddemo",
        "items: [{apiVersion: v1, kind: Pod, metadata: {name: demo-2, uid: p, labels: {kvorum.io/cluster-uid: now}}, spec: {}}]");
    has(
        "/apis/batch/v1/namespaces/default/jobs/demo-4-restore",
        "metadata: {name: demo-4-restore, uid: j, labels: {kvorum.io/owner-uid: now}}");
    has(
        pods + "job-name%3Ddemo-4-restore",
        """
        items:
          - apiVersion: v1
            kind: Pod
            metadata: {ownerReferences: [{uid: j}]}
            status:
              containerStatuses:
                - name: ctl
                  state: {terminated: {exitCode: 0, message: '{"revision": 7, "clusterID": "b2", "time": "t", "restoreSeconds": 1.5, "warning": "w"}'}}
        """);
    has(
        "/apis/kvorum.io/v1alpha1/namespaces/default/storebackups",
        """
        items:
          - {apiVersion: kvorum.io/v1alpha1, kind: StoreBackup, status: {clusterID: a1, revision: 9}}
          - {apiVersion: kvorum.io/v1alpha1, kind: StoreBackup, status: {clusterID: other, revision: 99}}
        """);

    ObservedState seen = look(cluster);
    assertThat(seen.rescue().job())
        .isEqualTo(
            new RestoreJobState.Succeeded("j", new RestoredData("", 7, "t", "b2", 1.5, "w")));
    assertThat(seen.rescue().highestRevision()).isEqualTo(9);
    assertThat(seen.leftovers().pods())
        .containsExactly(new ObservedState.Stray("demo-2", "p", false));
  }

  @Test
  void claimThatCannotBeRead_isUnknown() {
    cached.add(recordOf("now"));
    server
        .expect()
        .get()
        .withPath(CLAIM)
        .andReturn(500, new StatusBuilder().withCode(500).withMessage("later").build())
        .always();
    assertThat(look().members().getFirst().volume()).isInstanceOf(ReadResult.Unknown.class);
  }

  @Test
  void secretThatMayNotBeRead_makesItsMemberSilent_andStopsNoLook() {
    cached.add(recordOf("now"));
    Pod pod =
        ClusterObjects.pod(
            new ClusterSettings(
                new Naming("demo", "default"),
                "now",
                Serialization.unmarshal("tls: {}", StoreClusterSpec.class)),
            new Step.CreatePod(
                "demo-1",
                Step.StartsAs.EXISTING,
                List.of(),
                Scheme.HTTPS,
                PodState.Role.VOTER,
                ""));
    pod.setStatus(new PodStatusBuilder().withPodIP("127.0.0.1").build());
    cached.add(pod);
    server
        .expect()
        .get()
        .withPath("/api/v1/namespaces/default/secrets/demo-client-bundle")
        .andReturn(403, new StatusBuilder().withCode(403).withMessage("forbidden").build())
        .always();
    assertThat(look().members().getFirst().health())
        .isEqualTo(new MemberHealth.Silent("forbidden"));
  }

  @Test
  void claimThatTheCacheLacks_isAskedFor() {
    cached.add(recordOf("now"));
    server.expect().get().withPath(CLAIM).andReturn(200, volumeOf("now")).always();
    assertThat(look().members().getFirst().volume())
        .isEqualTo(new ReadResult.Known<>(new VolumeState.Present("claim", false, false, 1, 0)));
  }

  @Test
  void claimWithoutTheClustersLabel_isSomebodyElses() {
    cached.add(recordOf("now"));
    PersistentVolumeClaim other = volumeOf("now");
    other.getMetadata().setLabels(Map.of());
    server.expect().get().withPath(CLAIM).andReturn(200, other).always();
    assertThat(look().members().getFirst().volume())
        .isEqualTo(new ReadResult.Known<>(new VolumeState.Foreign()));
  }

  @Test
  void earlierClusterOfTheName_isNotThisOne() {
    StoreMember record = recordOf("before");
    cached.add(record);
    cached.add(volumeOf("before"));
    ObservedState ending = look();
    assertThat(ending.members()).isEmpty();
    assertThat(ending.leftovers().earlier())
        .isEqualTo(
            new ObservedState.Earlier(
                List.of("StoreMember demo-1"), false, List.of(List.of("demo-1"))));

    record.getMetadata().setOwnerReferences(List.of());
    assertThat(look().leftovers().earlier())
        .isEqualTo(new ObservedState.Earlier(List.of(), true, List.of(List.of("demo-1"))));
  }

  @Test
  void volumesOfTwoEarlierClusters_areToldApart() {
    cached.add(volumeOf("first"));
    PersistentVolumeClaim later = volumeOf("second");
    later.getMetadata().setName("demo-2");
    cached.add(later);
    assertThat(look().leftovers().earlier().volumes())
        .containsExactly(List.of("demo-1"), List.of("demo-2"));
  }

  /// What informers would hold.
  private final class Caches implements ObjectCache {

    private <T extends HasMetadata> List<T> all(Class<T> type) {
      return cached.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Override
    public List<StoreMember> records(String namespace, String cluster) {
      return all(StoreMember.class);
    }

    @Override
    public List<StoreOperation> operations(String namespace, String cluster) {
      return List.of();
    }

    @Override
    public List<Pod> pods(String namespace, String cluster) {
      return all(Pod.class);
    }

    @Override
    public List<PersistentVolumeClaim> volumes(String namespace, String cluster) {
      return all(PersistentVolumeClaim.class);
    }

    @Override
    public Optional<Service> service(String namespace, String name) {
      return Optional.empty();
    }

    @Override
    public Optional<ConfigMap> configMap(String namespace, String name) {
      return Optional.empty();
    }

    @Override
    public Optional<PodDisruptionBudget> disruptionBudget(String namespace, String name) {
      return Optional.empty();
    }

    @Override
    public Optional<Node> node(String name) {
      return Optional.empty();
    }
  }
}
