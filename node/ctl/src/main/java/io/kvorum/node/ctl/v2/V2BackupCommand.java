package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// `backup` of API v2: copies a stopped member's data directory.
///
/// The copy keeps the member's ID. Running both, or running a stale copy, would violate Raft's
/// guarantees, so a running member is rejected.
final class V2BackupCommand {

  private static final String MEMBER = "member";
  private static final String LOCK = "LOCK";
  private static final String LOG = "log";
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");

  static final V2Subcommand BACKUP =
      V2Subcommand.of(
          "backup",
          "copy a stopped member's data directory",
          V2BackupCommand::run,
          FlagSpec.text("data-dir", "", "the member's data directory"),
          FlagSpec.text("wal-dir", "", "the member's log directory, if separate"),
          FlagSpec.text("backup-dir", "", "destination of the copy"),
          FlagSpec.text("backup-wal-dir", "", "destination of the log, if separate"),
          FlagSpec.toggle("with-v3", "no effect: all data is copied"));

  private V2BackupCommand() {}

  private static void run(V2Invocation invocation) throws ClientFailure, IOException {
    FlagValues flags = invocation.flags();
    if (flags.text("data-dir").isEmpty() || flags.text("backup-dir").isEmpty()) {
      throw ClientFailure.error("--data-dir and --backup-dir are required");
    }
    Path member = Path.of(flags.text("data-dir")).resolve(MEMBER);
    Path copy = Path.of(flags.text("backup-dir")).resolve(MEMBER);
    Path log = elsewhere(flags.text("wal-dir"), member.resolve(LOG));
    Path logCopy = elsewhere(flags.text("backup-wal-dir"), copy.resolve(LOG));
    if (!Files.exists(member.resolve("IDENTITY"))) {
      throw ClientFailure.error("no member data found in " + flags.text("data-dir"));
    }
    rejectUsed(copy);
    rejectUsed(logCopy);
    try (FileChannel channel =
            FileChannel.open(
                member.resolve(LOCK), StandardOpenOption.READ, StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock()) {
      if (lock == null) {
        throw ClientFailure.error(
            "the member in "
                + flags.text("data-dir")
                + " is running; stop it first, or use `snapshot save` of API v3");
      }
      copy(member, copy, log);
      copy(log, logCopy, member);
    }
    invocation
        .console()
        .errors()
        .line(
            "copied "
                + member
                + " to "
                + copy
                + "; never run both, and start the copy only if the original has not run since");
  }

  private static Path elsewhere(String named, Path usual) {
    return named.isEmpty() ? usual : Path.of(named);
  }

  private static void rejectUsed(Path directory) throws ClientFailure, IOException {
    if (Files.isDirectory(directory)) {
      try (Stream<Path> files = Files.list(directory)) {
        if (files.findAny().isPresent()) {
          throw ClientFailure.error(directory + " is not empty");
        }
      }
    }
  }

  /// Copies a directory tree, except `apart` and lock files.
  private static void copy(Path from, Path to, Path apart) throws IOException {
    Files.createDirectories(to, PosixFilePermissions.asFileAttribute(PRIVATE));
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            if (directory.equals(apart)) {
              return FileVisitResult.SKIP_SUBTREE;
            }
            Files.createDirectories(
                to.resolve(from.relativize(directory)),
                PosixFilePermissions.asFileAttribute(PRIVATE));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Path copied = to.resolve(from.relativize(file));
            if (attributes.isSymbolicLink() && !Files.exists(file)) {
              // The link that keeps etcd from starting on the data.
              Files.copy(file, copied, LinkOption.NOFOLLOW_LINKS);
            } else if (!file.endsWith(LOCK)) {
              Files.copy(file, copied, StandardCopyOption.COPY_ATTRIBUTES);
              sync(copied);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException problem)
              throws IOException {
            if (problem != null) {
              throw problem;
            }
            sync(to.resolve(from.relativize(directory)));
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
