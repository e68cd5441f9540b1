package io.kvorum.images;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;

/// Work on whole trees of files.
final class Folders {

  private Folders() {}

  /// Everything below a folder, parents first.
  static List<Path> walk(Path folder) throws IOException {
    try (Stream<Path> paths = Files.walk(folder)) {
      return paths.skip(1).sorted().toList();
    }
  }

  /// Removes a folder with all that is in it, if it is there.
  static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      for (Path path : walk(folder).reversed()) {
        Files.delete(path);
      }
      Files.delete(folder);
    }
  }

  /// Copies what is in one folder into another. A link becomes the file that it points to.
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

  /// Writes a file, and makes the folders above it.
  static void write(Path file, InputStream content) throws IOException {
    Files.createDirectories(file.getParent());
    Files.copy(content, file, StandardCopyOption.REPLACE_EXISTING);
  }

  /// Writes a text, and makes the folders above it.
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
