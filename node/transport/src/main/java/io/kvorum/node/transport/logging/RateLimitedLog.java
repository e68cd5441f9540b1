package io.kvorum.node.transport.logging;

import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;
import org.slf4j.spi.NOPLoggingEventBuilder;

/// Rate-limits warnings that remote callers can trigger. It writes a fixed number per ten seconds,
/// and the next line says how many were suppressed.
public final class RateLimitedLog {

  private static final long PERIOD_NANOS = 10_000_000_000L;

  private final Logger log;
  private final int maxLines;
  private long periodNanos = System.nanoTime() - PERIOD_NANOS;
  private int lines;
  private long leftOut;

  /// Allows one line per ten seconds.
  public RateLimitedLog(Logger log) {
    this(log, 1);
  }

  /// @param maxLines the limit per ten seconds
  public RateLimitedLog(Logger log, int maxLines) {
    this.log = log;
    this.maxLines = maxLines;
  }

  public synchronized void warn(String text) {
    if (admit()) {
      log.warn(leftOut == 0 ? "{}" : "{}, and {} more like this", text, leftOut);
      leftOut = 0;
    }
  }

  /// Starts a warning with fields. Above the limit, the result writes nothing.
  public synchronized LoggingEventBuilder atWarn() {
    if (!admit()) {
      return NOPLoggingEventBuilder.singleton();
    }
    LoggingEventBuilder line =
        leftOut == 0 ? log.atWarn() : log.atWarn().addKeyValue("lines-left-out", leftOut);
    leftOut = 0;
    return line;
  }

  /// Whether one more line may be written now.
  public synchronized boolean admit() {
    long now = System.nanoTime();
    if (now - periodNanos >= PERIOD_NANOS) {
      periodNanos = now;
      lines = 0;
    }
    if (lines == maxLines) {
      leftOut++;
      return false;
    }
    lines++;
    return true;
  }
}
