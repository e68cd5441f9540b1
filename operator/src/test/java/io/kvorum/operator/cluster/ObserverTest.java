package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.Demo;
import io.kvorum.operator.members.MemberCalls;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import java.time.Clock;
import java.time.Instant;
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

  private static StoreMember recordOf(String uid) {
    return Demo.member(Demo.settingsWithUid(uid));
  }

  private static PersistentVolumeClaim volumeOf(String uid) {
    PersistentVolumeClaim volume =
        ClusterObjects.volume(Demo.settingsWithUid(uid), "demo-1", 1, Scheme.HTTP);
    volume.getMetadata().setUid("claim");
    return volume;
  }

  private ObservedState look() {
    String fenced = "kvorum.io%2Fcluster-uid%3D" + Demo.UID + "%2C%21kvorum.io%2Fcluster";
    has("/api/v1/namespaces/default/persistentvolumeclaims?labelSelector=" + fenced, "items: []");
    try (var stores = new AdminClient(new SeenRevisions())) {
      var observer =
          new Observer(
              client,
              new Caches(),
              new MemberCalls(client, stores),
              new AppliedObjects(),
              Clock.systemUTC());
      return observer
          .observe(
              Demo.cluster(""),
              Demo.settings(""),
              new Observer.Surroundings(CertificateState.NONE, Map.of()))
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
    var recovery =
        new RecoveryRecord(
            "u",
            "demo-1",
            "a1",
            "demo-4",
            "p",
            new RecoveryRecord.Shortfall(1, List.of()),
            RecoveryRecord.Stage.COPYING,
            null,
            0,
            null,
            false);
    cached.add(
        Demo.state(
            ClusterRecord.NONE
                .formed("a1")
                .seeing(new ClusterRecord.LastSeen(3, true, null, 8))
                .recovering(recovery)));
    String pods = "/api/v1/namespaces/default/pods?labelSelector=";
    has(
        pods + "kvorum.io%2Fcluster%3Ddemo",
        "items: [{apiVersion: v1, kind: Pod, metadata: {name: demo-2, uid: p, labels: {kvorum.io/cluster-uid: %s}}, spec: {}}]"
            .formatted(Demo.UID));
    has(
        "/apis/batch/v1/namespaces/default/jobs/demo-4-restore",
        "metadata: {name: demo-4-restore, uid: j, labels: {kvorum.io/owner-uid: %s}}"
            .formatted(Demo.UID));
    has(
        pods + "job-name%3Ddemo-4-restore",
        """
        items:
          - apiVersion: v1
            kind: Pod
            metadata: {ownerReferences: [{uid: j}]}
            status:
              containerStatuses:
                - name: store
                  state: {terminated: {exitCode: 0, message: '{"revision": 7, "clusterID": "b2", "time": "1970-01-01T00:00:00Z", "restoreSeconds": 1.5, "warning": "w"}'}}
        """);
    has(
        "/apis/kvorum.io/v1beta1/namespaces/default/storebackups",
        """
        items:
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackup, metadata: {name: b}, status: {clusterID: a1, revision: 9}}
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackup, metadata: {name: b}, status: {clusterID: other, revision: 99}}
        """);

    ObservedState seen = look();
    assertThat(seen.recovery().job())
        .isEqualTo(
            new RestoreJobState.Succeeded(
                "j", new RestoredData("", 7, Instant.EPOCH, "b2", "1500ms", "w", null)));
    assertThat(seen.recovery().highestRevision()).isEqualTo(9);
    assertThat(seen.leftovers().pods())
        .containsExactly(new ObservedState.Stray("demo-2", "p", false));
  }

  @Test
  void claimThatCannotBeRead_isUnknown() {
    cached.add(recordOf(Demo.UID));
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
    cached.add(recordOf(Demo.UID));
    Pod pod = Demo.pod(Demo.settings(Demo.CLIENT_TLS));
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
    cached.add(recordOf(Demo.UID));
    server.expect().get().withPath(CLAIM).andReturn(200, volumeOf(Demo.UID)).always();
    assertThat(look().members().getFirst().volume())
        .isEqualTo(
            new ReadResult.Known<>(new VolumeState.Present("claim", false, false, 1, 0, false)));
  }

  @Test
  void claimWithoutTheClustersLabel_isSomebodyElses() {
    cached.add(recordOf(Demo.UID));
    PersistentVolumeClaim other = volumeOf(Demo.UID);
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

  @Test
  void whatARestoredStoreMemberHadLearned_isIgnored() {
    var learned = new StoreMemberRecord(MemberPhase.VOTER, "http://a", "id", "claim", "", null, "");
    StoreMember record = recordOf(Demo.UID);
    record.getMetadata().setUid("first");
    record.setSpec(MemberMapper.spec(record, learned));
    cached.add(record);
    assertThat(look().members().getFirst().record()).isEqualTo(learned);

    record.getMetadata().setUid("restored");
    assertThat(look().members().getFirst().record())
        .isEqualTo(StoreMemberRecord.announced("http://a"));
  }

  /// What informers would hold.
  private final class Caches implements ObjectCache {

    @Override
    public <T extends HasMetadata> List<T> list(Class<T> type, Naming cluster) {
      return cached.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Override
    public <T extends HasMetadata> Optional<T> get(Class<T> type, String namespace, String name) {
      return list(type, new Naming(name, namespace)).stream().findFirst();
    }

    @Override
    public List<Node> nodes() {
      return List.of();
    }
  }
}
