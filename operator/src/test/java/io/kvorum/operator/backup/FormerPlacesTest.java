package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.recovery.VolumeJobs;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A destination learns where the backups continue, however the cluster has left it.
final class FormerPlacesTest {
  private static final String DENIED =
      "{\"error\": {\"reason\": \"AccessDenied\", \"message\": \"no\"}}";

  private static final String AT_MINIO = "s3: {bucket: safe, endpoint: 'https://minio'}";

  private final BackupWorld world = new BackupWorld();
  private StoreBackupSchedule schedule;

  @BeforeEach
  void saveToTheOldPlace() {
    world.cluster("");
    schedule = schedule("nightly", "old");
    finishBackup();
  }

  @AfterEach
  void close() {
    world.close();
  }

  @Test
  void changedPrefix_isRecordedInTheOldPlace_onceTheNewOneHasABackup() {
    moveTo("new");
    assertThat(world.arguments()).startsWith("backup", "s3://safe/new");
    finishBackup();

    assertThat(world.arguments())
        .startsWith("backup", "release", "s3://safe/old")
        .contains("--continued-at=s3://safe/new", "--site=here/test/demo");
    world.end(0, "{}");
    world.later = Duration.ofMinutes(1);
    assertNothingIsLeftToDo();
  }

  @Test
  void scheduleThatIsMadeAgain_tellsTheOldPlace_withTheOldCredentials() {
    delete(schedule);
    schedule = schedule("other", "new");
    finishBackup();

    assertThat(world.arguments()).contains("s3://safe/old", "--continued-at=s3://safe/new");
    assertThat(world.job().getSpec().toString())
        .contains("keys-of-old")
        .doesNotContain("keys-of-new");
  }

  @Test
  void clusterThatAdoptsTheVolumes_tellsTheirFormerPlace_withItsOwnCredentials() {
    installAgain(true);
    schedule = schedule("nightly", "new");
    finishBackup();

    assertThat(world.arguments()).contains("s3://safe/old", "--continued-at=s3://safe/new");
    assertThat(world.job().getSpec().toString()).contains("keys-of-new");
    world.end(0, "{}");
    assertNothingIsLeftToDo();

    installAgain(true);
    schedule = schedule("nightly", "new");
    finishBackup();
    assertNothingIsLeftToDo();
  }

  @Test
  void clusterThatIgnoresTheVolumes_continuesNothing() {
    installAgain(false);
    schedule = schedule("nightly", "new");
    finishBackup();
    assertNothingIsLeftToDo();
  }

  @ParameterizedTest
  @ValueSource(strings = {AT_MINIO, "gcs: {bucket: safe}"})
  void formerPlaceOfVolumes_inAnotherService_isTold_withItsOwnCredentials(String destination) {
    installAgain(true);
    saveTo(destination);

    assertThat(world.arguments()).startsWith("backup", "release", "s3://safe/old");
    assertThat(world.job().getSpec().toString()).contains("keys-of-old");
    world.end(0, "{}");
    assertNothingIsLeftToDo();
  }

  @Test
  void formerPlaceOfVolumes_inAnotherService_whoseRecordIsLost_isReported() {
    installAgain(true);
    world.client.resources(StoreState.class).delete();
    saveTo(AT_MINIO);

    assertThat(world.warnings())
        .filteredOn(text -> text.contains("former destination s3://safe/old"))
        .singleElement()
        .asString()
        .contains("ctl backup release");
    assertNothingIsLeftToDo();
  }

  private void saveTo(String destination) {
    schedule =
        world.schedule(
            "nightly",
            "deltas: {mode: Disabled}, verification: {mode: Disabled}, destination: {%s}"
                .formatted(destination));
    world.reconcile();
    finishBackup();
  }

  /// Uninstalls, which leaves only the claim and what it owns, and creates the cluster again.
  private void installAgain(boolean adopts) {
    if (world.list(PersistentVolumeClaim.class).isEmpty()) {
      world
          .client
          .resource(
              new PersistentVolumeClaimBuilder()
                  .withNewMetadata()
                  .withName("demo-1")
                  .addToLabels(Labels.CLUSTER, "demo")
                  .addToLabels(Labels.CLUSTER_UID, clusterUid())
                  .endMetadata()
                  .build())
          .create();
      world.reconcile();
    }
    delete(schedule);
    PersistentVolumeClaim claim = world.list(PersistentVolumeClaim.class).getFirst();
    world.list(StoreState.class).stream()
        .filter(state -> !state.hasOwnerReferenceFor(claim))
        .forEach(state -> world.client.resource(state).delete());
    world.client.resources(StoreCluster.class).delete();
    world.cluster("");
    if (adopts) {
      world.replace(claim, "/metadata/labels/kvorum.io~1cluster-uid", '"' + clusterUid() + '"');
    }
  }

  private String clusterUid() {
    return world.list(StoreCluster.class).getFirst().getMetadata().getUid();
  }

  @Test
  void twoSchedules_leaveNoPlace() {
    schedule("other", "new");
    finishBackup();
    assertNothingIsLeftToDo();
  }

  @Test
  void typoThatIsCorrected_leavesNoPlace() {
    moveTo("typo");
    world.end(1, DENIED);
    world.client.resource(world.job()).delete();
    moveTo("old");
    finishBackup();
    assertNothingIsLeftToDo();
  }

  @Test
  void returnToTheOldPlace_endsTheJobThatWouldMarkIt() {
    moveTo("new");
    finishBackup();
    moveTo("old");
    finishBackup();

    assertThat(world.arguments()).contains("s3://safe/new", "--continued-at=s3://safe/old");
  }

  @Test
  void storeThatNoClientHasWrittenTo_continuesNothing() {
    moveTo("new");
    world.end(0, BackupWorld.RESULT.replace("\"revision\": 7", "\"revision\": 1"));
    assertNothingIsLeftToDo();
  }

  @Test
  void placeThatACopyWasRestoredFrom_isToldToo() {
    delete(schedule);
    world.client.resources(StoreState.class).delete();
    world.client.resources(StoreCluster.class).delete();
    StoreCluster cluster =
        world.cluster("bootstrap: {restore: {destination: {s3: {bucket: safe, prefix: old}}}}");
    world.add(cluster, "/status/restoredFrom", "{\"revision\": 5, \"ancestors\": [\"a-1/3/5/6\"]}");
    schedule = schedule("other", "new");
    finishBackup();

    assertThat(world.arguments())
        .contains("s3://safe/old", "--continued-at=s3://safe/new", "--ancestors=a-1/3/5/6");
  }

  @Test
  void placeThatALateRestoreCameFrom_isToldToo() {
    delete(schedule);
    world.client.resources(StoreState.class).delete();
    world.client.resources(StoreCluster.class).delete();
    StoreCluster cluster =
        world.cluster("bootstrap: {restore: {destination: {s3: {bucket: safe, prefix: old}}}}");
    schedule = schedule("other", "new");
    finishBackup();
    assertNothingIsLeftToDo();

    world.add(cluster, "/status/restoredFrom", "{\"revision\": 5, \"ancestors\": [\"a-1/3/5/6\"]}");
    world.reconcile();

    assertThat(world.arguments()).contains("s3://safe/old", "--continued-at=s3://safe/new");
    world.end(0, "{}");
    assertNothingIsLeftToDo();
  }

  @Test
  void placeOfAPausedSchedule_isTold_onlyOnceAnotherHasANewerBackup() {
    world.add(schedule, "/spec/paused", "true");
    assertNothingIsLeftToDo();
    schedule("other", "new");
    finishBackup();

    assertThat(world.arguments()).contains("s3://safe/old", "--continued-at=s3://safe/new");
    assertThat(VolumeJobs.schedules(world.client, new Naming("demo", "test")))
        .as("a restore in place takes the first")
        .map(each -> each.getMetadata().getName())
        .containsExactly("other", "nightly");
    world.end(0, "{}");
    assertNothingIsLeftToDo();
  }

  /// 0.1.0 kept no record of the places.
  @ParameterizedTest(name = "restored meanwhile: {0}")
  @ValueSource(booleans = {false, true})
  void placeOfAScheduleThatWasPausedBeforeTheRecord_isToldOnce(boolean isRestored) {
    world.add(schedule, "/spec/paused", "true");
    if (isRestored) {
      world.replace(world.list(StoreCluster.class).getFirst(), "/status/clusterID", "\"c2\"");
    }
    world.client.resources(StoreState.class).withName("demo.destinations").delete();
    assertNothingIsLeftToDo();
    schedule("other", "new");
    world.end(0, BackupWorld.RESULT.replace("c1", isRestored ? "c2" : "c1"));

    assertThat(world.arguments()).contains("s3://safe/old", "--continued-at=s3://safe/new");
    world.end(0, "{}");
    assertNothingIsLeftToDo();
  }

  @Test
  void pausedScheduleThatHasNeverSaved_leavesNoPlace() {
    world.schedule("idle", "paused: true, destination: {s3: {bucket: unused}}");
    world.reconcile();
    world.later = Duration.ofDays(5 * 366);
    world.reconcile();
    finishBackup();
    assertNothingIsLeftToDo();
  }

  @Test
  void failure_isAWarning_isRetried_andEndsAfterThreeDays() {
    moveTo("new");
    finishBackup();
    world.end(1, DENIED);
    world.reconcile();
    assertThat(world.ready(schedule)).startsWith("BackedUp");
    assertThat(warnings()).singleElement().asString().contains("s3://safe/old", "retries");
    assertThat(world.list(Job.class)).isEmpty();

    world.later = BackupPlaces.PATIENCE.plusMinutes(1);
    world.reconcile();
    world.end(1, DENIED);

    assertThat(world.warnings()).anyMatch(text -> text.contains("has given up"));
    assertNothingIsLeftToDo();
  }

  @Test
  void recordThatKubernetesRejects_holdsUpNoBackup() {
    world.forbidden = "PUT .*demo.destinations.*";
    moveTo("new");
    finishBackup();
    assertThat(world.ready(schedule)).isEqualTo("BackedUp: revision 7 is saved in s3://safe/new");
  }

  private StoreBackupSchedule schedule(String name, String prefix) {
    StoreBackupSchedule created =
        world.schedule(
            name,
            "deltas: {mode: Disabled}, verification: {mode: Disabled}, destination: {s3: {bucket: safe, prefix: %s, credentialsSecretRef: {name: keys-of-%1$s}}}"
                .formatted(prefix));
    world.reconcile();
    return created;
  }

  private void moveTo(String prefix) {
    world.replace(schedule, "/spec/destination/s3/prefix", '"' + prefix + '"');
    world.reconcile();
  }

  private void finishBackup() {
    world.end(0, BackupWorld.RESULT);
  }

  /// The mock server collects no garbage.
  private void delete(StoreBackupSchedule gone) {
    world.client.resource(gone).delete();
    world.client.resources(StoreBackup.class).delete();
  }

  private List<String> warnings() {
    List<Finding> all = world.client.resource(schedule).get().getStatus().warnings();
    return Objects.requireNonNullElse(all, List.<Finding>of()).stream()
        .map(Finding::message)
        .filter(message -> message.contains("former destination"))
        .toList();
  }

  private void assertNothingIsLeftToDo() {
    world.reconcile();
    List<StoreState> states = world.list(StoreState.class);
    world.reconcile();
    assertThat(world.list(Job.class)).isEmpty();
    assertThat(warnings()).isEmpty();
    assertThat(world.list(StoreState.class)).as("no record is written again").isEqualTo(states);
  }
}
