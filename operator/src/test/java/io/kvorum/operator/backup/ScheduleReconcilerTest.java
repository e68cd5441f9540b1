package io.kvorum.operator.backup;

import static io.kvorum.operator.backup.BackupReconcilerTest.BUCKET;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.Demo;
import io.kvorum.testkit.MetricShape;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A schedule and the objects that it makes.
final class ScheduleReconcilerTest {

  private static final String UNVERIFIED = BUCKET + ", verification: {mode: Disabled}";

  private final BackupWorld world = new BackupWorld();

  @BeforeEach
  void createCluster() {
    world.cluster("");
  }

  @AfterEach
  void close() {
    world.close();
  }

  private StoreBackupSchedule afterFirstBackup(String spec) {
    StoreBackupSchedule schedule = world.schedule("nightly", spec);
    world.reconcile();
    world.end(0, BackupWorld.RESULT);
    return world.client.resource(schedule).get();
  }

  private List<String> metrics() throws IOException {
    return new String(world.metrics.page(), StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.contains("kvorum_backup_"))
        .toList();
  }

  @Test
  void recordOfALaterOperator_stallsTheSchedule_untilItCanBeRead() throws IOException {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    String ready = world.ready(schedule);
    StoreState state = world.list(StoreState.class).getFirst();
    state.getSpec().data().put("format", 2);
    StoreState later = world.client.resource(state).update();

    world.schedules().pass(schedule);

    assertThat(world.ready(schedule))
        .startsWith("ReconcileError: StoreState test/nightly.schedule has format 2")
        .contains("up to 1");
    assertThat(world.client.resource(later).get().getSpec()).isEqualTo(later.getSpec());
    assertThat(metrics())
        .as("what the alerts see")
        .contains(
            "kvorum_backup_ready{name=\"demo\",namespace=\"test\",reason=\"ReconcileError\",schedule=\"nightly\"} 0.0")
        .noneMatch(line -> line.startsWith("kvorum_backup_last_success_timestamp_seconds"));

    world.replace(later, "/spec/data/format", "1");
    world.schedules().pass(schedule);
    assertThat(world.ready(schedule)).isEqualTo(ready);
  }

  @Test
  void runs_getOwnerAndRetention_andAreCounted() throws IOException {

    StoreBackupSchedule schedule =
        afterFirstBackup(BUCKET + ", retention: {maxAge: 48h, keep: {weekly: 4}}");

    assertThat(world.ready(schedule)).isEqualTo("BackedUp: revision 7 is saved in s3://safe");
    assertThat(world.arguments())
        .startsWith("backup", "verify")
        .contains(
            "--owner=StoreBackupSchedule/test/nightly",
            "--max-age=48h",
            "--keep-weekly=4",
            "--hold-bytes=1073741824");

    world.revisions.note("demo-2.demo-peer.test.svc", "c1", 12);
    world.end(1, "{\"error\": {\"reason\": \"HashMismatch\", \"message\": \"1 is not 2\"}}");
    String labels = "name=\"demo\",namespace=\"test\",";
    assertThat(metrics())
        .contains(
            "kvorum_backup_unarchived_revisions{" + labels + "schedule=\"nightly\"} 5.0",
            "kvorum_backup_failures_total{"
                + labels
                + "reason=\"HashMismatch\",schedule=\"nightly\",type=\"Verified\"} 1.0");
    Map<String, MetricShape> manual = MetricShape.inManual(ProjectRoot.find());
    manual.keySet().removeIf(name -> !name.startsWith("kvorum_backup_"));
    assertThat(MetricShape.inScrape(String.join("\n", metrics()))).isEqualTo(manual);
  }

  @ParameterizedTest(name = "bucket {0}, timeline {1}")
  @CsvSource({"safe,c1-2,11", "other,c1-2,7", "safe,c1-3,7"})
  void backupMadeByHand_countsInTheSamePlaceAndTimeline_whileItExists(
      String bucket, String timeline, long saved) {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    world.reconcile();
    world.revisions.note("demo-2.demo-peer.test.svc", "c1", 12);
    StoreBackup byHand = world.backup("now", BUCKET.replace("safe", bucket));
    world.reconcile();

    world.end(0, BackupWorld.RESULT.replace(": 7,", ": 11,").replace("c1-2", timeline));

    assertThat(world.ready(byHand)).contains("revision 11 is saved");
    assertThat(world.ready(schedule))
        .isEqualTo("BackedUp: revision %d is saved in s3://safe", saved);
    assertThat(unarchived(schedule)).isEqualTo(12 - saved);

    world.client.resource(byHand).delete();
    world.reconcile();
    assertThat(unarchived(schedule)).isEqualTo(5);
  }

  private long unarchived(StoreBackupSchedule schedule) {
    return requireNonNull(world.client.resource(schedule).get().getStatus().unarchivedRevisions());
  }

  @Test
  void forgedResultOfABackupMadeByHand_isNotCounted() {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    world.forgeSuccess(world.backup("now", BUCKET));

    world.reconcile();

    assertThat(world.ready(schedule)).isEqualTo("BackedUp: revision 7 is saved in s3://safe");
  }

  @Test
  void forgedResultOfARun_isNotCounted() {
    StoreBackupSchedule schedule = world.schedule("nightly", UNVERIFIED);
    world.schedules().pass(schedule);
    StoreBackup run = world.list(StoreBackup.class).getFirst();
    world.forgeSuccess(run);

    world.reconcile();
    assertThat(world.client.resource(schedule).get().getStatus().lastBackup()).isNull();

    world.end(0, BackupWorld.RESULT);
    assertThat(world.ready(schedule)).isEqualTo("BackedUp: revision 7 is saved in s3://safe");
    assertThat(world.list(StoreBackup.class)).hasSize(1);
  }

  /// The operator ends after it has recorded the run's name, and before it creates the run.
  @Test
  void forgedBackupInThePlaceOfARun_isNotCounted() {
    StoreBackupSchedule schedule = world.schedule("nightly", UNVERIFIED);
    world.schedules().pass(schedule);
    StoreBackup run = world.list(StoreBackup.class).getFirst();
    world.client.resource(run).delete();
    StoreBackup forged = world.backup(run.getMetadata().getName(), BUCKET);
    world.forgeSuccess(forged);
    world.backups().pass(forged);
    poseAsRun(forged, run);

    world.reconcile();

    assertThat(world.client.resource(schedule).get().getStatus().lastBackup()).isNull();
  }

  /// The schedule's retention would delete its older backups to make room for such ones.
  @Test
  void backupThatNamesTheScheduleAsItsOwner_getsNoneOfItsRights() {
    afterFirstBackup(UNVERIFIED);
    StoreBackup run = world.list(StoreBackup.class).getFirst();
    StoreBackup forged = world.backup("forged", BUCKET);
    poseAsRun(forged, run);

    world.backups().pass(forged);

    assertThat(world.arguments()).noneMatch(word -> word.matches("--(owner|adopt|max-age).*"));
  }

  private void poseAsRun(StoreBackup forged, StoreBackup run) {
    world
        .client
        .resource(world.client.resource(forged).get())
        .edit(each -> {
          each.getMetadata().setLabels(run.getMetadata().getLabels());
          each.getMetadata().setOwnerReferences(run.getMetadata().getOwnerReferences());
          return each;
        });
  }

  @Test
  void purpose_isPassedToEachRun() {
    world.schedule("nightly", UNVERIFIED + ", purpose: Drill");
    world.reconcile();

    assertThat(world.arguments()).contains("--drill=true");
  }

  @Test
  void jobThatCannotStart_isShown_andReplacedWhenTheSpecIsCorrected() {
    StoreBackupSchedule schedule = world.schedule("nightly", BUCKET);
    world.reconcile();
    world.showPod(
        new ContainerStateBuilder()
            .withNewWaiting("secret \"keys\" not found", "CreateContainerConfigError")
            .build());
    assertThat(world.ready(schedule))
        .startsWith("JobCannotStart")
        .contains("secret \"keys\" not found");

    world
        .client
        .resource(schedule)
        .patch(
            PatchContext.of(PatchType.JSON),
            "[{\"op\": \"replace\", \"path\": \"/spec/destination/s3/credentialsSecretRef/name\", \"value\": \"right\"}]");
    world.reconcile();
    world.reconcile();
    assertThat(world.list(StoreBackup.class)).singleElement().asString().contains("right");
  }

  @Test
  void gapAndWarning_ofAFullBackup_areShown() {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    world.later = Duration.ofDays(5 * 366);
    world.reconcile();
    assertThat(world.arguments()).doesNotContain("--delta=true");
    world.end(
        0,
        """
        {"clusterID": "c1", "revision": 9, "gap": "8.gz is missing", "warning": "retention did not finish"}
        """);

    assertThat(world.ready(schedule)).endsWith("; retention did not finish");
    assertThat(world.warnings()).anyMatch(each -> each.matches("Gap: .*8.gz is missing"));
  }

  @ParameterizedTest
  @CsvSource({"true, any words", "false, cannot delete /a restore will ask/7.db"})
  void warningOfABackup_isTheSchedules_ifItIsAboutOtherTimelines(boolean isAbout, String text) {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    world.later = Duration.ofDays(5 * 366);
    world.reconcile();
    world.end(
        0,
        "{\"clusterID\": \"c1\", \"revision\": 9, \"warning\": \"%s\", \"otherTimelines\": %b}"
            .formatted(text, isAbout));

    assertThat(world.client.resource(schedule).get().getStatus().warnings())
        .filteredOn(each -> each.reason() == Reason.FORKED)
        .map(Finding::message)
        .isEqualTo(isAbout ? List.of(text) : List.of());
  }

  @Test
  void warningOfTheSpec_isInTheStatus_andGetsOneEvent() {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED + ", retention: {keepLast: 1}");
    world.reconcile();

    assertThat(schedule.getStatus().warnings())
        .anyMatch(each -> each.reason() == Reason.SHORT_RETENTION);
    assertThat(world.warnings()).filteredOn(each -> each.startsWith("ShortRetention")).hasSize(1);
  }

  @Test
  void rejectedStoreBackup_countsAsAFailure() {
    world.forbidden = "POST .*/storebackups";
    StoreBackupSchedule schedule = world.schedule("nightly", BUCKET);
    world.reconcile();
    assertThat(world.ready(schedule))
        .isEqualTo("RequestRejected: Kubernetes rejects the StoreBackup: no room");

    world.forbidden = "";
    world.later = Duration.ofMinutes(1);
    world.reconcile();
    assertThat(world.list(Job.class)).hasSize(1);
  }

  @Test
  void secondSchedule_namesTheFirst_andTouchesNothing() {
    StoreBackupSchedule first = afterFirstBackup(UNVERIFIED);
    StoreBackupSchedule second = world.schedule("another", BUCKET + ", whenDeleted: Delete");
    world.reconcile();
    assertThat(world.ready(second))
        .startsWith("DestinationInUse: StoreBackupSchedule nightly also saves");
    assertThat(world.ready(first)).startsWith("BackedUp");

    StoreBackupSchedule gone = world.client.resource(second).get();
    world.client.resource(second).delete();
    world.reconcile();
    world.schedules().forget(gone);
    assertThat(world.list(StoreBackupSchedule.class)).hasSize(1);
    assertThat(world.list(Job.class)).isEmpty();
  }

  @Test
  void deletedSchedule_keepsItsData_andEndsItsHold() throws IOException {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED);
    assertThat(schedule.getFinalizers()).isEmpty();
    world.client.resource(schedule).delete();
    world.schedules().forget(schedule);

    assertThat(world.arguments()).startsWith("backup", "release", "s3://safe");
    assertThat(world.job().getMetadata().getOwnerReferences()).isEmpty();
    assertThat(metrics()).isEmpty();
  }

  /// Each letter deletes the cluster, the schedule, the StoreState or the StoreBackups. A namespace
  /// that is being deleted does so in any order, and accepts no new object.
  @ParameterizedTest
  @ValueSource(strings = {"cstb", "sbct", "tcbs", "btsc"})
  void deletionOfTheNamespace_ends(String order) {
    afterFirstBackup(UNVERIFIED + ", whenDeleted: Delete");
    world.backup("once", BUCKET + ", whenDeleted: Delete");
    world.reconcile();
    world.end(0, BackupWorld.RESULT);
    List<Class<? extends HasMetadata>> types =
        List.of(StoreCluster.class, StoreBackupSchedule.class, StoreState.class, StoreBackup.class);
    world.forbidden = "POST .*";

    order
        .chars()
        .forEach(letter -> {
          world
              .list(types.get("cstb".indexOf(letter)))
              .forEach(each -> world.client.resource(each).delete());
          try {
            world.reconcile();
          } catch (KubernetesClientException e) {
            assertThat(e)
                .as("a living schedule cannot save its state")
                .hasMessageContaining("storestates");
          }
        });

    types.forEach(type -> assertThat(world.list(type)).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletionThatIsTakenBack_leavesNoJobThatDeletesLater(boolean byTheSpec) {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED + ", whenDeleted: Delete");
    world.client.resource(schedule).delete();
    world.reconcile();
    String job = world.job().getMetadata().getName();

    if (byTheSpec) {
      world.replace(schedule, "/spec/whenDeleted", "\"Retain\"");
      world.reconcile();
    } else {
      world.replace(schedule, "/metadata/finalizers", "[]");
      world.schedules().forget(schedule);
    }

    assertThat(world.list(StoreBackupSchedule.class)).isEmpty();
    assertThat(world.list(Job.class)).map(each -> each.getMetadata().getName()).doesNotContain(job);
  }

  /// Kubernetes sets a finalizer, removes the owner references, and then removes the finalizer.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletionThatOrphans_keepsTheData(boolean isSeenEarly) {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED + ", whenDeleted: Delete");
    if (isSeenEarly) {
      world.replace(schedule, "/metadata/finalizers", "[\"kvorum.io/backups\", \"orphan\"]");
    } else {
      world.replace(world.list(StoreState.class).getFirst(), "/metadata/ownerReferences", "[]");
    }
    world.client.resource(schedule).delete();
    world.reconcile();

    assertThat(world.list(Job.class).size()).isZero();
    assertThat(world.list(StoreBackupSchedule.class))
        .noneMatch(each -> each.hasFinalizer(BackupObjects.FINALIZER));
  }

  @Test
  void deletionThatOrphans_isNotUndoneByARunningPass() {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED + ", whenDeleted: Delete");
    world.later = Duration.ofHours(2);
    world.meanwhile =
        () -> {
          world.meanwhile = () -> {};
          world.client.resource(schedule).delete();
          world.replace(world.list(StoreState.class).getFirst(), "/metadata/ownerReferences", "[]");
        };
    assertThatThrownBy(() -> world.schedules().pass(schedule))
        .isInstanceOf(KubernetesClientException.class);
    world.reconcile();

    assertThat(world.list(Job.class).size()).isZero();
  }

  /// A foreground deletion takes the StoreState first.
  @ParameterizedTest
  @ValueSource(strings = {"original", "copy", "redirected"})
  void deletionThatFindsNoState_takesOnlyOwnBackups(String which) {
    StoreBackupSchedule schedule = afterFirstBackup(UNVERIFIED + ", whenDeleted: Delete");
    world.client.resource(world.list(StoreState.class).getFirst()).delete();
    if (which.equals("copy")) {
      world.replace(schedule, "/metadata/finalizers", "[]");
      world.client.resource(schedule).delete();
      StoreBackupSchedule copy = Demo.restored(schedule, "nightly");
      copy.addFinalizer(BackupObjects.FINALIZER);
      copy = world.client.resource(copy).create();
      copy.setStatus(schedule.getStatus());
      world.client.resource(copy).updateStatus();
    } else if (which.equals("redirected")) {
      world.replace(schedule, "/spec/destination/s3/bucket", "\"mirror\"");
    }
    world.client.resource(schedule).delete();
    world.reconcile();

    assertThat(world.list(Job.class).size()).isEqualTo(which.equals("original") ? 1 : 0);
  }

  @Test
  void whenDeleted_stopsTheRun_andThenDeletesTheData() {
    StoreBackupSchedule schedule = afterFirstBackup(BUCKET + ", whenDeleted: Delete");
    world.client.resource(schedule).delete();
    world.reconcile();
    assertThat(world.list(Job.class)).isEmpty();

    world.reconcile();
    assertThat(world.arguments())
        .startsWith("backup", "delete", "s3://safe", "--cluster-id=c1-2", "--all=true");
    world.end(0, "{}");
    assertThat(world.list(StoreBackupSchedule.class)).isEmpty();
  }
}
