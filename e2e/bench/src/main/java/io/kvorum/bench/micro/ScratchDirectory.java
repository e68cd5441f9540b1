package io.kvorum.bench.micro;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// A temporary directory inside the project, so that it is on the disk being measured.
record ScratchDirectory(Path folder) implements AutoCloseable {

  static ScratchDirectory make() {
    Path base = Path.of(System.getProperty("kvorum.root", ".")).resolve("target/bench");
    try {
      return new ScratchDirectory(
          Files.createTempDirectory(Files.createDirectories(base), "micro-"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory in" + base, e);
    }
  }

  @Override
  public void close() {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + folder, e);
    }
  }
}
