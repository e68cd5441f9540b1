package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.etcdformat.KeyBucket;
import io.kvorum.node.etcdformat.LeasesAndAccounts;
import io.kvorum.node.etcdformat.V2Summary;
import java.util.HashSet;
import java.util.Set;

/// Finds most forks of a store without epochs, by comparing a backup's last changes with a
/// snapshot. A match is no proof.
///
/// The cluster's ID does not tell. A store that is restored with the same token, forced into a new
/// cluster, or wiped and formed again keeps its ID and uses the same revisions for other changes.
final class Lineage {

  /// How a history relates to a backup.
  enum Relation {
    /// The history has the backup's end, and nothing that differs.
    MATCHES,
    FORKED,
    /// The changes to compare are compacted.
    UNKNOWN
  }

  private final BackupManifest.Contents backup;
  private final Set<String> unseen;
  private final long firstRevision;
  private final long firstPosition;

  private boolean differs;

  private boolean hasChangeAtEnd;

  Lineage(BackupManifest.Contents backup) {
    this.backup = backup;
    unseen = new HashSet<>(backup.lastChanges());
    boolean none = backup.lastChanges().isEmpty();
    firstRevision = none ? 1 : LastChanges.revision(backup.lastChanges().getFirst());
    firstPosition = none ? 0 : LastChanges.position(backup.lastChanges().getFirst());
  }

  /// Old volumes may lack only the deletion of a user.
  void compareAccounts(LeasesAndAccounts state) {
    long authRevision = state.authRevision().orElse(1L);
    differs |=
        authRevision < backup.authRevision()
            || (authRevision == backup.authRevision()
                && !state.accountsSha256().equals(backup.accountsSha256()));
  }

  /// Old volumes may lack only changes of API v2.
  void compareV2(V2Summary tree) {
    BackupManifest.V2Tree saved = backup.v2();
    differs |=
        saved != null && tree.index() <= saved.index() && !tree.sha256().equals(saved.sha256());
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

  /// How the history relates to the backup. It has all its changes from `completeFrom` on.
  Relation relation(long completeFrom) {
    // A transaction may replace its own changes, so a compaction at it may leave only the last.
    boolean lacksChange =
        unseen.stream().anyMatch(mark -> LastChanges.revision(mark) > completeFrom)
            || backup.lastChanges().reversed().stream()
                .filter(mark -> LastChanges.revision(mark) == completeFrom)
                .limit(1)
                .anyMatch(unseen::contains);
    if (differs || lacksChange) {
      return Relation.FORKED;
    }
    // A compaction spares the last change while its key is not written again.
    boolean hasLast =
        backup.lastChanges().stream()
            .anyMatch(
                mark -> LastChanges.revision(mark) == backup.revision() && !unseen.contains(mark));
    boolean hasAll = unseen.isEmpty() && completeFrom <= backup.compactRevision() + 1;
    // etcd may have compacted the backup's last deletion. No change can be compared with that.
    boolean endsAlike = !hasChangeAtEnd && (completeFrom <= backup.revision() || hasAll);
    return hasLast || endsAlike ? Relation.MATCHES : Relation.UNKNOWN;
  }
}
