package io.kvorum.testkit.hostile;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// An HTTP/2 connection that sends arbitrary frames and discards what it receives. The server may
/// close it at any time, and nothing is sent after that.
public final class RawHttp2Connection implements AutoCloseable {

  private static final int PING_BYTES = 8;

  private final Socket socket;
  private final Http2Bytes frames = new Http2Bytes();
  private final CountDownLatch read = new CountDownLatch(1);

  public RawHttp2Connection(String host, int port) throws IOException {
    socket = new Socket(host, port);
    var _ = Thread.ofVirtual().start(this::readUntilPong);
  }

  private void readUntilPong() {
    try {
      var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      int lengthAndType;
      do {
        lengthAndType = in.readInt();
        in.skipNBytes(Byte.BYTES + Integer.BYTES + (lengthAndType >>> Byte.SIZE));
      } while ((byte) lengthAndType != Http2Bytes.PING);
    } catch (IOException _) {
      // The server has closed the connection.
    }
    read.countDown();
  }

  public void send(Consumer<Http2Bytes> writer) {
    if (read.getCount() > 0) {
      writer.accept(frames);
      try {
        frames.drainTo(socket.getOutputStream());
      } catch (IOException _) {
        read.countDown();
      }
    }
  }

  /// Waits until the server has read everything or closed the connection. Returns false on timeout.
  public boolean awaitRead(Duration bound) throws InterruptedException {
    send(last -> last.frame(Http2Bytes.PING, 0, 0, new byte[PING_BYTES]));
    return read.await(bound.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
