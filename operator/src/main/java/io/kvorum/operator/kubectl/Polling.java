package io.kvorum.operator.kubectl;

import java.time.Duration;

/// The time between two looks of a command that follows something. Asking again needs no right to
/// watch, and leaves no connection that could break.
final class Polling {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private Polling() {}

  static void pause() throws InterruptedException {
    Thread.sleep(POLL_INTERVAL);
  }
}
