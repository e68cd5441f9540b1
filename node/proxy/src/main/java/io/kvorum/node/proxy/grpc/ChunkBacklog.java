package io.kvorum.node.proxy.grpc;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/// What piles up behind a chunk that a client has not taken: a window in the proxy, and the next
/// chunks in the member. The member counts those against the one connection that all clients share,
/// so only a few responses may stall. Confined to the client's event loop.
final class ChunkBacklog {
  static final int MAX_STALLED = 16;
  static final long STALL_MILLIS = 10_000;

  private final ConnectionMemory client;
  private final Semaphore stallPermits;
  private final Runnable breakOff;
  private Timers.@Nullable Timer stall;

  /// A response keeps its permit to its end, so that some finish however slow the link is.
  private boolean mayStall;

  private boolean closed;

  ChunkBacklog(ConnectionMemory client, Semaphore stallPermits, Runnable breakOff) {
    this.client = client;
    this.stallPermits = stallPermits;
    this.breakOff = breakOff;
  }

  /// Any thread may call this, before it writes a chunk.
  void offered() {
    client.execute(() -> {
      if (!closed) {
        stall = client.schedule(this::stalled, STALL_MILLIS);
      }
    });
  }

  private void stalled() {
    mayStall = mayStall || stallPermits.tryAcquire();
    if (!mayStall) {
      client
          .protections()
          .record(Protection.SLOW_CLIENT, client, "it has stopped reading a response");
      breakOff.run();
    }
  }

  void taken() {
    if (stall != null) {
      stall.cancel();
    }
  }

  void close() {
    closed = true;
    taken();
    if (mayStall) {
      mayStall = false;
      stallPermits.release();
    }
  }
}
