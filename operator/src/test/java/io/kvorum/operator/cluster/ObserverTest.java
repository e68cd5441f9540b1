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
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreMember;
import io.kvorum.crds.StoreOperation;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.members.MemberCalls;
import io.kvorum.operator.members.MemberMapper;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.recovery.RecoveryObserver;
import io.kvorum.operator.standby.StandbyObserver;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which objects the observer assigns to a cluster, and how it handles failed reads.
@EnableKubernetesMockClient(https = false, kubernetesClientBuilderCustomizer = SharedJson.class)
final class ObserverTest {

  private static final String CLAIM = "/api/v1/namespaces/default/persistentvolumeclaims/demo-1";
  private static final String JOBS =
      "/apis/batch/v1/namespaces/default/jobs?labelSelector=kvorum.io%2Fowner-uid%3D" + Demo.UID;
  private static final String RETIRED =
      "/api/v1/namespaces/default/persistentvolumeclaims?labelSelector=kvorum.io%2Fretired-from%3Ddemo";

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

  private ObservedState observe() {
    return view().observed();
  }

  private ClusterView view() {
    String fenced = "kvorum.io%2Fcluster-uid%3D" + Demo.UID + "%2C%21kvorum.io%2Fcluster";
    has("/api/v1/namespaces/default/persistentvolumeclaims?labelSelector=" + fenced, "items: []");
    has(RETIRED, "items: []");
    has(JOBS, "items: []");
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      var observer =
          new Observer(
              client,
              new Caches(),
              new MemberCalls(new CertificateObserver(client, () -> 1), stores, Clock.systemUTC()),
              new AppliedObjects(),
              Clock.systemUTC());
      return observer.observe(
          Demo.cluster(""),
          Demo.settings(""),
          new Observer.Environment(CertificateState.NONE, Map.of()));
    }
  }

  /// A list is also the answer to the request for its first page.
  private void has(String path, String yaml) {
    for (String each :
        List.of(path, path + (path.contains("?") ? "&" : "?") + "limit=" + Pages.SIZE)) {
      server
          .expect()
          .get()
          .withPath(each)
          .andReturn(200, Serialization.unmarshal(yaml, Map.class))
          .always();
    }
  }

  @Test
  void retiredClaim_keepsANewClusterFromStartingEmpty_butNotFromReadingItsBackups() {
    has(
        RETIRED,
        "items: [{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: demo-2, labels: {kvorum.io/survivor: demo-2, kvorum.io/successor: demo-4, kvorum.io/successor-cluster-id: b2}}}]");
    ObservedState seen = observe();

    assertThat(seen.recovery().retiredVolumes())
        .containsExactly(new RecoveryState.RetiredVolume("demo-2", "demo-2", 4, "b2"));
    assertThat(Planner.next(Demo.settings("").desired(), seen).step())
        .isInstanceOf(Step.Wait.class);
    assertThat(
            Planner.next(
                    Demo.settings("bootstrap: {restore: {backupRef: {name: b}}}").desired(), seen)
                .step())
        .isInstanceOf(Step.ApplyPeerService.class);
  }

  @Test
  void jobWithoutRecordAndVolume_isDeleted() {
    String job = "{apiVersion: batch/v1, kind: Job, metadata: {name: demo-%d-restore}}";
    has(JOBS, "items: [%s, %s]".formatted(job.formatted(1), job.formatted(3)));
    has(CLAIM, "metadata: {name: demo-1}");

    assertThat(Planner.next(Demo.settings("").desired(), observe()).step())
        .isEqualTo(new Step.DeleteJob("demo-3", "its record and its volume were lost"));
  }

  @Test
  void unreadableJob_isUnknown_butNotForEver() {
    has(RETIRED, "items: []");
    var now = new AtomicReference<>(Instant.EPOCH);
    InstantSource time = now::get;
    var observer = new RecoveryObserver(client, new Caches(), time.withZone(ZoneOffset.UTC));
    server
        .expect()
        .get()
        .withPath("/apis/batch/v1/namespaces/default/jobs/" + Naming.restoreJob("demo-1"))
        .andReturn(403, "")
        .always();
    ClusterRecord record =
        ClusterRecord.NONE.restoring(new RestoreRecord("demo-1", "", null, null));
    assertThat(observer.observe(Demo.cluster(""), record, null, List.of(), Map.of(), false).job())
        .isInstanceOf(RestoreJobState.Unknown.class);
    now.set(Instant.ofEpochSecond(120));
    assertThat(observer.observe(Demo.cluster(""), record, null, List.of(), Map.of(), false).job())
        .isInstanceOf(RestoreJobState.Unsettled.class);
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
                .withLastSeen(new ClusterRecord.LastSeen(3, true, null, List.of(), Map.of(), 8))
                .recovering(recovery)));
    String pods = "/api/v1/namespaces/default/pods?labelSelector=";
    has(
        pods + "kvorum.io%2Fcluster%3Ddemo",
        "items: [{apiVersion: v1, kind: Pod, metadata: {name: demo-2, uid: p, labels: {kvorum.io/cluster-uid: %s}}, spec: {}}]"
            .formatted(Demo.UID));
    has(
        "/apis/batch/v1/namespaces/default/jobs/demo-4-restore",
        "metadata: {name: demo-4-restore, uid: j, labels: {kvorum.io/owner-uid: %s, kvorum.io/template-hash: t1}}"
            .formatted(Demo.UID));
    has(
        pods + "job-name%3Ddemo-4-restore",
        """
        items:
          - apiVersion: v1
            kind: Pod
            metadata: {ownerReferences: [{uid: j}]}
            spec: {nodeName: node-1}
            status:
              containerStatuses:
                - name: store
                  state: {terminated: {exitCode: 0, message: '{"revision": 7, "clusterID": "b2", "time": "1970-01-01T00:00:00Z", "restoreSeconds": 1.5, "warning": "w", "ancestor": "c-1/1/7/7", "ancestorSite": "c-1/at/0f", "earlierTimelines": "a-1,b-1"}'}}
        """);
    has(
        "/apis/kvorum.io/v1beta1/namespaces/default/storebackups?limit=10",
        """
        items:
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackup, metadata: {name: b}, status: {clusterID: a1, revision: 9}}
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackup, metadata: {name: b}, status: {clusterID: other, revision: 99}}
          - apiVersion: kvorum.io/v1beta1
            kind: StoreBackup
            metadata:
              name: forged
              annotations: {kvorum.io/saved-status: '{"forged": {"phase": "Succeeded", "clusterID": "a1", "revision": 999}}'}
        """);

    ObservedState seen = observe();
    assertThat(seen.recovery().job())
        .isEqualTo(
            new RestoreJobState.Succeeded(
                "j",
                new RestoredData(
                    "",
                    7,
                    Instant.EPOCH,
                    "b2",
                    "1500ms",
                    "w",
                    List.of("c-1/1/7/7", "c-1/at/0f", "a-1", "b-1")),
                new RestoreJobState.Room("node-1", "t1", false, Instant.EPOCH)));
    assertThat(seen.recovery().highestRevision()).isEqualTo(9);
    assertThat(seen.leftovers().pods())
        .containsExactly(
            new ObservedState.Stray(
                "demo-2", "p", false, new MemberHealth.Silent("it has no running Pod")));
  }

  @Test
  void podWithoutLabels_isNotAbsent() {
    cached.add(recordOf(Demo.UID));
    Pod pod = Demo.pod(Demo.settings(""));
    pod.getMetadata().setLabels(Map.of());
    server
        .expect()
        .get()
        .withPath("/api/v1/namespaces/default/pods/demo-1")
        .andReturn(200, pod)
        .always();

    ObservedState seen = observe();

    assertThat(seen.members().getFirst().pod()).isInstanceOf(PodState.Present.class);
    assertThat(seen.supports().mislabelled())
        .contains(new ObservedState.ObjectName(ObservedState.ObjectName.Kind.POD, "demo-1"));
  }

  @Test
  void claimWithoutLabelsOrStoreMember_isNotLost() {
    cached.add(Demo.state(ClusterRecord.NONE.formed("a1")));
    has(
        "/api/v1/namespaces/default/persistentvolumeclaims?labelSelector=%21kvorum.io%2Fcluster",
        "items: [{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: demo-1}}]");

    assertThat(Stall.of(Demo.settings("").desired(), observe()).map(Stall::reason))
        .contains(Reason.VOLUMES_EXIST);
  }

  @ParameterizedTest
  @CsvSource({
    "Warning, ProvisioningFailed, CannotStart, its own words",
    "Normal, FailedBinding, CannotStart, its own words",
    "Normal, WaitForFirstConsumer, Unschedulable, 0/3 nodes"
  })
  void pendingClaim_isTheCause_unlessItWaitsForItsPod(
      String type, String event, String reason, String words) {
    ClusterSettings settings = Demo.settings("");
    cached.add(
        ClusterObjects.record(
            settings, new Step.CreateStoreMember("demo-1", 1, Step.Origin.FIRST, "http://a", "")));
    Pod pod = Demo.pod(settings);
    pod.setStatus(
        new PodStatusBuilder()
            .addNewCondition()
            .withType("PodScheduled")
            .withStatus("False")
            .withReason("Unschedulable")
            .withMessage("0/3 nodes are available")
            .endCondition()
            .build());
    cached.add(pod);
    server
        .expect()
        .post()
        .withPath("/api/v1/namespaces/default/pods?dryRun=All&fieldValidation=Strict")
        .andReturn(201, pod)
        .always();
    server.expect().get().withPath(CLAIM).andReturn(200, volumeOf(Demo.UID)).always();
    has(
        "/api/v1/namespaces/default/events?fieldSelector=involvedObject.uid%3Dclaim",
        "items: [{apiVersion: v1, kind: Event, type: %s, reason: %s, message: its own words}]"
            .formatted(type, event));

    Finding stall = finding(new Step.Wait(""), ConditionType.WAITING);

    assertThat(stall.reason().text()).isEqualTo(reason);
    assertThat(stall.message()).contains(words);
  }

  @Test
  void memoryLimit_isThatOfThePod_notOfTheSpec() {
    ClusterSettings settings = Demo.settings("");
    cached.add(Demo.member(settings));
    cached.add(Demo.pod(Demo.settings("resources: {limits: {memory: 300Mi}}")));

    assertThat(view().details().values())
        .map(MemberDetails::memoryLimitBytes)
        .containsExactly(300L << 20);
  }

  @Test
  void stepInTheStatus_namesItsMember() {
    assertThat(
            finding(new Step.Promote("demo-2", "id", "it is ready"), ConditionType.AVAILABLE)
                .message())
        .isEqualTo("demo-2: it is ready");
  }

  private Finding finding(Step step, ConditionType type) {
    ClusterView view = view();
    StoreClusterStatus status =
        io.kvorum.operator.cluster.status.StatusBuilder.of(
            Demo.cluster(""),
            Demo.settings(""),
            view.observed(),
            view.details(),
            StepResult.of(new Decision(step, List.of())));
    return ConditionList.finding(status.conditions(), type).orElseThrow();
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
    assertThat(observe().members().getFirst().volume()).isInstanceOf(ReadResult.Unknown.class);
  }

  @Test
  void secretThatMayNotBeRead_makesItsMemberSilent_andStopsNoObservation() {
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
    assertThat(observe().members().getFirst().health())
        .isEqualTo(new MemberHealth.Silent("forbidden"));
  }

  @Test
  void claimThatTheCacheLacks_isAskedFor() {
    cached.add(recordOf(Demo.UID));
    server.expect().get().withPath(CLAIM).andReturn(200, volumeOf(Demo.UID)).always();
    assertThat(observe().members().getFirst().volume())
        .isEqualTo(
            new ReadResult.Known<>(
                new VolumeState.Present("claim", false, false, 1, 0, false, true)));
  }

  @ParameterizedTest
  @CsvSource({"member,false", "earlier,true"})
  void claim_isFound_unlessItWasCreatedForThisStoreMember(String createdFor, boolean found) {
    var record = recordOf(Demo.UID);
    record.getMetadata().setUid("member");
    PersistentVolumeClaim claim = volumeOf(Demo.UID);
    claim.getMetadata().getAnnotations().put("kvorum.io/created-for", createdFor);
    cached.addAll(List.of(record, claim));
    assertThat(observe().members().getFirst().volume())
        .isEqualTo(
            new ReadResult.Known<>(
                new VolumeState.Present("claim", false, false, 1, 0, false, found)));
  }

  @Test
  void claimWithoutTheClustersLabel_isSomebodyElses() {
    cached.add(recordOf(Demo.UID));
    PersistentVolumeClaim other = volumeOf(Demo.UID);
    other.getMetadata().setLabels(Map.of());
    server.expect().get().withPath(CLAIM).andReturn(200, other).always();
    assertThat(observe().members().getFirst().volume())
        .isEqualTo(new ReadResult.Known<>(new VolumeState.Foreign()));
  }

  @Test
  void earlierClusterOfTheName_isNotThisOne() {
    StoreMember record = recordOf("before");
    cached.add(record);
    cached.add(volumeOf("before"));
    ObservedState ending = observe();
    assertThat(ending.members()).isEmpty();
    assertThat(ending.leftovers().earlier())
        .isEqualTo(
            new ObservedState.Earlier(
                List.of("StoreMember demo-1"), false, List.of(List.of("demo-1"))));

    record.getMetadata().setOwnerReferences(List.of());
    assertThat(observe().leftovers().earlier())
        .isEqualTo(new ObservedState.Earlier(List.of(), true, List.of(List.of("demo-1"))));
  }

  @Test
  void volumesOfTwoEarlierClusters_areToldApart() {
    cached.add(volumeOf("first"));
    PersistentVolumeClaim later = volumeOf("second");
    later.getMetadata().setName("demo-2");
    cached.add(later);
    assertThat(observe().leftovers().earlier().volumes())
        .containsExactly(List.of("demo-1"), List.of("demo-2"));
  }

  @Test
  void volumesOfAnEarlierCluster_areNotAdoptedBesideOtherData() {
    PersistentVolumeClaim own = volumeOf(Demo.UID);
    own.getMetadata().setName("demo-2");
    cached.addAll(List.of(volumeOf("first"), own));
    assertThat(observe().existingVolumes()).containsExactly("demo-2");

    own.getMetadata().getAnnotations().put("kvorum.io/adopted-from", "first");
    assertThat(observe().existingVolumes()).containsExactly("demo-2", "demo-1");
  }

  @ParameterizedTest
  @CsvSource({"dataSource,1", "dataSourceRef,1", "selector,1", "resources,0"})
  void pendingClaim_hasData_ifItNamesASource(String field, int volumes) {
    PersistentVolumeClaim claim =
        Serialization.unmarshal(
            "spec: {%s: {}}\nstatus: {phase: Pending}".formatted(field),
            PersistentVolumeClaim.class);
    claim.setMetadata(volumeOf("before").getMetadata());
    cached.add(claim);
    assertThat(observe().existingVolumes()).hasSize(volumes);
  }

  @Test
  void whatARestoredStoreMemberHadLearned_isIgnored() {
    var learned =
        new StoreMemberRecord(MemberPhase.VOTER, "http://a", "id", "claim", "", null, "")
            .withOtherData(true)
            .withRemovalCause(RemovalCause.REPLACED);
    StoreMember record = recordOf(Demo.UID);
    record.getMetadata().setUid("first");
    record.setSpec(MemberMapper.spec(record, learned));
    cached.add(record);
    assertThat(observe().members().getFirst().record()).isEqualTo(learned);

    record.getMetadata().setUid("restored");
    assertThat(observe().members().getFirst().record())
        .isEqualTo(StoreMemberRecord.joining("http://a"));
  }

  @Test
  void finishedImport_isSearchedForAgentsOnce() {
    has("/api/v1/namespaces/default/pods?labelSelector=kvorum.io%2Fagent-of%3Ddemo", "items: []");
    var observer = new StandbyObserver(client, new Caches(), Clock.systemUTC());
    var cluster =
        new StandbyObserver.Cluster(
            ClusterRecord.NONE.withOrigin(DataOrigin.NONE.at(DataOrigin.ImportStage.OPEN)),
            List.of(),
            Map.of(),
            "",
            List.of(),
            List.of());
    for (int pass = 0; pass < 3; pass++) {
      assertThat(observer.observe(Demo.settings(""), cluster, Optional::empty).agents()).isEmpty();
    }

    assertThat(server.getRequestCount()).isOne();
  }

  @Test
  void certificates_areCheckedBehindTheFenceToo() {
    has("/api/v1/namespaces/default/pods?labelSelector=kvorum.io%2Fagent-of%3Ddemo", "items: []");
    has("/api/v1/namespaces/default/pods?labelSelector=app%3Detcd", "items: []");
    has(
        "/api/v1/namespaces/default/services",
        "items: [{apiVersion: v1, kind: Service, metadata: {name: etcd}, spec: {selector: {app: etcd}, ports: [{port: 2379}]}}]");
    ClusterSettings settings =
        Demo.settings(
            "tls: {client: {source: Operator}}, bootstrap: {importFrom: {endpoints: ['https://old:2379']}}");
    StoreOperation operation =
        Serialization.unmarshal(
            "metadata: {name: move}\nspec: {cutOver: {fence: Alarm, serviceRef: {name: etcd}}}",
            StoreOperation.class);
    var request =
        new OperationRequest(
            "move", "uid", OperationType.CUT_OVER, "", OperationRequest.Progress.NONE, null, "", 0);
    var cluster =
        new StandbyObserver.Cluster(
            ClusterRecord.NONE.formed("a1"),
            List.of(),
            Map.of(),
            "",
            List.of(operation),
            List.of(request));
    StandbyState.Builder state = StandbyState.newBuilder();
    state.getRecordBuilder().setPhase(StandbyRecord.Phase.COPIED).getRequestBuilder().setId("uid");
    var observer = new StandbyObserver(client, new Caches(), Clock.systemUTC());
    // The first pass learns that the cut-over has begun.
    var _ = observer.observe(settings, cluster, () -> Optional.of(state.build()));

    assertThat(observer.observe(settings, cluster, () -> Optional.of(state.build())).cutOvers())
        .singleElement()
        .asString()
        .contains("certificate cannot be verified");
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
