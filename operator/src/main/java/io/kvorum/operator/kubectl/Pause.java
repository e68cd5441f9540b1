package io.kvorum.operator.kubectl;

import java.time.Duration;

/// The time between two looks of a command that follows something. Asking again needs no right to
/// watch, and leaves no connection that could break.
final class Pause {

  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(500);

  private Pause() {}

  static void betweenLooks() throws InterruptedException {
    Thread.sleep(BETWEEN_LOOKS);
  }
}
