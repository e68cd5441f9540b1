package io.kvorum.testkit.hostile;

import io.kvorum.testkit.LinkCondition;
import io.kvorum.testkit.LinkProxy;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A TCP proxy that records what clients send, per connection.
public final class Recorder implements AutoCloseable {

  private static final int MAX_BYTES = 64 << 10;

  private final LinkProxy relay;
  private final Queue<ByteArrayOutputStream> connections = new ConcurrentLinkedQueue<>();

  public Recorder(InetSocketAddress address, InetSocketAddress target) throws IOException {
    relay =
        new LinkProxy(
            address, () -> target, new LinkCondition(), new LinkCondition(), this::record);
  }

  /// Saves the recordings so far, one file per connection.
  public void save(Path directory, String name) throws IOException {
    int number = 0;
    for (ByteArrayOutputStream connection : connections) {
      Files.write(
          directory.resolve(name + number++ + HostileClient.RECORDING), connection.toByteArray());
    }
  }

  private OutputStream record() {
    var sent =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int offset, int length) {
            super.write(bytes, offset, Math.min(length, MAX_BYTES - size()));
          }
        };
    connections.add(sent);
    return sent;
  }

  @Override
  public void close() {
    relay.close();
  }
}
