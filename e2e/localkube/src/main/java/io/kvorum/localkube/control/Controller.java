package io.kvorum.localkube.control;

import java.time.Duration;

/// Reconciles one kind of object: reads all of them and makes the missing changes.
interface Controller {

  /// Nothing is due by time alone.
  Duration NO_HURRY = Duration.ofMinutes(10);

  /// One look; returns how long until the next is due without any change.
  Duration reconcile();
}
