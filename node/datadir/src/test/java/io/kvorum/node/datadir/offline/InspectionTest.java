package io.kvorum.node.datadir.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.offline.CrashedMember.Moment;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// `inspect` and `save-snapshot` find a member's whole log, and leave its directory as it was.
final class InspectionTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource
  void crashedMember_isReadWhole_andUnchanged(Moment moment) {
    Seeds.forEachSeed(
        1,
        (seed, random) -> {
          Path data = directory.resolve("member" + seed);
          MemberHistory history = CrashedMember.create(data, moment, random);
          Map<Path, String> before = OfflineRun.fingerprint(data);
          Path backup = directory.resolve("saved.db");
          Path work = directory.resolve("work");

          var inspected = OfflineRun.inspect(data, work);
          var saved = OfflineRun.save(backup, data);

          assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
          assertThat(work).isEmptyDirectory();
          assertThat(inspected.number("lastIndex")).isEqualTo(history.lastIndex());
          assertThat(inspected.number("revision")).isEqualTo(history.revision());
          assertThat(inspected.number("hash")).isEqualTo(history.hash());
          assertThat(saved.success().get("sha256").textValue())
              .isEqualTo(OfflineRun.sha256(backup));
          Path restored = directory.resolve("restored" + seed);
          new TestRestore(backup, restored).run().success();
          assertThat(OfflineRun.inspect(restored).number("hash")).isEqualTo(history.hash());
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void corruptAlarm_isShown_ifItNamesThisMember(boolean isItsOwn) {
    Path data = directory.resolve("data");
    CrashedMember.createWithAlarm(data, isItsOwn, new SplittableRandom(1));

    assertThat(OfflineRun.inspect(data).success().has("corrupt")).isEqualTo(isItsOwn);
  }

  /// A stop or an election touches the log long after the last write that the member received.
  @Test
  void time_doesNotFollowTheFiles() throws IOException {
    Path data = directory.resolve("data");
    var _ = CrashedMember.create(data, Moment.COMPACTING, new SplittableRandom(1));
    var before = OfflineRun.inspect(data).success().get("time");

    Files.setLastModifiedTime(
        CrashedMember.newestSegment(data.resolve("member/log")), FileTime.fromMillis(0));

    assertThat(OfflineRun.inspect(data).success().get("time")).isEqualTo(before);
  }

  @Test
  void directoryWithoutAMember_isRejected() throws IOException {
    Path data = directory.resolve("data");
    rejected(data, "NoData", "no member has stored data in " + data);
    assertThat(data).doesNotExist();
    DataDirectory.open(data, data.resolve("member/log")).close();
    rejected(data, "NoData", "no member has stored data");
    Files.createDirectory(data.resolve("member/wal"));
    rejected(data, "InvalidArgument", "contains etcd's data");
  }

  /// Each defect is found before the one that was added before it.
  @Test
  void damagedOrNewerDirectory_isRejected() throws IOException {
    Path data = directory.resolve("data");
    var _ = CrashedMember.create(data, Moment.COMPACTING, new SplittableRandom(1));
    Path member = data.resolve("member");
    Files.delete(CrashedMember.newestSegment(member.resolve("log")));
    rejected(data, "Damaged", "lacks entry");
    StateDirectory.delete(member.resolve("log"));
    rejected(data, "Damaged", "--wal-dir");
    try (Stream<Path> files = Files.walk(member.resolve("state"))) {
      for (Path table : files.filter(file -> file.toString().endsWith(".sst")).toList()) {
        byte[] bytes = Files.readAllBytes(table);
        bytes[10] ^= 1;
        Files.write(table, bytes);
      }
    }
    rejected(data, "Damaged", "checksum mismatch");
    StateDirectory.delete(member.resolve("state"));
    rejected(data, "Damaged", "holds no state");
    Files.writeString(member.resolve("IDENTITY"), "x");
    rejected(data, "Damaged", "IDENTITY is damaged");
    Files.writeString(member.resolve("FORMAT"), "99");
    rejected(data, "InvalidArgument", "run a newer version");
  }

  @Test
  void placeInsideTheDirectory_isNotWrittenTo() throws IOException {
    Path data = directory.resolve("data");
    var _ = CrashedMember.create(data, Moment.WRITING_THE_LOG, new SplittableRandom(1));
    Path link = Files.createSymbolicLink(directory.resolve("link"), data);
    Map<Path, String> before = OfflineRun.fingerprint(data);
    OfflineRun.save(link.resolve("x.db"), data)
        .assertFailed("InvalidArgument", "must stay unchanged");
    OfflineRun.inspect(link, data.resolve("a/b"))
        .assertFailed("InvalidArgument", "must stay unchanged");
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
  }

  private void rejected(Path data, String reason, String message) {
    Path backup = directory.resolve("never.db");
    OfflineRun.inspect(data).assertFailed(reason, message);
    OfflineRun.save(backup, data).assertFailed(reason, message);
    assertThat(backup).doesNotExist();
  }
}
