package io.kvorum.node.archive.save;

import io.kvorum.node.archive.ArchiveException;
import io.kvorum.node.archive.WorkFolder;
import io.kvorum.node.archive.catalog.ArchiveSummary;
import io.kvorum.node.archive.catalog.BackupManifest;
import io.kvorum.node.archive.catalog.Catalog;
import io.kvorum.node.archive.catalog.ClusterFolder;
import io.kvorum.node.archive.destination.Destination;
import io.kvorum.node.archive.destination.DestinationException;
import io.kvorum.node.archive.retention.Pruner;
import io.kvorum.node.archive.retention.RetentionPolicy;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/// Backs a running store up into a destination. Each run checks the owner, saves, moves the hold,
/// and applies retention, in that order.
public record Archiver(
    Destination destination,
    LiveStore store,
    WorkFolder work,
    InstantSource clock,
    Consumer<String> progress) {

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

  /// Brings the chain up to date, proves it, and saves the result as a verified full backup.
  public BackupOutcome verify(BackupRequest request, Replayer replayer) {
    return run(
        request,
        finished -> finished.proof() != null,
        writer -> new ChainProof(writer, replayer).run());
  }

  private BackupOutcome run(
      BackupRequest request,
      Predicate<BackupManifest> counts,
      Function<ChainWriter, ChainWriter.Saved> step) {
    var folder = new ClusterFolder(destination, store.origin().clusterID());
    Catalog catalog = folder.list();
    if (!request.labels().owner().isEmpty()) {
      catalog.claim(request.labels().owner(), request.takeOver());
    }
    ChainWriter.Saved saved =
        catalog
            .finished(request.labels().id())
            .filter(counts)
            .map(finished -> new ChainWriter.Saved(finished, true, 0, "", List.of()))
            .orElseGet(() -> save(catalog, request, step));
    var warnings = new ArrayList<>(saved.warnings());
    if (request.holdBytes() > 0 && saved.holdFrom() > 0) {
      try {
        store.hold(folder.uri(), saved.holdFrom(), request.holdBytes());
      } catch (ArchiveException e) {
        warnings.add("compaction will not wait for the next delta: " + e.text());
      }
    }
    Catalog after = prune(catalog, request, warnings);
    return new BackupOutcome(
        saved.backup(),
        folder.uri(saved.backup().backup().dataObject()),
        !saved.made(),
        saved.gap(),
        ArchiveSummary.of(after),
        warnings);
  }

  /// A full destination is pruned although the run fails. If retention waited for a success, a
  /// stricter policy could never make room.
  private ChainWriter.Saved save(
      Catalog catalog, BackupRequest request, Function<ChainWriter, ChainWriter.Saved> step) {
    try {
      return step.apply(new ChainWriter(this, catalog, request));
    } catch (DestinationException e) {
      if (e.kind() == DestinationException.Kind.FULL) {
        var _ = prune(catalog, request, new ArrayList<>());
      }
      throw e;
    }
  }

  /// Applies retention, and returns what is left.
  private Catalog prune(Catalog before, BackupRequest request, List<String> warnings) {
    Catalog after = before;
    if (!request.retention().equals(RetentionPolicy.KEEP_ALL)) {
      try {
        progress.accept("deleting old backups");
        // Others may have written or deleted since the first listing.
        after = before.folder().list();
        new Pruner(after).apply(request.retention(), request.labels().owner());
      } catch (ArchiveException | DestinationException e) {
        warnings.add("retention did not finish: " + e.getMessage());
      }
    }
    return after;
  }
}
