package io.kvorum.node.backup.destination;

import static io.kvorum.node.backup.destination.DestinationContract.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import io.kvorum.node.etcdformat.PortableFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryDestinationTest implements DestinationContract {

  private final Path directory;

  DirectoryDestinationTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Override
  public Destination destination() {
    return Destinations.open("file://" + directory, new S3Options(null, null, false, null, null));
  }

  @Test
  void objects_areForTheirOwner_unlessTheGroupIsAskedFor() throws IOException {
    destination().create("own", InputStream.nullInputStream());
    assertThat(Files.getPosixFilePermissions(directory.resolve("own")))
        .containsExactlyInAnyOrder(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
    new DirectoryDestination(directory, true).create("shared", InputStream.nullInputStream());
    // The umask decides how much of the access is left.
    Path expected =
        Files.createFile(directory.resolve("expected"), PortableFiles.mode(directory, "rw-rw----"));
    assertThat(Files.getPosixFilePermissions(directory.resolve("shared")))
        .isEqualTo(Files.getPosixFilePermissions(expected));
  }

  @Test
  void ofRacingWriters_oneWins() throws Exception {
    Path file = directory.resolve("raced");
    race(file, n -> destination().create("raced", new ByteArrayInputStream(new byte[] {n})));
  }

  @Test
  void ofRacingWriters_oneWinsWithoutHardLinks() throws Exception {
    Path file = directory.resolve("raced");
    race(
        file,
        n ->
            DirectoryDestination.renameUnlessTaken(
                Files.write(directory.resolve(".kvorum-upload-" + n), new byte[] {n}), file));
    assertThat(destination().list("")).extracting(StoredObject::name).containsExactly("raced");
  }

  private interface Racer {
    boolean write(byte number) throws IOException;
  }

  private static void race(Path file, Racer racer) throws Exception {
    try (var threads = Executors.newFixedThreadPool(8)) {
      var writers =
          IntStream.range(0, 8).<Callable<Boolean>>mapToObj(n -> () -> racer.write((byte) n));
      var won = threads.invokeAll(writers.toList()).stream().map(Future::resultNow).toList();
      assertThat(won).containsOnlyOnce(true);
      assertThat(Files.readAllBytes(file)).containsExactly(won.indexOf(true));
    }
  }

  @Test
  void failedWrite_leavesNoFile() {
    InputStream content = DestinationContract.failingAfter(1 << 20, new IOException("lost"));

    assertThatThrownBy(() -> destination().create("a", content))
        .isInstanceOf(UncheckedIOException.class);

    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void abortUploads_removesOnlyOldUploads() throws IOException {
    Path fresh = Files.createFile(directory.resolve(".kvorum-upload-1"));
    Path old = Files.createFile(directory.resolve(".kvorum-upload-2"));
    Path object = Files.createFile(directory.resolve("object"));
    Files.setLastModifiedTime(old, FileTime.from(Instant.EPOCH));
    Files.setLastModifiedTime(object, FileTime.from(Instant.EPOCH));

    destination().abortUploads("other/", Duration.ofDays(1));
    assertThat(old).exists();
    destination().abortUploads("", Duration.ofDays(1));

    assertThat(old).doesNotExist();
    assertThat(fresh).exists();
    assertThat(object).exists();
  }

  @Test
  void fullDisk_isSaidSo() {
    assertThatThrownBy(() -> Files.write(Path.of("/dev/full"), new byte[1]))
        .isInstanceOfSatisfying(
            IOException.class,
            full ->
                assertThat(DirectoryErrors.explain("write", "file:///a", full).kind())
                    .isEqualTo(Kind.FULL));
  }

  @Test
  void fileInPlaceOfADirectory_isNamed() throws IOException {
    Files.createFile(directory.resolve("a"));

    assertThat(failure(() -> destination().create("a/b", InputStream.nullInputStream())))
        .hasMessageEndingWith(directory + "/a: Not a directory; check the destination's path");
  }
}
