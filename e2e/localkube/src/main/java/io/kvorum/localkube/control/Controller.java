package io.kvorum.localkube.control;

import java.time.Duration;

/// Reconciles one kind of object: reads all of them and makes the missing changes.
interface Controller {

  /// The delay to return when no timed work is pending.
  Duration NO_HURRY = Duration.ofMinutes(10);

  /// The delay to return after the API has refused a write.
  Duration AFTER_REFUSAL = Duration.ofSeconds(1);

  /// Reconciles once. Returns the delay until the next run if nothing changes.
  Duration reconcile();

  /// The earlier of two delays.
  static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }
}
