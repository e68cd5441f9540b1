package io.kvorum.node.datadir;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/// The directory of one member, opened and locked by this process. Its layout is described in
/// `node/README.md`.
///
/// ```
/// <data-dir>/member/LOCK       locked by the running process, holds its id
/// <data-dir>/member/FORMAT     version of this layout and of the files in it
/// <data-dir>/member/IDENTITY   cluster id, member id, stage
/// <data-dir>/member/RESTORING  the future IDENTITY, while a restore is unfinished
/// <data-dir>/member/RESTORED   the result of the restore that made this directory
/// <data-dir>/member/REMOVED    exists once the member was removed from its cluster
/// <data-dir>/member/DAMAGED    exists once the member has found damage
/// <data-dir>/member/RESERVE    space for a member whose disk is full
/// <data-dir>/member/snap       a link that makes etcd fail here
/// <data-dir>/member/log/       segments (or --wal-dir)
/// <data-dir>/member/state/     RocksDB
/// <data-dir>/member/received/  files of an incoming snapshot
/// ```
public final class DataDirectory implements AutoCloseable {

  /// The layout version that this program writes, and the newest it reads.
  static final int FORMAT = 1;

  static final String RESTORING = "RESTORING";

  /// A new file system has this directory in its root.
  static final String LOST_AND_FOUND = "lost+found";

  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");

  private final Path member;
  private final Directories directories;
  private final List<DirectoryLock> locks = new ArrayList<>();

  private DataDirectory(Path member, Directories directories) {
    this.member = member;
    this.directories = directories;
  }

  /// Creates missing directories and locks them. Fails if this member cannot use them.
  public static DataDirectory open(Path dataDirectory, Path logDirectory) {
    DataDirectory opened = open(dataDirectory, logDirectory, DataDirectory::checkOwner);
    warnUnlessPrivate(dataDirectory);
    if (!logDirectory.startsWith(dataDirectory)) {
      warnUnlessPrivate(logDirectory);
    }
    return opened;
  }

  /// Opens the directory with another check of whose data it holds. The check runs under the lock.
  static DataDirectory open(Path dataDirectory, Path logDirectory, Consumer<DataDirectory> check) {
    Path member = dataDirectory.resolve("member");
    try {
      EtcdExclusion.rejectEtcdData(dataDirectory, logDirectory);
      createPrivate(dataDirectory);
      createPrivate(member);
      createPrivate(logDirectory);
      maybeMakePrivate(member);
      maybeMakePrivate(logDirectory);
      var directory = new DataDirectory(member, directories(member, logDirectory));
      boolean usable = false;
      try {
        directory.lockAndCheck();
        check.accept(directory);
        usable = true;
      } finally {
        if (!usable) {
          directory.close();
        }
      }
      return directory;
    } catch (IOException e) {
      throw failure("cannot use the data directory " + dataDirectory, e);
    }
  }

  /// The log's directory without `--wal-dir`.
  public static Path defaultLog(Path dataDirectory) {
    return dataDirectory.resolve("member/log");
  }

  static Directories directories(Path member, Path logDirectory) {
    return new Directories(logDirectory, member.resolve("state"), member.resolve("received"));
  }

  public Directories directories() {
    return directories;
  }

  /// Returns the identity that owns this data, or empty for a new directory.
  public Optional<Identity> identity() {
    return stored().map(id -> new Identity(id.clusterId(), id.memberId()));
  }

  /// The three subdirectories of the data directory. They exist and are locked by this process.
  ///
  /// @param log the log's segment files
  /// @param state the state machine's store
  /// @param received the files of an incoming snapshot
  public record Directories(Path log, Path state, Path received) {}

  /// A cluster id and a member id.
  public record Identity(long clusterId, long memberId) {}

  /// Records that the log and state exist, before any peer hears from the member. From now on a
  /// missing log means data loss.
  public void recordOpened() {
    record(StoredIdentity.Stage.OPENED);
  }

  /// Records that the member has joined its cluster. From now on the `initial-` flags are ignored.
  public void recordFormed() {
    record(StoredIdentity.Stage.FORMED);
  }

  /// Whether the member has joined its cluster in this run or an earlier one.
  public boolean isFormed() {
    return stored().filter(id -> id.stage() == StoredIdentity.Stage.FORMED).isPresent();
  }

  private void record(StoredIdentity.Stage stage) {
    StoredIdentity stored =
        stored().orElseThrow(() -> new IllegalStateException("no identity in " + member));
    if (stored.stage().compareTo(stage) < 0) {
      write(new StoredIdentity(stored.clusterId(), stored.memberId(), stage));
    }
  }

  /// Records that the member was removed. It can never start again, regardless of its flags.
  public void recordRemoved() {
    try {
      AtomicFile.write(member.resolve("REMOVED"), "removed from its cluster\n");
    } catch (IOException e) {
      throw failure("cannot record the removal in " + member, e);
    }
  }

  @Override
  public void close() {
    try {
      for (DirectoryLock lock : locks) {
        lock.close();
      }
    } catch (IOException e) {
      throw failure("cannot release the lock of " + member, e);
    }
  }

  public Optional<StoredIdentity> stored() {
    return stored(member.resolve("IDENTITY"));
  }

  static Optional<StoredIdentity> stored(Path file) {
    try {
      return Files.exists(file)
          ? Optional.of(StoredIdentity.decode(file, Files.readString(file)))
          : Optional.empty();
    } catch (IOException e) {
      throw failure("cannot read " + file, e);
    }
  }

  public void write(StoredIdentity identity) {
    try {
      AtomicFile.write(member.resolve("IDENTITY"), identity.encode());
    } catch (IOException e) {
      throw failure("cannot write " + member.resolve("IDENTITY"), e);
    }
  }

  /// Whether the log directory contains anything besides its lock.
  public boolean hasLog() {
    return hasFiles(directories.log());
  }

  public boolean hasState() {
    return hasFiles(directories.state());
  }

  public Path path() {
    return member;
  }

  private void lockAndCheck() throws IOException {
    locks.add(DirectoryLock.acquire(member));
    if (!directories.log().startsWith(member)) {
      locks.add(DirectoryLock.acquire(directories.log()));
    }
    if (!Files.exists(member.resolve("FORMAT")) && !Files.exists(member.resolve("IDENTITY"))) {
      AtomicFile.write(member.resolve("FORMAT"), FORMAT + "\n");
    }
    checkFormat(member);
    EtcdExclusion.excludeEtcd(member);
    createPrivate(directories.state());
    createPrivate(directories.received());
  }

  private void checkOwner() {
    if (stored().isEmpty() && Files.exists(member.resolve(RESTORING))) {
      throw unfinishedRestore(member);
    }
    if (Files.exists(member.resolve("REMOVED"))) {
      throw StartFailure.removed();
    }
    if (stored().isEmpty() && (hasLog() || hasState())) {
      throw unknownOwner(member);
    }
  }

  static StartFailure unfinishedRestore(Path member) {
    return new StartFailure(
        ExitCode.DAMAGED_STATE,
        "the data directory "
            + member
            + " holds an unfinished restore: remove it and restore again, or use `ctl restore --if-missing`");
  }

  static StartFailure unknownOwner(Path member) {
    return new StartFailure(
        ExitCode.DAMAGED_STATE,
        "the data directory "
            + member
            + " contains data but no IDENTITY file, so it is unknown which member the data belongs to");
  }

  static void checkFormat(Path member) throws IOException {
    Path file = member.resolve("FORMAT");
    if (!Files.exists(file)) {
      throw new StartFailure(
          ExitCode.DAMAGED_STATE, "the data directory " + member + " has no FORMAT file");
    }
    String text = Files.readString(file).strip();
    if (!text.matches("\\d{1,9}")) {
      throw new StartFailure(
          ExitCode.DAMAGED_STATE, file + " is damaged: expected a number, found \"" + text + "\"");
    }
    if (Integer.parseInt(text) > FORMAT) {
      throw new StartFailure(
          ExitCode.NEWER_DATA,
          "the data directory "
              + member
              + " has format "
              + text
              + ", but this version supports formats up to "
              + FORMAT
              + ": run a newer version");
    }
  }

  private static void createPrivate(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      // Files in a directory that cannot be searched would seem to be missing.
      if (!Files.isWritable(directory) || !Files.isExecutable(directory)) {
        throw new StartFailure(
            ExitCode.NO_PERMISSION,
            "permission denied: cannot read and write the directory " + directory);
      }
      return;
    }
    if (!Files.exists(AtomicFile.parent(directory))) {
      // One level at a time, so that each is synced.
      createPrivate(AtomicFile.parent(directory));
    }
    Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
    AtomicFile.syncDirectory(AtomicFile.parent(directory));
  }

  /// Closes a directory that somebody has made for the member. One with data keeps its mode.
  private static void maybeMakePrivate(Path directory) {
    try {
      if (!hasFiles(directory)) {
        Files.setPosixFilePermissions(directory, PRIVATE);
      }
    } catch (IOException _) {
      // It has another owner, as the root of a volume may. The start warns of that.
    }
  }

  /// The message is etcd's.
  private static void warnUnlessPrivate(Path directory) {
    try {
      Set<PosixFilePermission> mode = Files.getPosixFilePermissions(directory);
      if (!PRIVATE.containsAll(mode)) {
        LoggerFactory.getLogger("node")
            .atWarn()
            .addKeyValue(
                "error",
                "the directory %s has the permissions %s, so other users have access: run chmod 700 %s"
                    .formatted(directory, PosixFilePermissions.toString(mode), directory))
            .log("check file permission");
      }
    } catch (IOException e) {
      throw failure("cannot read the permissions of " + directory, e);
    }
  }

  static boolean hasFiles(Path directory) {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.anyMatch(file -> !file.endsWith("LOCK") && !file.endsWith(LOST_AND_FOUND));
    } catch (IOException e) {
      throw failure("cannot list " + directory, e);
    }
  }

  static StartFailure failure(String what, IOException e) {
    return StartFailure.ofDisk(what, e);
  }
}
