package io.kvorum.node.transport.http;

/// Receives the body of one request, on the connection's event loop. Each chunk arrives only after
/// [HttpReply#readMore] has asked for it.
public interface HttpRequestHandler {
  void chunk(byte[] bytes);

  /// The body is complete.
  void bodyEnded();

  /// The connection or stream is closed. Nothing more can be written.
  void gone();

  /// Whether a complete request is still answered after the client has shut down its output, as
  /// `nc` does. That looks the same as a client that has left, so a call that may wait is
  /// cancelled.
  default boolean outlivesInput() {
    return false;
  }

  /// The server is stopping. A long-running request must end now.
  void drain();
}
