package io.kvorum.node.etcdformat;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/// The steps of saving a backup that only a POSIX file system supports. Java rejects them on
/// Windows, where ctl runs too.
public final class PortableFiles {

  private PortableFiles() {}

  /// The attributes that give a new file a mode such as `rw-------`. On Windows the file inherits
  /// the access permissions of its directory instead.
  public static FileAttribute<?>[] mode(Path file, String mode) {
    if (!isPosix(file)) {
      return new FileAttribute<?>[0];
    }
    return new FileAttribute<?>[] {
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
    };
  }

  /// Makes the names in a directory durable, except on Windows.
  public static void maybeSyncDirectory(Path directory) throws IOException {
    if (isPosix(directory)) {
      try (FileChannel channel = FileChannel.open(directory)) {
        channel.force(true);
      }
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
