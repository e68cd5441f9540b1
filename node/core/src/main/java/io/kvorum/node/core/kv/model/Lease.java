package io.kvorum.node.core.kv.model;

import java.util.Arrays;

/// A lease as the log records it: its TTL, and the time remaining at the last checkpoint (0 if
/// there was none). Only the leader tracks deadlines.
///
/// @param tenant the prefix of the [Tenant] that was granted it; empty if there is none. See also
///   [#COPIED]
public record Lease(long id, long ttlSeconds, long remainingSeconds, Bytes tenant) {

  /// The longest time to live that may be granted, as in etcd.
  public static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// The TTL of a lease that keys name, but that a backup or a standby lacks. The keys must still
  /// expire, and their holder needs time to return.
  public static final long UNKNOWN_TTL_SECONDS = 60;

  /// Stands for the tenant of a lease that a standby has copied without one. No text begins with
  /// it. The first key that leaves the lease is appended, and tells the tenant from then on. Any
  /// lease without an owner gets that form when a tenant's key leaves it.
  public static final Bytes COPIED = Bytes.wrap(new byte[] {-1});

  /// No prefix in a StoreCluster is longer.
  private static final int MAX_FORMER_KEY_BYTES = 1_024;

  public Lease(long id, long ttlSeconds, long remainingSeconds) {
    this(id, ttlSeconds, remainingSeconds, Bytes.EMPTY);
  }

  /// The time that a new leader gives the lease.
  public long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }

  public Lease withFormerKey(Bytes key) {
    byte[] owner = Arrays.copyOf(COPIED.array(), 1 + Math.min(key.length(), MAX_FORMER_KEY_BYTES));
    System.arraycopy(key.array(), 0, owner, 1, owner.length - 1);
    return new Lease(id, ttlSeconds, remainingSeconds, Bytes.wrap(owner));
  }

  public boolean isCopied() {
    return !tenant.isEmpty() && tenant.array()[0] == COPIED.array()[0];
  }

  /// Whether it is copied, and no former key tells that it is somebody else's.
  public boolean mayBeOf(Tenant user) {
    return tenant.equals(COPIED)
        || (isCopied()
            && user.contains(Bytes.wrap(Arrays.copyOfRange(tenant.array(), 1, tenant.length()))));
  }
}
