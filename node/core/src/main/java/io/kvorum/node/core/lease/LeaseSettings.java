package io.kvorum.node.core.lease;

import io.kvorum.node.core.kv.model.Lease;

/// The timing settings of leases.
///
/// @param tickMillis the length of a Raft tick
/// @param electionTicks the shortest election timeout, which a new leader adds to every lease
/// @param checkpointSeconds how often the remaining time of a long lease is written to the log
public record LeaseSettings(int tickMillis, int electionTicks, int checkpointSeconds) {
  static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final int CHECKPOINT_SECONDS = 300;

  public static LeaseSettings standard(int tickMillis, int electionTicks) {
    return new LeaseSettings(tickMillis, electionTicks, CHECKPOINT_SECONDS);
  }

  /// Converts a TTL to nanoseconds. It is clamped so that no value from the log overflows a clock.
  static long nanos(long seconds) {
    return Math.clamp(seconds, 0, Lease.MAX_TTL_SECONDS) * NANOS_PER_SECOND;
  }

  /// A lease must outlive an election: one and a half election timeouts, in whole seconds.
  public long minimumTtlSeconds() {
    long millis = 3L * electionTicks / 2 * tickMillis;
    return (millis + 999) / 1_000;
  }

  long electionNanos() {
    return (long) electionTicks * tickMillis * 1_000_000L;
  }

  long checkpointNanos() {
    return checkpointSeconds * NANOS_PER_SECOND;
  }

  /// A leader that has been paused for this long may have been deposed meanwhile.
  long stallNanos() {
    return 3L * tickMillis * 1_000_000L;
  }
}
