package io.kvorum.node.core.kv.store;

/// An operation that must not wait would have had to. It has changed nothing, and the caller
/// repeats it on a thread that may wait.
public final class WouldWaitException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /// Creates it without a stack trace, because it is not an error.
  public WouldWaitException() {
    super(null, null, false, false);
  }
}
