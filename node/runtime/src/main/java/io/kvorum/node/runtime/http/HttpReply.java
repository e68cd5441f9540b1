package io.kvorum.node.runtime.http;

import com.google.protobuf.ByteString;
import io.netty.util.concurrent.EventExecutor;

/// Sends the response to one request. It is used on the connection's event loop only.
public interface HttpReply {
  EventExecutor loop();

  /// Requests the next chunk of the body, or its end. Nothing is read until this is called.
  void readMore();

  /// Sets the timeout for the rest of the body; 0 means none.
  void bodyWithin(long millis);

  /// Sends a complete response. Any remaining request body is discarded.
  void answer(HttpAnswer answer);

  /// Starts a streamed response. It sends the status and headers at once and ignores the body of
  /// `head`.
  void begin(HttpAnswer head);

  /// Writes a chunk, and runs `written` when the write completes.
  void write(ByteString piece, Runnable written);

  /// Ends the streamed response.
  void end();

  /// Aborts the streamed response, so that the client sees that it is incomplete.
  void breakOff();
}
