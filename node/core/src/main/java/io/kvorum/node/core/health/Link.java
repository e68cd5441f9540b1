package io.kvorum.node.core.health;

import org.jspecify.annotations.Nullable;

/// A peer's last report, and the delay of the link to it.
///
/// The delay is what a round trip takes beyond the shortest one, so distance does not count. TCP
/// turns loss into such delay. Each end sees best what was held up on the way to it, so both use
/// the larger of their two measurements.
final class Link {
  /// After this many silent periods the link is broken, not slow.
  private static final int BROKEN_PERIODS = 5;

  /// The shortest round trip grows by this much in a period, so a longer route becomes normal.
  private static final double AGING_MILLIS = 0.1;

  private final long session;
  private Window delays = new Window();
  private @Nullable Report report;
  private long heardMillis;
  private double shortestMillis = Double.MAX_VALUE;
  private long worstMillis;
  private long measuredMillis;

  Link(long session, long nowMillis) {
    this.session = session;
    this.heardMillis = nowMillis;
  }

  void receive(Report next, long nowMillis) {
    Report.Echo echo = next.echo();
    if (report != null && report.echo().sent().session() != echo.sent().session()) {
      shortestMillis = Double.MAX_VALUE; // The peer has restarted, perhaps elsewhere.
    }
    report = next;
    heardMillis = nowMillis;
    if (echo.received().session() == session) {
      long roundTrip = nowMillis - echo.received().millis() - echo.heldMillis();
      // Rounding explains -1. Less means that a clock has jumped.
      if (roundTrip >= -1) {
        shortestMillis = Math.min(shortestMillis, (double) roundTrip);
        worstMillis = Math.max(worstMillis, roundTrip - (long) shortestMillis);
      }
    }
  }

  /// Ends a period, and returns its sample.
  long endPeriod(long nowMillis, long periodMillis) {
    shortestMillis += AGING_MILLIS;
    measuredMillis = worstMillis;
    worstMillis = 0;
    long silence = silenceMillis(nowMillis);
    if (report == null || silence > BROKEN_PERIODS * periodMillis) {
      delays = new Window();
      return 0;
    }
    long overdue = silence - 2 * periodMillis;
    long sample = Math.max(overdue, Math.max(measuredMillis, report.echo().delayMillis()));
    delays.add(sample);
    return sample;
  }

  Report.Echo echo(long nowMillis) {
    return new Report.Echo(
        new Report.Stamp(session, nowMillis),
        report == null ? new Report.Stamp(0, 0) : report.echo().sent(),
        silenceMillis(nowMillis),
        measuredMillis);
  }

  private long silenceMillis(long nowMillis) {
    return Math.max(0, nowMillis - heardMillis);
  }

  /// The last report, if it arrived at this time or later.
  @Nullable Report reportSince(long millis) {
    return heardMillis >= millis ? report : null;
  }

  Window delays() {
    return delays;
  }
}
