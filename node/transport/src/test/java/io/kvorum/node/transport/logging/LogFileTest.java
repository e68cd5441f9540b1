package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Who can read a file of `--log-outputs`.
final class LogFileTest {

  @TempDir Path directory;

  @Test
  void newFile_isOnlyItsOwners_andAnExistingOneKeepsItsMode() throws IOException {
    Path file = directory.resolve("member.log");
    assertThat(modeAfterWriting(file)).isEqualTo("rw-------");

    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    assertThat(modeAfterWriting(file)).isEqualTo("rw-r-----");
    assertThat(file).hasContent("xx");
  }

  private static String modeAfterWriting(Path file) throws IOException {
    try (OutputStream log = Logs.append(file)) {
      log.write('x');
    }
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }
}
