package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.ClusterDirectory;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// One member of a running cluster. Each read sees all writes that finished before it. Failures are
/// thrown as `ArchiveException`.
public interface LiveStore {

  /// How a request for changes has ended.
  enum ChangesOutcome {
    SENT,
    COMPACTED,
    /// The store has not reached the revision before the first one.
    FUTURE,
    /// The store is etcd.
    UNSUPPORTED
  }

  /// The answer to HashKV.
  ///
  /// @param hash unsigned
  record KvHash(long hash, long compactRevision) {}

  BackupManifest.Origin origin();

  long revision();

  EpochHistory epochs();

  /// For how long a member of etcd has been running, at least. Empty if it does not tell.
  Optional<Duration> uptime();

  /// Grants a lease. It fails if the ID is taken.
  void grantLease(long id, Duration ttl);

  void revokeLease(long id);

  /// Saves a snapshot, and checks the hash at its end.
  void saveSnapshot(Path file);

  /// From now on, hashes the revision of each snapshot while it is saved. [#hash] then answers for
  /// the last one even after a compaction. It does nothing on etcd.
  void hashSnapshots();

  /// Passes the answers of `Archive.Changes` to the receiver for as long as it returns true.
  ChangesOutcome changes(ChangesRequest request, Predicate<ChangesResponse> receiver);

  /// Hashes the history up to a revision. Empty if the revision is compacted.
  Optional<KvHash> hash(long revision);

  /// The first revision of each hold for a directory's cluster, by the number of its timeline.
  Map<Integer, Long> holds(ClusterDirectory directory);

  /// Places, moves or releases a timeline's hold, as `Archive.Hold` does, and releases those of the
  /// cluster's other timelines. It does nothing on etcd.
  void hold(ClusterDirectory directory, long firstRevision, long maxBytes);
}
