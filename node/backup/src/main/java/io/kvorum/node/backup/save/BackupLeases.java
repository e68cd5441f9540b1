package io.kvorum.node.backup.save;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.etcdformat.BackupFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The leases without keys by which etcd proves that it continues a backup.
///
/// After a compaction, no key tells an old volume from a store whose clients have undone the
/// missing writes. So each run grants a lease after its snapshot, and the manifest records the ID.
/// A lease outlasts compactions and restarts, changes no revision, and wakes no watch.
///
/// The upper bits of an ID are the timeline's *series*, and the lower ones count. So a later lease
/// proves the earlier backups too, and etcd needs only one, even if a run fails or its backup is
/// deleted.
///
/// @param ids those that a snapshot has, of all series
record BackupLeases(List<Long> ids) {

  /// Also tells these leases from those of clients, which must never be revoked.
  private static final Duration TTL = Duration.ofDays(400).plusSeconds(17);

  private static final int COUNTER_BITS = 24;

  static BackupLeases among(List<Lease> all) {
    return new BackupLeases(
        all.stream()
            .filter(lease -> lease.ttlSeconds() == TTL.toSeconds())
            .map(Lease::id)
            .toList());
  }

  /// Whether the snapshot's store has all writes of a backup.
  boolean prove(BackupManifest backup) {
    Long recorded = backup.store().lease();
    return recorded != null && inSeriesOf(recorded).stream().anyMatch(id -> id >= recorded);
  }

  /// Grants the next lease of a timeline, and revokes its earlier ones.
  ///
  /// @return its ID; null if etcd grants none, as when it is full. That must not prevent a backup.
  @Nullable Long advance(
      LiveStore store, ClusterDirectory timeline, Optional<BackupManifest> last) {
    long recorded = last.map(each -> each.store().lease()).orElseGet(() -> startOfSeries(timeline));
    List<Long> earlier = inSeriesOf(recorded);
    long next = earlier.stream().reduce(recorded, Math::max) + 1;
    try {
      store.grantLease(next, TTL);
    } catch (ArchiveException _) {
      return null;
    }
    try {
      earlier.forEach(store::revokeLease);
    } catch (ArchiveException _) {
      // The next run revokes them.
    }
    return next;
  }

  private List<Long> inSeriesOf(long id) {
    return ids.stream().filter(each -> each >> COUNTER_BITS == id >> COUNTER_BITS).toList();
  }

  private static long startOfSeries(ClusterDirectory timeline) {
    byte[] hash = BackupFile.sha256().digest(timeline.uri().getBytes(StandardCharsets.UTF_8));
    return ByteBuffer.wrap(hash).getLong() >>> (COUNTER_BITS + 1) << COUNTER_BITS;
  }
}
