package io.kvorum.node.server.http.gateway;

/// A request body that is not valid JSON for its message type. The text is sent to the client.
final class MalformedBodyException extends Exception {
  private static final long serialVersionUID = 1L;

  MalformedBodyException(String text) {
    super(text, null, false, false);
  }
}
