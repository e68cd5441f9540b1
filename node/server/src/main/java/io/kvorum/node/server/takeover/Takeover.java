package io.kvorum.node.server.takeover;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.datadir.AtomicFile;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.datadir.offline.OfflineFailure;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.datadir.offline.OperatorAccounts;
import io.kvorum.node.datadir.offline.Restore;
import io.kvorum.node.storage.log.DiskLog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Converts a data directory that etcd's `snapshot restore` has made, and that etcd has not used.
///
/// The database is restored into `takeover/member`. Then `member` becomes `member.etcd`, and the
/// new directory takes its place. A start that was interrupted before the first rename begins
/// again, and one after it finishes. etcd's files are never changed.
///
/// Between the renames there is no `member`, so etcd would start as an empty store. It first tests
/// the data directory by writing the file `.touch`, so a directory has that name meanwhile.
public final class Takeover {

  private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);

  private final Path data;
  private final Path member;
  private final Path log;
  private final Path staging;
  private final Path probeOfEtcd;

  public Takeover(Path dataDirectory, Path logDirectory) {
    data = dataDirectory;
    member = data.resolve("member");
    log = logDirectory;
    staging = data.resolve("takeover");
    probeOfEtcd = data.resolve(".touch");
  }

  /// Converts the directory if it is of that kind, and otherwise leaves it alone.
  public void maybeRun() throws IOException {
    Path wal = Files.isDirectory(member.resolve("wal")) ? member.resolve("wal") : log;
    if (Files.exists(member.resolve("snap/db"))
        && !Files.exists(member.resolve("IDENTITY"))
        && Files.isDirectory(wal)
        && files(wal, ".wal").equals(List.of(wal.resolve(RestoredWal.FILE)))) {
      maybeConvert(wal.resolve(RestoredWal.FILE));
    } else if (Files.notExists(member) && Files.exists(staging.resolve("member/IDENTITY"))) {
      finish();
    }
    if (Files.isDirectory(probeOfEtcd) && Files.exists(member.resolve("IDENTITY"))) {
      Files.delete(probeOfEtcd);
    }
  }

  private void maybeConvert(Path wal) throws IOException {
    try (var file = FileChannel.open(wal, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      // A running etcd holds this lock too.
      if (file.tryLock() == null) {
        throw StartFailure.configuration(
            "directory " + member + " is in use by another process: stop it");
      }
      Optional<RestoredMember> restored = RestoredWal.read(file);
      if (restored.isPresent()) {
        LOG.info("taking over {}, which etcd's snapshot restore has made", member);
        restore(restored.get());
        Path original = data.resolve("member.etcd");
        for (int number = 2; Files.exists(original); number++) {
          original = data.resolve("member.etcd." + number);
        }
        if (!Files.isDirectory(probeOfEtcd)) {
          Files.deleteIfExists(probeOfEtcd);
          Files.createDirectory(probeOfEtcd);
        }
        AtomicFile.syncDirectory(data);
        Files.move(member, original, StandardCopyOption.ATOMIC_MOVE);
        AtomicFile.syncDirectory(data);
        finish();
        LOG.info("took over the data; etcd's files are kept in {}, which you may delete", original);
      }
    }
  }

  private void restore(RestoredMember restored) throws IOException {
    if (Files.exists(staging)) {
      StateDirectory.delete(staging);
    }
    if (!log.startsWith(member) && Files.isDirectory(log) && DiskLog.isIn(log)) {
      throw StartFailure.configuration(
          log + " holds the log of an earlier member: move it away, or choose another --wal-dir");
    }
    var options =
        new Restore.Options(staging, stagedLog(), true, 0, 0, 0, OperatorAccounts.UNCHANGED);
    Path backup = member.resolve("snap/db");
    var progress = new OfflineProgress("taking over");
    try {
      var _ = new Restore(backup, options, Restore.Migration.NONE, restored, progress).run();
    } catch (OfflineFailure failure) {
      throw new StartFailure(ExitCode.DAMAGED_STATE, failure.text());
    } catch (RuntimeException failure) {
      throw StopReasons.atStart(failure);
    }
  }

  private Path stagedLog() {
    return staging.resolve(log.startsWith(member) ? data.relativize(log) : Path.of("member/log"));
  }

  private void finish() throws IOException {
    if (!log.startsWith(member)) {
      moveLog();
    }
    Files.move(staging.resolve("member"), member, StandardCopyOption.ATOMIC_MOVE);
    AtomicFile.syncDirectory(data);
    Files.delete(staging);
  }

  /// Copies, because `--wal-dir` may be on another file system.
  private void moveLog() throws IOException {
    Files.createDirectories(log);
    AtomicFile.syncDirectory(log.resolve(".."));
    for (Path segment : files(stagedLog(), ".log")) {
      Path copy =
          Files.copy(
              segment, log.resolve(segment.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      try (var channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      AtomicFile.syncDirectory(log);
      Files.delete(segment);
    }
  }

  private static List<Path> files(Path directory, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).toList();
    }
  }
}
