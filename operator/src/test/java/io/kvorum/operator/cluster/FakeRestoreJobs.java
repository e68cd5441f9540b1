package io.kvorum.operator.cluster;

import io.kvorum.crds.Api;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.restore.MovedBackups;
import io.kvorum.node.backup.restore.RestorePoint;
import io.kvorum.node.backup.restore.Retrieval;
import io.kvorum.operator.model.RestoreJobState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/// The prefixes of one bucket, and the Jobs that restore from them. The real [ArchiveListing] and
/// [Retrieval] choose the backup, or say why they cannot.
final class FakeRestoreJobs {
  private final FakeBucket first;
  private final Map<String, BucketObjects> prefixes = new HashMap<>();
  final Set<Mistakes.Bug> bugs = EnumSet.noneOf(Mistakes.Bug.class);

  /// A cluster as a Job has made it, and what the Job reports.
  ///
  /// @param revision that of the backup
  record Copy(FakeBucket.Cluster cluster, String source, long revision, List<String> warnings) {}

  FakeRestoreJobs(FakeBucket first) {
    this.first = first;
  }

  FakeBucket bucket(String prefix) {
    return objects(prefix).bucket;
  }

  ArchiveListing list(String prefix) {
    return objects(prefix).list();
  }

  private BucketObjects objects(String prefix) {
    boolean isFirst = prefix.equals(ClusterFile.PRODUCTION.prefix());
    return prefixes.computeIfAbsent(
        prefix, _ -> new BucketObjects(uri(prefix), isFirst ? first : new FakeBucket(first)));
  }

  static String uri(String prefix) {
    return "s3://safe/" + prefix;
  }

  /// The result of a Job that nothing in Kubernetes has kept from its work.
  RestoreJobState run(RestoreJobState.Succeeded job, FakeBackups backups, Supplier<Copy> work) {
    try {
      Copy copy = work.get();
      backups.restored = copy.cluster();
      return new RestoreJobState.Succeeded(
          job.uid(),
          new RestoredData(
              copy.source(),
              copy.revision(),
              null,
              job.data().clusterID(),
              job.data().restoreDuration(),
              copy.warnings().isEmpty() ? null : String.join("; ", copy.warnings()),
              copy.cluster().ancestors.isEmpty() ? null : List.copyOf(copy.cluster().ancestors)),
          job.room());
    } catch (ArchiveException e) {
      return new RestoreJobState.Failed(job.uid(), Reason.valueOf(e.reason().name()), e.text());
    }
  }

  /// Restores as `spec.bootstrap.restore` says.
  Copy restore(ClusterFile file) {
    ArchiveListing listing = list(file.source());
    if (file.mayStartEmpty() && listing.hasNoData()) {
      String source = "nothing: " + uri(file.source()) + " was empty";
      return new Copy(bucket(file.source()).new Cluster(), source, 1, List.of());
    }
    Catalog catalog =
        bugs.contains(Mistakes.Bug.LAST_UPLOAD_WINS) && file.timeline().isEmpty()
            ? listing.catalog(savedLast(listing))
            : listing.findToRestore(file.timeline());
    return copy(file, listing, catalog, 0);
  }

  /// Restores the newest data of a timeline, or else what is newest for the running cluster.
  Copy restoreInPlace(String prefix, String timeline, FakeBucket.Cluster running) {
    ArchiveListing listing = list(prefix);
    return copy(
        ClusterFile.PRODUCTION
            .withPrefix(prefix)
            .withTimeline(timeline.isEmpty() ? running.id : timeline),
        listing,
        timeline.isEmpty()
            ? listing.findInPlace(running.id, OptionalLong.empty())
            : listing.findToRestore(timeline),
        running.data.revision());
  }

  private Copy copy(ClusterFile file, ArchiveListing listing, Catalog catalog, long bumpFrom) {
    RestorePoint point =
        file.revision() == 0
            ? new RestorePoint.Newest()
            : new RestorePoint.AtRevision(file.revision());
    var warnings = new ArrayList<>(listing.doubts(catalog, file.timeline()));
    warnings.addAll(MovedBackups.check(listing, catalog, file.timeline(), point, ""));
    BackupName backup = backup(catalog, point);
    FakeBucket.Cluster cluster = bucket(file.source()).restore(catalog.timeline(), backup);
    if (!bugs.contains(Mistakes.Bug.REVISIONS_ARE_REUSED)) {
      bump(
          cluster, Math.max(bumpFrom, listing.highestRevision(file.timeline())) + Api.DEFAULT_BUMP);
    }
    return new Copy(
        cluster, catalog.directory().uri(backup.dataObject()), backup.revision(), warnings);
  }

  private static Timeline savedLast(ArchiveListing listing) {
    return listing
        .ancestry()
        .saved()
        .max(Comparator.comparing(timeline -> timeline.backups().getLast().time()))
        .orElseThrow();
  }

  private static BackupName backup(Catalog catalog, RestorePoint point) {
    if (point instanceof RestorePoint.Newest) {
      return catalog.newest().orElseThrow();
    }
    try (WorkDirectory work = WorkDirectory.in(Path.of("target", "worlds"))) {
      return new Retrieval(catalog, work, _ -> {}).find(point, "").upTo();
    }
  }

  private static void bump(FakeBucket.Cluster cluster, long revision) {
    cluster.data = new FakeBucket.Data(cluster.data.writes(), revision, cluster.data.savedAt());
    cluster.ancestors.replaceAll(text -> text.replaceFirst("(?<=\\d/)\\d+$", "" + revision));
  }
}
