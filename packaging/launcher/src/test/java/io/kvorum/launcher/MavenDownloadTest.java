package io.kvorum.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Installs Maven from a repository that is a directory.
final class MavenDownloadTest {

  private static final String NAME = "apache-maven-" + MavenDownload.VERSION;
  private static final String ARCHIVE = NAME + "-bin.tar.gz";

  @TempDir private Path repository;
  @TempDir private Path home;

  @BeforeEach
  void publishAnArchive() throws IOException, InterruptedException {
    Path bin = Files.createDirectories(repository.resolve(NAME).resolve("bin"));
    assertThat(Files.createFile(bin.resolve("mvn")).toFile().setExecutable(true)).isTrue();
    var tar = new ProcessBuilder("tar", "-czf", ARCHIVE, NAME).directory(repository.toFile());
    assertThat(tar.start().waitFor()).isZero();
  }

  @Test
  void maven_isDownloadedOnce() throws IOException, InterruptedException {
    String checksum = MavenDownload.sha512(Files.readAllBytes(repository.resolve(ARCHIVE)));
    Files.writeString(repository.resolve(ARCHIVE + ".sha512"), checksum + "\n");

    Path mvn = MavenDownload.install(repository.toUri().toString(), home);

    assertThat(mvn).isExecutable();
    assertThat(home.toFile().list()).containsExactly(NAME);
    assertThat(MavenDownload.install("file:/absent/", home)).isEqualTo(mvn);
  }

  @Test
  void wrongChecksum_installsNothing() throws IOException {
    Files.writeString(repository.resolve(ARCHIVE + ".sha512"), "0".repeat(128));

    assertThatThrownBy(() -> MavenDownload.install(repository.toUri().toString(), home))
        .hasMessageContaining("checksum mismatch");
    assertThat(home).isEmptyDirectory();
  }
}
