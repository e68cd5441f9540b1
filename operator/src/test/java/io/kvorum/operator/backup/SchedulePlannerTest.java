package io.kvorum.operator.backup;

import static io.kvorum.crds.BackupType.DELTA;
import static io.kvorum.crds.BackupType.FULL;
import static io.kvorum.crds.BackupType.VERIFIED;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What a schedule does over time: by example, and under random faults.
final class SchedulePlannerTest {

  private static final String DAILY = "schedule: '0 0 * * *', firstBackup: Immediate";
  private static final String EVERY_MINUTE = "schedule: '* * * * *', firstBackup: Scheduled";
  private static final Finding NO_QUORUM = new Finding(Reason.NO_QUORUM, "");

  /// A daily schedule that has made and verified its first backup.
  private static ScheduleSimulation settled() {
    var world = new ScheduleSimulation(DAILY);
    world.run(ofMinutes(1));
    assertThat(world.starts).map(ScheduleSimulation.Start::type).containsExactly(FULL, VERIFIED);
    assertThat(world.condition(ConditionType.VERIFIED)).isEqualTo("True HashMatch");
    world.starts.clear();
    return world;
  }

  private static List<Long> secondsBetween(List<Instant> times) {
    return IntStream.range(1, times.size())
        .mapToObj(i -> Duration.between(times.get(i - 1), times.get(i)).toSeconds())
        .toList();
  }

  @Test
  void newSchedule_savesAtOnce() {
    var world = new ScheduleSimulation("schedule: '0 2 * * *'");
    world.run(Duration.ofMinutes(1));
    assertThat(world.starts(BackupType.FULL)).hasSize(1);
  }

  @Test
  void aDay_hasOneFullBackup_oneVerification_andDeltas() {
    ScheduleSimulation world = settled();
    world.run(ofDays(1), 300);

    assertThat(world.starts(FULL)).hasSize(1);
    assertThat(world.starts(VERIFIED)).hasSize(1);
    assertThat(secondsBetween(world.starts.stream().map(ScheduleSimulation.Start::at).toList()))
        .hasSizeBetween(285, 290)
        .allMatch(seconds -> seconds <= 300);
  }

  @Test
  void withoutImmediate_nothingRunsBeforeTheFirstTime() {
    var world = new ScheduleSimulation("schedule: '0 0 * * *', firstBackup: Scheduled");
    world.run(ofHours(11), 3600);

    assertThat(world.starts).isEmpty();
    assertThat(world.condition(ConditionType.READY)).isEqualTo("True FirstBackup");
  }

  @Test
  void restoredCluster_isSavedAtOnce_whateverTheScheduleSays() {
    var world = new ScheduleSimulation("schedule: '0 2 * * *', firstBackup: Scheduled");
    world.restoredFrom = new RestoredData("s3://safe", 1, null, "a", "1s", null, null);
    world.run(ofMinutes(1));

    assertThat(world.starts(FULL)).hasSize(1);
  }

  @Test
  void restoreInPlace_isSaved_whenItHasAllItsVoters() {
    ScheduleSimulation world = settled();
    restore(world);
    world.run(ofMinutes(2));
    assertThat(world.starts).isEmpty();
    assertThat(world.condition(ConditionType.READY)).isEqualTo("False FirstBackup");
    assertThat(String.valueOf(world.status().conditions())).contains("until it has all its voters");

    world.lacksVoters = false;
    Instant whole = world.now;
    world.run(ofMinutes(1));
    assertThat(world.starts(FULL)).containsExactly(whole);
  }

  @Test
  void restoredCluster_thatNeverGetsItsVoters_isSavedAfterTheLimit_andThenAsUsual() {
    var world = new ScheduleSimulation(DAILY);
    world.clusterId = "";
    world.obstacle = new Finding(Reason.FORMING, "");
    world.run(ofHours(1));
    world.obstacle = null;
    restore(world);
    Instant restored = world.now;
    world.run(ofHours(1));

    assertThat(world.starts(FULL)).containsExactly(restored.plus(SchedulePlanner.GROWTH_LIMIT));
    assertThat(world.starts(VERIFIED)).hasSize(1);
    assertThat(secondsBetween(world.starts(DELTA))).isNotEmpty().containsOnly(300L);
  }

  @Test
  void newCluster_isSavedAtOnce_althoughItLacksVoters() {
    var world = new ScheduleSimulation(DAILY);
    world.lacksVoters = true;
    world.run(ofMinutes(1));

    assertThat(world.starts(FULL)).hasSize(1);
  }

  private static void restore(ScheduleSimulation world) {
    world.clusterId = "b";
    world.restoredFrom = new RestoredData("s3://safe", 1, null, "b", "1s", null, null);
    world.lacksVoters = true;
  }

  @Test
  void promotedCluster_isSavedAtOnce_andOnlyOnce() {
    ScheduleSimulation world = settled();
    world.hasDeltas = false;
    world.revision += 10_000_000_000L;
    world.run(ofMinutes(1));
    assertThat(world.starts(FULL)).hasSize(1);

    world.run(ofHours(1));
    assertThat(world.starts(FULL)).hasSize(1);
  }

  @Test
  void oldVolumes_areSavedAtOnce_andTheForkIsShownUntilAPersonChooses() {
    ScheduleSimulation world = settled();
    world.hasDeltas = false;
    world.writes = false;
    world.revision = 0;
    world.fork = "the newest may be b-1";
    world.run(ofMinutes(10));
    assertThat(world.starts(FULL)).hasSize(1);
    assertThat(world.condition(ConditionType.READY)).isEqualTo("False Forked");
    assertThat(world.condition(ConditionType.CONTINUOUS)).isEqualTo("False Forked");

    world.fork = null;
    world.edit(DAILY + ", supersede: {timelines: [b-1/3/4], by: a-1}");
    world.run(ofMinutes(1));
    assertThat(world.condition(ConditionType.READY)).isEqualTo("True BackedUp");
  }

  @Test
  void forgottenDrill_isAWarning_andTheScheduleStaysReady() {
    ScheduleSimulation world = settled();
    world.warning = "a restore will ask which timeline to take";
    world.run(ofMinutes(10));
    assertThat(world.status().warnings()).singleElement().asString().contains(world.warning);
    assertThat(world.condition(ConditionType.READY)).isEqualTo("True BackedUp");

    world.warning = null;
    world.edit(DAILY + ", supersede: {timelines: [b-1/3/4], by: a-1}");
    world.run(ofMinutes(1));
    assertThat(world.status().warnings()).isNull();
  }

  @Test
  void supersede_isSavedAtOnce_alsoIfOnlyAnotherBackupSawTheFork() {
    ScheduleSimulation world = settled();
    world.edit(DAILY + ", supersede: {timelines: [b-1/3/4], by: a-1}");
    world.run(ofMinutes(10));

    assertThat(world.starts(FULL)).hasSize(1);
  }

  @Test
  void everyMinute_runsEveryMinute() {
    var world = new ScheduleSimulation(EVERY_MINUTE);
    world.run(ofMinutes(11));

    assertThat(secondsBetween(world.starts(FULL))).hasSize(10).containsOnly(60L);
  }

  @Test
  void slowFullBackups_starveNoVerification() {
    var world = new ScheduleSimulation(EVERY_MINUTE + ", verification: {schedule: '*/10 * * * *'}");
    world.runSeconds = 90;
    world.run(ofHours(1));

    assertThat(world.starts(VERIFIED)).hasSizeGreaterThanOrEqualTo(6);
    assertThat(world.starts(FULL)).hasSizeGreaterThanOrEqualTo(30);
  }

  @Test
  void idleStore_getsADeltaAnHour() {
    ScheduleSimulation world = settled();
    world.writes = false;
    world.run(ofHours(4), 300);

    assertThat(secondsBetween(world.starts(DELTA))).hasSize(3).containsOnly(3600L);
    assertThat(world.status().unarchivedRevisions()).isZero();
  }

  private static void hibernate(ScheduleSimulation world) {
    world.clusterRecord =
        ClusterRecord.NONE.withHibernation(
            new ClusterRecord.Hibernation(world.now, world.revision, false));
  }

  @ParameterizedTest
  @CsvSource({"true, DELTA", "false, FULL"})
  void hibernation_getsOneBackupAtOnce_thoughWritesGoOn(boolean hasDeltas, BackupType type) {
    ScheduleSimulation world = settled();
    world.hasDeltas = hasDeltas;
    Instant since = world.now;

    hibernate(world);
    world.run(ofMinutes(10));

    assertThat(world.starts).containsExactly(new ScheduleSimulation.Start(type, since));
  }

  @Test
  void hibernation_ofAStoreThatIsSaved_getsNoBackup() {
    ScheduleSimulation world = settled();
    world.writes = false;
    world.run(ofMinutes(10));
    world.starts.clear();

    hibernate(world);
    world.run(ofMinutes(3));

    assertThat(world.starts).isEmpty();
  }

  @Test
  void hibernation_doesNotWaitForTheBackOffOfEarlierFailures_butHasItsOwn() {
    ScheduleSimulation world = settled();
    world.failing.put(DELTA, Reason.ACCESS_DENIED);
    world.run(ofHours(1));
    world.starts.clear();
    Instant since = world.now;

    hibernate(world);
    world.run(ofMinutes(3));

    assertThat(world.starts(DELTA)).containsExactly(since);
  }

  @Test
  void downtime_endsInOneCatchUp() {
    ScheduleSimulation world = settled();
    world.now = world.now.plus(ofDays(30));
    world.run(ofHours(1), 300);

    assertThat(world.starts(FULL)).hasSize(1);
    assertThat(world.starts(VERIFIED)).hasSize(1);
  }

  @Test
  void failedRun_isRetriedMoreAndMoreSlowly_andAtOnceAfterAnEdit() {
    var world = new ScheduleSimulation(DAILY);
    world.failing.put(FULL, Reason.ACCESS_DENIED);
    world.run(ofMinutes(50));

    assertThat(secondsBetween(world.starts(FULL)))
        .containsExactly(40L, 70L, 130L, 250L, 490L, 910L, 910L);
    assertThat(world.condition(ConditionType.STALLED)).isEqualTo("True AccessDenied");

    world.failing.clear();
    world.edit(DAILY);
    world.run(ofMinutes(1));
    assertThat(world.condition(ConditionType.READY)).isEqualTo("True BackedUp");
  }

  @Test
  void interruptedRun_stallsOnlyIfItsRetriesFailToo() {
    var world = new ScheduleSimulation(DAILY);
    world.failing.put(FULL, Reason.STORE_UNAVAILABLE);
    world.run(ofMinutes(10));
    assertThat(world.starts(FULL)).hasSize(5);
    assertThat(world.condition(ConditionType.READY)).isEqualTo("False StoreUnavailable");
    assertThat(world.condition(ConditionType.STALLED)).startsWith("False");

    world.run(ofMinutes(10));
    assertThat(world.condition(ConditionType.STALLED)).isEqualTo("True StoreUnavailable");
  }

  @Test
  void badChain_getsOneFullBackup_andDeltasGoOn() {
    ScheduleSimulation world = settled();
    world.failing.put(VERIFIED, Reason.HASH_MISMATCH);
    world.edit(DAILY + ", verification: {schedule: '5 12 * * *'}");
    world.run(ofHours(2), 300);

    assertThat(world.condition(ConditionType.VERIFIED)).isEqualTo("False HashMismatch");
    assertThat(world.starts(FULL)).hasSize(1);
    assertThat(world.starts(DELTA)).hasSizeGreaterThan(20);
  }

  @Test
  void newClusterId_isNotCovered_andGetsAFullBackupAtOnce() {
    ScheduleSimulation world = settled();
    world.edit("schedule: '0 0 * * *', firstBackup: Scheduled");
    world.clusterId = "b";
    world.obstacle = NO_QUORUM;
    world.run(ofMinutes(1));
    assertThat(world.status().lastBackup()).isNull();
    assertThat(world.status().verified()).isNull();

    world.obstacle = null;
    world.run(ofMinutes(1));
    assertThat(world.starts).map(ScheduleSimulation.Start::type).containsExactly(FULL, VERIFIED);
  }

  @Test
  void gap_isShownUntilTheBackupsBeforeItAreGone() {
    ScheduleSimulation world = settled();
    world.gap = "the history is compacted";
    world.run(ofMinutes(6));
    world.gap = null;
    world.run(ofMinutes(6));
    assertThat(world.condition(ConditionType.CONTINUOUS)).isEqualTo("False Gap");

    world.oldestRevision = world.revision;
    world.run(ofMinutes(6));
    assertThat(world.condition(ConditionType.CONTINUOUS)).isEqualTo("True AsExpected");
  }

  @Test
  void upstreamEtcd_getsNoDeltas() {
    ScheduleSimulation world = settled();
    world.hasDeltas = false;
    world.run(ofHours(2), 600);

    assertThat(world.starts).isEmpty();
    assertThat(world.condition(ConditionType.CONTINUOUS)).isEqualTo("False Disabled");
  }

  @ParameterizedTest
  @ValueSource(strings = {"timeZone: Mars/Olympus", "verification: {schedule: '0 0 30 2 *'}"})
  void mistakeInTheSpec_isReported_andStopsNoBackup(String mistake) {
    var world = new ScheduleSimulation(DAILY + ", " + mistake);
    world.run(ofMinutes(6));

    assertThat(world.condition(ConditionType.STALLED)).isEqualTo("True InvalidSchedule");
    assertThat(world.starts(DELTA)).hasSize(1);
  }

  /// The simulation checks the invariants. When the faults end, every type of run comes again.
  @Test
  void afterAnyFaults_theScheduleRecovers() {
    Seeds.forEach(
        20,
        random -> {
          String spec =
              "schedule: '%s', timeZone: Europe/Berlin, firstBackup: %s, verification: {schedule: '7 * * * *'}"
                  .formatted(
                      random.nextBoolean() ? "*/20 * * * *" : "0 * * * *",
                      random.nextBoolean() ? "Immediate" : "Scheduled");
          var world = new ScheduleSimulation(spec);
          for (int round = 0; round < 40; round++) {
            disturb(world, spec, random);
            world.run(Duration.ofSeconds(random.nextInt(1, 900)), random.nextInt(60, 300));
          }
          world.edit(spec);
          world.failing.clear();
          world.obstacle = null;
          world.diesBeforeCreating = false;
          world.runSeconds = 10;
          world.starts.clear();
          world.run(ofMinutes(80), 300);

          assertThat(world.starts(FULL)).hasSizeBetween(1, 6);
          assertThat(world.starts(VERIFIED)).hasSizeBetween(1, 4);
          assertThat(world.starts(DELTA)).isNotEmpty();
          assertThat(world.condition(ConditionType.READY)).isEqualTo("True BackedUp");
          assertThat(world.condition(ConditionType.VERIFIED)).isEqualTo("True HashMatch");
        });
  }

  private static void disturb(ScheduleSimulation world, String spec, RandomGenerator random) {
    BackupType type = List.of(BackupType.values()).get(random.nextInt(BackupType.values().length));
    switch (random.nextInt(11)) {
      case 0 -> world.now = world.now.plusSeconds(random.nextInt(-7200, 7200));
      case 1 -> world.now = world.now.plus(ofDays(random.nextInt(-400, 400)));
      case 2 ->
          world.failing.put(type, random.nextBoolean() ? Reason.DAMAGED : Reason.ACCESS_DENIED);
      case 3 -> world.failing.clear();
      case 4 -> world.obstacle = random.nextInt(3) == 0 ? NO_QUORUM : null;
      case 5 -> world.clusterId += "1";
      case 6 -> world.edit(spec + ", paused: " + (random.nextInt(3) == 0));
      case 7 -> world.diesBeforeCreating = random.nextInt(3) == 0;
      case 8 -> world.runs.removeIf(_ -> random.nextBoolean());
      case 9 -> world.runSeconds = random.nextInt(30, 1000);
      default -> world.edit(spec + ", job: {activeDeadlineSeconds: 900}");
    }
  }
}
