package io.kvorum.node.core.kv.model;

/// A lease as the log records it: its TTL, and the time remaining at the last checkpoint (0 if
/// there was none). Only the leader tracks deadlines.
///
/// @param tenant the prefix of the [Tenant] that was granted it; empty if there is none
public record Lease(long id, long ttlSeconds, long remainingSeconds, Bytes tenant) {

  /// The longest time to live that may be granted, as in etcd.
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// The TTL of a lease that keys name, but that a backup or a standby lacks. The keys must still
  /// expire, and their holder needs time to return.
  public static final long UNKNOWN_TTL_SECONDS = 60;

  public Lease(long id, long ttlSeconds, long remainingSeconds) {
    this(id, ttlSeconds, remainingSeconds, Bytes.EMPTY);
  }

  /// The time that a new leader gives the lease.
  public long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }
}
