package io.kvorum.node.server.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import io.kvorum.node.backup.bolt.BoltFile;
import io.kvorum.node.backup.etcd.BackupContents;
import io.kvorum.node.backup.etcd.BackupFile;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.server.bootstrap.DataDirectory;
import io.kvorum.node.server.offline.CrashedMember.Moment;
import io.kvorum.node.server.snapshot.StateFolder;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `restore-snapshot` can be repeated, compacts as a member does, and never removes a member.
final class RestoreCommandTest {
  /// What a restore creates in `member/`, the last first.
  private static final List<String> CREATED =
      List.of(
          "RESTORED",
          "log/0000000000000001.log",
          "state/generation-00000001/CURRENT",
          "state/generation-00000001",
          "RESTORING",
          "FORMAT",
          ".");

  @TempDir Path folder;
  private final MemberHistory history = new MemberHistory();

  @Test
  void compact_givesTheHashAndRowsOfACompactedMember() {
    Seeds.forEachSeed(
        2,
        (seed, random) -> {
          var source = new MemberHistory();
          source.addRandom(150, random);
          // The backup may hold a compaction that has not begun, is running, or has ended.
          var _ = new Compaction(source.store).step(random.nextInt(1, 100));
          Path backup = source.save(folder.resolve("source.db"));
          long at;
          try (ReadView view = source.view()) {
            at = random.nextLong(Math.max(1, view.compactRevision()), view.revision() + 1);
          }
          source.add(new Command.Compact(at));
          Path data = folder.resolve("data" + seed);
          OfflineRun.of("restore-snapshot", backup, "--data-dir", data, "--compact", at).success();

          Path again = folder.resolve("again.db");
          var saved = OfflineRun.of("save-snapshot", again, "--data-dir", data, "--hash");
          assertThat(saved.number("hash")).isEqualTo(source.hash());
          var compaction = new Compaction(source.store);
          while (compaction.step(1_000)) {
            // Each call is one step.
          }
          assertThat(changes(again)).isEqualTo(changes(source.save(backup)));
        });
  }

  @Test
  void compactOutsideTheBackup_isRefused() {
    List.of("1", "2", "3").forEach(value -> history.add(MemberHistory.put("k", value)));
    history.add(new Command.Compact(3));
    for (long revision : List.of(2L, 5L)) {
      restore(folder.resolve("data"), "--compact=" + revision)
          .assertFailed("OutOfRange", "holds revisions 3 to 4");
    }
  }

  @Test
  void restoreThatWasKilledAtAnyStep_isBegunAgain() throws IOException {
    history.addRandom(50, new SplittableRandom(1));
    Path data = folder.resolve("volume");
    Files.createDirectories(data.resolve("lost+found"));
    Path member = data.resolve("member");
    JsonObject result = restore(data).success();
    for (int undone = 0; undone <= CREATED.size(); undone++) {
      Files.move(member.resolve("IDENTITY"), member.resolve("RESTORING"));
      CREATED
          .subList(0, undone)
          .forEach(name -> StateFolder.delete(member.resolve(name).normalize()));
      if (Files.exists(member.resolve("RESTORING"))) {
        assertThatThrownBy(() -> DataDirectory.open(data, member.resolve("log")))
            .hasMessageContaining("unfinished restore");
        OfflineRun.of("inspect", "--data-dir", data).assertFailed("Damaged", "unfinished restore");
        OfflineRun.of("restore-snapshot", "any.db", "--data-dir", data)
            .assertFailed("DataDirNotEmpty", "unfinished restore; remove it");
      }
      assertThat(restore(data).success()).isEqualTo(result);
      assertThat(OfflineRun.of("inspect", "--data-dir", data, "--hash").number("hash"))
          .isEqualTo(history.hash());
    }
    Map<Path, String> finished = OfflineRun.fingerprint(data);
    var again = OfflineRun.of("restore-snapshot", "gone.db", "--data-dir", data, "--if-missing");
    assertThat(again.success()).isEqualTo(result);
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(finished);
  }

  @Test
  void whatAMemberHasRunOn_isNeverRemoved() throws IOException {
    Path data = folder.resolve("data");
    var _ = CrashedMember.create(data, Moment.COMPACTING, new SplittableRandom(1));
    Map<Path, String> before = OfflineRun.fingerprint(data);
    restore(data).success();
    restore(data, "--initial-cluster-token=other")
        .assertFailed("DataDirNotEmpty", "a member's data");
    String itsLog = "--wal-dir=" + data.resolve("member/log");
    Path other = folder.resolve("other");
    restore(other, itsLog).assertFailed("DataDirNotEmpty", "a member's data");
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);

    restore(other, "--compact=99").assertFailed("OutOfRange", "cannot compact");
    restore(other, itsLog).assertFailed("DataDirNotEmpty", "a member has run on this log");
    OfflineRun.of("inspect", "--data-dir", data).success();

    for (String lost : List.of("RESTORED", "IDENTITY")) {
      Files.delete(data.resolve("member").resolve(lost));
      before = OfflineRun.fingerprint(data);
      restore(data).assertFailed("DataDirNotEmpty", "a member's data");
      assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
    }
  }

  @Test
  void leaseThatOnlyKeysName_getsTheGrace() throws IOException {
    for (long id : List.of(-7L, 1L, 2L)) {
      history.add(new Command.LeaseGrant(id, 10));
      history.add(new Command.Put(Bytes.utf8("k" + id), Bytes.EMPTY, id, false, false, false));
    }
    history.add(MemberHistory.put("k2", "without its lease"));
    KvStore.Batch batch = history.store.newBatch();
    List.of(-7L, 2L).forEach(id -> batch.delete(KvStore.Space.LEASE, Rows.leaseKey(id)));
    history.store.write(batch);

    assertThat(leasesAfterRestore(0)).containsOnly(new Lease(-7, 60, 0), new Lease(1, 10, 0));
    assertThat(leasesAfterRestore(90)).containsOnly(new Lease(-7, 90, 0), new Lease(1, 10, 90));
  }

  private List<Lease> leasesAfterRestore(int grace) throws IOException {
    Path data = folder.resolve("data" + grace);
    assertThat(restore(data, "--lease-grace=" + grace).number("leases")).isEqualTo(2);
    Path saved = folder.resolve("saved.db");
    OfflineRun.of("save-snapshot", saved, "--data-dir", data).success();
    return read(saved, BackupContents::leases);
  }

  private OfflineRun restore(Path data, String... flags) {
    Path backup = history.save(folder.resolve("backup.db"));
    var words =
        new ArrayList<Object>(
            List.of("restore-snapshot", backup, "--data-dir", data, "--if-missing"));
    words.addAll(List.of(flags));
    return OfflineRun.of(words.toArray());
  }

  private static List<HistoryWalk.Change> changes(Path backup) throws IOException {
    var changes = new ArrayList<HistoryWalk.Change>();
    var _ = read(backup, contents -> contents.forEachChange(changes::add));
    return changes;
  }

  private static <T> T read(Path backup, Function<BackupContents, T> reader) throws IOException {
    try (BackupFile file = BackupFile.open(backup)) {
      return reader.apply(new BackupContents(BoltFile.open(file)));
    }
  }
}
