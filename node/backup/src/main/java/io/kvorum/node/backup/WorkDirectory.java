package io.kvorum.node.backup;

import io.kvorum.node.etcdformat.PortableFiles;
import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A private directory for the files of one run, which is removed when the run ends.
///
/// A lock file lies beside it. The kernel frees the lock of a killed run, and so the next run knows
/// which directories it may remove.
public final class WorkDirectory implements AutoCloseable {

  private static final String PREFIX = "kvorum-work-";
  private static final String LOCK = ".lock";

  private final Path lockFile;
  private final FileChannel lock;
  private int files;

  private WorkDirectory(Path lockFile, FileChannel lock) {
    this.lockFile = lockFile;
    this.lock = lock;
  }

  /// Removes what killed runs left in `parent`, and creates a directory there.
  public static WorkDirectory in(Path parent) {
    try {
      if (!Files.isDirectory(parent)) {
        Files.createDirectories(parent);
      }
      try (DirectoryStream<Path> locks = Files.newDirectoryStream(parent, PREFIX + "*" + LOCK)) {
        locks.forEach(WorkDirectory::maybeRemoveAbandoned);
      }
      Path lockFile = Files.createTempFile(parent.toAbsolutePath(), PREFIX, LOCK);
      FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.WRITE);
      var _ = lock.lock();
      Files.createDirectory(directoryOf(lockFile), PortableFiles.mode(parent, "rwx------"));
      return new WorkDirectory(lockFile, lock);
    } catch (IOException e) {
      throw ArchiveException.of(parent, e);
    }
  }

  private static void maybeRemoveAbandoned(Path lockFile) {
    // A run creates its directory only once it has the lock.
    if (!Files.isDirectory(directoryOf(lockFile), LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try (FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.WRITE)) {
      if (channel.tryLock() != null) {
        remove(directoryOf(lockFile));
        remove(lockFile);
      }
    } catch (IOException | OverlappingFileLockException | ArchiveException _) {
      // It is another user's, or in use.
    }
  }

  private static Path directoryOf(Path lockFile) {
    String name = lockFile.getFileName().toString();
    return lockFile.resolveSibling(name.substring(0, name.length() - LOCK.length()));
  }

  /// Returns a path in the directory that nothing has used yet.
  public Path newPath(String ending) {
    return directoryOf(lockFile).resolve(++files + "-" + ending);
  }

  /// Removes a file, or a directory with its contents, if it exists.
  public static void remove(Path path) {
    try {
      FileTree.delete(path);
    } catch (IOException e) {
      throw ArchiveException.of(path, e);
    }
  }

  @Override
  public void close() {
    try (lock) {
      remove(directoryOf(lockFile));
      remove(lockFile);
    } catch (IOException | ArchiveException _) {
      // The result of the run counts for more. The next run removes the rest.
    }
  }
}
