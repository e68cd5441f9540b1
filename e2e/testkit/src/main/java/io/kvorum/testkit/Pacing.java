package io.kvorum.testkit;

import java.time.Duration;

/// The only sleep that a test may use. It sets the rate of a load, or the length of a fault.
///
/// Do not use it to wait for something to happen. [Await] does that.
public final class Pacing {

  private Pacing() {}

  /// Pauses for about this long. An interrupt ends the pause, and stays set.
  public static void pause(Duration length) {
    try {
      Thread.sleep(length);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
