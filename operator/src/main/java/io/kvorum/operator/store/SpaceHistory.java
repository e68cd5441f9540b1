package io.kvorum.operator.store;

import io.kvorum.operator.model.SpaceUsage;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// What upstream etcd cannot tell about one cluster: how old a revision is, and when a member was
/// defragmented. A new operator starts without it, which only delays a compaction by the retention.
public final class SpaceHistory {
  /// About so many revisions are kept. The same number of compactions fit into one retention.
  private static final int SAMPLES = 12;

  private static final Duration RECENT = Duration.ofMinutes(10);

  private final InstantSource clock;
  private final TreeMap<Instant, Long> revisions = new TreeMap<>();
  private final Map<String, Instant> defragmented = new HashMap<>();
  private long compacted;

  /// The clock must not jump.
  public SpaceHistory(InstantSource clock) {
    this.clock = clock;
  }

  /// Notes the revision that a member of the cluster has just reported, and returns the newest one
  /// that may be compacted; 0 if there is none.
  public long oldRevision(long current, Duration retention) {
    Instant now = clock.instant();
    if (revisions.isEmpty()
        || !now.isBefore(revisions.lastKey().plus(retention.dividedBy(SAMPLES)))) {
      revisions.put(now, current);
    }
    Map.Entry<Instant, Long> old = revisions.floorEntry(now.minus(retention));
    if (old == null) {
      return 0;
    }
    long revision = old.getValue();
    revisions.headMap(old.getKey()).clear();
    return revision > compacted ? revision : 0;
  }

  /// Adds what the operator knows to what a member has reported.
  public SpaceUsage complete(
      SpaceUsage reported, String memberId, long quotaBytes, long oldRevision) {
    defragmented.values().removeIf(time -> time.plus(RECENT).isBefore(clock.instant()));
    return new SpaceUsage(
        reported.databaseBytes(),
        reported.liveBytes(),
        reported.diskFreeBytes(),
        reported.diskTotalBytes(),
        quotaBytes,
        oldRevision,
        defragmented.containsKey(memberId));
  }

  public void noteCompaction(long revision) {
    compacted = revision;
    defragmented.clear();
  }

  public void noteDefragmentation(String memberId) {
    defragmented.put(memberId, clock.instant());
  }
}
