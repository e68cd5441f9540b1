package io.kvorum.node.archive.save;

import io.kvorum.node.archive.catalog.BackupManifest;
import io.kvorum.node.backup.etcd.KeyBucket;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.util.HashSet;
import java.util.Set;

/// Decides whether a history continues a backup, by comparing the backup's last changes with it.
///
/// The cluster's ID does not tell. A store that is restored with the same token, forced into a new
/// cluster, or wiped and formed again keeps its ID and uses the same revisions for other changes.
final class Lineage {

  /// How a history relates to a backup.
  enum Verdict {
    CONTINUES,
    FORKED,
    /// The changes to compare are compacted.
    UNKNOWN,
    /// The store sends no changes.
    UNSUPPORTED
  }

  private final BackupManifest.Contents backup;
  private final Set<String> unseen;
  private final long firstRevision;
  private final long firstPosition;
  private boolean differs;

  Lineage(BackupManifest.Contents backup) {
    this.backup = backup;
    unseen = new HashSet<>(backup.lastChanges());
    boolean none = backup.lastChanges().isEmpty();
    firstRevision = none ? 1 : LastChanges.revision(backup.lastChanges().getFirst());
    firstPosition = none ? 0 : LastChanges.position(backup.lastChanges().getFirst());
  }

  /// Compares a running store with a backup, as far back as the store can still read.
  ///
  /// If all of the backup is compacted, the archive's hold vouches for it. That was put right after
  /// the backup's revision, and survives neither a restore nor a wipe.
  static Verdict of(LiveStore store, BackupManifest.Contents backup, String archive) {
    var lineage = new Lineage(backup);
    long first =
        Math.min(backup.revision(), Math.max(lineage.firstRevision, backup.compactRevision() + 1));
    Verdict verdict = lineage.compare(store, first);
    if (verdict == Verdict.UNKNOWN && first < backup.revision()) {
      verdict = new Lineage(backup).compare(store, backup.revision());
    }
    return verdict == Verdict.UNKNOWN && store.heldFrom(archive) == backup.revision() + 1
        ? Verdict.CONTINUES
        : verdict;
  }

  private Verdict compare(LiveStore store, long first) {
    return switch (store.changes(first, 0, this::add)) {
      case SENT -> verdict(first);
      case COMPACTED -> Verdict.UNKNOWN;
      case FUTURE -> Verdict.FORKED;
      case UNSUPPORTED -> Verdict.UNSUPPORTED;
    };
  }

  /// Compares the rows of a message, and returns whether more are needed.
  private boolean add(ChangesResponse message) {
    if (message.hasHeader()) {
      reaches(message.getHeader().getRevision());
    }
    for (BackupRow row : message.getRowsList()) {
      if (!row.getBucket().equals(KeyBucket.NAME)
          || !add(row.getKey().toByteArray(), row.getValue().toByteArray())) {
        return false;
      }
    }
    return true;
  }

  /// Notes the history's newest revision.
  void reaches(long revision) {
    differs |= revision < backup.revision();
  }

  /// Compares the history's next row, and returns whether more are needed.
  boolean add(byte[] key, byte[] value) {
    long revision = KeyBucket.revision(key);
    long position = KeyBucket.position(key);
    boolean marked =
        revision > firstRevision || (revision == firstRevision && position >= firstPosition);
    if (marked && revision <= backup.revision() && value.length > 0) {
      // The backup may lack a compacted change that another member still has.
      differs |=
          !unseen.remove(LastChanges.mark(key, value))
              && (revision > backup.compactRevision()
                  || unseen.stream()
                      .anyMatch(mark -> mark.startsWith(revision + "/" + position + "/")));
    }
    return revision <= backup.revision();
  }

  /// The verdict on a history that has all its changes from `completeFrom` on.
  Verdict verdict(long completeFrom) {
    if (differs || unseen.stream().anyMatch(mark -> LastChanges.revision(mark) >= completeFrom)) {
      return Verdict.FORKED;
    }
    return completeFrom <= backup.revision() ? Verdict.CONTINUES : Verdict.UNKNOWN;
  }
}
