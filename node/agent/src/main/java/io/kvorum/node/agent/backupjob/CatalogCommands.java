package io.kvorum.node.agent.backupjob;

import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.ArchiveWriter;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.catalog.Continuation;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// `backup list`, `backup delete` and `backup release`.
final class CatalogCommands {

  static final Subcommand LIST =
      Subcommand.of(
              "backup list URI",
              "show the backups, and what they can restore",
              ArchiveRun.action(CatalogCommands::list),
              ArchiveFlags.CLUSTER_ID,
              FlagSpec.toggle("all", "show each delta, not only the last of a series"))
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              It needs no store. It notices missing and truncated objects. To find altered ones,
              run `backup verify --offline`.
              """);

  static final Subcommand DELETE =
      Subcommand.of(
              "backup delete URI",
              "delete a backup and the deltas that need it",
              ArchiveRun.action(CatalogCommands::delete),
              FlagSpec.text(
                  "cluster-id", "", "the timeline; a cluster's ID means its first (required)"),
              FlagSpec.text("name", "", "the backup's name, as `backup list` shows it"),
              FlagSpec.text("id", "", "with --name: delete only what the run with this ID made"),
              FlagSpec.toggle("all", "delete all backups of the timeline"),
              FlagSpec.text("owner", "", "with --all: only this owner's backups, and its claim"))
          .withFlags(ArchiveFlags.COMMON)
          .withDetails("It succeeds if the backup is gone already.");

  static final Subcommand RELEASE =
      Subcommand.of(
              "backup release URI",
              "let the store stop keeping history for this archive",
              ArchiveRun.action(CatalogCommands::release),
              ArchiveFlags.EXPECT_CLUSTER_ID,
              FlagSpec.text(
                  "continued-at", "", "also record in the archive where the backups go now"),
              ArchiveFlags.WRITER,
              ArchiveFlags.SITE,
              ArchiveFlags.ANCESTORS)
          .withFlags(ArchiveFlags.COMMON)
          .withDetails(
              """
              Run it when you stop making deltas. No backup is deleted. After a move to another
              archive, add --continued-at, so that no restore takes the old backups for the newest.
                backup release /backups --continued-at s3://backups/demo
              """);

  private CatalogCommands() {}

  private static ArchiveReport list(ArchiveRun run) {
    try (Destination destination = run.flags().open(run.uri())) {
      Catalog catalog = new ArchiveListing(destination).find(run.flags().clusterId("cluster-id"));
      BackupName last = catalog.newest().orElseThrow();
      run.progress("reading manifests");
      catalog.backups().stream()
          .filter(name -> name.isFull() || name.equals(last))
          .forEach(catalog::manifest);
      ArchiveSummary archive = ArchiveSummary.of(catalog);
      var report = new ArchiveReport();
      report.put("clusterID", catalog.directory().clusterId());
      report.say(BackupTable.of(catalog, archive, run.flags().values().on("all")));
      Optional<BackupName> newest = archive.newest();
      newest.ifPresent(name -> {
        report.put("revision", name.revision());
        report.put("time", name.time().toString());
        report.say(
            "Timeline %s can be restored up to revision %d, of %s."
                .formatted(catalog.directory().timeline(), name.revision(), name.time()));
      });
      report.put(archive);
      archive
          .verified()
          .ifPresent(verification ->
              report.say(
                  "Revision %d was verified at %s, and restored in %s s."
                      .formatted(
                          verification.revision(),
                          verification.time(),
                          verification.restoreSeconds())));
      report.warn(
          catalog.backups().stream().flatMap(name -> catalog.doubt(name).stream()).toList());
      if (!newest.equals(Optional.of(last))) {
        report.warn(List.of("the newest backup cannot be restored"));
      }
      return report;
    }
  }

  private static ArchiveReport delete(ArchiveRun run) {
    ArchiveFlags flags = run.flags();
    String clusterId = flags.clusterId("cluster-id");
    String name = flags.backupName("name");
    boolean all = flags.values().on("all");
    String owner = flags.values().text("owner");
    if (clusterId.isEmpty() || all != name.isEmpty() || (!all && !owner.isEmpty())) {
      throw ArchiveFlags.invalid(
          "backup delete needs --cluster-id, and either --name or --all; --owner goes with --all");
    }
    try (Destination destination = flags.open(run.uri())) {
      var pruner = new Pruner(ClusterDirectory.parse(destination, clusterId).orElseThrow().list());
      run.progress("deleting");
      int deleted =
          all
              ? pruner.deleteAll(owner)
              : pruner.deleteWithDeltas(parse(name), flags.values().text("id"));
      var report = new ArchiveReport();
      report.put("clusterID", pruner.catalog().directory().clusterId());
      report.put("deleted", deleted);
      report.say("Deleted %d %s.".formatted(deleted, deleted == 1 ? "backup" : "backups"));
      return report;
    }
  }

  private static BackupName parse(String name) {
    return BackupName.parse(name)
        .orElseThrow(() ->
            ArchiveFlags.invalid(
                "\"%s\" is no backup's name; `ctl backup list` shows them".formatted(name)));
  }

  private static ArchiveReport release(ArchiveRun run) throws IOException {
    try (Destination destination = run.flags().open(run.uri());
        RemoteMember store = FollowerChoice.choose(run)) {
      var directory = new ClusterDirectory(destination, store.origin().clusterID(), 1);
      var report = new ArchiveReport();
      report.put("clusterID", directory.clusterId());
      String address = run.flags().values().text("continued-at");
      // A hold's name lacks the endpoint, so a move that changes only that has the same hold.
      if (!address.startsWith(run.uri() + " at ") && !address.equals(run.uri())) {
        boolean held = !store.holds(directory).isEmpty();
        if (held) {
          store.hold(directory, 0, 0);
        }
        report.say(
            "The store %s history for deltas to %s"
                .formatted(held ? "no longer keeps" : "was keeping no", directory.uri()));
      }
      if (!address.isEmpty()) {
        report.say(recordContinuation(run.flags(), directory, address));
      }
      return report;
    }
  }

  private static String recordContinuation(
      ArchiveFlags flags, ClusterDirectory directory, String address) {
    Destination destination = directory.destination();
    List<String> timelines;
    try {
      timelines =
          Continuation.record(
              new ArchiveListing(destination),
              directory.clusterId(),
              new ArchiveWriter(
                  flags.values().text("writer"),
                  flags.values().text("site"),
                  ArchiveWriter.Purpose.UNSTATED,
                  flags.values().list("ancestors"),
                  List.of(),
                  ""),
              address,
              Instant.now());
    } catch (DestinationException e) {
      if (e.kind() != DestinationException.Kind.NO_SUCH_BUCKET) {
        throw e;
      }
      timelines = List.of();
    }
    return timelines.isEmpty()
        ? "%s has no backups of this cluster, so nothing was recorded"
            .formatted(destination.uri(""))
        : "A restore of %s now stops, and names the new place"
            .formatted(String.join(", ", timelines));
  }
}
