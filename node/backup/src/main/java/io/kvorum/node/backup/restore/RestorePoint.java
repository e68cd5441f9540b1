package io.kvorum.node.backup.restore;

import java.time.Instant;

/// The state that a restore is asked for.
public sealed interface RestorePoint {

  /// The newest state, with its leases and accounts.
  record Newest() implements RestorePoint {}

  record AtRevision(long revision) implements RestorePoint {}

  /// The newest revision that is known to be written at or before a time.
  record AtTime(Instant time) implements RestorePoint {}
}
