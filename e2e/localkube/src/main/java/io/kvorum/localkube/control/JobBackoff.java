package io.kvorum.localkube.control;

import java.time.Duration;
import java.time.Instant;

/// The wait before a Job replaces a failed Pod: ten seconds, doubled with each further failure.
///
/// @param failures the failures since the last success
/// @param last the time of the newest one
record JobBackoff(int failures, Instant last) {

  static final JobBackoff NONE = new JobBackoff(0, Instant.EPOCH);

  private static final Duration FIRST = Duration.ofSeconds(10);
  private static final Duration LONGEST = Duration.ofMinutes(10);

  /// More doublings would only exceed the longest wait.
  private static final int MAX_DOUBLINGS = 6;

  JobBackoff afterFailure(Instant now) {
    return new JobBackoff(failures + 1, now);
  }

  /// When the next Pod may be created.
  Instant end() {
    if (failures == 0) {
      return last;
    }
    Duration doubled = FIRST.multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS));
    return last.plus(Controller.shorter(doubled, LONGEST));
  }
}
