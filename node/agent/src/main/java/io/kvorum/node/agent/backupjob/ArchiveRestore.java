package io.kvorum.node.agent.backupjob;

import io.kvorum.node.agent.offline.OfflineFlags;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.cli.command.SecondClusterFlags;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.datadir.offline.RestoreRequest;
import io.kvorum.node.datadir.offline.RestoreResult;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// `restore`: gets one file from a [RestoreSource], and restores it.
final class ArchiveRestore {

  static final Subcommand RESTORE =
      Subcommand.of(
              "restore SOURCE",
              "create a new member's data directory from backups",
              ArchiveRun.action(ArchiveRestore::restore),
              FlagSpec.number("revision", "restore this revision instead of the newest"),
              FlagSpec.text("time", "", "restore the last revision up to this time (RFC 3339)"),
              FlagSpec.text(
                  "backup", "", "restore this backup; with a revision or time, its chain"),
              ArchiveFlags.CLUSTER_ID,
              FlagSpec.toggle(
                  "in-place",
                  "--cluster-id is the replaced cluster; check that it has the newest data"),
              FlagSpec.toggle(
                  "old-accounts", "take the users and roles back too; revoked access returns"),
              FlagSpec.toggle(
                  "running-accounts", "take the users of --endpoints, if SOURCE is its past"),
              FlagSpec.toggle("from-data-dir", "SOURCE is the data directory of a stopped member"),
              ArchiveFlags.EXPECT_CLUSTER_ID,
              FlagSpec.text("save-to", "", "with --from-data-dir: first save it in this archive"),
              FlagSpec.text(
                  "accounts-from", "", "with --from-data-dir: the archive with the newest users"),
              FlagSpec.toggle(
                  "from-store", "SOURCE is the endpoints of a running store; creates a standby"),
              FlagSpec.number("max-bytes", "with --from-store: reject a larger store"),
              FlagSpec.toggle(
                  "or-empty", "create an empty store if the archive was read and is empty"),
              FlagSpec.text(
                  "save-first",
                  "",
                  "first add a full or delta backup of --endpoints, unless --revision is the newest"),
              FlagSpec.text("owner", "", "with --save-first: the owner of that backup"),
              FlagSpec.text(
                  "for-etcd",
                  "",
                  "also save DATA-DIR.db for etcdutl, and move this directory aside"),
              ArchiveFlags.WRITER,
              ArchiveFlags.ANCESTORS,
              ArchiveFlags.WORK_DIR)
          .withFlags(SecondClusterFlags.accessFlags("source-", "the source"))
          .withFlags(OfflineFlags.RESTORE)
          .withFlags(OfflineFlags.MANAGED_RESTORE)
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              SOURCE is the URI that `backup` was given, or one file or object that etcd or Kvorum
              saved. It restores keys, history, leases, users, roles and the keys of API v2. For
              several members, run it for each with the same --revision or --backup. A new
              --initial-cluster-token gives the cluster a new ID.
                restore s3://backups/demo --data-dir demo.etcd
                restore /backups --time 2027-03-01T09:30:00Z --data-dir demo.etcd
                restore old.etcd --from-data-dir --data-dir new.etcd

              The new store continues a billion revisions later, without the older history, so a
              watch that resumes gets an error and misses no write. Users and roles do not go back:
              they are those of the cluster's newest backup.

              If an object is damaged, it fails and names the newest revision that it can restore.
              """);

  private ArchiveRestore() {}

  private static ArchiveReport restore(ArchiveRun run) throws IOException {
    var report = new ArchiveReport();
    try (RestoreSource source = RestoreSource.of(run)) {
      // The work directory, the flags and the data directory are checked before a long download.
      var _ = run.work();
      var offline = new OfflineWork(run);
      RestoreRequest request = offline.call(_ -> new OfflineFlags(run.flags().values()).restore());
      RestoreResult restored = offline.call(_ -> request.checkTarget()).orElse(null);
      if (restored == null) {
        // The newest backup must be restored even if the store is broken or the archive is full.
        if (run.flags().values().isSet("save-first") && !source.endsAtAskedRevision()) {
          BackupCommands.saveFirst(run, run.flags().values().text("save-first").equals("delta"));
        }
        long beganNanos = System.nanoTime();
        restored = fetchAndRestore(run, request, source, report);
        long millis = Duration.ofNanos(System.nanoTime() - beganNanos).toMillis();
        report.put("restoreSeconds", millis / 1_000.0);
      } else {
        describeAgain(source, restored, report);
      }
      long revision = restored.backupRevision();
      if (run.flags().values().isSet("for-etcd")) {
        if (restored.fenced()) {
          throw ArchiveFlags.invalid(
              "a cut-over has fenced this cluster, and etcd would start without the fence; use its successor");
        }
        prepareForEtcd(run, report);
      }
      if (report.json().has("ancestor")) {
        // The source does not know by how much the revision was raised.
        report.put(
            "ancestor", JsonTrees.text(report.json(), "ancestor") + "/" + restored.revision());
      }
      String clusterId = Long.toHexString(restored.identity().clusterId());
      report.put("revision", revision);
      report.put("clusterID", clusterId);
      report.put("keys", restored.keys());
      report.put("leases", restored.leases());
      report.say(
          "Restored revision %d with %s keys and %s leases. The new cluster's ID is %s."
              .formatted(revision, restored.keys(), restored.leases(), clusterId));
      return report;
    }
  }

  private static RestoreResult fetchAndRestore(
      ArchiveRun run, RestoreRequest request, RestoreSource source, ArchiveReport report) {
    if (source.startsEmpty()) {
      report.put("uri", "nothing: " + source.uri() + " was empty");
      // Revision 1 tells that no client has written.
      return restoreFile(run, request.withoutBump(), emptyFile(run), source);
    }
    Path file = source.fetch(report);
    return restoreFile(run, pastAllBackups(request, source), file, source);
  }

  private static Path emptyFile(ArchiveRun run) {
    Path file = run.work().newPath("empty.db");
    try {
      BackupFile.writeEmpty(file);
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    }
    return file;
  }

  /// A later backup shows revisions that clients have seen, as after a promotion.
  private static RestoreRequest pastAllBackups(RestoreRequest request, RestoreSource source) {
    return request.options().bumpRevision() > 0 && request.isForOneMember()
        ? request.bumpingFrom(source.highestRevision())
        : request;
  }

  private static RestoreResult restoreFile(
      ArchiveRun run, RestoreRequest request, Path file, RestoreSource source) {
    run.progress("restoring");
    try {
      return new OfflineWork(run).call(progress -> request.run(file, source.origin(), progress));
    } catch (ArchiveException e) {
      throw e.reason() == Reason.DAMAGED
          ? new ArchiveException(Reason.DAMAGED, e.text().replace(file.toString(), source.uri()), e)
          : e;
    }
  }

  /// The data directory is what counts, so a source that is gone by now is not a failure.
  private static void describeAgain(
      RestoreSource source, RestoreResult restored, ArchiveReport report) {
    report.say("The data directory holds this restore already.");
    try {
      source.describe(restored.backupRevision(), report);
    } catch (ArchiveException | DestinationException e) {
      report.warn(List.of("the source cannot be read any more: " + e.getMessage()));
    }
  }

  /// etcdutl rejects a directory that exists, such as that of an interrupted run.
  private static void prepareForEtcd(ArchiveRun run, ArchiveReport report) throws IOException {
    String data = run.flags().values().text("data-dir");
    Path snapshot = Path.of(data + ".db");
    new OfflineWork(run).save(Path.of(data), snapshot);
    // The source keeps the keys. Nobody can delete them there, so a refusal would leave no way on.
    if (hasV2Keys(snapshot)) {
      report.warn(
          List.of(
              "the source has keys of API v2, which etcd will not serve; to read them, restore"
                  + " the same source for Kvorum, and start that with --enable-v2"));
    }
    Path target = Path.of(run.flags().values().text("for-etcd"));
    if (Files.exists(target)) {
      Files.move(target, Path.of(target + "." + System.currentTimeMillis()));
    }
  }

  private static boolean hasV2Keys(Path snapshot) throws IOException {
    try (BackupFile file = BackupFile.open(snapshot);
        V2Nodes.Cursor nodes = V2Nodes.of(BoltFile.open(file)).open()) {
      boolean hasRoot = nodes.next() != null;
      return hasRoot && nodes.next() != null;
    }
  }
}
