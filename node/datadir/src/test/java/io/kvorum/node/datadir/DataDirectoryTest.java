package io.kvorum.node.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two processes never share a directory. (That a lock ends with its process is tested with real
/// processes.)
final class DataDirectoryTest {

  @TempDir Path directory;

  @Test
  void lockedDirectory_namesItsHolder() {
    try (var held = DataDirectory.open(directory.resolve("a"), directory.resolve("log"))) {
      assertThat(held.identity()).isEmpty();
      assertThatThrownBy(
              () -> DataDirectory.open(directory.resolve("a"), directory.resolve("log2")))
          .isInstanceOf(StartFailure.class)
          .hasMessageContaining("in use by process " + ProcessHandle.current().pid());
    }
  }

  @Test
  void sharedLogDirectory_isRejected() {
    try (var held = DataDirectory.open(directory.resolve("a"), directory.resolve("log"))) {
      assertThat(held.directories().log()).isEqualTo(directory.resolve("log"));
      assertThatThrownBy(() -> DataDirectory.open(directory.resolve("b"), directory.resolve("log")))
          .isInstanceOf(StartFailure.class)
          .hasMessageContaining("directory " + directory.resolve("log") + " is in use by process");
    }
  }

  @Test
  void closedDirectory_opensAgain() {
    DataDirectory.open(directory, directory.resolve("member/log")).close();
    DataDirectory.open(directory, directory.resolve("member/log")).close();
  }

  @Test
  void unwritableParent_isRejected() {
    assertThatThrownBy(() -> DataDirectory.open(Path.of("/proc/none"), Path.of("/proc/none/log")))
        .isInstanceOfSatisfying(
            StartFailure.class,
            failure ->
                assertThat(failure.exitCode()).isIn(ExitCode.NO_PERMISSION, ExitCode.DISK_FAILED));
  }

  /// A directory with data may have been opened to a backup job on purpose.
  @Test
  void givenLogDirectory_becomesPrivateWhileItIsEmpty() throws IOException {
    Path log = Files.createDirectory(directory.resolve("log"));
    var open = PosixFilePermissions.fromString("rwxr-xr-x");
    Files.setPosixFilePermissions(log, open);
    DataDirectory.open(directory.resolve("a"), log).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(log)))
        .isEqualTo("rwx------");

    Files.createFile(log.resolve("segment"));
    Files.setPosixFilePermissions(log, open);
    DataDirectory.open(directory.resolve("a"), log, _ -> {}).close();
    assertThat(Files.getPosixFilePermissions(log)).isEqualTo(open);
  }
}
