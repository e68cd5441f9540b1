package io.kvorum.localkube.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `up` and `down --purge` leave the user's own files alone.
final class StateDirTest {

  @TempDir private Path root;

  @ParameterizedTest
  @ValueSource(strings = {"notes.txt", ".git/HEAD", "logs/mine.log", "server/main.go", "env"})
  void directoryWithOtherContent_isRejected_andNotChanged(String file) throws IOException {
    write(file);
    String name = file.split("/", -1)[0];
    assertThatThrownBy(() -> StateDir.open(root)).hasMessageContaining("contains " + name);
    assertThat(root.toFile().list()).containsExactly(name);
  }

  @Test
  void purge_keepsWhatTheUserHasAdded() throws IOException {
    write("local/infra1.log");
    StateDir directory = StateDir.open(root);
    for (String file : List.of("pid", "env", "kubeconfig", "buckets/backups/full", "notes.txt")) {
      write(file);
    }
    assertThat(StateDir.open(root).isOurs()).isTrue();
    directory.remove();
    assertThat(root.toFile().list()).containsExactlyInAnyOrder("local", "notes.txt");
  }

  @Test
  void startThatEndedBeforeItsLock_isResumedOrPurged() throws IOException {
    StateDir.open(root.resolve("state"));
    StateDir directory = StateDir.open(root.resolve("state"));
    assertThat(directory.isOurs()).isTrue();
    directory.remove();
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void directoryOfALaterVersion_isNeitherUsedNorPurged() throws IOException {
    StateDir directory = StateDir.open(root);
    Files.writeString(root.resolve("created-by-up"), "2\n");
    String both = "has format 2, but this version supports formats up to 1";

    assertThatThrownBy(() -> StateDir.open(root)).hasMessageContaining(both);
    assertThatThrownBy(directory::remove).hasMessageContaining(both);
    assertThat(root.resolve("volumes")).exists();
  }

  /// That release took any directory, and used a `logs` that was there.
  @Test
  void directoryOfTheFirstRelease_opens_andKeepsWhatWasThereBefore() throws IOException {
    write("thesis/draft.tex");
    write("logs/mine.log");
    Files.setPosixFilePermissions(
        root.resolve("logs"), PosixFilePermissions.fromString("rwxr-xr-x"));
    for (String name : List.of("server", "volumes", "buckets", "pods", "pids")) {
      Files.createDirectory(
          root.resolve(name),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    write("pid");
    StateDir.open(root).remove();
    assertThat(root.toFile().list()).containsExactlyInAnyOrder("thesis", "logs");
    assertThat(root.resolve("logs/mine.log")).exists();
  }

  private void write(String name) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "");
  }
}
