package io.kvorum.node.transport.http;

import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;

/// Sends the response to one request. It is used on the connection's event loop only.
public interface HttpReply {
  EventExecutor loop();

  ConnectionMemory memory();

  /// Requests the next chunk of the body, or its end. Nothing is read until this is called.
  void readMore();

  /// Sets the timeout for the rest of the body; 0 means none.
  void bodyWithin(long millis);

  /// Starts that timeout again with each 64 KiB, so that a long body can come over a slow link.
  ///
  /// @param bodyBytes all that has come, with the newest chunk
  default void maybeExtendBodyTimeout(long millis, int bodyBytes, int chunkBytes) {
    int step = 64 << 10;
    if (bodyBytes >= step && bodyBytes % step < chunkBytes) {
      bodyWithin(millis);
    }
  }

  /// Sends a complete response. Any remaining request body is discarded.
  void answer(HttpAnswer answer);

  /// Starts a streamed response. It sends the status and headers at once and ignores the body of
  /// `head`.
  void begin(HttpAnswer head);

  /// Writes a chunk and takes over its buffer. Runs `written` when the write completes.
  void write(ByteBuf chunk, Runnable written);

  /// Like [#write], for a part of one message.
  default void writePart(ByteBuf part, boolean isLast, Runnable written) {
    write(part, written);
  }

  /// Ends the streamed response.
  void end();

  /// Aborts the streamed response, so that the client sees that it is incomplete.
  void breakOff();
}
