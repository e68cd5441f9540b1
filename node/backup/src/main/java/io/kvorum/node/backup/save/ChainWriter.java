package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupDraft;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.proto.archive.ChangesRequest;
import java.io.Serial;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Adds full backups and deltas to the newest chain, or starts a new one.
///
/// @param epochs the store's, from before the run read any data
record ChainWriter(Archiver archiver, Catalog catalog, BackupRequest request, EpochHistory epochs) {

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

    record Rejected(String gap) implements Extension {}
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
            case Extension.Rejected(String gap) -> saveFull(ChainHead.of(catalog), labels, gap);
          };
    };
  }

  private static String compacted(BackupManifest newest) {
    return "the store has compacted its history since revision %d; to avoid such a gap, back up more often, or let the store keep more unsaved history (--hold-bytes)"
        .formatted(newest.backup().revision());
  }

  /// Saves a full backup. If the chain has deltas, they go on across it.
  Saved saveFull(BackupManifest.Labels labels) {
    ChainHead head = ChainHead.of(catalog);
    Saved full = saveFull(head, labels, head instanceof ChainHead.Broken(String why) ? why : "");
    if (!(head instanceof ChainHead.Sound before)
        || before.newest().backup().chain() != full.backup().backup().chain()
        || before.starts().getFirst().backup().revision() >= full.backup().backup().revision()
        || epochs.end() == null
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
          request.holdBytes() > 0
              && archiver
                      .store()
                      .changes(firstChangeAfter(before.newest().backup().revision()), _ -> false)
                  == LiveStore.ChangesOutcome.COMPACTED;
      String gap = isLost ? compacted(before.newest()) : "";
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
    Optional<BackupManifest> newest = lastSaved();
    FullFile full = FullFile.read(file, newest);
    long revision = full.contents().revision();
    Lineage.Relation relation =
        newest
            .map(each -> relation(each, full))
            .orElse(
                !isByHand() && catalog.lastUpload().isPresent()
                    ? Lineage.Relation.FORKED
                    : Lineage.Relation.UNKNOWN);
    // A broken chain holds writes too, and names tell of them without a manifest.
    if (revision < catalog.timeline().revision() || relation == Lineage.Relation.FORKED) {
      WorkDirectory.remove(file);
      throw new Forked();
    }
    // Without proof a new chain begins, because retention spares the end of the old one.
    OptionalLong chain =
        head instanceof ChainHead.Sound sound && relation == Lineage.Relation.MATCHES
            ? OptionalLong.of(sound.newest().backup().chain())
            : OptionalLong.empty();
    // A lease in a store without keys would pass for a client's write, and prevent a late restore.
    Long lease =
        epochs.end() == null && !full.contents().lastChanges().isEmpty()
            ? full.leases().advance(archiver.store(), catalog.directory(), newest)
            : null;
    BackupManifest made =
        publish(
            new BackupDraft(
                file, chain, now(revision), full.contents(), origin(lease), labels, null, null));
    return new Saved(made, true, revision, gap, List.of());
  }

  private Lineage.Relation relation(BackupManifest last, FullFile full) {
    Lineage.Relation relation = epochs.compare(last, isByHand(), full::lineage);
    if (relation != Lineage.Relation.UNKNOWN) {
      return relation;
    }
    // Somebody may have revoked the lease, but nobody exchanges the volume of a running member.
    if (hasRunSince(last.backup().time())) {
      return Lineage.Relation.MATCHES;
    }
    return last.store().lease() == null ? Lineage.Relation.UNKNOWN : Lineage.Relation.FORKED;
  }

  private boolean hasRunSince(Instant time) {
    Duration age = Duration.between(time, archiver.clock().instant());
    return age.isPositive() && archiver.store().uptime().orElse(Duration.ZERO).compareTo(age) > 0;
  }

  /// Places a first hold, since a compaction during a long upload would leave nothing to continue
  /// from.
  private void maybeHoldMeanwhile() {
    LiveStore store = archiver.store();
    if (request.holdBytes() > 0 && store.holds(catalog.directory()).isEmpty()) {
      try {
        store.hold(catalog.directory(), store.revision(), request.holdBytes());
      } catch (ArchiveException _) {
        // The hold after the backup will fail too, and warns.
      }
    }
  }

  /// The manifest that the store must continue. For a writer that is the last upload's, even if it
  /// was never finished.
  private Optional<BackupManifest> lastSaved() {
    return isByHand()
        ? catalog.lastManifest(BackupName.ORDER)
        : catalog.lastUpload().flatMap(catalog::manifestOrDraft);
  }

  private boolean isByHand() {
    return catalog.timeline().writer().isEmpty();
  }

  /// The member's time, so that all times of a chain are the cluster's own. etcd does not tell it.
  Instant now(long revision) {
    var told = new ArrayList<Instant>();
    var _ =
        archiver
            .store()
            .changes(
                firstChangeAfter(revision),
                message -> {
                  if (message.hasEnd()) {
                    told.add(Instant.ofEpochMilli(message.getEnd().getUnixMillis()));
                  }
                  return true;
                });
    return told.isEmpty() ? archiver.clock().instant() : told.getFirst();
  }

  private static ChangesRequest firstChangeAfter(long revision) {
    return ChangesRequest.newBuilder().setFirstRevision(revision + 1).setMaxBytes(1).build();
  }

  /// Saves deltas if the epochs prove that the store continues the chain. Otherwise a full backup
  /// decides whether it has forked.
  private Extension extend(ChainHead.Sound head, BackupManifest.Labels labels) {
    if (epochs.end() == null) {
      return new Extension.Rejected("the store cannot send its changes, as with etcd");
    }
    if (lastSaved().filter(this::continues).isEmpty()) {
      return new Extension.Rejected("the store has been restored since the last backup");
    }
    Extension extension = new Extension.Rejected(compacted(head.newest()));
    for (BackupManifest start : head.starts()) {
      if (extension instanceof Extension.Rejected) {
        extension = extend(start, head.newest(), labels);
      }
    }
    return extension;
  }

  private boolean continues(BackupManifest backup) {
    return epochs.continuity(backup.store().position()) == EpochHistory.Continuity.CONTINUES;
  }

  /// Saves deltas from `start` up to the revision that the store has now.
  private Extension extend(
      BackupManifest start, BackupManifest newest, BackupManifest.Labels labels) {
    BackupManifest last = start;
    long goal = Long.MAX_VALUE;
    while (last.backup().revision() < goal) {
      Path file = archiver.work().newPath("delta.gz");
      DeltaReceiver.Received delta =
          new DeltaReceiver(last.contents())
              .receive(archiver.store(), request.deltaBytes(), knownV2(last), file)
              .orElse(null);
      if (delta == null) {
        return new Extension.Rejected(compacted(newest));
      }
      if (changesNothing(delta.contents(), newest.contents())) {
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
                  origin(null),
                  isLast ? labels : new BackupManifest.Labels(labels.owner(), ""),
                  new BackupManifest.Predecessor(last.name(), last.sha256()),
                  null));
    }
    return new Extension.Done(last, true);
  }

  /// The hash of the tree of API v2 that the next delta may leave out, or empty. A restore reaches
  /// that delta from the last full backup, or from an older one through its predecessor. So both
  /// must have the tree.
  private String knownV2(BackupManifest predecessor) {
    String hash = predecessor.contents().v2Sha256();
    boolean isInFull =
        !hash.isEmpty()
            && catalog
                .chain(predecessor.backup().chain())
                .last(BackupName::isFull)
                .flatMap(catalog::manifest)
                .filter(full -> full.contents().v2Sha256().equals(hash))
                .isPresent();
    return isInFull ? hash : "";
  }

  private static boolean changesNothing(
      BackupManifest.Contents delta, BackupManifest.Contents newest) {
    return delta.afterRevision() == delta.revision()
        && newest.hasOwnState()
        && delta.stateSha256().equals(newest.stateSha256())
        && (delta.v2() == null || delta.v2Sha256().equals(newest.v2Sha256()))
        && delta.compactRevision() <= Math.max(0, newest.compactRevision());
  }

  /// The origin of data that the run has just read. Its position is read afterwards, so it is at or
  /// beyond that data.
  ///
  /// @param lease see [BackupLeases]
  BackupManifest.Origin origin(@Nullable Long lease) {
    EpochHistory present = archiver.store().epochs();
    if (epochs.end() != null
        && present.continuity(epochs.end()) != EpochHistory.Continuity.CONTINUES) {
      throw new ArchiveException(
          ArchiveException.Reason.STORE_UNAVAILABLE,
          "the member has got older data during this run; try again");
    }
    return archiver.store().origin().at(present.end(), lease);
  }

  BackupManifest publish(BackupDraft draft) {
    BackupManifest manifest = catalog.publish(draft, archiver.progress());
    WorkDirectory.remove(draft.file());
    return manifest;
  }
}
