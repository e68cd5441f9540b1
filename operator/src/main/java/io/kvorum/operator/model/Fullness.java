package io.kvorum.operator.model;

/// How much of a limit is used, and from when on the owner is warned.
public final class Fullness {
  /// The alerts agree.
  public static final int WARNS_FROM_PERCENT = 80;

  private static final int PERCENT_STEP = 5;

  private Fullness() {}

  /// Rounded down, so that a status does not change with every write. It is 0 without a limit.
  public static long percent(long used, long limit) {
    return limit == 0 ? 0 : (long) (100.0 * used / limit) / PERCENT_STEP * PERCENT_STEP;
  }
}
