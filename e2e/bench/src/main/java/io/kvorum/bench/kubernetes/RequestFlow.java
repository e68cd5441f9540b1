package io.kvorum.bench.kubernetes;

/// Requests of one kind, due at even intervals whatever became of the earlier ones.
final class RequestFlow {

  /// Sends one request.
  interface Action {

    /// Sends the request with this number.
    ///
    /// @param dueNanos when it was due, counted from the start of the trial
    void send(long sequence, long dueNanos);
  }

  private final double periodNanos;
  private final double phase;
  private final boolean writes;
  private final Action action;
  private long sequence;

  /// A flow that has sent nothing yet.
  ///
  /// @param phase the share of a period before the first request
  RequestFlow(double periodSeconds, double phase, boolean writes, Action action) {
    this.periodNanos = periodSeconds * 1e9;
    this.phase = phase;
    this.writes = writes;
    this.action = action;
  }

  long nextDueNanos() {
    return (long) Math.ceil((sequence + phase) * periodNanos);
  }

  void sendNext() {
    action.send(sequence, nextDueNanos());
    sequence++;
  }

  /// The number of writes that were due before this time, sent or not.
  long writesDue(long nanos) {
    return writes ? Math.max(sequence, (long) Math.ceil((nanos - 1) / periodNanos - phase)) : 0;
  }
}
