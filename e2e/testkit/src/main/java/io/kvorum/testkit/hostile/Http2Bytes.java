package io.kvorum.testkit.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/// Writes raw HTTP/2 frames, valid or not.
public final class Http2Bytes {

  static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PING = 6;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  public static final int END_STREAM = 1;
  static final int END_HEADERS = 4;

  private static final int MAX_FRAME_BYTES = 16_384;
  private static final short INITIAL_WINDOW_SIZE = 4;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  public Http2Bytes() {
    out.writeBytes(PREFACE);
    frame(SETTINGS, 0, 0, new byte[0]);
  }

  Http2Bytes frame(int type, int flags, int stream, byte[] payload) {
    number(payload.length, 3);
    out.write(type);
    out.write(flags);
    number(stream, 4);
    out.writeBytes(payload);
    return this;
  }

  /// Sets the initial flow-control window of all streams.
  public Http2Bytes initialWindow(int bytes) {
    return frame(
        SETTINGS, 0, 0, ByteBuffer.allocate(6).putShort(INITIAL_WINDOW_SIZE).putInt(bytes).array());
  }

  /// Opens all windows wide, so that only the socket slows the server down.
  public Http2Bytes wideWindows() {
    int bytes = Integer.MAX_VALUE - (1 << 16);
    return initialWindow(bytes)
        .frame(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(4).putInt(bytes).array());
  }

  /// The headers of a gRPC call.
  public Http2Bytes call(int stream, String method, List<String> moreHeaders) {
    var block = new ByteArrayOutputStream();
    List<String> usual =
        List.of(
            ":method",
            "POST",
            ":scheme",
            "http",
            ":path",
            "/" + method,
            ":authority",
            "a",
            "content-type",
            "application/grpc",
            "te",
            "trailers");
    for (List<String> headers : List.of(usual, moreHeaders)) {
      for (int i = 0; i + 1 < headers.size(); i += 2) {
        block.write(0);
        text(block, headers.get(i));
        text(block, headers.get(i + 1));
      }
    }
    return frame(HEADERS, END_HEADERS, stream, block.toByteArray());
  }

  /// A gRPC message whose length prefix may differ from its real length.
  public Http2Bytes message(int stream, int compressed, long claimed, byte[] bytes, int flags) {
    var data = new ByteArrayOutputStream();
    data.write(compressed);
    for (int shift = 24; shift >= 0; shift -= 8) {
      data.write((int) (claimed >>> shift));
    }
    data.writeBytes(bytes);
    byte[] all = data.toByteArray();
    for (int from = 0; from < all.length; from += MAX_FRAME_BYTES) {
      int to = Math.min(all.length, from + MAX_FRAME_BYTES);
      frame(DATA, to == all.length ? flags : 0, stream, Arrays.copyOfRange(all, from, to));
    }
    return this;
  }

  public Http2Bytes cancel(int stream) {
    return frame(RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
  }

  /// Writes and clears the buffered frames.
  public void drainTo(OutputStream connection) throws IOException {
    out.writeTo(connection);
    out.reset();
  }

  byte[] bytes() {
    return out.toByteArray();
  }

  private void number(int value, int bytes) {
    for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
      out.write(value >>> shift);
    }
  }

  /// Writes an HPACK string literal: a length with a 7-bit prefix, then the plain text.
  private static void text(ByteArrayOutputStream block, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    int rest = bytes.length - 0x7F;
    block.write(Math.min(bytes.length, 0x7F));
    if (rest >= 0) {
      while (rest >= 0x80) {
        block.write((rest & 0x7F) | 0x80);
        rest >>>= 7;
      }
      block.write(rest);
    }
    block.writeBytes(bytes);
  }
}
