package io.kvorum.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file system on an emulated disk of 3,000 operations and 125 MB a second. Each operation takes
/// at least 1 ms. The Go program `clouddisk` serves it.
public final class CloudDisk implements AutoCloseable {
  private final Path directory;
  private final Process process;

  /// Mounts it below `base`. It has no limits until [#limit].
  public CloudDisk(Path base) {
    Path program = SystemUnderTest.projectRoot().resolve("target/tools/bin/clouddisk");
    try {
      directory = Files.createTempDirectory(Files.createDirectories(base), "disk-");
      process =
          new ProcessBuilder(program.toString(), directory.toString())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      awaitAnswer();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot mount a disk (" + e + "); run ./kvorum test --prepare, and then as root", e);
    }
  }

  public Path mountPoint() {
    return directory.resolve("mount");
  }

  public void limit() {
    try {
      process.outputWriter(UTF_8).append('\n').flush();
      awaitAnswer();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot limit the disk", e);
    }
  }

  private void awaitAnswer() throws IOException {
    if (process.inputReader(UTF_8).readLine() == null) {
      throw new IOException("clouddisk has exited");
    }
  }

  /// The program ignores the signal, and cleans up because its input is closed.
  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
