package io.kvorum.node.server.watch;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Writes the responses for the streams of one event loop, in order, a megabyte at a time. An event
/// is shared until it is written, and then copied for each stream. Writing everything at once could
/// exhaust the memory with one large value for many watchers.
final class Delivery {

  private static final long TURN_BYTES = 1 << 20;

  /// The pause between turns while connections are congested. Reading clients keep up at this pace.
  private static final long PAUSE_MILLIS = 100;

  private final EventExecutor home;
  private final BooleanSupplier congested;
  private final Consumer<WatchStream> ready;

  /// Confined to the event loop. Invariant: if it is not empty, a turn is scheduled.
  private final ArrayDeque<WatchStream.Parcel> waiting = new ArrayDeque<>();

  /// @param ready called when a stream with stalled watchers has room again
  Delivery(EventExecutor home, Consumer<WatchStream> ready, BooleanSupplier congested) {
    this.congested = congested;
    this.home = home;
    this.ready = ready;
  }

  void send(List<WatchStream.Parcel> parcels) {
    home.execute(() -> {
      boolean idle = waiting.isEmpty();
      waiting.addAll(parcels);
      if (idle) {
        takeTurn();
      }
    });
  }

  private void takeTurn() {
    try {
      for (long bytes = 0; bytes < TURN_BYTES && !waiting.isEmpty(); ) {
        WatchStream.Parcel parcel = waiting.remove();
        bytes += parcel.stream().isClosed() ? 0 : parcel.bytes();
        if (parcel.write()) {
          ready.accept(parcel.stream());
        }
      }
    } finally {
      if (!waiting.isEmpty()) {
        goOnLater();
      }
    }
  }

  private void goOnLater() {
    if (home instanceof EventLoop loop) {
      // A scheduled task runs after the loop's I/O. A plain task would run before it.
      var _ =
          loop.schedule(
              this::takeTurn, congested.getAsBoolean() ? PAUSE_MILLIS : 0, TimeUnit.MILLISECONDS);
    } else {
      home.execute(this::takeTurn);
    }
  }
}
