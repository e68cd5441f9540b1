package io.kvorum.bench.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Small file systems in memory, so that one member's disk can be filled.
final class Volumes implements AutoCloseable {
  private static final String OPTIONS = "size=512m,mode=700";

  private final List<Path> mounted = new ArrayList<>();

  void mount(Path directory) {
    try {
      Files.createDirectories(directory);
      Firewall.run("mount", "-t", "tmpfs", "-o", OPTIONS, "bench", directory.toString());
      mounted.add(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot mount a file system on " + directory, e);
    }
  }

  /// The members may still run.
  @Override
  public void close() throws IOException {
    for (Path directory : mounted) {
      Firewall.run("umount", "--lazy", directory.toString());
    }
  }
}
