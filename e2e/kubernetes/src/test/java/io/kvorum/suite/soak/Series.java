package io.kvorum.suite.soak;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The samples of one gauge of one subject, such as the operator's threads.
record Series(Gauge gauge, String subject, List<Sample> samples) {

  /// Fewer samples in a third of a run have no deciles.
  private static final int MIN_SAMPLES = 10;

  record Sample(double minute, double value) {}

  /// The lowest and the highest decile of some samples.
  private record Band(double floor, double ceiling) {
    static Band of(double[] sorted) {
      int tenth = sorted.length / 10;
      return new Band(sorted[tenth], sorted[sorted.length - 1 - tenth]);
    }
  }

  /// Says why the series is not flat in a run of this length. It is empty for a flat one.
  ///
  /// The first third does not count, because caches fill in it. A series is flat unless both its
  /// floor and its ceiling rise from the second third to the last by more than the gauge allows. A
  /// leak lifts both. A burst of work lifts only the ceiling, and a missing restart only the floor.
  Optional<String> whyNotFlat(double minutes) {
    double[] second = sortedValues(minutes / 3, minutes * 2 / 3);
    double[] last = sortedValues(minutes * 2 / 3, Double.POSITIVE_INFINITY);
    if (Math.min(second.length, last.length) < MIN_SAMPLES) {
      return Optional.of("%s of %s: too few samples".formatted(gauge.title, subject));
    }
    Band before = Band.of(second);
    Band after = Band.of(last);
    double rise = Math.min(after.floor - before.floor, after.ceiling - before.ceiling);
    double allowed = gauge.allowedRise(before.floor);
    if (rise <= allowed) {
      return Optional.empty();
    }
    return Optional.of(
        String.format(
            Locale.ROOT,
            "%s of %s: rose from %.0f-%.0f to %.0f-%.0f; a rise of %.0f is allowed",
            gauge.title,
            subject,
            before.floor,
            before.ceiling,
            after.floor,
            after.ceiling,
            allowed));
  }

  private double[] sortedValues(double fromMinute, double toMinute) {
    return samples.stream()
        .filter(sample -> sample.minute >= fromMinute && sample.minute < toMinute)
        .mapToDouble(Sample::value)
        .sorted()
        .toArray();
  }
}
