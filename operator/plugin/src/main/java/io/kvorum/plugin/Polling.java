package io.kvorum.plugin;

import java.time.Duration;

/// The polling interval of commands that follow changes. Unlike a watch, polling needs no extra
/// permission and no long-lived connection.
final class Polling {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private Polling() {}

  static void pause() throws InterruptedException {
    Thread.sleep(POLL_INTERVAL);
  }
}
