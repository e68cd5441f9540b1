package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.CONNECTIONS;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.ClientEndpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A TCP relay with a speed and a delay. All its connections share the speed.
final class SlowLink implements AutoCloseable {

  private static final int CHUNK_BYTES = 32 << 10;
  private static final int MAX_CHUNKS_IN_FLIGHT = 1024;

  /// How far a sender may be ahead of the link. It covers the time that a thread oversleeps.
  private static final long BUFFER_NANOS = 5_000_000;

  private record Chunk(ByteString bytes, long dueNanos) {}

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ServerSocket listener;
  private final int megabits;
  private final long oneWayNanos;

  SlowLink(ClientEndpoint member, int megabits, int roundTripMillis) {
    this.megabits = megabits;
    oneWayNanos = roundTripMillis * 500_000L;
    try {
      listener = new ServerSocket(0, CONNECTIONS.extreme, InetAddress.getByName(member.host()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen for the relay", e);
    }
    var _ = threads.submit(() -> accept(member));
  }

  ClientEndpoint endpoint() {
    return new ClientEndpoint(listener.getInetAddress().getHostAddress(), listener.getLocalPort());
  }

  private boolean accept(ClientEndpoint member) throws IOException {
    var upFreeAt = new AtomicLong(System.nanoTime());
    var downFreeAt = new AtomicLong(System.nanoTime());
    try (listener) {
      while (true) {
        Socket client = listener.accept();
        var server = new Socket(member.host(), member.port());
        var _ = threads.submit(() -> receive(client, server, upFreeAt));
        var _ = threads.submit(() -> receive(server, client, downFreeAt));
      }
    }
  }

  /// An exception in either direction closes the connection, and so reaches the client.
  private boolean receive(Socket from, Socket to, AtomicLong freeAt)
      throws IOException, InterruptedException {
    var chunks = new ArrayBlockingQueue<Chunk>(MAX_CHUNKS_IN_FLIGHT);
    var _ = threads.submit(() -> deliver(chunks, to));
    try (from;
        to) {
      // The megabytes that loopback buffers would hide the link's speed from the sender.
      from.setReceiveBufferSize(8 * CHUNK_BYTES);
      to.setTcpNoDelay(true);
      var buffer = new byte[CHUNK_BYTES];
      InputStream input = from.getInputStream();
      for (int length = input.read(buffer); length >= 0; length = input.read(buffer)) {
        long nanos = length * 8_000L / megabits;
        long sent = freeAt.updateAndGet(free -> Math.max(free, System.nanoTime()) + nanos);
        chunks.put(new Chunk(ByteString.copyFrom(buffer, 0, length), sent + oneWayNanos));
        TimeUnit.NANOSECONDS.sleep(sent - BUFFER_NANOS - System.nanoTime());
      }
      return true;
    }
  }

  private static boolean deliver(BlockingQueue<Chunk> chunks, Socket to)
      throws IOException, InterruptedException {
    try (to) {
      while (true) {
        Chunk chunk = chunks.take();
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
        chunk.bytes.writeTo(to.getOutputStream());
      }
    }
  }

  /// Interrupting a virtual thread closes the socket on which it waits.
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
