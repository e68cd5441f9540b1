package io.kvorum.images;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/// Operations on directory trees.
final class Directories {

  private Directories() {}

  /// Everything below a directory, parents first.
  static List<Path> walk(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.skip(1).sorted().toList();
    }
  }

  /// Deletes a directory recursively, if it exists.
  static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      for (Path path : walk(directory).reversed()) {
        Files.delete(path);
      }
      Files.delete(directory);
    }
  }

  /// Copies a directory's contents into another directory, following links.
  static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    for (Path path : walk(from)) {
      Path target = to.resolve(from.relativize(path));
      if (Files.isDirectory(path)) {
        Files.createDirectories(target);
      } else {
        Files.copy(path, target);
      }
    }
  }

  /// Writes a file, creating its parent directories.
  static void write(Path file, InputStream content) throws IOException {
    Files.createDirectories(file.getParent());
    Files.copy(content, file, StandardCopyOption.REPLACE_EXISTING);
  }

  /// Writes a text file, creating its parent directories.
  static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  static void makeExecutable(Path file) throws IOException {
    if (!file.toFile().setExecutable(true, false)) {
      throw new ImageBuildException("cannot make " + file + " executable");
    }
  }
}
