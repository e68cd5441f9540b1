package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.backup.catalog.Parents;
import io.kvorum.node.backup.catalog.Timeline;
import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.retention.AncestorRetention;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.backup.retention.RetentionPolicy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/// Backs a running store up into a destination. Each run chooses its timeline, checks the owner,
/// saves, moves the hold, and applies retention, in that order.
///
/// @param onDeleted gets the URI of each backup that retention deletes, even if the run fails
public record Archiver(
    Destination destination,
    LiveStore store,
    WorkDirectory work,
    InstantSource clock,
    Consumer<String> progress,
    Consumer<String> onDeleted) {

  public BackupOutcome saveFull(BackupRequest request) {
    return run(request, _ -> true, writer -> writer.saveFull(request.labels()));
  }

  /// Saves deltas, or a full backup if the chain cannot be continued.
  public BackupOutcome saveChanges(BackupRequest request) {
    return run(
        request,
        _ -> true,
        writer -> writer.saveChanges(request.labels(), request.labels().owner()));
  }

  /// Brings the chain up to date, verifies it, and saves the result as a verified full backup.
  public BackupOutcome verify(BackupRequest request, Replayer replayer) {
    return run(
        request,
        finished -> finished.verification() != null,
        writer -> new ChainVerifier(writer, replayer).run());
  }

  private BackupOutcome run(
      BackupRequest request,
      Predicate<BackupManifest> counts,
      Function<ChainWriter, ChainWriter.Saved> step) {
    var listing = new ArchiveListing(destination);
    Ancestry all = listing.ancestry();
    EpochHistory epochs = store.epochs();
    var parents =
        new Parents(
            all,
            request.writer(),
            each -> continues(epochs, listing.catalog(each)),
            clock.instant());
    Ancestry cluster = all.of(store.origin().clusterID());
    Timeline current = all.current(store.origin().clusterID(), request.writer());
    Timeline own =
        cluster
            .saved()
            .filter(_ -> request.writer().id().isEmpty() && cluster.timelines().size() > 1)
            .sorted(Comparator.comparingInt(Timeline::number).reversed())
            .filter(parents.isContinued())
            .findFirst()
            .orElse(current);
    Timeline next = all.next(own.clusterId(), request.writer());
    Function<Timeline, ChainWriter> open =
        timeline ->
            new ChainWriter(
                this,
                listing.open(timeline, request.writer().purpose(), parents.missing(timeline)),
                request,
                epochs);
    try {
      return run(listing, open.apply(parents.areOutdated(own) ? next : own), counts, step);
    } catch (ChainWriter.Forked _) {
      return run(listing, open.apply(next), counts, step);
    }
  }

  private BackupOutcome run(
      ArchiveListing listing,
      ChainWriter writer,
      Predicate<BackupManifest> counts,
      Function<ChainWriter, ChainWriter.Saved> step) {
    BackupRequest request = writer.request();
    Catalog catalog = writer.catalog();
    ClusterDirectory directory = catalog.directory();
    if (!request.labels().owner().isEmpty()) {
      catalog.claim(request.labels().owner(), request.takeOver());
    }
    ChainWriter.Saved saved =
        catalog
            .finished(request.labels().id())
            .filter(counts)
            .map(finished -> new ChainWriter.Saved(finished, true, 0, "", List.of()))
            .orElseGet(() -> save(listing, writer, step));
    var warnings = new ArrayList<>(saved.warnings());
    if (request.holdBytes() > 0 && saved.holdFrom() > 0) {
      try {
        store.hold(directory, saved.holdFrom(), request.holdBytes());
      } catch (ArchiveException e) {
        warnings.add("compaction will not wait for the next delta: " + e.text());
      }
    }
    Catalog after = prune(listing, writer, warnings);
    var advice = new TimelineAdvice(listing.ancestry(), catalog.timeline());
    warnings.addAll(advice.warnings());
    return new BackupOutcome(
        saved.backup(),
        directory.uri(saved.backup().backup().dataObject()),
        !saved.made(),
        saved.gap(),
        ArchiveSummary.of(after),
        directory.timeline(),
        advice.fork(),
        advice.concernsRestores(),
        warnings);
  }

  /// Whether the store is known to have all writes of a timeline.
  private boolean continues(EpochHistory epochs, Catalog other) {
    // An import has neither the ID nor the epochs of the one before it, but the source's revisions.
    if (!other.directory().clusterId().equals(store.origin().clusterID())) {
      return store.revision() >= other.timeline().revision();
    }
    boolean isByHand = other.timeline().writer().isEmpty();
    return other
        .lastUpload()
        .flatMap(other::manifestOrDraft)
        .map(last -> epochs.compare(last, isByHand, () -> compareSnapshot(last)))
        .equals(Optional.of(Lineage.Relation.MATCHES));
  }

  private Lineage.Relation compareSnapshot(BackupManifest backup) {
    Path file = work.newPath("compared.db");
    store.saveSnapshot(file);
    Lineage.Relation relation = FullFile.read(file, Optional.of(backup)).lineage();
    WorkDirectory.remove(file);
    return relation;
  }

  /// A full destination is pruned although the run fails. If retention waited for a success, a
  /// stricter policy could never make room.
  private ChainWriter.Saved save(
      ArchiveListing listing, ChainWriter writer, Function<ChainWriter, ChainWriter.Saved> step) {
    try {
      return step.apply(writer);
    } catch (DestinationException e) {
      if (e.kind() == DestinationException.Kind.FULL) {
        var _ = prune(listing, writer, new ArrayList<>());
      }
      throw e;
    }
  }

  /// Applies retention, and returns what is left.
  private Catalog prune(ArchiveListing listing, ChainWriter writer, List<String> warnings) {
    BackupRequest request = writer.request();
    Catalog after = writer.catalog();
    if (!request.retention().equals(RetentionPolicy.KEEP_ALL)) {
      try {
        progress.accept("deleting old backups");
        // Others may have written or deleted since the first listing.
        after = after.directory().list();
        new Pruner(after, onDeleted).apply(request.retention(), request.labels().owner());
        // An upload without a manifest cannot be restored, so it displaces no earlier backup.
        if (after.backups().isEmpty()) {
          return after;
        }
        Timeline own = writer.catalog().timeline();
        // A locked backup needs the older ones, so it ends the work.
        var _ =
            AncestorRetention.deletions(
                    listing.ancestry().replacedBy(own),
                    own,
                    each -> listing.catalog(each.timeline()).isSound(each.name()),
                    request.retention(),
                    request.labels().owner())
                .stream()
                .allMatch(each ->
                    new Pruner(listing.catalog(each.timeline()), onDeleted).delete(each.name()));
      } catch (ArchiveException | DestinationException e) {
        warnings.add("retention did not finish: " + e.getMessage());
      }
    }
    return after;
  }
}
