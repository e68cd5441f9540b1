package io.kvorum.node.core.invariant;

/// Assertions that are checked in production as well as in tests.
///
/// A violation is a bug, and continuing could damage data. It is therefore an [Error] that stops
/// the process. The overloads with numbers do not allocate while the condition holds, so they suit
/// hot paths.
public final class Invariant {
  private Invariant() {}

  /// A broken invariant.
  public static class Violation extends Error {
    public Violation(String message) {
      super(message);
    }
  }

  public static void check(boolean condition, String message) {
    if (!condition) {
      throw new Violation(message);
    }
  }

  /// Includes both numbers in the failure message.
  public static void check(boolean condition, String message, long first, long second) {
    if (!condition) {
      throw new Violation(message + ": " + first + ", " + second);
    }
  }

  public static void check(boolean condition, String message, Object subject) {
    if (!condition) {
      throw new Violation(message + ": " + subject);
    }
  }

  /// For a branch that cannot be reached.
  public static Violation unreachable(String message) {
    return new Violation(message);
  }
}
