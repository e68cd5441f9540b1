package io.kvorum.node.archive.save;

import io.kvorum.node.archive.catalog.BackupManifest;
import io.kvorum.node.backup.etcd.KeyBucket;
import io.kvorum.node.backup.etcd.LeasesAndAccounts;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Decides whether a history continues a backup, by comparing the backup's last changes with it.
///
/// The cluster's ID does not tell. A store that is restored with the same token, forced into a new
/// cluster, or wiped and formed again keeps its ID and uses the same revisions for other changes.
final class Lineage {

  /// How a history relates to a backup.
  enum Verdict {
    CONTINUES,
    /// The history ends like the backup, but old volumes may too: earlier changes are compacted in
    /// one of the two, or the accounts have changed since.
    PLAUSIBLE,
    FORKED,
    /// The changes to compare are compacted, or the accounts are in doubt.
    UNKNOWN,
    /// The store sends no changes.
    UNSUPPORTED;

    /// Whether the history has the backup's end, and nothing that differs.
    boolean matches() {
      return this == CONTINUES || this == PLAUSIBLE;
    }
  }

  private final BackupManifest.Contents backup;
  private final Set<String> unseen;
  private final long firstRevision;
  private final long firstPosition;

  /// The revision of the backup's last put, or 0.
  private final long putRevision;

  private boolean hasPut;
  private boolean hasUnsavedChange;
  private boolean differs;
  private boolean hasOtherAccounts;
  private boolean hasLaterAccounts;
  private boolean hasChangeAtEnd;

  Lineage(BackupManifest.Contents backup) {
    this.backup = backup;
    unseen = new HashSet<>(backup.lastChanges());
    boolean none = backup.lastChanges().isEmpty();
    firstRevision = none ? 1 : LastChanges.revision(backup.lastChanges().getFirst());
    firstPosition = none ? 0 : LastChanges.position(backup.lastChanges().getFirst());
    putRevision = backup.lastPut() == null ? 0 : LastChanges.revision(backup.lastPut());
  }

  /// Compares a running store with a backup, as far back as the store can still read.
  ///
  /// The archive's hold keeps the backup's last changes readable.
  static Verdict of(LiveStore store, BackupManifest.Contents backup) {
    var lineage = new Lineage(backup);
    if (backup.authRevision() > 1) {
      lineage.readAccounts(store);
    }
    if (lineage.differs) {
      return Verdict.FORKED;
    }
    var starts = new TreeSet<>(Set.of(backup.revision()));
    backup.lastChanges().forEach(mark -> starts.add(LastChanges.revision(mark)));
    if (lineage.putRevision > 1) {
      // Only a start before its revision shows that the put is missing.
      starts.addAll(List.of(lineage.putRevision - 1, lineage.putRevision));
    }
    for (long first : starts) {
      LiveStore.ChangesOutcome outcome = store.changes(first, 0, lineage::add);
      if (outcome == LiveStore.ChangesOutcome.SENT) {
        return lineage.verdict(first);
      }
      if (outcome != LiveStore.ChangesOutcome.COMPACTED) {
        return outcome == LiveStore.ChangesOutcome.FUTURE ? Verdict.FORKED : Verdict.UNSUPPORTED;
      }
    }
    return Verdict.UNKNOWN;
  }

  private void readAccounts(LiveStore store) {
    var rows = new ArrayList<BackupRow>();
    var _ =
        store.changes(
            store.revision() + 1,
            1,
            message -> {
              rows.addAll(message.getRowsList());
              return true;
            });
    if (!rows.isEmpty()) {
      compareAccounts(new LeasesAndAccounts(rows));
    }
  }

  /// Old volumes may lack only the deletion of a user. Other accounts at the same auth revision
  /// prove no fork, because a standby may copy them from its source.
  void compareAccounts(LeasesAndAccounts state) {
    long authRevision = state.authRevision().orElse(1L);
    differs |= authRevision < backup.authRevision();
    hasLaterAccounts = backup.authRevision() > 1 && authRevision > backup.authRevision();
    hasOtherAccounts =
        authRevision == backup.authRevision()
            && !state.accountsSha256().equals(backup.accountsSha256());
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
    String put = backup.lastPut();
    if (put != null && revision == putRevision && position == LastChanges.position(put)) {
      hasPut = put.equals(LastChanges.mark(key, value));
      differs |= !hasPut && value.length > 0;
    }
    boolean marked =
        revision > firstRevision || (revision == firstRevision && position >= firstPosition);
    boolean isLaterPut = revision > putRevision && !KeyBucket.isDeletion(key);
    if ((marked || isLaterPut) && revision <= backup.revision() && value.length > 0) {
      hasChangeAtEnd |= revision == backup.revision();
      boolean isUnsaved = !unseen.remove(LastChanges.mark(key, value));
      hasUnsavedChange |= isUnsaved;
      // The backup may lack a compacted change that another member still has.
      differs |=
          marked
              && isUnsaved
              && (revision > backup.compactRevision()
                  || unseen.stream()
                      .anyMatch(mark -> mark.startsWith(revision + "/" + position + "/")));
    }
    return revision <= backup.revision();
  }

  /// The verdict on a history that has all its changes from `completeFrom` on.
  Verdict verdict(long completeFrom) {
    // A transaction may replace its own changes, so a compaction at it may leave only the last.
    boolean lacksChange =
        unseen.stream().anyMatch(mark -> LastChanges.revision(mark) > completeFrom)
            || backup.lastChanges().reversed().stream()
                .filter(mark -> LastChanges.revision(mark) == completeFrom)
                .limit(1)
                .anyMatch(unseen::contains);
    if (differs || lacksChange || (!hasPut && putRevision > completeFrom)) {
      return Verdict.FORKED;
    }
    // A compaction spares the last change while its key is not written again.
    boolean hasLast =
        backup.lastChanges().stream()
            .anyMatch(
                mark -> LastChanges.revision(mark) == backup.revision() && !unseen.contains(mark));
    boolean hasAll = unseen.isEmpty() && completeFrom <= backup.compactRevision() + 1;
    // etcd may have compacted the backup's last deletion. No change can be compared with that.
    boolean endsAlike = !hasChangeAtEnd && (completeFrom <= backup.revision() || hasAll);
    if (hasOtherAccounts || !(hasLast || endsAlike)) {
      return Verdict.UNKNOWN;
    }
    boolean hasCompactedMarks =
        (putRevision > 0 && !hasPut)
            || unseen.stream().anyMatch(mark -> LastChanges.revision(mark) < completeFrom);
    return hasLaterAccounts || hasCompactedMarks || hasUnsavedChange
        ? Verdict.PLAUSIBLE
        : Verdict.CONTINUES;
  }
}
