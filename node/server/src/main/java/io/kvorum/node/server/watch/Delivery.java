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

  /// Between two turns while connections are congested: clients that read keep up with that.
  private static final long PAUSE_MILLIS = 100;

  private final EventExecutor home;
  private final BooleanSupplier congested;
  private final Consumer<WatchStream> ready;

  /// Belongs to the event loop. Invariant: unless it is empty, a turn is to come.
  private final ArrayDeque<WatchStream.Parcel> waiting = new ArrayDeque<>();

  /// @param ready told of a stream that takes more, if watchers wait for that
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
      // What is scheduled runs after the loop has looked at its connections; a task, before.
      var _ =
          loop.schedule(
              this::takeTurn, congested.getAsBoolean() ? PAUSE_MILLIS : 0, TimeUnit.MILLISECONDS);
    } else {
      home.execute(this::takeTurn);
    }
  }
}
