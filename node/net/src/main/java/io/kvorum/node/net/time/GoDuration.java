package io.kvorum.node.net.time;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses Go's duration syntax: `1h30m`, `100ms`, `1.5s`, or a bare `0`.
public final class GoDuration {

  /// Microseconds are written with the micro sign or with the Greek letter mu.
  private static final Pattern PART =
      Pattern.compile("(\\d+\\.?\\d*|\\.\\d+)(ns|us|µs|μs|ms|s|m|h)");

  /// Possessive, or each part would take stack frames.
  private static final Pattern WHOLE = Pattern.compile("[+-]?(0|(" + PART.pattern() + ")++)");

  private GoDuration() {}

  /// Parses a duration as Go does.
  ///
  /// @throws IllegalArgumentException if it is malformed, or longer than Go's limit of 292 years
  public static Duration parse(String text) {
    return parse(text, false);
  }

  /// Parses a duration, and returns Go's limit for a longer one.
  ///
  /// @throws IllegalArgumentException if it is malformed
  public static Duration parseSaturating(String text) {
    return parse(text, true);
  }

  private static Duration parse(String text, boolean saturate) {
    if (!WHOLE.matcher(text).matches()) {
      throw new IllegalArgumentException("not a duration: \"" + text + "\"");
    }
    long nanos = 0;
    Matcher part = PART.matcher(text);
    try {
      while (part.find()) {
        nanos = Math.addExact(nanos, nanos(part.group(1), nanosOf(part.group(2))));
      }
    } catch (ArithmeticException | NumberFormatException _) {
      if (!saturate) {
        throw new IllegalArgumentException("a duration of more than 292 years: " + text);
      }
      nanos = Long.MAX_VALUE;
    }
    return Duration.ofNanos(text.startsWith("-") ? -nanos : nanos);
  }

  private static long nanos(String number, long unit) {
    int point = number.indexOf('.');
    if (point < 0) {
      return Math.multiplyExact(Long.parseLong(number), unit);
    }
    long whole = point == 0 ? 0 : Long.parseLong(number.substring(0, point));
    long fraction = Math.round(Double.parseDouble("0" + number.substring(point)) * unit);
    return Math.addExact(Math.multiplyExact(whole, unit), fraction);
  }

  private static long nanosOf(String unit) {
    return switch (unit) {
      case "ns" -> 1L;
      case "us", "µs", "μs" -> 1_000L;
      case "ms" -> 1_000_000L;
      case "s" -> 1_000_000_000L;
      case "m" -> 60_000_000_000L;
      case String _ -> 3_600_000_000_000L;
    };
  }
}
