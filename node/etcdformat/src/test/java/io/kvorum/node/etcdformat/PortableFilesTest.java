package io.kvorum.node.etcdformat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A ZIP file stands in for Windows: it has no modes, and its directories cannot be opened.
final class PortableFilesTest {

  @Test
  void withPosix_theModeIsSet_andTheDirectoryIsOpened(@TempDir Path work) throws IOException {
    Path file = work.resolve("backup");
    Files.createFile(file, PortableFiles.mode(file, "rw-------"));

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThatIOException()
        .isThrownBy(() -> PortableFiles.maybeSyncDirectory(work.resolve("missing")));
  }

  @Test
  void withoutPosix_bothAreLeftOut(@TempDir Path work) throws IOException {
    try (var zip = FileSystems.newFileSystem(work.resolve("a.zip"), Map.of("create", "true"))) {
      assertThat(PortableFiles.mode(zip.getPath("backup"), "rw-------")).isEmpty();
      PortableFiles.maybeSyncDirectory(zip.getPath("/"));
    }
  }
}
