package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.etcdformat.BackupContents;
import io.kvorum.node.etcdformat.BackupFile;
import io.kvorum.node.etcdformat.DamagedBackupException;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.V2Summary;
import io.kvorum.node.etcdformat.bolt.BoltEntries;
import io.kvorum.node.etcdformat.bolt.BoltFile;
import io.kvorum.node.etcdformat.bolt.DamagedBoltException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// What one pass over a local full backup finds.
///
/// @param lineage how the file relates to the backup that it was compared with
record FullFile(BackupManifest.Contents contents, Lineage.Relation lineage, BackupLeases leases) {

  /// Reads a file, and compares it with an earlier backup if there is one.
  static FullFile read(Path path, Optional<BackupManifest> earlier) {
    try (BackupFile file = BackupFile.open(path)) {
      return read(BoltFile.open(file), earlier);
    } catch (IOException e) {
      throw ArchiveException.of(path, e);
    } catch (NewerFormatException e) {
      throw new ArchiveException(Reason.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
    } catch (DamagedBackupException | DamagedBoltException e) {
      throw new ArchiveException(
          Reason.DAMAGED,
          "the member's snapshot is damaged: %s; check that member's disk, or back up another"
              .formatted(e.getMessage()),
          e);
    }
  }

  private static FullFile read(BoltFile file, Optional<BackupManifest> earlier) {
    Optional<Lineage> lineage = earlier.map(manifest -> new Lineage(manifest.contents()));
    var contents = new BackupContents(file);
    contents.requireKeys();
    long compactRevision = contents.compaction().scheduled();
    long revision = Math.max(1, compactRevision);
    var last = new LastChanges(List.of());
    boolean comparing = lineage.isPresent();
    try (BoltEntries rows = file.entries(KeyBucket.NAME)) {
      while (rows.next()) {
        revision = Math.max(revision, KeyBucket.revision(rows.key()));
        last.add(rows.key(), rows.value());

        comparing = comparing && lineage.orElseThrow().add(rows.key(), rows.value());
      }
    }
    LeasesAndAccounts state = LeasesAndAccounts.of(file);
    Optional<V2Summary> v2 = V2Summary.of(contents.v2());
    if (lineage.isPresent()) {
      v2.ifPresent(lineage.orElseThrow()::compareV2);
      lineage.orElseThrow().reaches(revision);
      lineage.orElseThrow().compareAccounts(state);
    }
    BackupLeases leases = BackupLeases.among(contents.leases());
    Lineage.Relation relation =
        lineage.map(each -> each.relation(compactRevision + 1)).orElse(Lineage.Relation.UNKNOWN);
    boolean isProven =
        relation == Lineage.Relation.UNKNOWN && earlier.filter(leases::prove).isPresent();
    return new FullFile(
        new BackupManifest.Contents(
            revision,
            revision,
            compactRevision,
            revision,
            state.sha256(),
            state.authRevision().orElse(1L),
            state.accountsSha256(),
            state.hasUnmanagedUsers(),
            last.marks(),
            v2.map(tree -> new BackupManifest.V2Tree(tree.index(), tree.sha256(), tree.sizeBytes()))
                .orElse(null)),
        isProven ? Lineage.Relation.MATCHES : relation,
        leases);
  }
}
