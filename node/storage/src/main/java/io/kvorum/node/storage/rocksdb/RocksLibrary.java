package io.kvorum.node.storage.rocksdb;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/// Loads RocksDB's native library.
///
/// The launcher, the Debian package and the image install it next to the jars. Elsewhere it is
/// unpacked from its jar to a temporary file, which is deleted right after loading. Deleting it on
/// exit would leave a copy after every kill, and a crash loop would fill the disk.
final class RocksLibrary {
  private static final String LIBRARY_PATH = "java.library.path";

  private static boolean loaded;

  private RocksLibrary() {}

  /// Loads the library unless it is already loaded.
  ///
  /// @throws UnsatisfiedLinkError if it, or a library that it needs, is missing
  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  static synchronized void load() {
    if (loaded) {
      return;
    }
    String name = Environment.getJniLibraryFileName("rocksdb");
    Optional<Path> installed =
        Stream.of(System.getProperty(LIBRARY_PATH, "").split(File.pathSeparator, -1))
            .map(directory -> Path.of(directory, name).toAbsolutePath())
            .filter(Files::exists)
            .findFirst();
    if (installed.isPresent()) {
      // RocksDB's own loader would hide why this fails.
      System.load(installed.get().toString());
    } else {
      unpack(name);
    }
    RocksDB.loadLibrary();
    loaded = true;
  }

  private static void unpack(String name) {
    String missing = name + " is not in " + System.getProperty(LIBRARY_PATH);
    if (RocksDB.class.getResource("/" + name) == null) {
      throw new UnsatisfiedLinkError(missing);
    }
    try {
      Path directory = Files.createTempDirectory("kvorum-rocksdb");
      try {
        NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
      } finally {
        delete(directory);
      }
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw new UnsatisfiedLinkError(
          missing
              + " and cannot be loaded from the temporary directory, "
              + System.getProperty("java.io.tmpdir")
              + ": "
              + e.getMessage()
              + "; it must be writable, not mounted noexec, and have 20 MB free; choose"
              + " another with JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=DIR");
    }
  }

  private static void delete(Path directory) throws IOException {
    List<Path> files;
    try (Stream<Path> listed = Files.list(directory)) {
      files = listed.toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
    Files.delete(directory);
  }
}
