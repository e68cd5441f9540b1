package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.act.StepExecutor;
import io.kvorum.operator.act.StepOutcome;
import io.kvorum.operator.observe.AppliedObjects;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.observe.OriginMapper;
import io.kvorum.operator.observe.StatusMapper;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.RescueState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.tls.TlsState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/// What the steps of restores, recoveries and holds write to Kubernetes.
@EnableKubernetesMockClient(https = false)
final class RescueStepsTest {

  private static final String CORE = "/api/v1/namespaces/default/";
  private static final String OURS = "/apis/kvorum.io/v1alpha1/namespaces/default/";
  private static final String JOBS = "/apis/batch/v1/namespaces/default/jobs";
  private static final String BUCKET = "destination: {s3: {bucket: old, prefix: prod}}";
  private static final String RECOVERY =
      """
      {operationUID: u, survivor: demo-1, formerClusterID: a1, member: demo-4, peerURL: p, stage: Undoing,
       missingVoters: 1, lostNodes: [n2],
       data: {source: s, revision: 7, time: t, clusterID: b2, seconds: 1.5}, highestRevision: 9, reason: R, message: m}\
      """;

  private static final Step RESTORE = new Step.CreateJob("demo-1", "https://p", "", "", "");
  private static final Step RECOVER = new Step.CreateJob("demo-4", "https://p", "demo-1", "op", "");

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  private static StoreCluster cluster(String restore, String status) {
    return Serialization.unmarshal(
        """
        metadata: {name: demo, namespace: default, uid: 7b1e0a52-1}
        spec: {version: "1", bootstrap: {restore: {%s}}}
        status: {%s}
        """
            .formatted(restore, status.replace('\n', ' ')),
        StoreCluster.class);
  }

  private void has(String path, String yaml) {
    server
        .expect()
        .get()
        .withPath(path)
        .andReturn(200, Serialization.unmarshal(yaml, Map.class))
        .always();
  }

  private StepOutcome perform(String restore, Step step) {
    return perform(cluster(restore, ""), step);
  }

  /// The step was decided when the cluster had no status.
  private StepOutcome perform(StoreCluster cluster, Step step) {
    server.expect().get().withPath(OURS + "storeclusters/demo").andReturn(200, cluster).once();
    for (String path : List.of(JOBS, CORE + "pods", CORE + "persistentvolumeclaims")) {
      server.expect().post().withPath(path).andReturn(201, "{\"metadata\":{}}").once();
    }
    var observed =
        new ObservedState(
            Instant.EPOCH,
            StatusMapper.clusterRecord(null),
            new ObservedState.Supports(
                true, true, OptionalInt.of(2), ObservedState.BootstrapState.NEW, false, true),
            List.of(),
            new ReadResult.Unknown<>(""),
            0,
            "",
            ObservedState.Leftovers.NONE,
            ObservedState.Refused.NOTHING,
            List.of(),
            RescueState.NONE);
    try (var stores = new AdminClient()) {
      return new StepExecutor(client, stores, _ -> {}, new AppliedObjects())
          .perform(
              ClusterSettings.of(cluster),
              new ClusterView(observed, Map.of(), Map.of(), Map.of(), TlsState.NONE),
              step);
    }
  }

  private String lastBody() throws InterruptedException {
    return server.getLastRequest().getUtf8Body();
  }

  private PodSpec podOfJob() throws InterruptedException {
    return Serialization.unmarshal(lastBody(), Job.class).getSpec().getTemplate().getSpec();
  }

  private static List<String> arguments(PodSpec pod) {
    return pod.getContainers().getFirst().getArgs();
  }

  @Test
  void restore_fillsTheDataDirectoryOfTheFirstMember() throws InterruptedException {
    perform(BUCKET + ", clusterID: a1, at: {revision: 7}, bumpRevision: 100", RESTORE);
    assertThat(String.join(" ", arguments(podOfJob())))
        .isEqualTo(
            "restore s3://old/prod --revision=7 --bump-revision=100 --mark-compacted=true"
                + " --cluster-id=a1 --data-dir=/var/lib/kvorum/data --work-dir=/var/lib/kvorum-work"
                + " --name=demo-1 --initial-cluster=demo-1=https://p"
                + " --initial-advertise-peer-urls=https://p --initial-cluster-token=demo-7b1e0a52"
                + " --if-missing=true --result-file=/dev/termination-log");
  }

  @Test
  void restoreOfAFile_namesIt() throws InterruptedException {
    perform(BUCKET + ", file: etcd/x.db", RESTORE);
    assertThat(arguments(podOfJob()))
        .contains("s3://old/prod/etcd/x.db")
        .noneMatch(each -> each.contains("bump"));
  }

  @Test
  void restoreOfABackup_waitsUntilThatHasSucceeded() throws InterruptedException {
    String backup = "spec: {" + BUCKET + "}\nstatus: {phase: %s, clusterID: a1, name: n7}";
    has(OURS + "storebackups/running", backup.formatted("Running"));
    has(OURS + "storebackups/done", backup.formatted("Succeeded"));

    assertThat(perform("backupRef: {name: typo}", RESTORE))
        .asString()
        .contains("Refused", "typo does not exist");
    assertThat(perform("backupRef: {name: running}", RESTORE))
        .asString()
        .contains("Refused", "has not succeeded");
    perform("backupRef: {name: done}", RESTORE);
    assertThat(arguments(podOfJob())).contains("s3://old/prod", "--cluster-id=a1", "--backup=n7");
  }

  @Test
  void recovery_readsTheSurvivor_andSavesItWhereTheScheduleDoes() throws InterruptedException {
    has(OURS + "storeoperations/op", "spec: {recoverQuorum: {confirmClusterID: a1}}");
    has(
        OURS + "storebackupschedules",
        """
        items:
          - {apiVersion: kvorum.io/v1alpha1, kind: StoreBackupSchedule, metadata: {name: a}, spec: {clusterRef: {name: other}}}
          - {apiVersion: kvorum.io/v1alpha1, kind: StoreBackupSchedule, metadata: {name: b}, spec: {clusterRef: {name: demo}, %s, job: {serviceAccountName: s3}}}
        """
            .formatted(BUCKET));
    perform("", RECOVER);

    PodSpec pod = podOfJob();
    assertThat(arguments(pod))
        .startsWith(
            "restore", "/mnt/survivor/data", "--from-data-dir=true", "--expect-cluster-id=a1")
        .contains("--save-to=s3://old/prod", "--bump-revision=1000000000", "--mark-compacted=true");
    assertThat(pod.getServiceAccountName()).isEqualTo("s3");
    assertThat(pod.getVolumes())
        .filteredOn(volume -> volume.getPersistentVolumeClaim() != null)
        .extracting(volume ->
            volume.getPersistentVolumeClaim().getClaimName()
                + " "
                + volume.getPersistentVolumeClaim().getReadOnly())
        .containsExactly("demo-1 true", "demo-4 null");
  }

  @Test
  void recovery_mayDoWithoutSavingAndRaising() throws InterruptedException {
    has(OURS + "storeoperations/op", "spec: {recoverQuorum: {skipSave: true, bumpRevision: 0}}");
    perform("", RECOVER);
    assertThat(arguments(podOfJob())).noneMatch(each -> each.matches("--(save|bump|mark).*"));
  }

  private static Step.CreatePod pod(PodState.Role role) {
    return new Step.CreatePod("demo-4", Step.StartsAs.EXISTING, List.of(), Scheme.HTTP, role, "");
  }

  @Test
  void fencedObjects_areOwned_butLackTheClustersLabel() throws InterruptedException {
    var volume = new Step.CreateFencedVolume(new Step.CreateVolume("demo-4", 1, Scheme.HTTP, ""));
    for (Step step : List.of(volume, new Step.CreateFencedPod(pod(PodState.Role.VOTER)))) {
      perform("", step);
      HasMetadata created = Serialization.unmarshal(lastBody(), GenericKubernetesResource.class);
      assertThat(created.getMetadata().getLabels())
          .containsKey(Labels.CLUSTER_UID)
          .doesNotContainKey(Labels.CLUSTER);
      assertThat(created.getMetadata().getOwnerReferences()).hasSize(1);
    }
  }

  @Test
  void retiredVolume_losesBothLabelsOfTheCluster() throws InterruptedException {
    String path = CORE + "persistentvolumeclaims/demo-1";
    has(path, "metadata: {name: demo-1, uid: v, labels: {kvorum.io/cluster-uid: 7b1e0a52-1}}");
    server.expect().patch().withPath(path).andReturn(200, "{}").once();
    perform("", new Step.RetireVolume("demo-1", "a1", ""));
    assertThat(lastBody().replace('"', '\''))
        .isEqualTo(
            "{'metadata':{'uid':'v','labels':{'kvorum.io/cluster':null,'kvorum.io/cluster-uid':null,"
                + "'kvorum.io/former-cluster-id':'a1','kvorum.io/retired-from':'demo'}}}");
  }

  @Test
  void stepsDecidedBeforeARecovery_startNothing() {
    for (Step step : List.of(pod(PodState.Role.VOTER), RESTORE)) {
      assertThat(perform(cluster(BUCKET, "recovery: " + RECOVERY), step))
          .isInstanceOf(StepOutcome.NotMade.class);
    }
  }

  @Test
  void heldPod_hasNoProbeThatKills_andGetsNoClients() throws InterruptedException {
    perform("", pod(PodState.Role.HELD));
    Pod pod = Serialization.unmarshal(lastBody(), Pod.class);
    Container store = pod.getSpec().getContainers().getFirst();
    assertThat(store.getArgs()).containsExactly("hold");
    assertThat(store.getStartupProbe()).isNull();
    assertThat(store.getLivenessProbe()).isNull();
    assertThat(pod.getMetadata().getLabels()).containsEntry(Labels.ROLE, "held");
  }

  @Test
  void records_surviveTheStatus() {
    String restore =
        "{member: demo-1, settings: h, failure: {jobUID: j, reason: R, message: m, count: 2, time: '2026-01-01T00:00:00Z'}}";
    var status = cluster("", "restore: %s, recovery: %s".formatted(restore, RECOVERY)).getStatus();
    DataOrigin origin = StatusMapper.clusterRecord(status).origin();
    assertThat(OriginMapper.text(origin.restore())).isEqualTo(status.restore());
    assertThat(OriginMapper.text(origin.recovery())).isEqualTo(status.recovery());
  }
}
