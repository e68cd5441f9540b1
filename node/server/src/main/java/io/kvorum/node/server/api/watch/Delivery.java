package io.kvorum.node.server.api.watch;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.watch.WatchStream.Batch;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.port.LoopRounds;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Writes the responses for one [WatchGroup] on one event loop, in short time slices. An event is
/// shared until it is written, and then copied for each stream. Writing everything at once could
/// exhaust the memory with one large value for many watchers.
///
/// Each stream's responses stay in order. The first half of a time slice belongs to streams with
/// live events, so these do not wait until other streams have got their history.
final class Delivery {

  /// All streams of the group share it, so it is more than one connection sends in its time slice.
  private static final long SLICE_BYTES = 512 << 10;

  private final EventExecutor eventLoop;

  private final Consumer<WatchStream> ready;

  /// Confined to the event loop. Invariant: if it is not empty, a time slice is scheduled.
  private final Map<WatchStream, ArrayDeque<Batch>> waiting = new HashMap<>();

  /// The queues of `waiting` whose first batch has no history.
  private final ArrayDeque<ArrayDeque<Batch>> live = new ArrayDeque<>();

  /// The other queues of `waiting`.
  private final ArrayDeque<ArrayDeque<Batch>> history = new ArrayDeque<>();

  /// @param ready called when a stream with stalled watchers has room again
  Delivery(EventExecutor eventLoop, Consumer<WatchStream> ready) {

    this.eventLoop = eventLoop;
    this.ready = ready;
  }

  void send(List<Batch> batches) {
    eventLoop.execute(() -> {
      boolean idle = waiting.isEmpty();
      batches.forEach(this::add);
      if (idle) {
        requestSlice();
      }
    });
  }

  private void add(Batch batch) {
    var queue = waiting.computeIfAbsent(batch.stream(), _ -> new ArrayDeque<>(1));
    queue.add(batch);
    if (queue.size() == 1) {
      lineUp(queue);
    }
  }

  private void lineUp(ArrayDeque<Batch> queue) {
    (queue.getFirst().hasHistory() ? history : live).add(queue);
  }

  /// Queues the time slice in [LoopRounds]. `SLICE_BYTES` bounds only one time slice, and batches
  /// that arrive one by one get a time slice each.
  private void requestSlice() {
    if (eventLoop instanceof EventLoop) {
      LoopRounds.ofResponses(eventLoop).take(Flow.of(this), this::runSlice);
    } else {
      runSlice();
    }
  }

  private void runSlice() {
    try {
      long bytes = writeFrom(live, SLICE_BYTES / 2);
      // At least one batch of history is written, however large the live ones were.
      bytes += writeFrom(history, Math.max(1, SLICE_BYTES - bytes));
      var _ = writeFrom(live, SLICE_BYTES - bytes);
    } finally {
      if (!waiting.isEmpty()) {
        resumeLater();
      }
    }
  }

  /// Writes one batch of each stream in turn, until a limit is reached. Returns the bytes written.
  private long writeFrom(ArrayDeque<ArrayDeque<Batch>> line, long limitBytes) {
    long bytes = 0;
    while (bytes < limitBytes && !line.isEmpty()) {
      ArrayDeque<Batch> queue = line.remove();
      Batch batch = queue.remove();
      if (queue.isEmpty()) {
        waiting.remove(batch.stream());
      } else {
        lineUp(queue);
      }
      bytes += batch.stream().isClosed() ? 0 : batch.bytes();
      if (batch.write()) {
        ready.accept(batch.stream());
      }
    }
    return bytes;
  }

  private void resumeLater() {
    if (eventLoop instanceof EventLoop loop) {
      // A scheduled task runs after the loop's I/O. A plain task would run before it.
      Timers.forClient(loop, 0, TimeUnit.MILLISECONDS, this::requestSlice);
    } else {
      eventLoop.execute(this::runSlice);
    }
  }
}
