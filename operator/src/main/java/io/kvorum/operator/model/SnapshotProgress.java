package io.kvorum.operator.model;

import java.time.Duration;
import java.time.Instant;

/// How far a member has come with its snapshot. The operator keeps this until the member is
/// healthy, because the member still applies the log after the transfer.
///
/// @param advancedAt when `percent` last changed
/// @param restarts how often the transfer has fallen back

public record SnapshotProgress(int percent, Instant advancedAt, int restarts) {
  /// The time for one percent, and for the log after the last one.
  private static final Duration STALL_LIMIT = Duration.ofMinutes(10);

  /// A member that is slower than the writes would fetch snapshots for ever.
  private static final int MAX_RESTARTS = 3;

  /// Adds a later observation.
  public SnapshotProgress then(SnapshotProgress later) {
    return later.percent == percent
        ? this
        : new SnapshotProgress(
            later.percent, later.advancedAt, restarts + (later.percent < percent ? 1 : 0));
  }

  boolean advances(Instant now) {
    return restarts <= MAX_RESTARTS
        && Duration.between(advancedAt, now).abs().compareTo(STALL_LIMIT) < 0;
  }
}
