package io.kvorum.node.core.health;

import io.kvorum.node.core.disk.Shortage;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Decides whether a member is stalled: it cannot write, or it has entries to apply and makes no
/// progress. That is a fact about this member, so it needs no comparison with peers.
///
/// It counts ticks, because a pause of the process proves nothing.
final class Stall {
  private final long tickMillis;
  private final long limitMillis;
  private long blockedMillis;
  private @Nullable String obstacle;
  private @Nullable Shortage shortage;

  /// @param limitMillis how long the apply stage may be blocked
  Stall(long tickMillis, long limitMillis) {
    this.tickMillis = tickMillis;
    this.limitMillis = limitMillis;
  }

  /// @param entriesWait whether there are entries to apply, and none was applied since the last
  ///   tick
  void tick(Readings readings, boolean entriesWait) {
    shortage = readings.shortage();
    obstacle = entriesWait ? readings.applyObstacle() : null;
    blockedMillis = obstacle == null ? 0 : blockedMillis + tickMillis;
  }

  /// Why the member is stalled, if it is.
  Optional<String> cause() {
    return shortage != null ? Optional.of(shortage.description()) : obstacleFor(limitMillis);
  }

  /// What blocks the apply stage, if it has been blocked for this long.
  Optional<String> obstacleFor(long millis) {
    return blockedMillis >= millis ? Optional.ofNullable(obstacle) : Optional.empty();
  }
}
