package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.Ancestor;
import io.kvorum.node.backup.catalog.Ancestry;
import io.kvorum.node.backup.catalog.ArchiveListing;
import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.catalog.ClusterDirectory;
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
import java.util.stream.Collectors;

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
    Ancestry cluster = all.of(store.origin().clusterID());
    Timeline current = all.current(store.origin().clusterID(), request.writer());
    Timeline own =
        cluster
            .saved()
            .filter(_ -> request.writer().id().isEmpty() && cluster.timelines().size() > 1)
            .sorted(Comparator.comparingInt(Timeline::number).reversed())
            .filter(each -> continues(listing, each))
            .findFirst()
            .orElse(current);
    try {
      return run(listing, writer(listing, own, request), counts, step);
    } catch (ChainWriter.Forked _) {
      return run(
          listing,
          writer(listing, all.next(own.clusterId(), request.writer()), request),
          counts,
          step);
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
    Ancestry ancestry = listing.ancestry();
    Timeline own = catalog.timeline();
    List<Timeline> presumed = ancestry.presumedGone(own);
    if (!presumed.isEmpty()) {
      warnings.add(
          "retention spares the timelines that this cluster was copied from. To let it delete them, "
              + advice(presumed, own));
    }
    List<Timeline> forks = ancestry.forks(own);
    return new BackupOutcome(
        saved.backup(),
        directory.uri(saved.backup().backup().dataObject()),
        !saved.made(),
        saved.gap(),
        ArchiveSummary.of(after),
        own.id(),
        forks.isEmpty()
            ? ""
            : "this cluster is saved in timeline %s, but the newest may be %s. If this cluster is not a drill and has the right data, give up those backups: %s"
                .formatted(own.id(), Ancestry.describe(forks), advice(ancestry.rivals(own), own)),
        warnings);
  }

  private static String advice(List<Timeline> others, Timeline own) {
    return "set --supersede=%s --supersede-by=%s"
        .formatted(
            others.stream()
                .limit(Ancestry.MAX_SHOWN)
                .map(Timeline::end)
                .collect(Collectors.joining(",")),
            own.id());
  }

  private ChainWriter writer(ArchiveListing listing, Timeline own, BackupRequest request) {
    Ancestry ancestry = listing.ancestry();
    List<Ancestor> ancestors =
        ancestry.ancestors(
            own,
            request.writer(),
            each -> listing.catalog(own).backups().isEmpty() && continues(listing, each),
            clock.instant());
    return new ChainWriter(
        this, listing.open(own, ancestors), request, ancestry.needsBackup(own, ancestors));
  }

  /// Whether the store has all writes of a timeline. If that has no writer, its marks suffice.
  private boolean continues(ArchiveListing listing, Timeline timeline) {
    Catalog other = listing.catalog(timeline);
    Optional<BackupManifest> newest = other.lastUpload().flatMap(other::manifestOrDraft);
    Lineage.Verdict verdict =
        newest.map(each -> Lineage.of(store, each.contents())).orElse(Lineage.Verdict.FORKED);
    if (verdict == Lineage.Verdict.FORKED) {
      return false;
    }
    if (!timeline.writer().isEmpty()) {
      return testSnapshot(file -> continuity(other).continues(file, newest.orElseThrow()));
    }
    return verdict == Lineage.Verdict.MATCHES
        || testSnapshot(file -> FullFile.read(file, newest).lineage() == Lineage.Verdict.MATCHES);
  }

  ContinuityCheck continuity(Catalog catalog) {
    return new ContinuityCheck(catalog, Optional.of(store), work, progress);
  }

  boolean testSnapshot(Predicate<Path> test) {
    Path file = work.newPath("compared.db");
    store.saveSnapshot(file);
    boolean passes = test.test(file);
    WorkDirectory.remove(file);
    return passes;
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
