package io.kvorum.node.datadir;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// A member's [DataDirectory] as a reader sees it, who writes nothing there.
public final class ReadOnlyDirectory {
  private final Path member;
  private final DataDirectory.Directories directories;
  private final DataDirectory.Identity identity;

  private ReadOnlyDirectory(
      Path member, DataDirectory.Directories directories, StoredIdentity stored) {
    this.member = member;
    this.directories = directories;
    identity = new DataDirectory.Identity(stored.clusterId(), stored.memberId());
  }

  /// Returns empty if no member has stored anything in the directory. Fails if it is etcd's, newer
  /// or damaged.
  public static Optional<ReadOnlyDirectory> find(Path dataDirectory, Path logDirectory) {
    Path member = dataDirectory.resolve("member");
    DataDirectory.Directories directories = DataDirectory.directories(member, logDirectory);
    EtcdExclusion.rejectEtcdData(dataDirectory, logDirectory);
    try {
      // Unlike `Files.exists`, this tells a missing permission from a missing file.
      member.getFileSystem().provider().checkAccess(member.resolve("IDENTITY"));
    } catch (NoSuchFileException _) {
      requireNoData(member, directories);
      return Optional.empty();
    } catch (IOException e) {
      throw DataDirectory.failure("cannot read the data directory " + dataDirectory, e);
    }
    try {
      DataDirectory.checkFormat(member);
    } catch (IOException e) {
      throw DataDirectory.failure("cannot read the format of " + member, e);
    }
    return DataDirectory.stored(member.resolve("IDENTITY"))
        .filter(stored -> stored.stage() != StoredIdentity.Stage.FORMING)
        .map(stored -> new ReadOnlyDirectory(member, directories, stored));
  }

  private static void requireNoData(Path member, DataDirectory.Directories directories) {
    if (Files.exists(member.resolve(DataDirectory.RESTORING))) {
      throw DataDirectory.unfinishedRestore(member);
    }
    if (DataDirectory.hasFiles(directories.log()) || DataDirectory.hasFiles(directories.state())) {
      throw DataDirectory.unknownOwner(member);
    }
  }

  public DataDirectory.Directories directories() {
    return directories;
  }

  public DataDirectory.Identity identity() {
    return identity;
  }

  /// Whether the member knew that it was removed from its cluster.
  public boolean isRemoved() {
    return Files.exists(member.resolve("REMOVED"));
  }

  /// Keeps members from starting here until it is closed.
  public interface Exclusion extends AutoCloseable {
    @Override
    void close();
  }

  /// Returns empty if a member runs here. A member on another machine may go unnoticed.
  public Optional<Exclusion> maybeExcludeMembers() {
    try {
      return DirectoryLock.maybeShare(member).map(lock -> () -> release(lock));
    } catch (IOException _) {
      // A copy may lack the lock file, and some file systems have no locks. No member runs there.
      return Optional.of(() -> {});
    }
  }

  /// Whether a member runs here now.
  public boolean isInUse() {
    Optional<Exclusion> exclusion = maybeExcludeMembers();
    exclusion.ifPresent(Exclusion::close);
    return exclusion.isEmpty();
  }

  private void release(DirectoryLock lock) {
    try {
      lock.close();
    } catch (IOException e) {
      throw new StartFailure(ExitCode.DISK_FAILED, "cannot release the lock of " + member, e);
    }
  }
}
