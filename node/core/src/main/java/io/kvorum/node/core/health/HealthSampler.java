package io.kvorum.node.core.health;

/// Turns the readings of each tick into one sample per period.
final class HealthSampler {
  final Window lateness = new Window();
  final Window syncs = new Window();
  final Window applyStalls = new Window();
  final Window millicores = new Window();
  final Window bytesPerSecond = new Window();

  /// The first period is the start of the process, which takes all the CPU that it can get.
  private Readings start = new Readings(0, 0, 0, 0, 0, 0);

  private long peakMillicores;
  private int ticks;
  private long worstLateMillis;
  private long syncSumMillis;
  private long unapplied;
  private long unappliedSinceMillis;

  void add(Readings readings, long firstUnapplied) {
    ticks++;
    worstLateMillis = Math.max(worstLateMillis, readings.lateMillis());
    syncSumMillis += readings.syncMillis();
    if (firstUnapplied == 0 || firstUnapplied != unapplied) {
      unapplied = firstUnapplied;
      unappliedSinceMillis = readings.nowMillis();
    }
  }

  void endPeriod(Readings end) {
    long millis = end.nowMillis() - start.nowMillis();
    bytesPerSecond.add(1_000 * (end.trafficBytes() - start.trafficBytes()) / millis);
    long used = 1_000 * (end.cpuMillis() - start.cpuMillis()) / millis;
    peakMillicores = Math.max(peakMillicores, used);
    millicores.add(used);
    lateness.add(worstLateMillis);
    syncs.add(syncSumMillis / ticks);
    applyStalls.add(end.nowMillis() - unappliedSinceMillis);
    start = end;
    ticks = 0;
    worstLateMillis = 0;
    syncSumMillis = 0;
  }

  /// The readings with which this period began.
  Readings start() {
    return start;
  }

  long peakMillicores() {
    return peakMillicores;
  }
}
