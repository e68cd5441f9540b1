package io.kvorum.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.ArchiveFixture.Restored;
import io.kvorum.node.backup.ArchiveFixture.Run;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.retention.Pruner;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// How an archive keeps the tree of API v2, which has no revisions.
final class ArchivedV2Test {

  @TempDir private Path directory;
  private ArchiveFixture fixture;

  @BeforeEach
  void createFixture() {
    fixture = new ArchiveFixture(directory);
  }

  @Test
  void changeOfV2Alone_isSaved_andRestoredByTime() {
    save(Run.FULL, 1);
    Instant between = fixture.now.plusSeconds(1);
    assertThat(fixture.run(Run.DELTA).unchanged()).isTrue();
    assertThat(save(Run.DELTA, 2).backup().isFull()).isFalse();
    assertThat(fixture.run(Run.DELTA).unchanged()).isTrue();

    assertThat(v2At(new RestorePoint.Newest())).isEqualTo(2);
    assertThat(v2At(new RestorePoint.AtRevision(1))).isEqualTo(2);
    assertThat(v2At(new RestorePoint.AtTime(between))).isEqualTo(1);
  }

  @Test
  void revisionInsideADelta_hasTheTreeOfTheBackupBefore() {
    save(Run.FULL, 1);
    write();
    write();
    save(Run.DELTA, 2);
    assertThat(v2At(new RestorePoint.AtRevision(2))).isEqualTo(1);
    assertThat(v2At(new RestorePoint.AtRevision(3))).isEqualTo(2);
  }

  @Test
  void delta_leavesOutATree_thatEveryWayToItHas() {
    save(Run.FULL, 1);
    write();
    assertThat(savedBytes(save(Run.DELTA, 1))).isZero();
    BackupManifest full = save(Run.FULL, 2);
    write();
    assertThat(savedBytes(save(Run.DELTA, 2))).isPositive();
    write();
    assertThat(savedBytes(save(Run.DELTA, 2))).isZero();

    assertThat(v2At(new RestorePoint.Newest())).isEqualTo(2);
    assertThat(new Pruner(fixture.catalog()).delete(full.backup())).isTrue();
    assertThat(v2At(new RestorePoint.Newest())).isEqualTo(2);
  }

  @Test
  void deltaOfAnOlderMember_keepsTheEarlierTree_andTheRestoreSaysSo() {
    BackupManifest full = save(Run.FULL, 1);
    fixture.store.hidesV2 = true;
    write();
    save(Run.DELTA, 2);
    Restored restored = fixture.restore(new RestorePoint.Newest(), "");
    assertThat(restored.state().v2Index()).isEqualTo(1);
    assertThat(restored.warnings()).singleElement().asString().contains("API v2", full.name());

    fixture.store.hidesV2 = false;
    save(Run.DELTA, 2);
    assertThat(v2At(new RestorePoint.Newest())).isEqualTo(2);
  }

  @Test
  void verification_keepsTheTree_andFailsIfTheRestoreLacksIt() {
    save(Run.FULL, 1);
    assertThat(savedBytes(save(Run.VERIFY, 2))).isPositive();
    assertThat(v2At(new RestorePoint.Newest())).isEqualTo(2);

    fixture.losesV2 = true;
    assertThatThrownBy(() -> fixture.run(Run.VERIFY))
        .hasMessageContaining("do not restore the keys of API v2");
  }

  @Test
  void storeThatLacksOnlyChangesOfV2_beginsAnotherTimeline() {
    write();
    save(Run.FULL, 2);
    fixture.store.restoreWithTheSameId();
    fixture.store.v2Index = 1;
    assertThat(fixture.run(Run.DELTA).timeline()).isEqualTo(ModelStore.CLUSTER_ID + "-2");
  }

  private void write() {
    fixture.store.write(List.of("k"), "v", 0);
  }

  private BackupManifest save(Run run, long v2Index) {
    fixture.now = fixture.now.plusSeconds(60);
    fixture.store.v2Index = v2Index;
    return fixture.run(run).backup();
  }

  private static long savedBytes(BackupManifest backup) {
    return Objects.requireNonNull(backup.contents().v2()).savedBytes();
  }

  private long v2At(RestorePoint point) {
    Restored restored = fixture.restore(point, "");
    assertThat(restored.warnings()).isEmpty();
    return restored.state().v2Index();
  }
}
