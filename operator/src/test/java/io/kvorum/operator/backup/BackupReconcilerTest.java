package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A StoreBackup and its Job.
final class BackupReconcilerTest {

  static final String BUCKET =
      "destination: {s3: {bucket: safe, credentialsSecretRef: {name: keys}}}";

  static final String LARGE =
      "storage: {size: 20Gi, storageClassName: fast}, config: {quotaBackendBytes: 9Gi}";

  private final BackupWorld world = new BackupWorld();

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void jobOnAVolume_asksForTheAccessOfItsGroup() {
    world.cluster("");
    world.backup("once", "destination: {volume: {claimName: backups}}");
    world.reconcile();

    assertThat(world.job().getSpec().getTemplate().getSpec().getContainers().getFirst().getEnv())
        .anyMatch(variable -> variable.getName().equals("KVORUM_BACKUP_GROUP_ACCESS"));
  }

  @Test
  void job_hasWhatClusterAndDestinationAskFor() {
    world.cluster(
        Demo.CLIENT_TLS
            + ", image: {pullSecrets: [{name: registry}]}, podTemplate: {spec: {nodeSelector: {pool: stores}}}");
    StoreBackup backup =
        world.backup(
            "once",
            """
            type: Verified,
              job: {workVolume: {size: 5Gi}, podTemplate: {metadata: {labels: {team: a}}, spec: {serviceAccountName: saver}}},
              destination: {s3: {bucket: safe, prefix: $(AWS_SECRET_ACCESS_KEY)/, endpoint: 'https://s3', addressingStyle: Path,
                credentialsSecretRef: {name: keys}, caSecretRef: {name: ca}}}
            """
                .strip());
    world.reconcile();

    Golden.file(
        Path.of("src/test/resources/backup/job.yaml"),
        Serialization.asYaml(world.job().getSpec())
            .replace(backup.getMetadata().getUid(), "UID")
            .replace(
                world
                    .client
                    .resources(StoreCluster.class)
                    .withName("demo")
                    .get()
                    .getMetadata()
                    .getUid(),
                "CLUSTER-UID"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          8Gi    | csi                          | Delete | Immediate            | s3: {bucket: b}        | emptyDir
          8200Mi | csi                          | Delete | Immediate            | s3: {bucket: b}        | 27Gi of fast
          9Gi    | kubernetes.io/no-provisioner | Delete | WaitForFirstConsumer | s3: {bucket: b}        | emptyDir
          9Gi    | csi                          | Retain | WaitForFirstConsumer | s3: {bucket: b}        | emptyDir
          9Gi    | csi                          | Delete | WaitForFirstConsumer | volume: {claimName: c} | 27Gi of fast
          9Gi    | csi                          | Delete | Immediate            | volume: {claimName: c} | emptyDir
          """)
  void largeQuota_getsAClaim_ifItsClassSuits(
      String quota, String provisioner, String policy, String mode, String to, String expected) {
    world.cluster(LARGE.replace("9Gi", quota));
    world.storageClass(provisioner, policy, mode);
    world.backup("once", "destination: {" + to + "}");
    world.reconcile();

    assertThat(world.workVolume()).isEqualTo(expected);
  }

  /// A schedule keeps several failed runs, and a new member may need the room of their claims.
  @ParameterizedTest
  @CsvSource({"'', 0", "'job: {workVolume: {size: 5Gi}},', 1"})
  void failedJob_goesAtOnce_ifTheOperatorChoseItsClaim(String backup, int jobs) {
    assertThat(workVolume(LARGE, backup)).isNotEqualTo("emptyDir");
    world.end(1, "{\"error\": {\"reason\": \"AccessDenied\", \"message\": \"no\"}}");

    assertThat(world.ready(world.list(StoreBackup.class).getFirst())).startsWith("AccessDenied");
    assertThat(world.list(Job.class)).hasSize(jobs);
  }

  /// No dry run shows that the class has no space left.
  @ParameterizedTest
  @CsvSource({"'', emptyDir", "'job: {workVolume: {size: 5Gi, storageClassName: a}},', 5Gi of a"})
  void unscheduledJob_startsAgainWithoutTheOperatorsClaim(String backup, String expected) {
    String claim = workVolume(LARGE, backup);
    world.showUnscheduledPod("3 node(s) did not have enough free storage");
    world.later = Duration.ofMinutes(4);
    world.reconcile();
    assertThat(world.workVolume()).isEqualTo(claim);

    world.later = Duration.ofMinutes(6);
    world.reconcile();
    assertThat(world.workVolume()).isEqualTo(expected);
  }

  @Test
  void unscheduledJob_namesTheOperatorsClaim() {
    assertThat(workVolume(LARGE, "")).isEqualTo("27Gi of fast");
    world.showUnscheduledPod("no storage");
    world.later = Duration.ofMinutes(4);
    world.reconcile();
    assertThat(world.ready(world.list(StoreBackup.class).getFirst()))
        .endsWith("no storage; if its work volume is the cause, set another in job.workVolume");
  }

  @Test
  void scheduledPodThatWaits_keepsTheOperatorsClaim() {
    assertThat(workVolume(LARGE, "")).isEqualTo("27Gi of fast");
    world.showPod(new ContainerStateBuilder().withNewWaiting("no image", "ErrImagePull").build());
    world.later = Duration.ofMinutes(6);
    world.reconcile();
    assertThat(world.workVolume()).isEqualTo("27Gi of fast");
  }

  /// A ResourceQuota rejects the claim, or the operator may not read the class.
  @ParameterizedTest
  @ValueSource(
      strings = {"POST .*/persistentvolumeclaims.*dryRun=All.*", "GET .*/storageclasses/.*"})
  void largeQuota_keepsTheEmptyDir_ifTheClaimIsInDoubt(String forbidden) {
    world.forbidden = forbidden;
    assertThat(workVolume(LARGE, "")).isEqualTo("emptyDir");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          type: Delta,                                                        | 27Gi of fast
          job: {workVolume: {size: 5Gi, storageClassName: own}},              | 5Gi of own
          job: {podTemplate: {spec: {volumes: [{name: work, emptyDir: {}}]}}}, | emptyDir
          """)
  void largeQuota_leavesTheChoiceToTheUser(String backup, String expected) {
    assertThat(workVolume(LARGE, backup)).isEqualTo(expected);
  }

  @Test
  void largeQuota_keepsTheEmptyDir_ifATemplatesClaimMayBeInAnotherZone() {
    String mounted =
        "job: {podTemplate: {spec: {volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]}}},";
    assertThat(workVolume(LARGE, mounted)).isEqualTo("emptyDir");
  }

  @Test
  void workVolumeOfTheMembersTemplate_isNoDefaultClaim() {
    String own = ", podTemplate: {spec: {volumes: [{name: work, emptyDir: {}}]}}";
    assertThat(workVolume(LARGE + own, "")).isEqualTo("emptyDir");
    world.end(1, "{\"error\": {\"reason\": \"AccessDenied\", \"message\": \"no\"}}");
    assertThat(world.list(Job.class)).hasSize(1);
  }

  @Test
  void largeQuota_keepsTheEmptyDir_ifVolumesNeedPreparing() {
    String prepared =
        ", podTemplate: {spec: {initContainers: [{name: chown, volumeMounts: [{name: data, mountPath: /d}]}]}}";
    assertThat(workVolume(LARGE + prepared, "")).isEqualTo("emptyDir");
  }

  @Test
  void scheduledDelta_getsAClaim_onlyAfterAFullDisk() {
    world.cluster(LARGE);
    world.storageClass("csi", "Delete", "Immediate");
    world.schedule("nightly", BUCKET + ", verification: {mode: Disabled}");
    world.reconcile();
    assertThat(world.workVolume()).isEqualTo("27Gi of fast");
    world.end(0, BackupWorld.RESULT);

    world.revisions.note("demo-2.demo-peer.test.svc", "c1", 12);
    world.later = Duration.ofMinutes(30);
    world.reconcile();
    assertThat(world.arguments()).contains("--delta=true");
    assertThat(world.workVolume()).isEqualTo("emptyDir");

    world.end(1, "{\"error\": {\"reason\": \"DiskFull\", \"message\": \"full\"}}");
    world.client.resource(world.job()).delete();
    world.later = Duration.ofMinutes(60);
    world.reconcile();
    assertThat(world.arguments()).contains("--delta=true");
    assertThat(world.workVolume()).isEqualTo("27Gi of fast");
  }

  private String workVolume(String cluster, String backup) {
    world.cluster(cluster);
    world.storageClass("csi", "Delete", "Immediate");
    world.backup("once", backup + " " + BUCKET);
    world.reconcile();
    return world.workVolume();
  }

  @Test
  void success_isReportedOnce_andItsJobIsDeleted() {
    world.cluster("");
    StoreBackup backup = world.backup("once", BUCKET + ", ttlSecondsAfterFinished: 3600");
    world.reconcile();
    List<String> first = world.arguments();
    world.client.resource(world.job()).delete();
    world.reconcile();
    assertThat(world.arguments()).as("a lost Job comes back with the same --id").isEqualTo(first);

    world.end(0, BackupWorld.RESULT);
    assertThat(world.ready(backup))
        .isEqualTo("BackedUp: revision 7 is saved in s3://safe/c1/full/7-a.db");
    assertThat(world.client.resource(backup).get().getStatus().clusterID()).isEqualTo("c1");
    assertThat(world.list(Job.class)).isEmpty();
    assertThat(world.list(Event.class)).hasSize(1);

    world.later = Duration.ofHours(2);
    world.reconcile();
    assertThat(world.list(StoreBackup.class)).isEmpty();
    assertThat(world.list(Job.class)).as("the data is kept").isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Full     | 1 | {"error":{"reason":"AccessDenied","message":"bad key."}}  | AccessDenied: bad key; check Secret keys
          Full     | 0 | {"clusterID":"c1"}                                        | JobFailed
          Full     | 0 | {"clusterID":"c1","revision":"many"}                      | JobFailed
          Verified | 0 | {"clusterID":"c1","revision":7}                           | JobFailed
          Verified | 0 | {"clusterID":"c1","revision":7,"verified":{"time":"now"}} | JobFailed
          """)
  void failure_isAConditionAndAnEvent(String type, int exitCode, String result, String expected) {
    world.cluster("");
    StoreBackup backup = world.backup("once", BUCKET + ", type: " + type);
    world.reconcile();
    world.end(exitCode, result);

    assertThat(world.ready(backup)).startsWith(expected);
    assertThat(world.warnings()).containsExactly(world.ready(backup));
    assertThat(world.list(Job.class)).as("the Job stays for its log").hasSize(1);
  }

  @Test
  void foreignJob_isNeitherUsedNorDeleted() {
    world.cluster("");
    StoreBackup backup = world.backup("once", BUCKET);
    world
        .client
        .resource(
            new JobBuilder()
                .withNewMetadata()
                .withName(BackupRules.jobName(backup))
                .endMetadata()
                .build())
        .create();
    world.end(0, BackupWorld.RESULT);

    assertThat(world.ready(backup)).startsWith("RequestRejected");
    assertThat(world.list(Job.class)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          destination: {volume: {claimName: demo-1}}                                  | remove destination.volume
          destination: {azure: {account: abc, container: abc, endpoint: "http://a"}}  | remove destination.azure.endpoint
          destination: {gcs: {bucket: abc, endpoint: "http://a"}}                     | remove destination.gcs.endpoint
          destination: {s3: {bucket: b}}, job: {podTemplate: {spec: {hostPID: true}}} | remove job.podTemplate.spec.hostPID
          destination: {s3: {bucket: b}}, job: {image: evil}                          | the image evil is not among
          """)
  void limitsOfTheOperator_apply(String spec, String expected) {
    world.policy = new PodPolicy("good", List.of("good"), false, false, "local");
    world.cluster("");
    StoreBackup backup = world.backup("once", spec);
    world.reconcile();

    assertThat(world.ready(backup)).startsWith("RequestRejected").contains(expected);
    assertThat(world.list(Job.class)).isEmpty();
  }

  @Test
  void rejectedJob_isReported_andTriedUntilTheDeadline() {
    world.cluster("");
    world.forbidden = "POST .*/jobs";
    StoreBackup backup = world.backup("once", BUCKET);
    world.reconcile();
    assertThat(world.ready(backup)).isEqualTo("RequestRejected: the Job is rejected: no room");
    assertThat(world.warnings()).isEmpty();

    world.later = Obstacle.LIMIT;
    world.reconcile();
    world.reconcile();
    assertThat(world.warnings()).containsExactly("RequestRejected: the Job is rejected: no room");

    world.later = Duration.ofHours(3);
    world.reconcile();
    assertThat(world.client.resource(backup).get().getStatus().phase()).isEqualTo(RunPhase.FAILED);
  }

  @Test
  void cluster_isAwaited_andItsDeletionEndsTheBackup() {
    StoreBackup backup = world.backup("once", BUCKET);
    world.reconcile();
    assertThat(world.ready(backup)).startsWith("ClusterNotFound");

    StoreCluster cluster = world.cluster("engine: Etcd, image: {repository: quay.io/coreos/etcd}");
    world.reconcile();
    assertThat(world.job().getSpec().getTemplate().getSpec().getContainers().getFirst().getImage())
        .startsWith("ghcr.io/kvorum/store:");

    world.client.resource(cluster).delete();
    world.reconcile();
    assertThat(world.ready(backup)).startsWith("Cancelled");
    assertThat(world.list(Job.class)).isEmpty();
  }

  @Test
  void backupsToOnePlace_runOneAtATime() {
    world.cluster("");
    world.backup("b", BUCKET);
    world.reconcile();
    StoreBackup second = world.backup("a", BUCKET);
    world.reconcile();
    assertThat(world.ready(second)).startsWith("Queued: StoreBackup b");

    world.end(0, BackupWorld.RESULT);
    assertThat(world.job().getMetadata().getName()).startsWith("a-");
  }

  @Test
  void stalledBackup_holdsUpNoOther() {
    world.policy = new PodPolicy("good", List.of("good"), false, false, "local");
    world.cluster("");
    world.backup("a", BUCKET + ", job: {image: mistyped}");
    world.backup("b", BUCKET);
    world.reconcile();

    assertThat(world.job().getMetadata().getName()).startsWith("b-");
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "deleted late", "forbidden", "stuck"})
  void whenDeleted_deletesTheData_orGivesUp(String outcome) {
    StoreCluster cluster = world.cluster("");
    StoreBackup backup = world.backup("once", BUCKET + ", whenDeleted: Delete");
    world.reconcile();
    world.end(0, BackupWorld.RESULT);
    world.client.resource(cluster).delete();
    world.forbidden = outcome.equals("forbidden") ? "POST .*/jobs" : "";
    world.client.resource(backup).delete();
    world.later = Duration.ofHours(outcome.equals("deleted late") ? 1 : 0);
    world.reconcile();
    if (outcome.startsWith("deleted")) {
      assertThat(world.arguments())
          .startsWith("backup", "delete", "s3://safe", "--cluster-id=c1-2", "--name=7-a")
          .anyMatch(word -> word.startsWith("--id="));
      world.end(0, "{}");
    } else if (outcome.equals("stuck")) {
      world.later = Duration.ofHours(1);
      world.showPod(
          new ContainerStateBuilder()
              .withNewWaiting("no keys", "CreateContainerConfigError")
              .build());
      assertThat(world.list(Job.class)).as("nothing is deleted later").isEmpty();
    }

    assertThat(world.list(StoreBackup.class)).isEmpty();
    assertThat(world.warnings()).hasSize(outcome.startsWith("deleted") ? 0 : 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"seen early", "seen late", "no state"})
  void deletionThatOrphans_keepsTheData(String how) {
    world.cluster("");
    world.forbidden = how.equals("no state") ? "POST .*/storestates" : "";
    StoreBackup backup = world.backup("once", BUCKET + ", whenDeleted: Delete");
    world.reconcile();
    world.end(0, BackupWorld.RESULT);
    if (how.equals("seen early")) {
      world.replace(backup, "/metadata/finalizers", "[\"kvorum.io/backups\", \"orphan\"]");
    } else {
      world
          .list(StoreState.class)
          .forEach(each -> world.replace(each, "/metadata/ownerReferences", "[]"));
    }
    world.client.resource(backup).delete();
    world.reconcile();

    assertThat(world.list(Job.class).size()).isZero();
    assertThat(world.list(StoreBackup.class))
        .noneMatch(each -> each.hasFinalizer(BackupObjects.FINALIZER));
  }

  @Test
  void copyOfAStatus_overridesNoStatus() {
    world.cluster("");
    StoreBackup backup = world.backup("once", BUCKET);
    world.reconcile();
    world.end(1, "{\"error\": {\"reason\": \"Damaged\", \"message\": \"bad\"}}");

    world.forgeSuccess(backup);
    world.reconcile();

    assertThat(world.client.resource(backup).get().getStatus().revision()).isNull();
  }

  @Test
  void finishedBackup_neverRunsAgain_butACopyOfItDoes() {
    world.cluster("");
    Resource<StoreBackup> backup = world.client.resource(world.backup("once", BUCKET));
    world.reconcile();
    world.end(0, BackupWorld.RESULT);
    StoreBackup finished = backup.get();

    world
        .client
        .resource(backup.get())
        .editStatus(each -> {
          each.setStatus(null);
          return each;
        });
    assertThat(backup.get().getStatus()).isNull();
    world.reconcile();
    assertThat(backup.get().getStatus()).isEqualTo(finished.getStatus().asUnconfirmed());

    backup.delete();
    world.client.resource(Demo.restored(finished, "once")).create();
    world.reconcile();
    assertThat(backup.get().getStatus()).isEqualTo(finished.getStatus().asUnconfirmed());
    assertThat(world.list(Job.class)).isEmpty();
    assertThat(world.list(Event.class)).hasSize(1);

    world.client.resource(Demo.restored(finished, "copy")).create();
    world.reconcile();
    assertThat(world.job().getMetadata().getName()).startsWith("copy-");
  }
}
