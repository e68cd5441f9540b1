package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.restore.ChainTarget;
import io.kvorum.node.backup.restore.Retrieval;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.Consumer;

/// Restores a backup into an empty directory, as a real restore would, and times it. It records any
/// damage in the archive, so that no later backup builds on it.
public final class ChainReplay {

  private final Catalog catalog;
  private final Replayer replayer;
  private final WorkDirectory work;
  private final Consumer<String> progress;
  private final Retrieval retrieval;
  private final List<String> warnings = new ArrayList<>();

  /// A restored data directory in the work directory.
  ///
  /// @param restoreSeconds the time to download, compose and restore
  public record Replayed(
      Retrieval.Retrieved retrieved,
      Path dataDirectory,
      LiveStore.KvHash hash,
      double restoreSeconds) {}

  public ChainReplay(
      Catalog catalog, Replayer replayer, WorkDirectory work, Consumer<String> progress) {
    this.catalog = catalog;
    this.replayer = replayer;
    this.work = work;
    this.progress = progress;
    retrieval = new Retrieval(catalog, work, progress);
  }

  public List<String> warnings() {
    var all = new ArrayList<>(retrieval.warnings());
    all.addAll(warnings);
    return all;
  }

  /// Restores the newest backup and checks all others, without a store to compare with.
  public Replayed restoreNewestAndCheckAll() {
    Replayed replayed = restore(catalog.newest().orElseThrow(), 0);
    var used = new HashSet<>(replayed.retrieved().route().all());
    for (BackupName name : catalog.backups()) {
      if (!used.contains(name)) {
        retrieval.check(name);
        catalog.damage(name).ifPresent(warnings::add);
      }
    }
    recordDamage();
    return replayed;
  }

  Replayed restore(BackupName backup, long compactRevision) {
    long beganNanos = System.nanoTime();
    Retrieval.Retrieved retrieved = retrieve(backup);
    Path directory = work.newPath("data");
    progress.accept("restoring revision " + backup.revision());
    try {
      replayer.restore(retrieved.file(), directory, compactRevision);
    } catch (ArchiveException e) {
      if (e.reason() != Reason.DAMAGED) {
        throw e;
      }
      String uri = catalog.directory().uri(backup.dataObject());
      throw end(
          backup,
          new ArchiveException(
              Reason.DAMAGED, "the backups up to %s do not restore: %s".formatted(uri, e.text())));
    }
    double seconds = Duration.ofNanos(System.nanoTime() - beganNanos).toMillis() / 1_000.0;
    if (!hasV2Of(retrieved, directory)) {
      throw end(
          backup,
          new ArchiveException(
              Reason.HASH_MISMATCH,
              "the backups up to %s do not restore the keys of API v2 that the member had"
                  .formatted(catalog.directory().uri(backup.dataObject()))));
    }
    return new Replayed(retrieved, directory, replayer.hash(directory), seconds);
  }

  /// Whether a data directory has the tree of API v2 that the member had at a restored point.
  boolean hasV2Of(Retrieval.Retrieved retrieved, Path dataDirectory) {
    return retrieved.v2Sha256().isEmpty()
        || retrieved.v2Sha256().equals(replayer.v2Sha256(dataDirectory));
  }

  Retrieval.Retrieved retrieve(BackupName backup) {
    try {
      Retrieval.Retrieved retrieved =
          retrieval.retrieve(ChainTarget.of(catalog.chain(backup.chain()), backup));
      recordDamage();
      return retrieved;
    } catch (ArchiveException e) {
      throw e.reason() == Reason.DAMAGED ? end(backup, e) : e;
    }
  }

  private void recordDamage() {
    try {
      catalog.recordDamage();
    } catch (DestinationException e) {
      warnings.add("the damage could not be recorded in the archive: " + e.getMessage());
    }
  }

  /// Ends the backup's chain because of a failure, and returns the failure to report.
  ArchiveException end(BackupName backup, ArchiveException failure) {
    String next = ". The next backup starts a new chain";
    try {
      catalog.recordEnd(backup.chain(), failure.text());
      catalog.recordDamage();
    } catch (DestinationException e) {
      next = ". Make a full backup, since this could not be recorded there: " + e.getMessage();
    }
    return new ArchiveException(failure.reason(), failure.text() + next, failure);
  }
}
