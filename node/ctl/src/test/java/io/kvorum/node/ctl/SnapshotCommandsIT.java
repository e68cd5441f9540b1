package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Saved files, and what is said of them, compared with etcdctl.
@Timeout(600)
@Tag("tools")
final class SnapshotCommandsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Test
  void savedFiles_areSoundForBoth() throws IOException {
    Path ours = directory.resolve("ours.db");
    try (var server = new EtcdServer(Files.createDirectory(directory.resolve("etcd")))) {
      var environment = CommandRun.longTimeoutsFor(server);
      for (String line :
          List.of(
              "put k v", "put k w", "lease grant 100", "del k", "put a 1", "put a 2", "put b 1")) {
        assertThat(CommandRun.of(List.of(line.split(" ", -1)), "", environment).exitCode())
            .isZero();
      }
      assertThat(CommandRun.of(List.of("snapshot", "save", ours.toString()), "", environment))
          .isEqualTo(
              new CommandRun(0, "Snapshot saved at " + ours + "\nServer version 3.6.0\n", ""));
    }
    assertThat(directory.resolve("ours.db.part")).doesNotExist();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(ours)))
        .as("it holds the hashes of passwords")
        .isEqualTo("rw-------");
    assertThat(CommandRun.of("snapshot", "status", ours.toString(), "-w", "json").output())
        .as("two keys are left")
        .contains("\"revision\":7,\"totalKey\":2,");
    for (String command : List.of("snapshot status", "hashkv", "hashkv --rev 3")) {
      for (String format : List.of("simple", "json", "fields", "table", "protobuf")) {
        String line = command + " -w " + format;
        String[] words = (line + " " + ours).split(" ", -1);
        CommandRun run = CommandRun.of(words);
        // etcdutl writes to the file that it hashes.
        words[words.length - 1] = Files.copy(ours, directory.resolve(line)).toString();
        Program.Result stock = Program.command("etcdutl").with(words).run(BOUND);
        assertThat(run.output()).as(line).isEqualTo(stock.rawOutput());
        assertThat(run.exitCode()).as(line).isEqualTo(stock.exitCode());
      }
    }
    damage_isTold(ours);
  }

  private void damage_isTold(Path sound) throws IOException {
    byte[] bytes = Files.readAllBytes(sound);
    byte[] flipped = bytes.clone();
    flipped[bytes.length / 2] ^= 1;
    assertThat(status(flipped)).startsWith("Error: expected sha256 ").contains(", got ");
    assertThat(status(Arrays.copyOf(bytes, bytes.length / 2)))
        .contains("the file is truncated: it should have ");
    assertThat(status(new byte[9_000])).contains("this is not a bbolt file");
    assertThat(status(new byte[0])).contains("this is not a bbolt file");
  }

  private String status(byte[] bytes) throws IOException {
    Path file = Files.write(directory.resolve("damaged.db"), bytes);
    CommandRun run = CommandRun.of("snapshot", "status", file.toString());
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.output()).isEmpty();
    assertThat(run.errors()).hasLineCount(1);
    return run.errors();
  }

  @Test
  void unreachableMember_leavesNoFile() {
    Path file = directory.resolve("never.db");
    CommandRun run =
        CommandRun.of(
            List.of("snapshot", "save", file.toString(), "--command-timeout=200ms"),
            "",
            Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:1"));
    assertThat(run.exitCode()).isEqualTo(5);
    assertThat(run.errors()).isEqualTo("Error: context deadline exceeded\n");
    assertThat(directory).isEmptyDirectory();
  }
}
