package io.kvorum.testkit.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A TCP proxy that records what clients send, per connection.
public final class Recorder implements AutoCloseable {

  private static final int MAX_BYTES = 64 << 10;

  private final ServerSocket listener = new ServerSocket();
  private final InetSocketAddress target;
  private final Queue<ByteArrayOutputStream> connections = new ConcurrentLinkedQueue<>();

  public Recorder(InetSocketAddress address, InetSocketAddress target) throws IOException {
    this.target = target;
    listener.bind(address);
    Thread.ofVirtual().start(this::accept);
  }

  /// Saves the recordings so far, one file per connection.
  public void save(Path directory, String name) throws IOException {
    int number = 0;
    for (ByteArrayOutputStream connection : connections) {
      Files.write(
          directory.resolve(name + number++ + HostileClient.RECORDING), connection.toByteArray());
    }
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket near = listener.accept();
        Thread.ofVirtual().start(() -> join(near));
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void join(Socket near) {
    var sent = new ByteArrayOutputStream();
    connections.add(sent);
    try (near;
        var far = new Socket()) {
      far.connect(target);
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
      Thread.ofVirtual().start(() -> pass(far, near, new ByteArrayOutputStream()));
      pass(near, far, sent);
    } catch (IOException ended) {
      // One side has disconnected, so both sockets are closed.
      return;
    }
  }

  private static void pass(Socket from, Socket to, ByteArrayOutputStream kept) {
    var chunk = new byte[8_192];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int n = in.read(chunk); n >= 0; n = in.read(chunk)) {
        kept.write(chunk, 0, Math.min(n, MAX_BYTES - kept.size()));
        out.write(chunk, 0, n);
      }
    } catch (IOException ended) {
      return;
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
