package io.kvorum.node.backup.destination;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/// A failure of a [Destination]. The message names the object, quotes the destination, and says
/// what to do.
public final class DestinationException extends RuntimeException {

  @Serial private static final long serialVersionUID = 1;

  /// What kind of help a failure needs.
  public enum Kind {
    /// Credentials, permissions or settings are wrong, so trying again will not help.
    ACCESS_DENIED,
    NO_SUCH_BUCKET,
    /// The object does not exist, or was replaced while it was read.
    MISSING,
    FULL,
    /// The destination does not answer or fails. That may pass.
    UNAVAILABLE
  }

  private final Kind kind;

  public DestinationException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
