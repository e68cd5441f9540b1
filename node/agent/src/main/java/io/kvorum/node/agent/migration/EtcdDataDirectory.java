package io.kvorum.node.agent.migration;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.kvorum.node.datadir.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/// The data directory of a stopped etcd, whose data a rollback replaces.
///
/// Invariant: once it is blocked, etcd starts there with the new data or not at all. Without the
/// block, etcd would serve the old data, or form an empty cluster between two renames.
record EtcdDataDirectory(Path path) {
  private static final String MEMBER = "member";

  /// Bitnami's image keeps the member's ID beside its data, and a restore changes that ID.
  private static final List<String> OLD_DATA = List.of("member_id", MEMBER);

  /// etcd exits if it finds this name beside `member`. If it finds only this name, it takes the
  /// directory for a proxy's, and exits because this is a file.
  private static final String BLOCK = "proxy";

  /// How the new data gets into the directory.
  enum Placement {
    MOVE,
    /// The data stays where it is, so that etcd finds it at both paths.
    LINK
  }

  /// @param restored a data directory on the same file system
  /// @param aside the directory that gets the old data
  record Replacement(Path restored, Path aside, Placement placement) {}

  void block() throws IOException {
    createDirectories(path);
    Files.writeString(
        path.resolve(BLOCK),
        "This file keeps etcd from starting on outdated data. A rollback removes it when it ends.\n");
    AtomicFile.syncDirectory(path);
  }

  /// Makes the next change, and returns false if none is left. It goes only by what is on the disk,
  /// so it resumes after a crash. It deletes nothing but the block.
  boolean advance(Replacement next) throws IOException {
    boolean isBlocked = Files.exists(path.resolve(BLOCK));
    if (holds(next)) {
      if (isBlocked) {
        AtomicFile.syncDirectory(path);
        Files.delete(path.resolve(BLOCK));
        AtomicFile.syncDirectory(path);
      }
      return isBlocked;
    }
    if (!Files.isDirectory(next.restored().resolve(MEMBER))) {
      throw new IOException(next.restored() + " has no restored data");
    }
    if (!isBlocked) {
      block();
    } else if (!Files.exists(next.aside())) {
      createDirectories(next.aside());
    } else {
      moveNext(next);
    }
    return true;
  }

  private void moveNext(Replacement next) throws IOException {
    for (String name : OLD_DATA) {
      if (Files.exists(path.resolve(name), NOFOLLOW_LINKS)) {
        Files.move(path.resolve(name), next.aside().resolve(name));
        AtomicFile.syncDirectory(next.aside());
        return;
      }
    }
    switch (next.placement()) {
      case MOVE -> Files.move(next.restored().resolve(MEMBER), path.resolve(MEMBER));
      case LINK -> Files.createSymbolicLink(path.resolve(MEMBER), linkTarget(next));
    }
  }

  private boolean holds(Replacement next) throws IOException {
    Path member = path.resolve(MEMBER);
    return switch (next.placement()) {
      case MOVE ->
          Files.exists(member)
              && Files.exists(next.aside())
              && !Files.exists(next.restored().resolve(MEMBER));
      case LINK ->
          Files.isSymbolicLink(member) && Files.readSymbolicLink(member).equals(linkTarget(next));
    };
  }

  /// It is relative, because a volume may be mounted anywhere.
  private Path linkTarget(Replacement next) {
    return path.relativize(next.restored().resolve(MEMBER));
  }

  private static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Path parent = Objects.requireNonNull(directory.getParent());
      createDirectories(parent);
      Files.createDirectory(directory);
      AtomicFile.syncDirectory(parent);
    }
  }
}
