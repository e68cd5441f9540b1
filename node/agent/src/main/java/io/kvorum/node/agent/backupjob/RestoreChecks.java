package io.kvorum.node.agent.backupjob;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.NewerBackups;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.restore.MovedBackups;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.datadir.offline.ClientWrites;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The checks by which the operator decides whether a cluster that exists needs a restore, and
/// whether that would lose anything. They change nothing.
final class RestoreChecks {

  private static final FlagSpec REVISION =
      FlagSpec.number("revision", "the revision that the store was seen to have");

  static final Subcommand COMPARE =
      Subcommand.of(
              "backup compare URI",
              "fail if the archive has newer data than a store",
              ArchiveRun.action(RestoreChecks::compare),
              FlagSpec.text("cluster-id", "", "the store's cluster ID"),
              REVISION,
              FlagSpec.toggle("restored", "the store was restored from this archive"))
          .withFlags(ArchiveFlags.COMMON)
          .withDetails("The operator runs it before a cluster serves from adopted volumes.");

  static final Subcommand UNWRITTEN =
      Subcommand.of(
              "backup unneeded DATA-DIR",
              "fail if a client has written to a stopped member",
              ArchiveRun.action(RestoreChecks::requireUnwritten),
              ArchiveFlags.EXPECT_CLUSTER_ID,
              REVISION,
              FlagSpec.text("name", "", "what the result calls the member"),
              ArchiveFlags.WORK_DIR)
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              Keys, leases and the users that no operator manages count. The operator runs it before
              it replaces an empty store with a backup.
              """);

  private RestoreChecks() {}

  private static ArchiveReport compare(ArchiveRun run) {
    String clusterId = run.flags().clusterId("cluster-id");
    long revision = run.flags().values().number("revision");
    if (clusterId.isEmpty() || revision < 1) {
      throw ArchiveFlags.invalid("backup compare needs --cluster-id and --revision");
    }
    try (Destination destination = run.flags().open(run.uri())) {
      var listing = new ArchiveListing(destination);
      MovedBackups.requireCurrent(listing, clusterId);
      List<Timeline> newer =
          NewerBackups.than(
              listing.ancestry(), clusterId, revision, run.flags().values().on("restored"));
      if (!newer.isEmpty()) {
        throw new ArchiveException(
            Reason.OUT_OF_RANGE,
            "%s has backups that cluster %s lacks at revision %d: %s"
                .formatted(destination.uri(""), clusterId, revision, Ancestry.describe(newer)));
      }
      return passed(run, destination.uri(""), clusterId, "No backup is newer than the store.");
    }
  }

  private static ArchiveReport requireUnwritten(ArchiveRun run) throws IOException {
    Path directory = Path.of(run.uri()).toAbsolutePath();
    Path copy = new RestoreSource.FromDataDirectory(run, directory).copy();
    Optional<String> written;
    try (BackupFile file = BackupFile.open(copy)) {
      written =
          ClientWrites.find(
              new BackupContents(BoltFile.open(file)), run.flags().values().number("revision"));
    }
    if (written.isPresent()) {
      throw new ArchiveException(
          Reason.DATA_DIR_NOT_EMPTY, "%s holds %s".formatted(directory, written.get()));
    }
    return passed(
        run,
        run.flags().values().text("name"),
        run.flags().clusterId("expect-cluster-id"),
        "No client has written to this member.");
  }

  /// The result has the fields of a restore's, so that the operator reads all in one way.
  private static ArchiveReport passed(
      ArchiveRun run, String subject, String clusterId, String sentence) {
    var report = new ArchiveReport();
    report.put("uri", subject);
    report.put("clusterID", clusterId);
    report.put("revision", run.flags().values().number("revision"));
    report.say(sentence);
    return report;
  }
}
