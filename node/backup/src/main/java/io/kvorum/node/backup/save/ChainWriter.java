package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupDraft;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import java.io.Serial;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/// Adds full backups and deltas to the newest chain, or starts a new one.
///
/// @param needsBackup whether to save a delta even if nothing has changed
record ChainWriter(Archiver archiver, Catalog catalog, BackupRequest request, boolean needsBackup) {

  /// The store may lack writes that the timeline holds, so it must go on in a new one.
  static final class Forked extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;
  }

  /// The end of a step.
  ///
  /// @param made whether the step made `backup`
  /// @param holdFrom the revision that the next delta will continue, or 0 if that is not known
  record Saved(
      BackupManifest backup, boolean made, long holdFrom, String gap, List<String> warnings) {}

  /// The deltas of one run, or why there are none.
  private sealed interface Extension {
    record Done(BackupManifest last, boolean made) implements Extension {}

    record Rejected(Lineage.Verdict verdict) implements Extension {}
  }

  /// Saves what has changed: as deltas if it can, else as a full backup.
  Saved saveChanges(BackupManifest.Labels labels, String deltaOwner) {
    return switch (ChainHead.of(catalog)) {
      case ChainHead.Empty head -> saveFull(head, labels, "there is no backup to continue yet");
      case ChainHead.Broken head -> saveFull(head, labels, head.why());
      case ChainHead.Sound head ->
          switch (extend(head, new BackupManifest.Labels(deltaOwner, labels.id()))) {
            case Extension.Done(BackupManifest last, boolean made) ->
                new Saved(
                    made ? last : head.newest(), made, last.backup().revision(), "", List.of());
            case Extension.Rejected(Lineage.Verdict verdict) ->
                saveFull(ChainHead.of(catalog), labels, gap(verdict, head.newest()));
          };
    };
  }

  private static String gap(Lineage.Verdict verdict, BackupManifest newest) {
    return switch (verdict) {
      case FORKED -> throw new Forked();
      case UNSUPPORTED -> "the store cannot send its changes, as with etcd";
      case UNKNOWN, MATCHES ->
          ("the store has compacted its history since revision %d, or has other users or roles;"
                  + " to keep history, back up more often, or let it hold more (--hold-bytes)")
              .formatted(newest.backup().revision());
    };
  }

  /// Saves a full backup. If the chain has deltas, they go on across it.
  Saved saveFull(BackupManifest.Labels labels) {
    ChainHead head = ChainHead.of(catalog);
    Saved full = saveFull(head, labels, head instanceof ChainHead.Broken(String why) ? why : "");
    if (!(head instanceof ChainHead.Sound before)
        || before.newest().backup().chain() != full.backup().backup().chain()
        || before.starts().getFirst().backup().revision() >= full.backup().backup().revision()
        || (before.lastDelta().isEmpty() && request.holdBytes() == 0)) {
      return full;
    }
    try {
      Extension across =
          extend(
              before.starts().getFirst(),
              full.backup(),
              new BackupManifest.Labels(deltaOwner(), ""));
      if (across instanceof Extension.Done done) {
        return new Saved(full.backup(), true, done.last().backup().revision(), "", List.of());
      }
      // The next delta will start at the full backup, so only this run can tell of the gap.
      boolean isLost =
          request.holdBytes() > 0 && lineage(before.newest()) == Lineage.Verdict.UNKNOWN;
      String gap = isLost ? gap(Lineage.Verdict.UNKNOWN, before.newest()) : "";
      return new Saved(full.backup(), true, full.holdFrom(), gap, List.of());
    } catch (ArchiveException | DestinationException e) {
      String warning = "the changes before the full backup are not saved yet: " + e.getMessage();
      return new Saved(full.backup(), true, 0, "", List.of(warning));
    }
  }

  /// The owner of a delta that a verification or a full backup creates. One without an owner would
  /// keep a schedule from ever deleting the backups before it.
  String deltaOwner() {
    String own = request.labels().owner();
    return !own.isEmpty()
        ? own
        : catalog.backups().reversed().stream()
            .filter(name -> !name.ownerTag().equals(BackupName.tag("")))
            .findFirst()
            .flatMap(catalog::manifest)
            .map(manifest -> manifest.labels().owner())
            .orElse("");
  }

  private Saved saveFull(ChainHead head, BackupManifest.Labels labels, String gap) {
    Path file = archiver.work().newPath("snapshot.db");
    maybeHoldMeanwhile();
    archiver.store().saveSnapshot(file);
    archiver.progress().accept("checking the snapshot");
    // A writer needs proof against the last upload itself.
    boolean needsProof = catalog.lastUpload().isPresent() && !catalog.timeline().writer().isEmpty();
    Optional<BackupManifest> newest =
        needsProof
            ? catalog.lastUpload().flatMap(catalog::manifestOrDraft)
            : catalog.lastManifest(BackupName.ORDER);
    FullFile full = FullFile.read(file, newest);
    long revision = full.contents().revision();
    // A broken chain holds writes too, and names tell of them without a manifest.
    if (revision < catalog.timeline().revision()
        || newest.map(each -> isFork(file, full, each)).orElse(needsProof)) {
      WorkDirectory.remove(file);
      throw new Forked();
    }
    OptionalLong chain =
        head instanceof ChainHead.Sound sound
            ? OptionalLong.of(sound.newest().backup().chain())
            : OptionalLong.empty();
    BackupManifest made =
        publish(
            new BackupDraft(
                file, chain, now(revision), full.contents(), origin(), labels, null, null));
    return new Saved(made, true, revision, gap, List.of());
  }

  /// Places a first hold, since a compaction during a long upload would leave nothing to continue
  /// from. It names no timeline, because the store may not continue this one.
  private void maybeHoldMeanwhile() {
    LiveStore store = archiver.store();
    if (request.holdBytes() > 0 && store.holds(catalog.directory()).isEmpty()) {
      try {
        store.hold(catalog.directory().withNumber(0), store.revision(), request.holdBytes());
      } catch (ArchiveException _) {
        // The hold after the backup will fail too, and warns.
      }
    }
  }

  /// The file may lack compacted changes that the store still holds.
  private boolean isFork(Path file, FullFile full, BackupManifest newest) {
    return full.lineage() == Lineage.Verdict.FORKED
        || lineage(newest) == Lineage.Verdict.FORKED
        || !mayContinue(newest, () -> archiver.continuity(catalog).continues(file, newest));
  }

  /// Only a witness or a proof tells the store from old volumes. A timeline without a writer needs
  /// neither.
  private boolean mayContinue(BackupManifest backup, BooleanSupplier continuity) {
    if (catalog.timeline().writer().isEmpty()) {
      return true;
    }
    boolean sharesWitness =
        request.writer().witnesses().stream().anyMatch(backup.store()::wasSeenBy);
    Optional<Instant> start = sharesWitness ? archiver.store().startTime() : Optional.empty();
    if (start.isEmpty()) {
      return continuity.getAsBoolean();
    }
    // A run may wait or be retried for long, and the volumes may be exchanged meanwhile.
    if (start.orElseThrow().isAfter(request.writer().witnessedAt()) && !continuity.getAsBoolean()) {
      throw new ArchiveException(
          ArchiveException.Reason.STORE_UNAVAILABLE,
          "the member has restarted since this run was created; start a new one");
    }
    return true;
  }

  /// The member's time, so that all times of a chain are the cluster's own. etcd does not tell it.
  Instant now(long revision) {
    var told = new ArrayList<Instant>();
    var _ =
        archiver
            .store()
            .changes(
                revision + 1,
                1,
                message -> {
                  if (message.hasEnd()) {
                    told.add(Instant.ofEpochMilli(message.getEnd().getUnixMillis()));
                  }
                  return true;
                });
    return told.isEmpty() ? archiver.clock().instant() : told.getFirst();
  }

  private Extension extend(ChainHead.Sound head, BackupManifest.Labels labels) {
    BackupName last = catalog.lastUpload().orElseThrow();
    if (!catalog.timeline().writer().isEmpty()) {
      Lineage.Verdict verdict =
          catalog.manifestOrDraft(last).map(this::prove).orElse(Lineage.Verdict.UNKNOWN);
      if (verdict != Lineage.Verdict.MATCHES) {
        return new Extension.Rejected(verdict);
      }
    }
    Extension extension = new Extension.Rejected(Lineage.Verdict.UNKNOWN);
    for (BackupManifest start : head.starts()) {
      if (extension.equals(new Extension.Rejected(Lineage.Verdict.UNKNOWN))) {
        extension = extend(start, head.newest(), labels);
      }
    }
    return extension;
  }

  /// Takes a match for a fork, unless a witness or a proof confirms it.
  private Lineage.Verdict prove(BackupManifest backup) {
    Lineage.Verdict verdict = lineage(backup);
    BooleanSupplier continuity =
        () -> archiver.testSnapshot(file -> archiver.continuity(catalog).continues(file, backup));
    return verdict != Lineage.Verdict.MATCHES || mayContinue(backup, continuity)
        ? verdict
        : Lineage.Verdict.FORKED;
  }

  /// Saves deltas from `start` up to the revision that the store has now.
  private Extension extend(
      BackupManifest start, BackupManifest newest, BackupManifest.Labels labels) {
    BackupManifest last = start;
    long goal = Long.MAX_VALUE;
    while (last.backup().revision() < goal) {
      Lineage.Verdict verdict = lineage(last, newest);
      if (verdict != Lineage.Verdict.MATCHES) {
        return new Extension.Rejected(verdict);
      }
      Path file = archiver.work().newPath("delta.gz");
      DeltaReceiver.Received delta =
          new DeltaReceiver(last.contents())
              .receive(archiver.store(), request.deltaBytes(), file)
              .orElse(null);
      if (delta == null) {
        return new Extension.Rejected(Lineage.Verdict.UNKNOWN);
      }
      if (!needsBackup
          && !hasOnlyNewWitnesses(newest)
          && changesNothing(delta.contents(), newest.contents())) {
        return new Extension.Done(last, false);
      }
      goal = Math.min(goal, delta.contents().stateRevision());
      boolean isLast = delta.contents().revision() >= goal;
      last =
          publish(
              new BackupDraft(
                  file,
                  OptionalLong.of(last.backup().chain()),
                  delta.time(),
                  delta.contents(),
                  origin(),
                  isLast ? labels : new BackupManifest.Labels(labels.owner(), ""),
                  new BackupManifest.Predecessor(last.name(), last.sha256()),
                  null));
    }
    return new Extension.Done(last, true);
  }

  /// The store must continue both, since it may have forked between them.
  private Lineage.Verdict lineage(BackupManifest last, BackupManifest newest) {
    Lineage.Verdict verdict = lineage(last);
    return verdict == Lineage.Verdict.MATCHES && newest.backup().isAfter(last.backup())
        ? lineage(newest)
        : verdict;
  }

  private Lineage.Verdict lineage(BackupManifest backup) {
    return Lineage.of(archiver.store(), backup.contents());
  }

  /// Even an idle store saves them, or each of its runs would need a proof.
  private boolean hasOnlyNewWitnesses(BackupManifest newest) {
    List<String> present = request.writer().witnesses();
    return !present.isEmpty() && present.stream().noneMatch(newest.store()::wasSeenBy);
  }

  private static boolean changesNothing(
      BackupManifest.Contents delta, BackupManifest.Contents newest) {
    return delta.afterRevision() == delta.revision()
        && newest.hasOwnState()
        && delta.stateSha256().equals(newest.stateSha256())
        && delta.compactRevision() <= Math.max(0, newest.compactRevision());
  }

  BackupManifest.Origin origin() {
    return archiver.store().origin().seenBy(request.writer().witnesses());
  }

  BackupManifest publish(BackupDraft draft) {
    BackupManifest manifest = catalog.publish(draft, archiver.progress());
    WorkDirectory.remove(draft.file());
    return manifest;
  }
}
