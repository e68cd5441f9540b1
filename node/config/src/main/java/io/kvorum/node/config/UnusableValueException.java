package io.kvorum.node.config;

import java.util.Optional;

/// A well-formed value that is outside a flag's range or choices. etcd starts with most of these,
/// so a member warns and uses another value.
final class UnusableValueException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  private final String nearest;

  /// The flag's default replaces the value.
  UnusableValueException(String message) {
    this(message, "");
  }

  /// @param nearest the limit that replaces the value
  UnusableValueException(String message, String nearest) {
    super(message);
    this.nearest = nearest;
  }

  /// The text of the limit that replaces the value, or empty if the default does.
  Optional<String> nearest() {
    return nearest.isEmpty() ? Optional.empty() : Optional.of(nearest);
  }
}
