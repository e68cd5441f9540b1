package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What the commands on data directories print and report.
@Tag("slow")
final class DataDirectoryCommandsTest {
  private static final String COMPACTED = "--mark-compacted";
  private static final String NO_BUMP = "--bump-revision=0";

  @TempDir Path directory;

  @Test
  void restoredDirectory_isDefragmentedInspectedAndSaved() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    Path data = directory.resolve("data");
    String flag = "--data-dir=" + data;

    assertThat(succeed("snapshot", "restore", backup.toString(), flag).errors())
        .contains("restored 0 keys and 0 leases at revision 1 into " + data + "\n");
    assertThat(succeed("etcdutl", "defrag", flag).errors()).contains("defragmented " + data);
    assertThat(succeed("inspect", flag, "--hash").output())
        .contains("LAST INDEX        1\n", "HASH");
    assertThat(succeed("inspect", flag, "-w", "json").output())
        .contains("\"revision\":1,")
        .doesNotContain("hash");
    String saved = directory.resolve("saved.db").toString();
    assertThat(succeed("save-snapshot", saved, flag).output()).contains("SHA256");
    assertThat(succeed("snapshot", "status", saved).errors()).isEmpty();
  }

  /// The database beside a member's data is that of an etcd that has started empty.
  @Test
  void memberThatEtcdHasRunOn_isNotRestoredFromTheFilesOfEtcd() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    succeed("restore", backup.toString(), data("both"));
    Path snap = directory.resolve("both/member/snap");
    Files.deleteIfExists(snap);
    Files.copy(backup, Files.createDirectory(snap).resolve("db"));

    String from = directory.resolve("both").toString();
    assertThat(CommandRun.of("restore", from, "--from-data-dir", data("copy")).errors())
        .contains("is Kvorum's");
  }

  @Test
  void restore_bumpsAndCompacts_unlessItIsToldNotTo() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    String archive = Files.createDirectory(directory.resolve("archive")).toString();
    String plain = directory.resolve("plain").toString();

    succeed("restore", archive, "--or-empty", "--bump-revision=7", COMPACTED, data("empty"));
    succeed("restore", backup.toString(), data("plain"), NO_BUMP);
    succeed("restore", backup.toString(), data("file"));
    succeed("restore", plain, "--from-data-dir", "--save-to=" + archive, data("copy"));
    succeed("restore", archive, named(archive), data("archived"));
    succeed("restore", archive, named(archive), data("chosen"), "--bump-revision=7");

    assertThat(Stream.of("empty", "plain", "file", "copy", "archived", "chosen"))
        .map(name -> JsonTrees.parseObject(succeed("inspect", data(name), "-w", "json").output()))
        .map(json -> json.findValue("revision") + " " + json.findValue("compactRevision"))
        .containsExactly(
            "1 null",
            "1 null",
            "1000000001 1000000001",
            "1000000001 1000000001",
            "1000000001 1000000001",
            "8 8");
    assertThat(CommandRun.of("restore", archive, data("open"), COMPACTED + "=false").errors())
        .contains("must be set together");
  }

  /// A mistyped address has the backups of the store that began empty there.
  @Test
  void archiveOfAnEmptyStore_holdsNoData() throws IOException {
    String archive = Files.createDirectory(directory.resolve("archive")).toString();
    succeed("restore", archive, "--or-empty", data("first"));
    String first = directory.resolve("first").toString();
    succeed("restore", first, "--from-data-dir", "--save-to=" + archive, data("copy"));

    assertThat(CommandRun.of("restore", archive, data("plain")).errors()).contains("no client");
    assertThat(
            CommandRun.of("restore", archive, named(archive), "--in-place", data("in-place"))
                .errors())
        .contains("no client");
    assertThat(succeed("restore", archive, "--or-empty", data("second"), "-w", "json").output())
        .contains("was empty");
    assertThat(succeed("backup", "list", archive).output()).contains("full");
  }

  /// Names the only cluster of an archive, as the restore of an empty store must.
  private static String named(String archive) {
    return "--cluster-id=" + Objects.requireNonNull(Path.of(archive).toFile().list())[0];
  }

  /// The cluster has a backup at revision 1, and one after a promotion.
  @Test
  void earlierBackup_isBumpedPastTheLaterOnes() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    String archive = Files.createDirectory(directory.resolve("archive")).toString();
    succeed("restore", backup.toString(), data("early"), NO_BUMP);
    succeed("restore", backup.toString(), data("late"), "--bump-revision=5000", COMPACTED);
    for (String name : List.of("early", "late")) {
      String from = directory.resolve(name).toString();
      succeed("restore", from, "--from-data-dir", "--save-to=" + archive, data(name + "-copy"));
    }
    Function<List<String>, CommandRun> restore =
        flags ->
            CommandRun.of(
                Stream.concat(
                        Stream.of(
                            "restore", archive, "--revision=1", "--bump-revision=100", COMPACTED),
                        flags.stream())
                    .toArray(String[]::new));

    CommandRun alone = restore.apply(List.of(data("alone")));
    assertThat(alone.exitCode()).as(alone.errors()).isZero();
    assertThat(succeed("inspect", data("alone"), "-w", "json").output())
        .contains("\"revision\":5101,");

    String two = "--initial-cluster=default=http://localhost:2380,other=http://localhost:2381";
    assertThat(restore.apply(List.of(data("first"), two)).errors())
        .contains("set --bump-from=5001 for every member");
    assertThat(restore.apply(List.of(data("first"), two, "--bump-revision=5001")).errors())
        .as("a bump that leaves no room for the writes after the last backup")
        .contains("set --bump-from=5001 for every member");
    assertThat(restore.apply(List.of(data("first"), two, "--bump-from=5001")).exitCode()).isZero();
  }

  /// The operator passes `--save-first` with every revision, also with that of the newest backup.
  @Test
  void revisionOfTheNewestBackup_isRestored_thoughNothingCanBeSavedFirst() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    String archive = Files.createDirectory(directory.resolve("archive")).toString();
    String old = directory.resolve("old").toString();
    succeed("restore", backup.toString(), data("old"), NO_BUMP);
    succeed("restore", old, "--from-data-dir", "--save-to=" + archive, data("copy"));
    Function<Integer, CommandRun> restore =
        revision ->
            CommandRun.of(
                "restore",
                archive,
                named(archive),
                "--revision=" + revision,
                "--save-first=delta",
                "--endpoints=127.0.0.1:1",
                "--dial-timeout=100ms",
                "--command-timeout=100ms",
                data("at-" + revision));

    CommandRun newest = restore.apply(1);
    assertThat(newest.exitCode()).as(newest.errors()).isZero();
    assertThat(restore.apply(2).errors()).contains("127.0.0.1:1");
  }

  @Test
  void newestBackupOfAFormerDestination_isRestoredOnlyByName() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    Path archive = Files.createDirectory(directory.resolve("archive"));
    String old = directory.resolve("old").toString();
    succeed("restore", backup.toString(), data("old"));
    succeed("restore", old, "--from-data-dir", "--save-to=" + archive, data("copy"));
    String id = Objects.requireNonNull(archive.toFile().list())[0];
    Path records = Files.createDirectory(archive.resolve(id).resolve("continued"));
    Files.writeString(records.resolve("after-1-at-0"), "s3://new/orders\n");

    assertThat(CommandRun.of("restore", archive.toString(), "--or-empty", data("a")).errors())
        .contains("continue in s3://new/orders", "(--cluster-id): " + id + "-1");
    assertThat(directory.resolve("a")).doesNotExist();
    succeed("restore", archive.toString(), "--cluster-id=" + id + "-1", data("b"));
  }

  /// After two restores, nobody remembers which ID the cluster had at a time.
  @Test
  void timeBeforeATimeline_isAnsweredWithTheOneThatHasIt() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    Path archive = Files.createDirectory(directory.resolve("archive"));
    Function<String, String> save =
        name -> {
          Set<String> before = Set.of(Objects.requireNonNull(archive.toFile().list()));
          succeed("restore", backup.toString(), "--initial-cluster-token=" + name, data(name));
          String old = directory.resolve(name).toString();
          succeed("restore", old, "--from-data-dir", "--save-to=" + archive, data(name + "-copy"));
          return Stream.of(Objects.requireNonNull(archive.toFile().list()))
              .filter(each -> !before.contains(each))
              .findFirst()
              .orElseThrow();
        };
    String first = save.apply("first");
    String time = "--time=" + Instant.now();
    String second = save.apply("second");

    assertThat(
            CommandRun.of("restore", archive.toString(), "--cluster-id=" + second, time, data("a"))
                .errors())
        .contains("the backups of that time are in the timeline " + first + "-1");
    succeed("restore", archive.toString(), "--cluster-id=" + first + "-1", time, data("b"));
  }

  private String data(String name) {
    return "--data-dir=" + directory.resolve(name);
  }

  @Test
  void mistake_isAResultThatFitsATerminationMessage() {
    Path result = directory.resolve("result");
    String flag = "--result-file=" + result;
    assertThat(CommandRun.of("inspect", flag))
        .isEqualTo(new CommandRun(1, "", "Error: --data-dir is required\n"));
    assertThat(result).content().contains("\"reason\":\"InvalidArgument\"");
    assertThat(CommandRun.of("save-snapshot").errors()).contains("exactly one argument");

    assertThat(CommandRun.of("inspect", flag, "--data-dir=" + "\1".repeat(5_000)).exitCode())
        .isOne();
    assertThat(result).content().contains("cannot read").hasSizeLessThan(3_500);
  }

  private static CommandRun succeed(String... words) {
    CommandRun run = CommandRun.of(words);
    assertThat(run.exitCode()).as(run.errors()).isZero();
    return run;
  }
}
