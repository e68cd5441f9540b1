package io.kvorum.node.backup.save;

import java.nio.file.Path;

/// The work on data directories, as a verification uses it.
public interface Replayer {

  /// Restores a backup into a new data directory.
  ///
  /// @param compactRevision finishes a compaction at this revision, if it is above 0
  void restore(Path backup, Path dataDirectory, long compactRevision);

  /// The HashKV of a data directory at its revision.
  LiveStore.KvHash hash(Path dataDirectory);

  /// The hash of a data directory's tree of API v2, as in `V2Summary`; empty if it has none.
  String v2Sha256(Path dataDirectory);

  /// Writes a backup of a data directory.
  void save(Path dataDirectory, Path backup);
}
