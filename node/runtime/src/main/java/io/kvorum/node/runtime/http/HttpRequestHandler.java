package io.kvorum.node.runtime.http;

/// Receives the body of one request, on the connection's event loop. Each piece arrives only after
/// [HttpReply#readMore] has asked for it.
public interface HttpRequestHandler {
  /// A piece of the body.
  void piece(byte[] bytes);

  /// The body is whole.
  void bodyEnded();

  /// The client is gone, or the connection ends: nothing can be written any more.
  void gone();

  /// The server stops: what would go on for long ends now.
  void drain();
}
