package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.core.disk.DiskBudget.Disk;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/// Decides how far to compact under pressure, and how fast clients may write. The caller passes in
/// the time and the sizes at regular intervals.
///
/// History has a budget: most of the room that the current values leave in the quota and on the
/// disk. Beyond the budget, the oldest history is compacted, but none that is younger than the
/// window. So the writes of one window must fit into the budget. They run freely until they have
/// taken a part of it. Then they get the highest steady rate at which the budget lasts, given the
/// times at which today's history grows old. That rate does not fall while it is obeyed, so a burst
/// is not followed by a stall.
final class HistoryPressure {
  private static final int SAMPLES_PER_WINDOW = 120;

  /// The budget's share of the quota's room. The rest absorbs the lag of compactions.
  private static final double BUDGET_SHARE = 0.75;

  /// The shares of the budget that writes take freely, that a compaction leaves, and that make a
  /// compaction worthwhile.
  private static final double BURST_SHARE = 0.25;

  private static final double KEPT_SHARE = 0.875;
  private static final double MIN_GAIN_SHARE = 0.03;

  /// Writes never stop: in one window they get at least this share of the store's capacity.
  private static final double MIN_BUDGET_SHARE = 0.125;

  /// Disk space rises and falls with each RocksDB compaction. It is averaged over this share of the
  /// window, and the rate looks at least as far ahead.
  private static final double SMOOTHING_SHARE = 0.125;

  /// History takes more disk space than its size until RocksDB compacts its files.
  private static final double DISK_BYTES_PER_BYTE = 1.5;

  private final long windowNanos;
  private final long quotaBytes;

  /// The samples within the window, oldest first, and the newest one before it.
  private final Deque<Sample> young = new ArrayDeque<>();

  private Sample old = new Sample(0, 0, 0);
  private double diskBudget = Double.NaN;
  private long lastNanos;

  /// The store had reached this revision by this time, with this much history ever written.
  record Sample(long nanos, long revision, long obsoleteBytes) {}

  /// The store's statistics.
  ///
  /// @param historyBytes the history that is not removed yet
  /// @param obsoleteBytes all history that was ever written
  /// @param stateBytes the size of the state's files
  record Usage(
      long revision,
      long compactRevision,
      long liveBytes,
      long historyBytes,
      long obsoleteBytes,
      long stateBytes,
      Disk disk) {}

  /// What to do now.
  ///
  /// @param burstBytes what the cluster may write at once, regardless of the rate
  record Relief(OptionalLong compactTo, long burstBytes, double bytesPerSecond) {
    static final Relief NONE = new Relief(OptionalLong.empty(), Long.MAX_VALUE, 0);
  }

  HistoryPressure(Duration window, long quotaBytes) {
    windowNanos = window.toNanos();
    this.quotaBytes = quotaBytes;
  }

  /// Records a sample that is no older than the earlier ones.
  void add(Sample sample) {
    if (young.isEmpty()
        || sample.nanos() - young.getLast().nanos() >= windowNanos / SAMPLES_PER_WINDOW) {
      young.addLast(sample);
    }
    while (!young.isEmpty() && sample.nanos() - young.getFirst().nanos() >= windowNanos) {
      old = young.removeFirst();
    }
  }

  /// @param isAlarmed whether NOSPACE is raised; then all old history goes
  Relief step(long nowNanos, Usage usage, boolean isAlarmed) {
    add(new Sample(nowNanos, usage.revision(), usage.obsoleteBytes()));
    followDisk(nowNanos, usage);
    double budget =
        Math.max(0, Math.min((quotaBytes - usage.liveBytes()) * BUDGET_SHARE, diskBudget));
    double capacity = Math.min((double) quotaBytes, (double) usage.disk().maxStateBytes());
    double least = capacity * MIN_BUDGET_SHARE;
    long burst =
        Math.max(0, (long) (Math.max(budget, least) * BURST_SHARE) - bytesSince(old, usage));
    double rate = Math.max(bytesPerNano(nowNanos, usage, budget), least / windowNanos);
    return new Relief(target(usage, isAlarmed ? 0 : budget), burst, rate * 1e9);
  }

  private void followDisk(long nowNanos, Usage usage) {
    Disk disk = usage.disk();
    long room = Math.min(disk.ampleBytes(), disk.maxStateBytes() - usage.stateBytes());
    double budget = usage.historyBytes() + room / DISK_BYTES_PER_BYTE;
    // An average that began with a larger disk, or an unknown one, would take too long to fall.
    diskBudget = Math.min(diskBudget, usage.historyBytes() + (double) disk.maxStateBytes());
    double weight = Math.min(1, (nowNanos - lastNanos) / (windowNanos * SMOOTHING_SHARE));
    diskBudget = Double.isNaN(diskBudget) ? budget : diskBudget + (budget - diskBudget) * weight;
    lastNanos = nowNanos;
  }

  private static long bytesSince(Sample sample, Usage usage) {
    return Math.min(usage.historyBytes(), usage.obsoleteBytes() - sample.obsoleteBytes());
  }

  /// Takes the old revisions to be of equal size. If that frees too little, the next step goes on.
  private OptionalLong target(Usage usage, double budget) {
    long oldBytes = usage.historyBytes() - bytesSince(old, usage);
    long from = Math.max(0, usage.compactRevision());
    if (usage.historyBytes() <= budget
        || oldBytes <= budget * MIN_GAIN_SHARE
        || old.revision() <= from) {
      return OptionalLong.empty();
    }
    double share = Math.min(1, (usage.historyBytes() - budget * KEPT_SHARE) / oldBytes);
    return OptionalLong.of(from + (long) Math.ceil((old.revision() - from) * share));
  }

  private double bytesPerNano(long nowNanos, Usage usage, double budget) {
    double rate = budget / windowNanos;
    Sample before = old;
    for (Sample sample : young) {
      long untilOld = sample.nanos() + windowNanos - nowNanos;
      if (untilOld >= windowNanos * SMOOTHING_SHARE) {
        rate = Math.min(rate, (budget - bytesSince(before, usage)) / untilOld);
      }
      before = sample;
    }
    return rate;
  }
}
