package io.kvorum.bench.load;

import java.util.concurrent.TimeUnit;

/// Says on standard error what a long run is doing.
public final class Progress {
  private static final long BEGUN = System.nanoTime();

  private Progress() {}

  /// Prints a line with the elapsed seconds.
  public static void say(String line) {
    System.err.printf(
        "%4d s  %s%n", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - BEGUN), line);
  }
}
