package io.kvorum.operator.recovery;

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
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.cluster.StepExecutorTest;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What the steps of restores, recoveries and suspensions write to Kubernetes.
@EnableKubernetesMockClient(https = false, kubernetesClientBuilderCustomizer = SharedJson.class)
final class RecoveryStepsTest {

  private static final String CORE = "/api/v1/namespaces/default/";
  private static final String OURS = "/apis/kvorum.io/v1beta1/namespaces/default/";
  private static final String JOBS = "/apis/batch/v1/namespaces/default/jobs";
  private static final String BUCKET = "destination: {s3: {bucket: old, prefix: prod}}";

  private static final Step RESTORE =
      new Step.CreateJob("demo-1", "https://p", "", "", false, List.of(), "");
  private static final Step RECOVER =
      new Step.CreateJob("demo-4", "https://p", "demo-1", "op", true, List.of(), "");

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  private void has(String path, String yaml) {
    server
        .expect()
        .get()
        .withPath(path)
        .andReturn(200, Serialization.unmarshal(yaml, Map.class))
        .always();
  }

  /// The step was decided when the cluster had no StoreState.
  private StepOutcome perform(String restore, Step step) {
    for (String path : List.of(JOBS, CORE + "pods", CORE + "persistentvolumeclaims")) {
      server.expect().post().withPath(path).andReturn(201, "{\"metadata\":{}}").once();
    }
    return StepExecutorTest.perform(
        client, Demo.settings("bootstrap: {restore: {%s}}".formatted(restore)), step);
  }

  private void grantClaim(String mode) {
    has(
        "/apis/storage.k8s.io/v1/storageclasses/default",
        "provisioner: csi\nreclaimPolicy: Delete\nvolumeBindingMode: " + mode);
    server
        .expect()
        .post()
        .withPath(CORE + "persistentvolumeclaims?dryRun=All")
        .andReturn(201, "{\"spec\": {\"storageClassName\": \"default\"}}")
        .once();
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
                + " --initial-advertise-peer-urls=https://p --initial-cluster=demo-1=https://p"
                + " --initial-cluster-token=demo-7b1e0a52 --name=demo-1"
                + " --if-missing=true --result-file=/dev/termination-log");
  }

  @ParameterizedTest
  @CsvSource({"'', 1000000000", "', file: etcd.db', 1000000000", "', bumpRevision: 0', 0"})
  void restore_bumpsTheRevision_unlessTheSpecSaysZero(String more, long bump)
      throws InterruptedException {
    perform(BUCKET + more, RESTORE);
    assertThat(arguments(podOfJob())).contains("--bump-revision=" + bump);
  }

  @Test
  void restore_takesTheOldAccounts_ifTheSpecSaysSo() throws InterruptedException {
    perform(BUCKET + ", accounts: Old", RESTORE);
    assertThat(arguments(podOfJob())).contains("--old-accounts=true");
  }

  /// The new member's volume may have no room for a backup beside the restored data.
  @ParameterizedTest
  @CsvSource({"WaitForFirstConsumer, 1", "Immediate, 0"})
  void restoreOfALargeStore_getsAClaim_ifThatFollowsTheMembersVolume(String mode, int claims)
      throws InterruptedException {
    grantClaim(mode);
    server.expect().post().withPath(JOBS).andReturn(201, "{\"metadata\":{}}").once();
    String large = ", config: {quotaBackendBytes: 9Gi}, bootstrap: {restore: {" + BUCKET + "}}";
    StepExecutorTest.perform(client, Demo.settings("storage: {size: 18Gi}" + large), RESTORE);

    PodSpec pod = podOfJob();
    assertThat(arguments(pod)).contains("--work-dir=/var/lib/kvorum-work");
    assertThat(pod.getVolumes()).filteredOn(each -> each.getEphemeral() != null).hasSize(claims);
  }

  @Test
  void restoreThatWaitedForItsDefaultClaim_startsAgainWithAnEmptyDir() throws InterruptedException {
    ClusterSettings settings =
        Demo.settings(
            "storage: {size: 18Gi}, config: {quotaBackendBytes: 9Gi}, bootstrap: {restore: {%s}}"
                .formatted(BUCKET));
    has(
        JOBS + "/demo-1-restore",
        "metadata: {name: demo-1-restore, uid: j, labels: {%s: 'true', %s: %s}}"
            .formatted(Labels.DEFAULT_CLAIM, Labels.OWNER_UID, settings.uid()));
    has(
        CORE + "pods?labelSelector=job-name%3Ddemo-1-restore&limit=10",
        """
        items:
        - metadata: {creationTimestamp: '2020-01-01T00:00:00Z', ownerReferences: [{uid: j}]}
          status: {conditions: [{type: PodScheduled, status: 'False'}]}
        """);
    grantClaim("WaitForFirstConsumer");
    server.expect().post().withPath(JOBS).andReturn(201, "{\"metadata\":{}}").once();
    var steps = new RecoverySteps(client, settings, new HashMap<>());

    steps.delete(new Step.DeleteJob("demo-1", ""));
    steps.create((Step.CreateJob) RESTORE);

    assertThat(podOfJob().getVolumes()).noneMatch(each -> each.getEphemeral() != null);
  }

  @Test
  void smallJobWithoutRoomBesideAMember_startsAgainAsLargeAsOne() throws InterruptedException {
    ClusterSettings settings =
        Demo.settings(
            "resources: {requests: {memory: 4Gi}}, job: {resources: {requests: {memory: 512Mi}}}, bootstrap: {restore: {%s}}"
                .formatted(BUCKET));
    var step = new Step.CreateJob("demo-1", "https://p", "", "", false, List.of("old-node"), "");
    server.expect().post().withPath(JOBS).andReturn(201, "{\"metadata\":{}}").times(2);
    var steps = new RecoverySteps(client, settings, new HashMap<>());
    steps.create(step);
    Job first = Serialization.unmarshal(lastBody(), Job.class);
    assertThat(Serialization.asJson(first)).contains("old-node", "512Mi").doesNotContain("4Gi");
    first.getMetadata().setUid("j");
    server.expect().get().withPath(JOBS + "/demo-1-restore").andReturn(200, first).always();
    has(
        CORE + "pods?labelSelector=job-name%3Ddemo-1-restore&limit=10",
        """
        items:
        - metadata: {creationTimestamp: '2020-01-01T00:00:00Z', ownerReferences: [{uid: j}]}
          status: {conditions: [{type: PodScheduled, status: 'False'}]}
        """);

    steps.delete(new Step.DeleteJob("demo-1", ""));
    steps.create(step);

    assertThat(lastBody()).contains("4Gi").doesNotContain("old-node", Labels.BESIDE_MEMBER);
  }

  @Test
  void restoreOfAFile_namesIt() throws InterruptedException {
    perform(BUCKET + ", file: etcd/x.db", RESTORE);
    assertThat(arguments(podOfJob()))
        .contains("s3://old/prod/etcd/x.db")
        .contains("--bump-revision=1000000000");
  }

  @Test
  void restoreOfABackup_waitsUntilThatHasSucceeded() throws InterruptedException {
    String backup = "spec: {" + BUCKET + "}\nstatus: {phase: %s, timeline: a1-2, backupName: n7}";
    has(OURS + "storebackups/running", backup.formatted("Running"));
    has(OURS + "storebackups/done", backup.formatted("Succeeded"));

    assertThat(perform("backupRef: {name: typo}", RESTORE))
        .asString()
        .contains("Rejected", "typo does not exist");
    assertThat(perform("backupRef: {name: running}", RESTORE))
        .asString()
        .contains("Rejected", "has not succeeded");
    perform("backupRef: {name: done}", RESTORE);
    assertThat(arguments(podOfJob())).contains("s3://old/prod", "--cluster-id=a1-2", "--backup=n7");
  }

  @Test
  void recovery_readsTheSurvivor_andSavesItWhereTheScheduleDoes() throws InterruptedException {
    has(OURS + "storeoperations/op", "spec: {recoverQuorum: {confirmClusterID: a1}}");
    has(
        OURS + "storebackupschedules?limit=10",
        """
        items:
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackupSchedule, metadata: {name: a}, spec: {clusterRef: {name: other}}}
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackupSchedule, metadata: {name: b}, spec: {clusterRef: {name: demo}, %s, job: {podTemplate: {spec: {serviceAccountName: s3}}}}}
        """
            .formatted(BUCKET));
    perform("", RECOVER);

    PodSpec pod = podOfJob();
    assertThat(arguments(pod))
        .startsWith(
            "restore", "/mnt/survivor/data", "--from-data-dir=true", "--expect-cluster-id=a1")
        .contains(
            "--save-to=s3://old/prod",
            "--fence=true",
            "--bump-revision=1000000000",
            "--mark-compacted=true");
    assertThat(pod.getServiceAccountName()).isEqualTo("s3");
    assertThat(pod.getVolumes())
        .filteredOn(volume -> volume.getPersistentVolumeClaim() != null)
        .extracting(volume ->
            volume.getPersistentVolumeClaim().getClaimName()
                + " "
                + volume.getPersistentVolumeClaim().getReadOnly())
        .containsExactly("demo-1 true", "demo-4 null");
  }

  @ParameterizedTest
  @CsvSource({
    "new, Newest, demo-1, true",
    "old, Newest, demo-1, false",
    "new, Old, demo-1, false",
    "new, Newest, '', false"
  })
  void restoreInPlace_fromAnotherDestination_asksTheLeaderForItsUsers(
      String scheduled, String accounts, String leader, boolean asks) throws InterruptedException {
    has(
        OURS + "storeoperations/op",
        "spec: {restore: {confirmClusterID: a1, accounts: %s, %s}}".formatted(accounts, BUCKET));
    has(
        OURS + "storebackupschedules?limit=10",
        """
        items:
          - {apiVersion: kvorum.io/v1beta1, kind: StoreBackupSchedule, metadata: {name: a}, spec: {clusterRef: {name: demo}, destination: {s3: {bucket: %s, prefix: prod}}}}
        """
            .formatted(scheduled));

    restoreInPlace(leader);

    assertThat(arguments(podOfJob()))
        .filteredOn(each -> each.matches("--(running-accounts=true|expect-cluster-id=a1)"))
        .hasSize(asks ? 2 : 0);
  }

  /// The backups of the schedule `a` have failed since revision 50.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          accounts: Newest                   | s3://b
          at: {revision: 50}                 | s3://a
          at: {revision: 90}                 | s3://b
          at: {revision: 95}                 | s3://b
          at: {time: '2027-01-01T00:00:00Z'} | s3://a
          at: {time: '2027-01-02T00:00:00Z'} | s3://b
          clusterID: f0                      | s3://a
          """)
  void restoreInPlace_withTwoSchedules_readsOneThatHasThePoint(String asked, String source)
      throws InterruptedException {
    has(
        OURS + "storeoperations/op",
        "spec: {restore: {confirmClusterID: a1, %s}}".formatted(asked));
    String schedule =
        "{apiVersion: kvorum.io/v1beta1, kind: StoreBackupSchedule, metadata: {name: %s}, spec: {clusterRef: {name: demo}, destination: {s3: {bucket: %1$s}}}, status: {clusterID: a1, lastBackup: {revision: %d, time: '%s'}}}";
    has(
        OURS + "storebackupschedules?limit=10",
        "items: [%s, %s]"
            .formatted(
                schedule.formatted("a", 50, "2027-01-01T00:00:00Z"),
                schedule.formatted("b", 90, "2027-01-05T00:00:00Z")));

    restoreInPlace("demo-1");

    assertThat(arguments(podOfJob())).contains(source);
  }

  private void restoreInPlace(String leader) {
    var recovery =
        new RecoveryRecord(
            "u",
            leader,
            "a1",
            "demo-4",
            "p",
            new RecoveryRecord.Shortfall(1, List.of()),
            RecoveryRecord.Stage.COPYING,
            null,
            7,
            null,
            true);
    server
        .expect()
        .get()
        .withPath(OURS + "storestates/demo")
        .andReturn(200, Demo.state(ClusterRecord.NONE.recovering(recovery)))
        .always();
    server.expect().post().withPath(JOBS).andReturn(201, "{\"metadata\":{}}").once();

    new RecoverySteps(client, Demo.settings(""), new HashMap<>())
        .create(new Step.CreateJob("demo-4", "https://p", leader, "op", false, List.of(), ""));
  }

  @Test
  void recovery_mayDoWithoutSavingAndRaising() throws InterruptedException {
    has(OURS + "storeoperations/op", "spec: {recoverQuorum: {savePolicy: Never, bumpRevision: 0}}");
    perform("", RECOVER);
    assertThat(arguments(podOfJob()))
        .filteredOn(each -> each.matches("--(save|bump|mark).*"))
        .containsExactly("--bump-revision=0");
  }

  private static Step.CreatePod pod(PodState.Role role) {
    return new Step.CreatePod("demo-4", Step.StartsAs.EXISTING, List.of(), Scheme.HTTP, role, "");
  }

  @Test
  void fencedObjects_areOwned_butLackTheClustersLabel() throws InterruptedException {
    var volume =
        new Step.CreateFencedVolume(new Step.CreateVolume("demo-4", 1, Scheme.HTTP, false, ""));
    for (Step step : List.of(volume, new Step.CreateFencedPod(pod(PodState.Role.VOTER)))) {
      perform("", step);
      HasMetadata created = Serialization.unmarshal(lastBody(), GenericKubernetesResource.class);
      assertThat(created.getMetadata().getLabels())
          .containsKey(Labels.CLUSTER_UID)
          .doesNotContainKey(Labels.CLUSTER);
      assertThat(created.getMetadata().getOwnerReferences()).hasSize(1);
    }
  }

  /// Another claim may hold another store.
  @ParameterizedTest
  @ValueSource(strings = {"demo-1", "demo-2"})
  void retiredVolume_losesBothLabelsOfTheCluster_andOnlyTheSurvivorGetsItsId(String claim)
      throws InterruptedException {
    String path = CORE + "persistentvolumeclaims/" + claim;
    has(
        path,
        "metadata: {name: %s, uid: v, labels: {kvorum.io/cluster-uid: %s}}"
            .formatted(claim, Demo.UID));
    server.expect().patch().withPath(path).andReturn(200, "{}").once();
    var recovery =
        new RecoveryRecord(
            "u",
            "demo-2",
            "a1",
            "demo-4",
            "p",
            new RecoveryRecord.Shortfall(1, List.of()),
            RecoveryRecord.Stage.SWITCHING,
            new RestoredData("", 7, null, "b2", "1s", null, null),
            0,
            null,
            false);
    perform("", new Step.RetireVolume(claim, recovery, ""));
    assertThat(lastBody().replace('"', '\''))
        .isEqualTo(
            "{'metadata':{'uid':'v','labels':{'kvorum.io/cluster':null,'kvorum.io/cluster-uid':null,"
                + (claim.equals("demo-2") ? "'kvorum.io/former-cluster-id':'a1'," : "")
                + "'kvorum.io/retired-from':'demo',"
                + "'kvorum.io/successor':'demo-4','kvorum.io/successor-cluster-id':'b2','kvorum.io/survivor':'demo-2'}}}");
  }

  @Test
  void stepsDecidedBeforeARecovery_startNothing() {
    var recovery =
        new RecoveryRecord(
            "u",
            "demo-1",
            "a1",
            "demo-4",
            "p",
            new RecoveryRecord.Shortfall(1, List.of()),
            RecoveryRecord.Stage.STOPPING,
            null,
            0,
            null,
            false);
    server
        .expect()
        .get()
        .withPath(OURS + "storestates/demo")
        .andReturn(200, Demo.state(ClusterRecord.NONE.recovering(recovery)))
        .always();
    for (Step step : List.of(pod(PodState.Role.VOTER), RESTORE)) {
      assertThat(perform(BUCKET, step)).isInstanceOf(StepOutcome.NotApplied.class);
    }
  }

  @Test
  void suspendedPod_hasNoProbeThatKills_andGetsNoClients() throws InterruptedException {
    perform("", pod(PodState.Role.SUSPENDED));
    Pod pod = Serialization.unmarshal(lastBody(), Pod.class);
    Container store = pod.getSpec().getContainers().getFirst();
    assertThat(store.getArgs()).containsExactly("suspend");
    assertThat(store.getStartupProbe()).isNull();
    assertThat(store.getLivenessProbe()).isNull();
    assertThat(pod.getMetadata().getLabels()).containsEntry(Labels.ROLE, "suspended");
  }
}
