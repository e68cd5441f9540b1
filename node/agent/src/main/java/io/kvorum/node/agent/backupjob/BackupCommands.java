package io.kvorum.node.agent.backupjob;

import io.kvorum.node.agent.v2.V2Keys;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.retention.RetentionPolicy;
import io.kvorum.node.backup.save.Archiver;
import io.kvorum.node.backup.save.BackupOutcome;
import io.kvorum.node.backup.save.BackupRequest;
import io.kvorum.node.backup.save.ChainReplay;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.GoText;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;

/// `backup` and `backup verify`, and the list of all commands on archives.
public final class BackupCommands {

  private static final long DELTA_HOLD_BYTES = 1L << 30;

  private static final Subcommand BACKUP =
      Subcommand.of(
              "backup URI",
              "save a full backup or a delta in a bucket or a directory",
              ArchiveRun.action(BackupCommands::backup),
              FlagSpec.toggle("delta", "save only what has changed since the last backup"))
          .withFlags(ArchiveFlags.SAVING)
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              URI is s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, gs://BUCKET/PREFIX or a
              directory. S3 takes AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the AWS SDK's other
              sources. Azure takes AZURE_STORAGE_KEY, AZURE_STORAGE_SAS_TOKEN or a workload identity.
              Google takes a key's JSON in GCS_SERVICE_ACCOUNT_KEY, or Application Default
              Credentials. Name all members in --endpoints: ctl reads from a follower.
                backup /backups --keep-last 7
                backup s3://backups/demo --delta

              A full backup is a file that etcd's own tools restore. --delta makes one too if it
              cannot continue the last backup, and says why. The --keep flags and --max-age delete
              the owner's other backups after a success. A backup stays if any of them keeps it.

              See also: backup verify, backup list, backup delete, backup release, restore.
              """);

  private static final Subcommand VERIFY =
      Subcommand.of(
              "backup verify URI",
              "restore the backups and compare them with the running store",
              ArchiveRun.action(BackupCommands::verify),
              FlagSpec.toggle("offline", "without a store: restore, and check every checksum"),
              ArchiveFlags.CLUSTER_ID)
          .withFlags(ArchiveFlags.SAVING)
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              Saves the latest changes, restores the archive into --work-dir, and compares HashKV
              with a follower. If they are equal, the result becomes a new, verified full backup.
              If not, or if an object is damaged, the next backup starts a new chain.
              --work-dir needs room for three times the store's size.
              """);

  public static final List<Subcommand> ALL =
      List.of(
          BACKUP,
          VERIFY,
          CatalogCommands.LIST,
          CatalogCommands.DELETE,
          CatalogCommands.RELEASE,
          RestoreChecks.COMPARE,
          RestoreChecks.UNWRITTEN,
          ArchiveRestore.RESTORE);

  /// One of the [Archiver]'s runs.
  private interface Step {
    BackupOutcome run(Archiver archiver, BackupRequest request);
  }

  private BackupCommands() {}

  private static ArchiveReport backup(ArchiveRun run) throws IOException {
    boolean delta = run.flags().values().on("delta");
    BackupRequest request = run.flags().request(delta ? DELTA_HOLD_BYTES : 0);
    Step step = delta ? Archiver::saveChanges : Archiver::saveFull;
    return save(run, request, step, step);
  }

  private static ArchiveReport verify(ArchiveRun run) throws IOException {
    BackupRequest request = run.flags().request(0);
    String clusterId = run.flags().clusterId("cluster-id");
    if (run.flags().values().on("offline")) {
      try (Destination destination = run.flags().open(run.uri())) {
        return verifyOffline(run, new ArchiveListing(destination).find(clusterId));
      }
    }
    return save(
        run,
        request,
        onlyOf(clusterId, (archiver, settings) -> archiver.verify(settings, new OfflineWork(run))),
        onlyOf(clusterId, Archiver::saveChanges));
  }

  private static Step onlyOf(String clusterId, Step step) {
    return (archiver, request) -> {
      String found = archiver.store().origin().clusterID();
      if (!clusterId.isEmpty() && !clusterId.equals(found)) {
        throw ArchiveFlags.invalid(
            "the store is cluster %s, not %s; use --offline to check another cluster's backups"
                .formatted(found, clusterId));
      }
      return step.run(archiver, request);
    };
  }

  /// @param partial saves all else if the member holds back keys of API v2. The run then fails, and
  ///   deletes no earlier backup, because that may have them.
  private static ArchiveReport save(ArchiveRun run, BackupRequest request, Step whole, Step partial)
      throws IOException {
    try (Destination destination = run.flags().open(run.uri());
        RemoteMember store = FollowerChoice.choose(run)) {
      V2Keys unsaved = store.unsavedV2Keys();
      run.progress("listing " + destination.uri(""));
      Archiver archiver = archiver(run, destination, store);
      if (unsaved instanceof V2Keys.Some) {
        throw new ArchiveException(
            Reason.REQUEST_REJECTED,
            "%s was saved, but is incomplete: %s"
                .formatted(
                    partial.run(archiver, request.keepingAll()).uri(),
                    unsaved.missingInBackup().orElseThrow()));
      }
      ArchiveReport report = report(whole.run(archiver, request));
      report.warn(unsaved.missingInBackup().stream().toList());
      return report;
    }
  }

  private static Archiver archiver(ArchiveRun run, Destination destination, RemoteMember store) {
    return new Archiver(
        destination,
        store,
        run.work(),
        InstantSource.system(),
        run::progress,
        uri -> run.print("Deleted " + uri));
  }

  /// Saves the present state of the store that a restore replaces.
  static void saveFirst(ArchiveRun run, boolean delta) throws IOException {
    var request =
        new BackupRequest(
            new BackupManifest.Labels(run.flags().values().text("owner"), ""),
            new ArchiveWriter(run.flags().values().text("writer")),
            false,
            0,
            BackupRequest.DELTA_BYTES,
            RetentionPolicy.KEEP_ALL);
    try (Destination destination = run.flags().open(run.uri());
        RemoteMember store = FollowerChoice.choose(run)) {
      Archiver archiver = archiver(run, destination, store);
      var _ = delta ? archiver.saveChanges(request) : archiver.saveFull(request);
    }
  }

  private static ArchiveReport report(BackupOutcome outcome) {
    BackupManifest backup = outcome.backup();
    var report = new ArchiveReport();
    report.put("kind", outcome.unchanged() ? "None" : backup.kind());
    describe(report, backup, outcome.uri());
    report.put("gap", outcome.gap());
    report.put(outcome.archive());
    report.warn(outcome.warnings());
    report.put("timeline", outcome.timeline());
    report.put("fork", outcome.fork());
    if (outcome.otherTimelines()) {
      report.json().put("otherTimelines", true);
    }
    if (!outcome.fork().isEmpty()) {
      report.say("The archive has forked: " + outcome.fork());
    }
    if (!outcome.gap().isEmpty()) {
      report.say("A full backup was needed: " + outcome.gap() + ".");
    }
    BackupName name = backup.backup();
    BackupManifest.Verification verification = backup.verification();
    if (outcome.unchanged()) {
      report.say("Nothing has changed since the backup of revision %d.".formatted(name.revision()));
      return report;
    }
    if (verification != null) {
      report.put(verification);
      report.put("hash", verification.hash());
      report.say(
          "Revision %d was restored in %s s, and has the store's hash %d."
              .formatted(
                  verification.revision(), verification.restoreSeconds(), verification.hash()));
      if (backup.contents().v2() != null) {
        report.say(
            "It has the store's keys of API v2 at index %d."
                .formatted(backup.contents().v2().index()));
      }
    }
    report.say(
        "Saved %s revision %d (%s) at %s"
            .formatted(
                name.isFull() ? "a full backup of" : "a delta up to",
                name.revision(),
                GoText.size(name.sizeBytes()),
                outcome.uri()));
    return report;
  }

  private static void describe(ArchiveReport report, BackupManifest backup, String uri) {
    report.put("name", backup.name());
    report.put("uri", uri);
    report.put("clusterID", backup.store().clusterID());
    report.put("revision", backup.contents().revision());
    report.put("time", backup.time());
    report.put("sizeBytes", backup.sizeBytes());
    report.put("sha256", backup.sha256());
  }

  private static ArchiveReport verifyOffline(ArchiveRun run, Catalog catalog) {
    var replay = new ChainReplay(catalog, new OfflineWork(run), run.work(), run::progress);
    ChainReplay.Replayed replayed = replay.restoreNewestAndCheckAll();
    BackupName last = replayed.retrieved().route().all().getLast();
    var report = new ArchiveReport();
    report.put("kind", "None");
    describe(
        report, catalog.manifest(last).orElseThrow(), catalog.directory().uri(last.dataObject()));
    report.put("hash", replayed.hash().hash());
    report.put("restoreSeconds", replayed.restoreSeconds());
    report.put(ArchiveSummary.of(catalog));
    report.warn(replay.warnings());
    report.say(
        "Revision %d was restored in %s s, with hash %d. It was not compared with a store."
            .formatted(last.revision(), replayed.restoreSeconds(), replayed.hash().hash()));
    return report;
  }
}
