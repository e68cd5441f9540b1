package io.kvorum.node.core.log;

/// The log is intact, but belongs to another member or has a newer format.
public final class IncompatibleLogException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /// Why it is rejected.
  public enum Reason {
    /// It belongs to another member, or exists where none was expected.
    NOT_OURS,
    /// A newer program has written it.
    NEWER_FORMAT
  }

  private final Reason reason;

  public IncompatibleLogException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
