package io.kvorum.node.proxy.grpc;

import java.util.concurrent.atomic.AtomicLong;

/// Divides the proxy's heap. Watches may take most of it, and messages get what they leave. It is
/// thread-safe.
final class ProxyHeap {
  /// The heap that watches leave for buffers and calls.
  private static final long RESERVED_BYTES = 96 << 20;

  private static final long MAX_BUFFER_BYTES = 32 << 20;

  private final long bytes;
  private final AtomicLong watchBytes = new AtomicLong();

  ProxyHeap(long bytes) {
    this.bytes = bytes;
  }

  /// A negative number releases the memory.
  void takeForWatches(long more) {
    watchBytes.addAndGet(more);
  }

  long watchBytes() {
    return watchBytes.get();
  }

  long freeForWatches() {
    return Math.clamp(bytes - RESERVED_BYTES, bytes / 4, bytes / 3 * 2) - watchBytes();
  }

  /// The limit of the range cache, and that of the events for slow clients.
  long forBuffer() {
    return Math.min(MAX_BUFFER_BYTES, bytes / 10);
  }

  /// Watches count a third more, because the buffers and the collector need their room too.
  long forMessages() {
    return bytes - watchBytes() / 3 * 4;
  }
}
