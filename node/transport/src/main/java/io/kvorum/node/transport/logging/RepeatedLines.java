package io.kvorum.node.transport.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.HashMap;
import java.util.Map;

/// Limits how often an output takes the same message, so that no client can flood the log.
final class RepeatedLines {
  private static final long PERIOD_NANOS = 10_000_000_000L;
  private static final int MAX_LINES = 100;

  /// A stack trace counts as this many lines.
  private static final int TRACE_LINES = 20;

  /// The most distinct messages per period. Beyond it, a logger's new messages count as one.
  private static final int MAX_MESSAGES = 200;

  private final Map<String, Integer> lines = new HashMap<>();
  private long period;

  synchronized boolean admits(ILoggingEvent event, long nowNanos) {
    if (!event.getLevel().isGreaterOrEqual(Level.INFO)) {
      return true;
    }
    if (period != nowNanos / PERIOD_NANOS) {
      period = nowNanos / PERIOD_NANOS;
      lines.clear();
    }
    boolean hasTrace = event.getThrowableProxy() != null;
    String message =
        event.getLoggerName()
            + (hasTrace ? event.getThrowableProxy().getClassName() : event.getMessage());
    String key =
        lines.size() < MAX_MESSAGES || lines.containsKey(message) ? message : event.getLoggerName();
    return lines.merge(key, hasTrace ? TRACE_LINES : 1, Integer::sum) <= MAX_LINES;
  }
}
