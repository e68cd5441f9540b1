package io.kvorum.testkit;

import java.util.Locale;

/// How thorough a test run is, set by `-Deffort`.
public enum Effort {
  /// The gate: each case once, or with a few fixed seeds.
  GATE,
  /// `./kvorum test --soak`: more iterations and data, and fresh seeds.
  SOAK;

  private static final Effort WANTED =
      valueOf(System.getProperty("effort", "gate").toUpperCase(Locale.ROOT));

  /// The effort of this run.
  public static Effort wanted() {
    return WANTED;
  }

  /// Chooses a number of rounds, keys or seconds for this run's effort.
  public static int choose(int gate, int soak) {
    return WANTED == GATE ? gate : soak;
  }
}
