package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.backup.catalog.BackupDraft;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.retention.Pruner;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.BackupHash;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Restores the newest chain, compares it with the living store, and saves it as a verified backup.
///
/// The store is asked for its hash first, right after the chain has caught up. The answer names the
/// store's compact revision, and the replay compacts there too. So a later compaction cannot
/// disturb the proof, however long the replay takes. The tree of API v2 has no history, so it is
/// compared with the hash that it had in the store when the chain caught up.
record ChainVerifier(ChainWriter writer, Replayer replayer) {

  /// A compaction that overtakes the chain in the moment before the hash costs one attempt.
  private static final int MAX_ATTEMPTS = 3;

  ChainWriter.Saved run() {
    reportNewDamage();
    // Saving a large store takes longer than Kubernetes keeps its history.
    writer.archiver().store().hashSnapshots();
    var labels = new BackupManifest.Labels(writer.request().labels().owner(), "");
    String gap = "";
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      ChainWriter.Saved current = writer.saveChanges(labels, writer.deltaOwner());
      gap = gap.isEmpty() ? current.gap() : gap;
      long revision = current.backup().backup().revision();
      Instant time = writer.now(revision);
      // etcd may return a cached hash from before the compaction that its snapshot has.
      boolean isSnapshot = current.made() && current.backup().backup().isFull();
      long compacted = isSnapshot ? current.backup().contents().compactRevision() : 0;
      Optional<LiveStore.KvHash> live =
          writer
              .archiver()
              .store()
              .hash(revision)
              .filter(hash -> Math.max(0, hash.compactRevision()) >= compacted);
      if (live.isPresent()) {
        var warnings = new ArrayList<String>();
        BackupManifest verified = prove(current.backup(), time, live.orElseThrow(), warnings);
        if (isSnapshot) {
          deleteTwin(current.backup().backup(), warnings);
        }
        return new ChainWriter.Saved(verified, true, current.holdFrom(), gap, warnings);
      }
    }
    throw new ArchiveException(
        Reason.STORE_UNAVAILABLE,
        "the store compacted the revision to compare %d times in a row; let it keep more history"
            .formatted(MAX_ATTEMPTS));
  }

  /// Fails if the listing shows damage that no verification has reported. Catching up would leave
  /// that chain behind, and the proof would hide that the backups so far do not restore.
  private void reportNewDamage() {
    Catalog catalog = writer.catalog();
    if (ChainHead.of(catalog) instanceof ChainHead.Broken) {
      BackupName newest = catalog.newest().orElseThrow();
      if (catalog.end(newest.chain()).isEmpty()) {
        WorkDirectory.remove(replay().retrieve(newest).file());
      }
    }
  }

  private BackupManifest prove(
      BackupManifest saved, Instant time, LiveStore.KvHash live, List<String> warnings) {
    BackupName newest = saved.backup();
    ChainReplay replay = replay();
    ChainReplay.Replayed replayed = replay.restore(newest, live.compactRevision());
    warnings.addAll(replay.warnings());
    if (replayed.hash().hash() != live.hash() && !differsOnlyByBumps(replayed, live)) {
      throw replay.end(newest, mismatch(newest, replayed.hash(), live));
    }
    Path file = replayed.retrieved().file();
    // The composed file still has all that was compacted, and would grow with each proof.
    if (!replayed.retrieved().route().deltas().isEmpty()) {
      WorkDirectory.remove(file);
      saveAndProve(replayed.dataDirectory(), file, live);
      if (!replay.hasV2Of(replayed.retrieved(), replayed.dataDirectory())) {
        throw new ArchiveException(
            Reason.INTERNAL,
            "the full backup made of the backups has other keys of API v2, and was not uploaded;"
                + " check the disk of --work-dir");
      }
    }
    WorkDirectory.remove(replayed.dataDirectory());
    writer.archiver().progress().accept("checking the new full backup");
    BackupManifest.Contents contents = FullFile.read(file, Optional.empty()).contents();
    if (contents.revision() != newest.revision()) {
      throw new ArchiveException(
          Reason.INTERNAL,
          "the replay of revision %d ended at %d"
              .formatted(newest.revision(), contents.revision()));
    }
    Instant now = writer.archiver().clock().instant().truncatedTo(ChronoUnit.MILLIS);
    return writer.publish(
        new BackupDraft(
            file,
            OptionalLong.of(newest.chain()),
            time,
            contents,
            writer.origin(saved.store().lease()),
            writer.request().labels(),
            null,
            new BackupManifest.Verification(
                newest.revision(), now.toString(), replayed.restoreSeconds(), live.hash())));
  }

  /// etcd hashes the row of a revision bump, which the replay drops. The file must then have etcd's
  /// hash with that row, and the replay's without it.
  private static boolean differsOnlyByBumps(ChainReplay.Replayed replayed, LiveStore.KvHash live) {
    Path path = replayed.retrieved().file();
    try (BackupFile file = BackupFile.open(path)) {
      var backup = new BackupHash(BoltFile.open(file), live.compactRevision());
      return backup.hash(backup.revision()) == live.hash()
          && backup.hashWithoutBumps(backup.revision()) == replayed.hash().hash();
    } catch (IOException e) {
      throw ArchiveException.of(path, e);
    }
  }

  /// Saves a data directory, and restores the file in its place. Retention may delete the proved
  /// backups in favour of this file, so it needs a proof of its own.
  private void saveAndProve(Path dataDirectory, Path file, LiveStore.KvHash live) {
    replayer.save(dataDirectory, file);
    WorkDirectory.remove(dataDirectory);
    writer.archiver().progress().accept("restoring the new full backup");
    replayer.restore(file, dataDirectory, live.compactRevision());
    long hash = replayer.hash(dataDirectory).hash();
    if (hash != live.hash()) {
      throw new ArchiveException(
          Reason.INTERNAL,
          ("the backups restore hash %d, but the full backup made of them has %d and was not"
                  + " uploaded; check the disk of --work-dir")
              .formatted(live.hash(), hash));
    }
  }

  private ArchiveException mismatch(
      BackupName newest, LiveStore.KvHash replayed, LiveStore.KvHash live) {
    return new ArchiveException(
        Reason.HASH_MISMATCH,
        ("the backups up to %s restore revision %d with hash %d (compacted at %d), but the member"
                + " has %d (compacted at %d). Compare the members with `ctl endpoint hashkv"
                + " --cluster`")
            .formatted(
                writer.catalog().directory().uri(newest.dataObject()),
                newest.revision(),
                replayed.hash(),
                replayed.compactRevision(),
                live.hash(),
                live.compactRevision()));
  }

  /// Deletes the full backup that this run made only to verify it.
  private void deleteTwin(BackupName twin, List<String> warnings) {
    try {
      var _ = new Pruner(writer.catalog()).delete(twin);
    } catch (DestinationException e) {
      warnings.add("the unverified copy was not deleted: " + e.getMessage());
    }
  }

  private ChainReplay replay() {
    Archiver archiver = writer.archiver();
    return new ChainReplay(writer.catalog(), replayer, archiver.work(), archiver.progress());
  }
}
