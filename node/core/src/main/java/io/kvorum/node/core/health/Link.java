package io.kvorum.node.core.health;

import org.jspecify.annotations.Nullable;

/// A peer's last report, and the delay of the link to it.
///
/// The delay is what a round trip takes beyond the shortest one, so distance does not count.
final class Link {
  private final long session;
  private @Nullable Report report;
  private long heardMillis;

  /// Grows by one with each report, so a longer route becomes normal.
  private long shortestMillis = Integer.MAX_VALUE;

  private long delayMillis;
  private long previousDelayMillis;

  Link(long session, long nowMillis) {
    this.session = session;
    this.heardMillis = nowMillis;
  }

  void receive(Report next, long nowMillis) {
    Report.Echo echo = next.echo();
    if (report != null && report.echo().sent().session() != echo.sent().session()) {
      shortestMillis = Integer.MAX_VALUE; // The peer has restarted, perhaps elsewhere.
    }
    report = next;
    heardMillis = nowMillis;
    long roundTrip = nowMillis - echo.received().millis() - echo.heldMillis();
    // Rounding explains -1. Less means that a clock has jumped.
    if (echo.received().session() == session && roundTrip >= -1) {
      shortestMillis = Math.min(shortestMillis + 1, roundTrip);
      previousDelayMillis = delayMillis;
      delayMillis = roundTrip - shortestMillis;
    }
  }

  Report.Echo echo(long nowMillis) {
    return new Report.Echo(
        new Report.Stamp(session, nowMillis),
        report == null ? new Report.Stamp(0, 0) : report.echo().sent(),
        Math.max(0, nowMillis - heardMillis));
  }

  /// The last report, if it arrived at this time or later.
  @Nullable Report reportSince(long millis) {
    return heardMillis >= millis ? report : null;
  }

  /// The worse of the last two, because a lossy link holds up only some messages.
  long delayMillis() {
    return Math.max(delayMillis, previousDelayMillis);
  }
}
