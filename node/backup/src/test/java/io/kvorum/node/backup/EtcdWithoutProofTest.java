package io.kvorum.node.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Backups of an etcd that has compacted the changes with which its last backup ends.
final class EtcdWithoutProofTest {
  private static final RetentionPolicy LAST_ONE = new RetentionPolicy(1, Duration.ZERO, 0, 0, 0, 0);

  @TempDir private Path directory;
  private ArchiveFixture fixture;
  private ModelStore etcd;
  private String writer = "";
  private int serial;

  @BeforeEach
  void startEtcd() {
    fixture = new ArchiveFixture(directory);
    etcd = fixture.store;
    etcd.isEtcd = true;
    put("old", 1);
  }

  @ParameterizedTest(name = "{0}, writer: \"{1}\"")
  @CsvSource({"FULL,''", "FULL,uid", "DELTA,''", "VERIFY,uid"})
  void oldVolume_thatLeavesNoTraceInTheKeys_isAFork(Run run, String uid) {
    writer = uid;
    put("only copy", 1);
    BackupName later = save(Run.FULL).backup().backup();

    etcd.forkAt(2);
    for (int day = 0; day < 12; day++) {
      fixture.now = fixture.now.plus(Duration.ofDays(1));
      put("heartbeat", 3);
      save(run);
    }

    assertThat(fixture.deleted).noneMatch(uri -> uri.endsWith(later.dataObject()));
    assertThatThrownBy(() -> new ArchiveListing(fixture.destination).find(""))
        .isInstanceOfSatisfying(
            ArchiveException.class,
            e -> assertThat(e.reason()).isEqualTo(ArchiveException.Reason.AMBIGUOUS_CLUSTER));
  }

  /// The heartbeats push the lost write out of the manifest's marks.
  @ParameterizedTest(name = "lost: {0}, made instead: {1}, writer: \"{2}\"")
  @CsvSource({"old,heartbeat,''", "old,heartbeat,uid", "new,other,''"})
  void oldVolume_withAKeyThatTheBackupContradicts_isAFork(String lost, String made, String uid) {
    writer = uid;
    put(lost, 1);
    put("heartbeat", 20);
    save(Run.FULL);

    etcd.forkAt(2);
    put(made, 1);
    put("heartbeat", 25);

    assertThat(save(Run.FULL).fork()).contains("the newest may be c1-1");
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void etcdThatKeepsRunning_keepsWhatThePolicySays(Run run) {
    for (int hour = 0; hour < 4; hour++) {
      put("heartbeat", 3);
      save(run);
    }

    assertThat(fixture.catalog().backups()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(Run.class)
  void etcdThatRestarts_keepsWhatThePolicySays_andOneLease(Run run) {
    for (int hour = 0; hour < 4; hour++) {
      restartAndWrite();
      assertThat(save(run).fork()).isEmpty();
    }

    assertThat(fixture.catalog().backups()).hasSize(1);
    assertThat(etcd.backupLeases()).hasSize(1);
  }

  @Test
  void failedRuns_raiseNoAlarm_andLeaveNoLeases() {
    save(Run.FULL);
    fixture.destination.maxObjectBytes = 10_000;
    for (int hour = 0; hour < 3; hour++) {
      restartAndWrite();
      assertThatThrownBy(() -> save(Run.FULL)).hasMessageContaining("the limit of an object");
    }
    assertThat(etcd.backupLeases()).hasSize(1);

    fixture.destination.maxObjectBytes = Long.MAX_VALUE;
    restartAndWrite();

    assertThat(save(Run.FULL).fork()).isEmpty();
    assertThat(fixture.catalog().backups()).hasSize(1);
  }

  @ParameterizedTest(name = "{0}, then an old volume: {1}")
  @CsvSource({
    "FULL,false",
    "FULL,true",
    "DELTA,false",
    "DELTA,true",
    "VERIFY,false",
    "VERIFY,true"
  })
  void runThatIsKilledAtAnyCall_leavesTheProofRight(Run run, boolean isOldVolume) {
    boolean wasKilled = true;
    for (int call = 1; wasKilled; call++) {
      startEtcd();
      save(Run.FULL);
      put("only copy", 1);
      put("heartbeat", 3);
      save(Run.FULL);
      restartAndWrite();
      wasKilled = saveUntil(call, run);

      if (isOldVolume) {
        etcd.forkAt(2);
        put("heartbeat", 12);
      }
      restartAndWrite();

      assertThat(save(Run.FULL).fork().isEmpty()).as("call %d", call).isEqualTo(!isOldVolume);
      assertThat(isOldVolume || etcd.backupLeases().size() == 1).as("call %d", call).isTrue();
    }
  }

  @Test
  void deletionOfTheLastBackup_raisesNoAlarm() {
    put("heartbeat", 3);
    fixture.run(Run.FULL);
    put("heartbeat", 3);
    BackupName last = fixture.run(Run.FULL).backup().backup();
    assertThat(new Pruner(fixture.catalog()).delete(last)).isTrue();
    restartAndWrite();

    assertThat(save(Run.FULL).fork()).isEmpty();
  }

  @Test
  void leaseThatSomebodyRevokes_raisesNoAlarm() {
    put("heartbeat", 3);
    save(Run.FULL);
    etcd.backupLeases().keySet().forEach(etcd::revokeLease);
    put("heartbeat", 3);

    assertThat(save(Run.FULL).fork()).isEmpty();
    assertThat(fixture.catalog().backups()).hasSize(1);
  }

  @Test
  void leaseOfAClient_staysEvenIfItsIdIsInTheSeries() {
    long id = requireNonNull(save(Run.FULL).backup().store().lease()) + 5;
    etcd.grantLease(id, Duration.ofMinutes(1));

    save(Run.FULL);

    assertThat(etcd.backupLeases()).containsKey(id).hasSize(2);
  }

  @Test
  void storeThatNoClientHasWrittenTo_getsNoLease() {
    etcd.forkAt(1);

    save(Run.FULL);

    assertThat(etcd.backupLeases()).isEmpty();
  }

  /// The backups of 0.1.0 have no lease either.
  @Test
  void restartAfterABackupWithoutALease_raisesNoAlarm_andThatBackupGoesAfterAWeek() {
    etcd.isFull = true;
    put("deleted", 1);
    put("heartbeat", 3);
    BackupName spared = save(Run.FULL).backup().backup();
    etcd.isFull = false;
    etcd.elect();
    etcd.write(List.of("deleted"), "", 0);

    for (int day = 0; day < 12; day++) {
      fixture.now = fixture.now.plus(Duration.ofDays(1));
      put("heartbeat", 3);
      BackupOutcome outcome = save(Run.FULL);
      assertThat(outcome.fork() + outcome.gap()).isEmpty();
      assertThat(outcome.warnings()).isEmpty();
      assertThat(day >= 7 || fixture.catalog().backups().contains(spared)).isTrue();
    }

    assertThat(fixture.catalog().backups()).hasSize(1);
  }

  /// Returns whether the run has come to that call of etcd or of the destination, and was killed.
  private boolean saveUntil(int call, Run run) {
    var left = new AtomicInteger(call);
    etcd.atCall =
        () -> {
          if (left.decrementAndGet() == 0) {
            throw new Kill();
          }
        };
    fixture.destination.atCall = etcd.atCall;
    try {
      save(run);
      return false;
    } catch (Kill _) {
      return true;
    } finally {
      left.set(0);
    }
  }

  private void restartAndWrite() {
    fixture.now = fixture.now.plusSeconds(1);
    etcd.elect();
    put("old", 1);
    put("heartbeat", 3);
  }

  private void put(String key, int times) {
    IntStream.range(0, times).forEach(_ -> etcd.write(List.of(key), "v" + serial++, 0));
  }

  private BackupOutcome save(Run run) {
    fixture.now = fixture.now.plus(Duration.ofHours(1));
    etcd.compactRevision = etcd.revision();
    var labels = new BackupManifest.Labels("", "");
    return fixture.run(
        run, new BackupRequest(labels, new ArchiveWriter(writer), false, 0, 1_000, LAST_ONE));
  }
}
