package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.server.NoisyLoggers;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// One connection sends for as long as others want something what is cheap to send and dear to
/// read. All share one event loop, and it never ends by itself.
@Tag("slow")
final class FloodTest {

  private static final int ANSWERS = 20;
  private static final Duration BOUND = Duration.ofMinutes(1);

  /// Streams that a change of the settings walks over.
  private static final int STREAMS = 20_000;

  private static final int FRAMES_AT_ONCE = 500;

  private static final byte DATA = 0;
  private static final byte HEADERS = 1;
  private static final byte RESET = 3;
  private static final byte SETTINGS = 4;
  private static final byte INITIAL_WINDOW_SIZE = 4;
  private static final byte END_STREAM = 1;
  private static final byte END_HEADERS = 4;

  @BeforeAll
  static void logAsAMemberDoes() {
    NoisyLoggers.muteAsAMemberDoes();
  }

  /// What is sent again and again.
  enum Flood {
    /// Streams, and then a window that changes all the time.
    WINDOWS,
    /// Calls that are given up as soon as they have begun.
    RESETS,
    /// Calls whose answers nobody reads.
    UNREAD
  }

  @ParameterizedTest
  @EnumSource
  void othersAreServed(Flood flood) throws Exception {
    var over = new AtomicBoolean();
    var sent = new AtomicInteger();
    var listeners = new ListenersFixture("http");
    Thread flooding =
        Thread.ofVirtual()
            .start(() -> {
              while (!over.get()) {
                pour(listeners, flood, sent);
              }
            });
    try {
      Await.until("the flood has begun", BOUND, () -> sent.get() > FRAMES_AT_ONCE);
      var answers = new AtomicInteger();
      Await.until(
          ANSWERS + " answers",
          BOUND,
          () -> {
            assertThat(Http.get(listeners.url("http") + "/livez").status()).isEqualTo(200);
            return answers.incrementAndGet() == ANSWERS;
          });
    } finally {
      over.set(true);
      // It may wait for room to write: this closes the socket of a virtual thread.
      flooding.interrupt();
      flooding.join();
      listeners.close();
    }
  }

  /// Sends until one side hangs up.
  private static void pour(ListenersFixture listeners, Flood flood, AtomicInteger sent) {
    try (var socket = new Socket(listeners.address, ListenersFixture.PORT)) {
      OutputStream out = socket.getOutputStream();
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      out.write(frame(SETTINGS, 0, 0, new byte[0]));
      byte[] headers = headers();
      int stream = 1;
      if (flood == Flood.WINDOWS) {
        for (; stream < 2 * STREAMS; stream += 2) {
          out.write(frame(HEADERS, END_HEADERS, stream, headers));
        }
      }
      while (true) {
        var frames = new ByteArrayOutputStream();
        for (int i = 0; i < FRAMES_AT_ONCE; i++, stream += 2) {
          switch (flood) {
            case WINDOWS -> frames.writeBytes(frame(SETTINGS, 0, 0, window(65_535 + i % 2)));
            case RESETS -> {
              frames.writeBytes(frame(HEADERS, END_HEADERS, stream, headers));
              frames.writeBytes(frame(RESET, 0, stream, new byte[4]));
            }
            case UNREAD -> {
              frames.writeBytes(frame(HEADERS, END_HEADERS, stream, headers));
              frames.writeBytes(frame(DATA, END_STREAM, stream, new byte[5]));
            }
          }
        }
        out.write(frames.toByteArray());
        sent.addAndGet(FRAMES_AT_ONCE);
      }
    } catch (IOException hungUp) {
      return;
    }
  }

  private static byte[] frame(byte type, int flags, int stream, byte[] content) {
    return ByteBuffer.allocate(9 + content.length)
        .putShort((short) (content.length >> 8))
        .put((byte) content.length)
        .put(type)
        .put((byte) flags)
        .putInt(stream)
        .put(content)
        .array();
  }

  private static byte[] window(int bytes) {
    return ByteBuffer.allocate(6).putShort(INITIAL_WINDOW_SIZE).putInt(bytes).array();
  }

  /// Those of a range, each in full.
  private static byte[] headers() {
    var block = new ByteArrayOutputStream();
    String[] pairs = {
      ":method", "POST",
      ":scheme", "http",
      ":path", "/etcdserverpb.KV/Range",
      ":authority", "a",
      "content-type", "application/grpc",
      "te", "trailers"
    };
    for (int i = 0; i < pairs.length; i += 2) {
      block.write(0);
      for (String text : new String[] {pairs[i], pairs[i + 1]}) {
        block.write(text.length());
        block.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    return block.toByteArray();
  }
}
