package io.kvorum.bench.results;

import java.util.Locale;

/// A quantity that a case measures.
public enum BenchMetric {
  RATE("req/s", "%,.0f"),
  P50("p50 ms", "%.2f"),
  P99("p99 ms", "%.2f"),

  SECONDS("seconds", "%.2f"),

  /// CPU time of all server processes for each request.
  CPU("server cpu µs", "%,.1f"),

  /// The part of the CPU time that the JVMs' compilers took. It is near 0 in a warm member.
  COMPILERS("compilers %", "%.0f"),

  /// CPU seconds of all server processes since they started, or for one step.
  START_CPU("server cpu s", "%.2f"),

  /// CPU use of one member.
  MILLICORES("server millicores", "%.1f"),

  /// Memory at the end: of all members, unless the case names one.
  RESIDENT("rss MB", "%,.0f"),

  /// What the server has written to files.
  WRITTEN("written MB", "%,.0f"),
  /// The size of its files, at the end.
  DISK("disk MB", "%,.0f"),
  /// Failed requests. A case with any is unreliable.
  FAILED("failed", "%,.0f");

  private final String text;
  private final String format;

  BenchMetric(String text, String format) {
    this.text = text;
    this.format = format;
  }

  public String text() {
    return text;
  }

  public String format(double value) {
    return String.format(Locale.ROOT, format, value);
  }
}
