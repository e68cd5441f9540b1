package io.kvorum.node.backup.restore;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.delta.DeltaChanges;
import io.kvorum.node.backup.delta.DeltaReader;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.ComposedBackup;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.SyncingOutput;
import io.kvorum.node.etcdformat.V2Nodes;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Turns a point of an archive into one checked file in etcd's format.
public final class Retrieval {

  private final Catalog catalog;
  private final WorkDirectory work;
  private final Consumer<String> progress;
  private final Downloads downloads;
  private final Rejections rejections;
  private final List<String> warnings = new ArrayList<>();

  /// A file in the work directory, and the backups that it was made of.
  ///
  /// @param v2Sha256 the hash that the store's tree of API v2 had at that point, or empty
  public record Retrieved(Path file, BackupChain.Route route, String v2Sha256) {}

  /// Prepares to read from a catalog that has a backup.
  public Retrieval(Catalog catalog, WorkDirectory work, Consumer<String> progress) {
    this.catalog = catalog;
    this.work = work;
    this.progress = progress;
    downloads = new Downloads(catalog, work, progress);
    rejections = new Rejections(catalog, downloads);
  }

  /// What the user should know about the state that was found.
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /// Finds what to restore.
  ///
  /// @param backupName empty, or the backup to restore. With a revision or a time it only chooses
  ///   the chain.
  public ChainTarget find(RestorePoint point, String backupName) {
    Optional<BackupName> backup =
        backupName.isEmpty() ? Optional.empty() : Optional.of(named(backupName));
    ChainTarget target =
        new TargetSearch(catalog, downloads, rejections, warnings::add).find(point, backup);
    BackupName newest = catalog.newest().orElseThrow();
    if (backup.isEmpty() && point instanceof RestorePoint.Newest) {
      requireNoLaterBackup(newest);
      catalog
          .chain(BackupName.NO_CHAIN)
          .last(name -> name.revision() > newest.revision())
          .ifPresent(name -> warnings.add("a survivor's copy may be newer: " + name));
    }
    if (backup.isEmpty() && target.chain().number() != newest.chain()) {
      warnings.add(
          "revision %d comes from chain %d, which the store may not have continued"
              .formatted(target.revision(), target.chain().number()));
    }
    catalog
        .end(target.chain().number())
        .ifPresent(why -> warnings.add("this chain failed a verification: " + why));
    if (backup.isEmpty() && target.upTo().equals(newest) && catalog.hasLaterNumber()) {
      warnOfLaterRun(newest);
    }
    return target;
  }

  /// Finds what a finished restore got. Backups of one revision may differ in their accounts.
  public ChainTarget findAgain(RestorePoint point, String backupName, long revision) {
    ChainTarget target = find(point, backupName);
    return target.revision() == revision
        ? target
        : find(new RestorePoint.AtRevision(revision), backupName);
  }

  private BackupName named(String text) {
    return BackupName.parse(text)
        .filter(catalog.backups()::contains)
        .orElseThrow(() ->
            new ArchiveException(
                Reason.NO_BACKUP,
                "%s does not exist; `ctl backup list` shows the backups that do"
                    .formatted(catalog.directory().uri("manifests/" + text + ".json"))));
  }

  /// A delta is uploaded only after its predecessor's manifest. So one that starts beyond the
  /// newest manifest is not the leftover of a killed run: manifests were removed.
  private void requireNoLaterBackup(BackupName newest) {
    Optional<BackupName> later =
        catalog.orphans().stream()
            .filter(name -> !name.isFull() && name.isAfter(newest))
            .filter(
                name -> name.chain() > newest.chain() || name.afterRevision() > newest.revision())
            .max(BackupName.ORDER);
    if (later.isPresent()) {
      throw new ArchiveException(
          Reason.DAMAGED,
          ("%s is missing, and so are manifests before it. Put them back from a copy; without them,"
                  + " the last backup has revision %d (--backup %s)")
              .formatted(
                  catalog.directory().uri(later.orElseThrow().manifestObject()),
                  newest.revision(),
                  newest));
    }
  }

  private void warnOfLaterRun(BackupName newest) {
    warnings.add(
        catalog.orphans().stream()
                .filter(orphan -> orphan.isAfter(newest))
                .max(BackupName.ORDER)
                .map(orphan -> catalog.directory().uri(orphan.dataObject()))
                .orElse("a backup")
            + " is newer but has no manifest: its run has not finished, or it was removed");
  }

  /// Downloads and composes exactly the target, or fails.
  public Retrieved retrieve(ChainTarget target) {
    BackupChain.Route route = fetch(target);
    String avoided =
        rejections.damage(target.plannedRoute().map(BackupChain.Route::all).orElse(List.of()));
    if (!avoided.isEmpty()) {
      warnings.add(
          "%s; other backups lead to the same revision, with the leases and accounts of %s"
              .formatted(avoided, stateOf(route, target).name()));
    }
    Path file = work.newPath("composed.db");
    try {
      if (route.deltas().isEmpty()) {
        Files.move(file(route.base()), file);
      } else {
        compose(route, target, file);
      }
    } catch (IOException e) {
      throw ArchiveException.of(file, e);
    } catch (UncheckedIOException e) {
      throw ArchiveException.of(file, new IOException(e.getMessage(), e));
    } catch (NewerFormatException e) {
      throw new ArchiveException(
          Reason.INVALID_ARGUMENT,
          catalog.directory().uri(route.base().dataObject()) + ": " + e.getMessage(),
          e);
    }
    downloads.clear();
    return new Retrieved(file, route, stateOf(route, target).contents().v2Sha256());
  }

  private BackupChain.Route fetch(ChainTarget target) {
    BackupChain.Route route;
    // Each round that fails has found more damage, so the search ends.
    do {
      route = target.route(catalog::isIntact).orElseThrow(() -> rejections.of(target));
    } while (!downloads.fetchAll(route));
    return route;
  }

  /// Reads a backup only to check it. The catalog learns of any damage.
  public void check(BackupName name) {
    var _ = downloads.fetch(name);
    downloads.clear();
  }

  private void compose(BackupChain.Route route, ChainTarget target, Path file) throws IOException {
    progress.accept(
        "composing revision %d from a full backup and %d deltas"
            .formatted(target.revision(), route.deltas().size()));
    List<Path> deltas = route.deltas().stream().map(this::file).toList();
    BackupManifest state = stateOf(route, target);
    BackupName withV2 = v2Of(route, state);
    try (BackupFile full = BackupFile.open(file(route.base()));
        OutputStream out = SyncingOutput.to(file)) {
      BoltFile base = BoltFile.open(full);
      BackupContents.requireKnownFormat(base);
      new ComposedBackup(
              base,
              () -> new DeltaChanges(deltas, route.base().revision(), target.revision()),
              state.backup().isFull()
                  ? LeasesAndAccounts.of(base)
                  : DeltaReader.leasesAndAccounts(file(state.backup())),
              DeltaReader.leasesAndAccounts(deltas.getLast()),
              withV2.isFull() ? V2Nodes.of(base) : DeltaReader.v2(file(withV2)),
              state.contents().compactRevision())
          .writeTo(out);
    }
  }

  /// The last backup whose leases and accounts are not from after the target.
  private BackupManifest stateOf(BackupChain.Route route, ChainTarget target) {
    BackupName upTo = target.upTo();
    return route.all().reversed().stream()
        .filter(name -> !name.isAfter(upTo) || !catalog.isIntact(upTo))
        .map(name -> catalog.manifest(name).orElseThrow())
        .filter(manifest -> manifest.contents().stateRevision() <= target.revision())
        .findFirst()
        .orElseThrow();
  }

  /// The last backup up to `state` that holds a tree of API v2, or else the full backup.
  private BackupName v2Of(BackupChain.Route route, BackupManifest state) {
    BackupManifest holder =
        route.all().reversed().stream()
            .dropWhile(name -> !name.equals(state.backup()))
            .map(name -> catalog.manifest(name).orElseThrow())
            .filter(manifest -> manifest.backup().isFull() || holdsV2(manifest.contents()))
            .findFirst()
            .orElseThrow();
    if (!holder.contents().v2Sha256().equals(state.contents().v2Sha256())) {
      warnings.add(
          "the keys of API v2 at %s are in no backup that leads there, so they are those of %s"
              .formatted(state.name(), holder.name()));
    }
    return holder.backup();
  }

  private static boolean holdsV2(BackupManifest.Contents contents) {
    return contents.v2() != null && contents.v2().savedBytes() > 0;
  }

  private Path file(BackupName name) {
    return downloads.fetch(name).orElseThrow();
  }
}
