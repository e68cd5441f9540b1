package io.kvorum.node.server.api.kv;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.ResponseChunks;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Sends a [ResponseScan] at its client's pace. It holds two chunks at most, and no thread while it
/// waits. The slow readers fill the chunks, one at a time. All else runs on the call's event loop.
final class PacedResponse {
  /// Each chunk wakes two threads, so it is large while memory is ample.
  private static final int MAX_CHUNK_BYTES = 1 << 20;

  /// One is read while the other is sent.
  private static final int MAX_CHUNKS = 2;

  /// A view keeps the store from dropping overwritten rows. After this time the chunks come from
  /// the newest view, and a compaction can end the response.
  private static final Duration MAX_VIEW_TIME = Duration.ofMinutes(5);

  private final UnaryCall<?> call;
  private final ConnectionMemory connection;
  private final ResponseScan scan;
  private final ResponseChunks out;

  /// Whether the call holds the keys of a sorted range. It then has the memory for its chunks too,
  /// because work that holds memory must not wait for more.
  private final boolean holdsMemory;

  /// Buffers that are used again while memory is ample. Netty would unmap them after each chunk.
  private final List<ByteBuf> buffers = new ArrayList<>();

  private volatile @Nullable ReadView view;
  private Timers.@Nullable Timer viewExpiry;
  private long remainingBytes;
  private long owedBytes;
  private int chunkBytes;
  private int unsentChunks;
  private boolean isReading;
  private volatile boolean ended;

  PacedResponse(UnaryCall<?> call, ResponseScan scan, ResponseChunks out) {
    this.call = call;
    this.connection = call.scope.connection();
    this.scan = scan;
    this.out = out;
    remainingBytes = scan.remainingBytes();
    chunkBytes = nextChunkBytes();
    holdsMemory = call.memory.needed() > Permit.SMALL_BYTES;
  }

  private int nextChunkBytes() {
    long usual = connection.affordable(MAX_CHUNK_BYTES);
    return (int) Math.min(remainingBytes, Math.max(usual, scan.largestBytes()));
  }

  /// Whether it has the memory that it needs to start.
  boolean maybeReserve() {
    return !holdsMemory || call.memory.tryAcquire((long) MAX_CHUNKS * chunkBytes);
  }

  /// Takes over the retained view in which the response was measured.
  void start(ReadView measured) {
    view = measured;
    if (!call.isOpen()) {
      end();
      return;
    }
    viewExpiry = connection.schedule(this::releaseView, MAX_VIEW_TIME.toMillis());
    out.begin(Math.toIntExact(remainingBytes));
    call.memory.shrinkTo(call.memory.needed());
    owe(holdsMemory ? remainingBytes : 0);
    resume();
  }

  private void owe(long bytes) {
    connection.owe(bytes - owedBytes);
    owedBytes = bytes;
  }

  private void resume() {
    if (ended || isReading) {
      return;
    }
    boolean isAmple = connection.isMemoryAmple();
    if (!isAmple) {
      releaseBuffers();
    }
    if (!holdsMemory) {
      call.memory.releaseForNextChunk();
      chunkBytes = nextChunkBytes();
    }
    if (remainingBytes == 0 && unsentChunks == 0) {
      end();
      call.endChunks();
    } else if (remainingBytes > 0 && unsentChunks < (isAmple ? MAX_CHUNKS : 1)) {
      isReading = true;
      if (holdsMemory || call.memory.tryAcquire(chunkBytes)) {
        queueRead();
      } else {
        releaseBuffers();
        call.memory.await(chunkBytes, this::queueRead, null);
      }
    }
  }

  private void queueRead() {
    unsentChunks++;
    if (!call.maybeQueue(call.backend.slowReaders(), 0, this::read, this::fail)) {
      end();
    }
  }

  private synchronized ByteBuf emptyBuffer() {
    for (ByteBuf buffer : buffers) {
      if (buffer.refCnt() == 1 && buffer.capacity() >= chunkBytes) {
        return buffer.retain().clear();
      }
    }
    ByteBuf buffer = connection.allocator().ioBuffer(chunkBytes, chunkBytes);
    if (!ended && buffers.size() < MAX_CHUNKS && connection.isMemoryAmple()) {
      buffers.add(buffer.retain());
    }
    return buffer;
  }

  private synchronized void releaseBuffers() {
    buffers.forEach(ByteBuf::release);
    buffers.clear();
  }

  private void read() {
    if (ended) {
      return;
    }
    ByteBuf chunk = emptyBuffer();
    ReadView first = view;
    try (ReadView from = first != null && first.maybeRetain() ? first : call.backend.retainView()) {
      if (scan.maybeFill(from, chunk)) {
        int bytes = chunk.readableBytes();
        out.write(
            chunk.retain(),
            () -> {
              unsentChunks--;
              resume();
            });
        connection.execute(() -> {
          remainingBytes -= bytes;
          isReading = false;
          resume();
        });
      } else {
        connection
            .protections()
            .record(Protection.SLOW_CLIENT, call.flow(), "the rest of its response is compacted");
        fail(ApiErrors.of(new Outcome.RevisionCompacted(from.compactRevision())));
      }
    } finally {
      chunk.release();
    }
  }

  private void fail(ApiError error) {
    connection.execute(() -> {
      end();
      call.fail(error);
    });
  }

  /// Gives back all that it holds.
  void end() {
    ended = true;
    owe(0);
    call.memory.close();
    releaseBuffers();
    releaseView();
    if (viewExpiry != null) {
      viewExpiry.cancel();
    }
  }

  private void releaseView() {
    ReadView held = view;
    view = null;
    if (held != null) {
      held.close();
    }
  }
}
