package io.kvorum.node.datadir;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.storage.log.DiskLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/// Keeps etcd and Kvorum off each other's data directories. The names in them overlap, but the
/// formats are incompatible.
///
/// etcd takes a directory without its own log for a new member's. It would serve an empty store,
/// and delete what is in `--wal-dir`. But first it needs the directory `member/snap`, so that name
/// is taken by a symbolic link. The link leads nowhere, because Kvorum 0.1.0 rejects a data
/// directory in which that name leads to a file.
final class EtcdExclusion {

  /// Whoever lists the directory reads this. It is short enough to need no block of a full disk.
  private static final Path LINK_TARGET = Path.of("this-is-the-data-of-kvorum-and-not-of-etcd");

  private EtcdExclusion() {}

  /// Makes etcd fail on the directory, durably. A member whose file system has no symbolic links,
  /// or no free inode, must still start, and its next start tries again.
  static void excludeEtcd(Path member) {
    Path link = member.resolve("snap");
    try {
      if (!Files.isSymbolicLink(link)) {
        Files.createSymbolicLink(link, LINK_TARGET);
      }
      AtomicFile.syncDirectory(member);
    } catch (IOException e) {
      LoggerFactory.getLogger("node")
          .atWarn()
          .addKeyValue("error", e.toString())
          .log("cannot create the link {}, which keeps etcd from starting here", link);
    }
  }

  /// Fails if etcd has stored anything in the data directory.
  static void rejectEtcdData(Path dataDirectory, Path logDirectory) {
    Path member = dataDirectory.resolve("member");
    List<Path> ofEtcd =
        Stream.of(member.resolve("wal"), member.resolve("snap"), dataDirectory.resolve("proxy"))
            .filter(path -> Files.exists(path) && !path.equals(logDirectory))
            .toList();
    if (ofEtcd.isEmpty()) {
      return;
    }
    throw StartFailure.configuration(
        Files.exists(member.resolve("IDENTITY"))
            ? adviceForBoth(dataDirectory, logDirectory, ofEtcd)
            : adviceForEtcd(dataDirectory, ofEtcd.getFirst()));
  }

  private static String adviceForBoth(Path dataDirectory, Path logDirectory, List<Path> ofEtcd) {
    String names = ofEtcd.stream().map(Path::toString).collect(Collectors.joining(" and "));
    if (Files.isDirectory(logDirectory) && DiskLog.isIn(logDirectory)) {
      return ("the data in %s is Kvorum's, but etcd has put a separate store beside it: stop etcd,"
              + " move %s out of the data directory, and start this member again; keep what you"
              + " move if clients have written to etcd meanwhile")
          .formatted(dataDirectory, names);
    }
    return ("the data in %s is Kvorum's, but etcd has put a separate store beside it, and this"
            + " member's log is not in %s: stop etcd, move %s out of the data directory, and check"
            + " --wal-dir; etcd deletes what it finds in its own --wal-dir, so if it had the same"
            + " one, replace this member, or use a backup of Kvorum if no other member has the data")
        .formatted(dataDirectory, logDirectory, names);
  }

  private static String adviceForEtcd(Path dataDirectory, Path found) {
    return ("the data directory %s contains etcd's data (%s), which Kvorum cannot open:"
            + " start etcd on it again and run 'kvorum ctl snapshot save backup.db'; then move the directory away and run"
            + " 'etcdutl snapshot restore backup.db --data-dir %1$s' with this member's --name, --initial-cluster and"
            + " --initial-advertise-peer-urls; or copy the running etcd with 'kvorum ctl migrate'")
        .formatted(dataDirectory, found);
  }
}
