package io.kvorum.node.core.health;

import java.util.TreeMap;

/// Measures how long calls wait at this member, with or without clients.
///
/// Reads and watches wait for the *lag*: the time since the member has known of a committed entry
/// that it has not applied. Writes wait as long as a *probe*: a write without effect.
final class Waits {
  /// An entry beyond this many that wait counts from a later tick.
  private static final int MAX_INDEXES = 1_000;

  /// When the member learned of each index that it has not applied.
  private final TreeMap<Long, Long> unapplied = new TreeMap<>();

  private long nowMillis;
  private boolean isProbeOpen;

  /// When the first probe since the last success began; -1 if none has.
  private long probingMillis = -1;

  private long servedMillis = Health.NEVER;
  private long tookMillis;

  void tick(long now, long committed, long applied) {
    nowMillis = now;
    if (unapplied.size() < MAX_INDEXES && unapplied.ceilingKey(committed) == null) {
      unapplied.put(committed, now);
    }
    unapplied.headMap(applied, true).clear();
  }

  long lagMillis() {
    return unapplied.isEmpty() ? 0 : nowMillis - unapplied.firstEntry().getValue();
  }

  /// How long the last successful probe took, or the attempts since then if that is longer.
  long probeMillis() {
    return Math.max(tookMillis, probingMillis < 0 ? 0 : nowMillis - probingMillis);
  }

  boolean isProbedSince(long millis) {
    return servedMillis >= millis;
  }

  /// Returns false while a probe is under way.
  boolean maybeBeginProbe() {
    if (isProbeOpen) {
      return false;
    }
    isProbeOpen = true;
    probingMillis = probingMillis < 0 ? nowMillis : probingMillis;
    return true;
  }

  void probeEnded(boolean served) {
    isProbeOpen = false;
    if (served) {
      tookMillis = nowMillis - probingMillis;
      servedMillis = nowMillis;
      probingMillis = -1;
    }
  }
}
