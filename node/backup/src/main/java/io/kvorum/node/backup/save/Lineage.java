package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/// Finds most forks cheaply, by comparing a backup's last changes with a history. A match is no
/// proof: that takes a witness or a [ContinuityCheck].
///
/// The cluster's ID does not tell. A store that is restored with the same token, forced into a new
/// cluster, or wiped and formed again keeps its ID and uses the same revisions for other changes.
final class Lineage {

  /// How a history relates to a backup.
  enum Verdict {
    /// The history has the backup's end, and nothing that differs.
    MATCHES,
    FORKED,
    /// The changes to compare are compacted, or the accounts are in doubt.
    UNKNOWN,
    /// The store sends no changes.
    UNSUPPORTED
  }

  private final BackupManifest.Contents backup;
  private final Set<String> unseen;
  private final long firstRevision;
  private final long firstPosition;

  private boolean differs;
  private boolean hasOtherAccounts;
  private boolean hasChangeAtEnd;

  Lineage(BackupManifest.Contents backup) {
    this.backup = backup;
    unseen = new HashSet<>(backup.lastChanges());
    boolean none = backup.lastChanges().isEmpty();
    firstRevision = none ? 1 : LastChanges.revision(backup.lastChanges().getFirst());
    firstPosition = none ? 0 : LastChanges.position(backup.lastChanges().getFirst());
  }

  /// Compares a running store with a backup, as far back as the store can still read.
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
    boolean marked =
        revision > firstRevision || (revision == firstRevision && position >= firstPosition);
    if (marked && revision <= backup.revision() && value.length > 0) {
      hasChangeAtEnd |= revision == backup.revision();
      boolean isUnsaved = !unseen.remove(LastChanges.mark(key, value));
      // The backup may lack a compacted change that another member still has.
      differs |=
          isUnsaved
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
    if (differs || lacksChange) {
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
    return !hasOtherAccounts && (hasLast || endsAlike) ? Verdict.MATCHES : Verdict.UNKNOWN;
  }
}
