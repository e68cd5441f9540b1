package io.kvorum.suite.soak;

/// Something that a leak would raise.
public enum Gauge {
  MEMORY("anonymous memory, MiB", 8, 0.05),
  THREADS("threads", 2, 0),
  OPEN_FILES("open files", 4, 0),
  DISK("disk use, MiB", 8, 0.1),
  OBJECTS("Kubernetes objects", 2, 0),
  /// The API server deletes Events by their age, so their number is only plotted.
  EVENTS("Kubernetes Events", Double.POSITIVE_INFINITY, 0);

  final String title;
  private final double allowedAmount;
  private final double allowedShare;

  Gauge(String title, double allowedAmount, double allowedShare) {
    this.title = title;
    this.allowedAmount = allowedAmount;
    this.allowedShare = allowedShare;
  }

  /// How much a flat series may rise from this level in a third of a run.
  double allowedRise(double level) {
    return Math.max(allowedAmount, allowedShare * level);
  }
}
