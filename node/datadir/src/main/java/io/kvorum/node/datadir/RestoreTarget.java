package io.kvorum.node.datadir;

import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.ReadOnlyLog;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The [DataDirectory] that a restore fills.
///
/// The restore first writes the new identity to `RESTORING`, then the data, and at last renames
/// that file to `IDENTITY`. No member starts before the rename. So data beside `RESTORING` has
/// never served a client, and only such data is ever removed.
public final class RestoreTarget implements AutoCloseable {
  private static final String RESTORED = "RESTORED";

  private final DataDirectory directory;

  /// The directory holds something that a restore must not touch.
  public static final class OccupiedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OccupiedException(Path dir, String why) {
      super("data-dir \"%s\" not empty or could not be read: %s".formatted(dir, why));
    }
  }

  private RestoreTarget(DataDirectory directory) {
    this.directory = directory;
  }

  /// Returns the result of the restore that has made this member's directory, if one has.
  public static Optional<String> finished(Path dataDirectory, DataDirectory.Identity identity) {
    Path member = dataDirectory.resolve("member");
    if (!Files.exists(member.resolve(RESTORED)) || !Files.exists(member.resolve("IDENTITY"))) {
      return Optional.empty();
    }
    try {
      DataDirectory.checkFormat(member);
      if (!DataDirectory.stored(member.resolve("IDENTITY")).equals(Optional.of(formed(identity)))) {
        return Optional.empty();
      }
      // That restore may have been killed before its last sync.
      AtomicFile.syncDirectory(member);
      return Optional.of(Files.readString(member.resolve(RESTORED)));
    } catch (IOException e) {
      throw DataDirectory.failure("cannot read " + member.resolve(RESTORED), e);
    }
  }

  /// Fails unless a restore may begin here. Changes nothing.
  ///
  /// @param again whether an unfinished restore may be there
  public static void requireFree(Path dataDirectory, Path logDirectory, boolean again) {
    Path member = dataDirectory.resolve("member");
    for (Path entry : list(dataDirectory)) {
      boolean isOurs = entry.equals(member) || logDirectory.startsWith(entry);
      if (!entry.endsWith(DataDirectory.LOST_AND_FOUND) && !(again && isOurs)) {
        throw new OccupiedException(
            dataDirectory,
            Files.exists(member.resolve(DataDirectory.RESTORING))
                ? "it holds an unfinished restore; remove it, or use `ctl restore --if-missing`"
                : "it holds %s; choose an empty directory".formatted(entry.getFileName()));
      }
    }
    boolean hasData =
        DataDirectory.hasFiles(logDirectory)
            || DataDirectory.hasFiles(DataDirectory.directories(member, logDirectory).state());
    if (Files.exists(member.resolve("IDENTITY"))
        || (hasData && !Files.exists(member.resolve(DataDirectory.RESTORING)))) {
      throw new OccupiedException(
          dataDirectory,
          "it or %s holds a member's data that this restore did not write; choose an empty directory"
              .formatted(logDirectory));
    }
  }

  /// Locks the directory, removes an unfinished restore, and marks the start of a new one.
  public static RestoreTarget begin(
      Path dataDirectory, Path logDirectory, DataDirectory.Identity identity) {
    return new RestoreTarget(
        DataDirectory.open(
            dataDirectory,
            logDirectory,
            locked -> {
              // Again, because a member or another restore may have come before the lock.
              requireFree(dataDirectory, logDirectory, true);
              start(locked, identity);
            }));
  }

  private static void start(DataDirectory directory, DataDirectory.Identity identity) {
    Path mark = directory.path().resolve(DataDirectory.RESTORING);
    try {
      Optional<StoredIdentity> unfinished = DataDirectory.stored(mark);
      if (unfinished.isPresent()) {
        removeUnusedLog(directory, unfinished.get());
        list(directory.directories().state()).forEach(StateDirectory::delete);
      }
      AtomicFile.write(mark, formed(identity).encode());
    } catch (IOException e) {
      throw DataDirectory.failure("cannot begin a restore in " + directory.path(), e);
    }
  }

  /// The log is checked, because `--wal-dir` may name another one than in the first attempt.
  private static void removeUnusedLog(DataDirectory directory, StoredIdentity owner)
      throws IOException {
    Path dir = directory.directories().log();
    if (!DiskLog.isIn(dir)) {
      return;
    }
    var identity = new LogIdentity(owner.clusterId(), owner.memberId());
    try (var log = new ReadOnlyLog(SegmentDirectory.forReading(dir), identity, false)) {
      if (log.recovered().hardState().term() > 0 || log.segmentNames().size() > 1) {
        throw new OccupiedException(dir, "a member has run on this log; choose an empty --wal-dir");
      }
      Files.delete(dir.resolve(log.segmentNames().getFirst()));
    }
    AtomicFile.syncDirectory(dir);
  }

  public DataDirectory.Directories directories() {
    return directory.directories();
  }

  /// Makes the directory a member's, durably. The log and the state must be durable already.
  public void finish(String result) {
    Path member = directory.path();
    try {
      // A killed attempt may have created these without syncing their parents.
      for (Path dir : List.of(AtomicFile.parent(member), member, directories().log())) {
        if (Files.isReadable(AtomicFile.parent(dir))) {
          AtomicFile.syncDirectory(AtomicFile.parent(dir));
        }
      }
      AtomicFile.write(member.resolve(RESTORED), result);
      Files.move(
          member.resolve(DataDirectory.RESTORING),
          member.resolve("IDENTITY"),
          StandardCopyOption.ATOMIC_MOVE);
      AtomicFile.syncDirectory(member);
    } catch (IOException e) {
      throw DataDirectory.failure("cannot finish the restore in " + member, e);
    }
  }

  @Override
  public void close() {
    directory.close();
  }

  private static StoredIdentity formed(DataDirectory.Identity identity) {
    return new StoredIdentity(
        identity.clusterId(), identity.memberId(), StoredIdentity.Stage.FORMED);
  }

  private static List<Path> list(Path dir) {
    if (!Files.exists(dir)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(dir)) {
      return entries.sorted().toList();
    } catch (IOException e) {
      throw new OccupiedException(dir, e.toString());
    }
  }
}
