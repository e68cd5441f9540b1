package io.kvorum.node.sim;

/// A client's operation on one key, with its times and result. Each value is a number that only one
/// operation writes; 0 means no value.
final class ClientOperation {
  static final long NOTHING = 0;

  /// The return time of an operation that has not returned.
  static final long NEVER = Long.MAX_VALUE;

  /// The client's request.
  sealed interface Request {
    record Put(long value) implements Request {}

    record Get() implements Request {}

    /// Writes the value if the key has the expected one.
    record CompareAndSet(long expected, long value) implements Request {}
  }

  /// The response that the client received.
  sealed interface Result {
    /// The write is done.
    record Done() implements Result {}

    /// The key had this value; nothing was written.
    record Seen(long value) implements Result {}

    /// Definitely nothing was written.
    record Rejected() implements Result {}

    /// It may take effect at any time after its invocation, or never.
    record Unknown() implements Result {}
  }

  final int key;
  final Request request;
  final long invoked;
  private long returned = NEVER;
  private Result result = new Result.Unknown();
  private boolean waited = true;

  ClientOperation(int key, Request request, long invoked) {
    this.key = key;
    this.request = request;
    this.invoked = invoked;
  }

  void end(Result outcome, long moment) {
    result = outcome;
    returned = moment;
    waited = false;
  }

  /// Stops waiting for a response. The outcome stays unknown.
  void giveUp() {
    waited = false;
  }

  /// Whether an answer may still come.
  boolean isOpen() {
    return waited;
  }

  long returned() {
    return returned;
  }

  Result result() {
    return result;
  }

  @Override
  public String toString() {
    return "[%d..%s] key %d %s -> %s"
        .formatted(
            invoked, returned == NEVER ? "" : String.valueOf(returned), key, request, result);
  }
}
