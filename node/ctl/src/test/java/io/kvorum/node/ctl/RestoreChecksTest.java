package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The checks that the operator runs before it restores a cluster that exists.
@Tag("slow")
final class RestoreChecksTest {
  @TempDir Path directory;

  @Test
  void unneeded_acceptsAnEmptyStore_onlyUpToTheRevisionThatWasSeen() throws IOException {
    Path backup = directory.resolve("empty.db");
    BackupFile.writeEmpty(backup);
    String data = directory.resolve("data").toString();
    Path password = Files.writeString(directory.resolve("password"), "secret");
    Path result = directory.resolve("result");
    CommandRun.of(
        "restore",
        backup.toString(),
        "--data-dir=" + data,
        "--bump-revision=7",
        "--operator-password-file=" + password);

    String report = "--result-file=" + result;
    assertThat(
            CommandRun.of("backup", "unneeded", data, "--revision=8", "--name=demo-1", report)
                .errors())
        .doesNotContain("Error");
    assertThat(JsonTrees.parseObject(Files.readString(result)).path("uri").asText())
        .isEqualTo("demo-1");
    CommandRun.of("backup", "unneeded", data, "--revision=1", report);
    assertThat(Files.readString(result)).contains("DataDirNotEmpty", "keys or their history");
  }

  @Test
  void compare_findsNothingNewer_inAnEmptyDestination() {
    assertThat(
            CommandRun.of(
                    "backup", "compare", directory.toString(), "--cluster-id=a", "--revision=5")
                .output())
        .contains("No backup is newer");
  }
}
