package io.kvorum.node.storage.rocksdb;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Copies a store's directory in a moment, whatever its size and file system.
///
/// RocksDB never changes a table file; it only deletes it. So the copy has symbolic links to the
/// tables, and a deletion removes only the link. The few other files are small and are copied.
final class LinkedCopy {
  private LinkedCopy() {}

  static void create(Path source, Path directory) {
    try {
      Files.createDirectory(directory);
      for (Path file : list(source)) {
        String name = file.getFileName().toString();
        if (name.equals("CURRENT") || name.startsWith("MANIFEST-") || name.endsWith(".log")) {
          try (InputStream content = Files.newInputStream(file)) {
            Files.copy(content, directory.resolve(name));
          }
        }
      }
      // Listed again: a running store may have added tables, which the copied manifest names.
      for (Path file : list(source)) {
        if (RocksStore.isTable(file)) {
          Files.createSymbolicLink(directory.resolve(file.getFileName()), file.toAbsolutePath());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot copy %s to %s: %s".formatted(source, directory, e), e);
    }
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
