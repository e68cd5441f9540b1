package io.kvorum.node.transport.limits;

/// Whether a client moves the bytes that it has to take or send. Time passes in ticks of its event
/// loop, so a busy member blames no client for its own delay.
///
/// A client that moves nothing is *stalled*, and may be closed. One that moves little is *slow*:
/// other work does not count on its memory. One that *crawls* is closed only if all work is stuck.
/// One thread reports, and any may ask.
final class ClientProgress {
  static final long TICK_MILLIS = 100;

  /// A client may pause this long, for example for its garbage collector or after lost packets.
  static final int STALL_TICKS = 100;

  /// A client is slow if it has not moved a tenth of its bytes in this time. Once work has waited
  /// long, an unproven client may pause only this long: a queue of them would outlast the work's
  /// deadline.
  static final int SLOW_TICKS = 20;

  /// A client crawls if it has not moved a tenth in this time. Pings and single bytes are too
  /// little.
  private static final int CRAWL_TICKS = 100;

  /// Buffers take the first bytes even if nobody reads them. A client is proven once it has moved
  /// more than they hold, or has moved bytes after they had time to fill.
  private static final long BUFFER_BYTES = 8 << 20;

  private static final int BUFFER_TICKS = 10;

  private long movedInAll;
  private long movedOfTenth;
  private long turnTicks;
  private volatile long ticksSinceTenth;
  private volatile long silentTicks;
  private volatile boolean isProven;

  /// A tick has passed in which it was the client's turn.
  void tick() {
    long sinceTenth = ticksSinceTenth;
    long silent = silentTicks;
    turnTicks++;
    ticksSinceTenth = sinceTenth + 1;
    silentTicks = silent + 1;
  }

  /// @param bytes 0 if their number is unknown
  /// @param dueBytes all that it has to move
  void moved(long bytes, long dueBytes) {
    movedInAll += bytes;
    movedOfTenth += bytes;
    if (!isProven && (movedInAll >= BUFFER_BYTES || turnTicks > BUFFER_TICKS)) {
      isProven = true;
    }
    if (turnTicks > 0) {
      silentTicks = 0;
      if (movedOfTenth >= dueBytes / 10) {
        movedOfTenth = 0;
        ticksSinceTenth = 0;
      }
    }
  }

  /// The client has nothing to move.
  void endTurn() {
    movedOfTenth = 0;
    if (turnTicks > 0) {
      turnTicks = 0;
      ticksSinceTenth = 0;
      silentTicks = 0;
    }
  }

  boolean isStalled(boolean isUrgent) {
    return silentTicks >= (isUrgent && !isProven ? SLOW_TICKS : STALL_TICKS);
  }

  boolean isCrawling() {
    return ticksSinceTenth >= CRAWL_TICKS;
  }

  boolean isSlow() {
    return ticksSinceTenth >= SLOW_TICKS;
  }

  /// How much each of its unsent bytes counts in an overrun. What it is taking leaves by itself.
  double blame() {
    return Math.clamp(
        4.0 * silentTicks / (isProven ? STALL_TICKS : SLOW_TICKS), isSlow() ? 0.25 : 0.01, 4.0);
  }
}
