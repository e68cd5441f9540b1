package io.kvorum.bench.cluster;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A file system on an emulated disk of 3,000 operations and 125 MB a second. Each operation takes
/// at least 1 ms. The Go program `clouddisk` serves it.
public final class CloudDisk implements AutoCloseable {
  private final Path directory;
  private final GoProgram server;

  /// Mounts it below `base`. It has no limits until [#limit].
  public CloudDisk(Path base) {

    try {
      directory = Files.createTempDirectory(Files.createDirectories(base), "disk-");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory in " + base, e);
    }
    // When the JVM exits it kills only the shell, so that the program can still unmount.
    server =
        new GoProgram(Program.command("sh", "-c", "clouddisk \"$0\"; exit", directory.toString()));
  }

  public Path mountPoint() {
    return directory.resolve("mount");
  }

  public void limit() {
    server.writeLine("");
    String _ = server.readLine();
  }

  @Override
  public void close() {
    server.program().endInput();
    int _ = server.program().awaitExit(ServerProcess.EXIT_BOUND);
  }
}
