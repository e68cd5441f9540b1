package io.kvorum.localkube.control;

import java.time.Duration;

/// Reconciles one kind of object: reads all of them and makes the missing changes.
interface Controller {

  /// The delay to return when no timed work is pending.
  Duration NO_HURRY = Duration.ofMinutes(10);

  /// Reconciles once. Returns the delay until the next run if nothing changes.
  Duration reconcile();
}
