package io.kvorum.node.standby;

/// A call to the source or the target has failed. It may have taken effect, or may do so later.
public final class StoreFailure extends Exception {
  private static final long serialVersionUID = 1;

  /// The store that was called.
  public enum Side {
    SOURCE,
    TARGET
  }

  /// What the failure shows.
  public enum Kind {
    /// Nothing: there was no answer, or no leader.
    UNAVAILABLE,
    /// Every member of the source has stopped listening.
    STOPPED,
    /// The store runs, and rejects the handshake, the credentials or the call.
    REJECTED,
    TOO_LARGE,
    COMPACTED,
    WRONG_CLUSTER,
    /// Somebody else has changed the standby.
    CONFLICT
  }

  private final Side side;
  private final Kind kind;

  public StoreFailure(Side side, Kind kind, String message) {
    super(message, null, false, false);
    this.side = side;
    this.kind = kind;
  }

  public Side side() {
    return side;
  }

  public Kind kind() {
    return kind;
  }

  /// The message with its side, for people.
  public String text() {
    return (side == Side.SOURCE ? "the source: " : "the standby: ") + getMessage();
  }
}
