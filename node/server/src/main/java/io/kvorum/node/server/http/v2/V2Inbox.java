package io.kvorum.node.server.http.v2;

import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.model.V2Node;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Carries a watch's events to its event loop, in order and one for each time slice. A watch waits
/// for only one time slice at a time, so its backlog holds up no other response. If the backlog
/// grows too large, the watch is lost.
final class V2Inbox implements V2Watches.Client {

  /// Watches of the same keys share their events, and so this memory.
  static final long MAX_BYTES = 16 << 20;

  /// The memory of a node, without its path and value.
  private static final long NODE_BYTES = 128;

  private final Executor slices;
  private final Consumer<V2Event> onEvent;
  private final Runnable onLost;

  /// Invariant: until the watch is lost, a time slice is pending exactly if this is not empty.
  private final Queue<V2Event> events = new ArrayDeque<>(1);

  private long bytes;
  private boolean isLost;

  /// @param slices runs the two callbacks, later
  /// @param onLost runs once, after the last event
  V2Inbox(Executor slices, Consumer<V2Event> onEvent, Runnable onLost) {
    this.slices = slices;
    this.onEvent = onEvent;
    this.onLost = onLost;
  }

  @Override
  public synchronized void seen(V2Event event) {
    if (bytes > MAX_BYTES) {
      lost();
    } else if (!isLost) {
      requestSliceIfIdle();
      events.add(event);
      bytes += bytes(event);
    }
  }

  @Override
  public synchronized void lost() {
    if (!isLost) {
      isLost = true;
      requestSliceIfIdle();
    }
  }

  private void requestSliceIfIdle() {
    if (events.isEmpty()) {
      slices.execute(this::runSlice);
    }
  }

  private void runSlice() {
    V2Event event = next();
    if (event == null) {
      onLost.run();
    } else {
      onEvent.accept(event);
    }
  }

  private synchronized @Nullable V2Event next() {
    V2Event event = events.poll();
    if (event != null) {
      bytes -= bytes(event);
      if (isLost || !events.isEmpty()) {
        slices.execute(this::runSlice);
      }
    }
    return event;
  }

  static long bytes(V2Event event) {
    return bytes(event.node()) + (event.previous() == null ? 0 : bytes(event.previous()));
  }

  private static long bytes(V2Node node) {
    return NODE_BYTES + node.path().length() + (node.value() == null ? 0 : node.value().length());
  }
}
