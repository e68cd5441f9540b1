package io.kvorum.testkit;

import java.util.Locale;

/// How thorough a test run is, set by `-Deffort`. A longer run uses more seeds, time and data, and
/// adds the cases that need Go.
public enum Effort {
  /// `./kvorum test`: each case once, or with a few fixed seeds.
  GATE,
  /// `./kvorum test --long`: more iterations, still with fixed seeds.
  LONG,
  /// `./kvorum test --soak`: like `LONG`, plus new random seeds.
  SOAK;

  private static final Effort WANTED =
      valueOf(System.getProperty("effort", "gate").toUpperCase(Locale.ROOT));

  /// The effort of this run.
  public static Effort wanted() {
    return WANTED;
  }

  /// Chooses a number of rounds, keys or seconds for this run's effort.
  public static int choose(int gate, int longer) {
    return WANTED == GATE ? gate : longer;
  }
}
