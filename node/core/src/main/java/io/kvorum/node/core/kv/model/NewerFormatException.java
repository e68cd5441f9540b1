package io.kvorum.node.core.kv.model;

/// Stored data has the format of a later release. It is neither damaged nor the result of a bug.
public final class NewerFormatException extends RuntimeException {

  private NewerFormatException(String what, int found, int known) {
    super(
        "%s has format %d, but this version supports formats up to %d; run a newer version"
            .formatted(what, found, known));
  }

  /// Fails if `found` is a later format than `known`. The error begins with `what`.
  public static void check(String what, int found, int known) {
    if (found > known) {
      throw new NewerFormatException(what, found, known);
    }
  }
}
