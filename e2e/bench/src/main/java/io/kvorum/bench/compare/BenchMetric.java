package io.kvorum.bench.compare;

import java.util.Locale;

/// A quantity that a case measures.
enum BenchMetric {
  RATE("req/s", "%,.0f"),
  P99("p99 ms", "%.2f"),

  SECONDS("seconds", "%.2f"),

  /// CPU seconds of all server processes per 1,000 requests.
  CPU("server cpu s/1k", "%.4f"),

  /// CPU seconds of all server processes since they started, or for one step.
  START_CPU("server cpu s", "%.2f"),

  /// CPU use of all server processes together.
  MILLICORES("server millicores", "%.1f"),

  /// Memory of all server processes together, at the end.
  RESIDENT("rss MB", "%,.0f"),

  /// What the server has written to files.
  WRITTEN("written MB", "%,.0f"),
  /// The size of its files, at the end.
  DISK("disk MB", "%,.0f"),
  /// The maximum, where there are too few samples for a percentile.
  LONGEST("longest s", "%.2f"),

  /// CPU seconds of the load generator per 1,000 requests.
  LOAD_CPU("load cpu s/1k", "%.4f"),

  /// Failed requests. A case with any is unreliable.
  FAILED("failed", "%,.0f");

  private final String text;
  private final String format;

  BenchMetric(String text, String format) {
    this.text = text;
    this.format = format;
  }

  String text() {
    return text;
  }

  String format(double value) {
    return String.format(Locale.ROOT, format, value);
  }
}
