package io.kvorum.node.runtime.config;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Durations as etcd's flags write them: `1h30m`, `100ms`, `1.5s`, and a bare `0`.
final class GoDuration {

  private static final Pattern PART = Pattern.compile("(\\d+\\.?\\d*|\\.\\d+)(ns|us|µs|ms|s|m|h)");
  private static final Pattern WHOLE = Pattern.compile("[+-]?(" + PART.pattern() + ")+");

  private GoDuration() {}

  static Duration parse(String given) {
    if (given.equals("0") || given.equals("+0") || given.equals("-0")) {
      return Duration.ZERO;
    }
    if (!WHOLE.matcher(given).matches()) {
      throw new IllegalArgumentException("not a duration");
    }
    long nanos = 0;
    Matcher part = PART.matcher(given);
    try {
      while (part.find()) {
        nanos = Math.addExact(nanos, nanos(part.group(1), nanosOf(part.group(2))));
      }
    } catch (ArithmeticException | NumberFormatException _) {
      throw new IllegalArgumentException("a duration of more than 292 years");
    }
    return Duration.ofNanos(given.startsWith("-") ? -nanos : nanos);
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
      case "us", "µs" -> 1_000L;
      case "ms" -> 1_000_000L;
      case "s" -> 1_000_000_000L;
      case "m" -> 60_000_000_000L;
      case String _ -> 3_600_000_000_000L;
    };
  }
}
