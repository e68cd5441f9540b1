package io.kvorum.bench.cluster;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Makes a call ten times a second until it is closed. It owns its channel.
final class Trickle implements AutoCloseable {

  private static final long PAUSE_MILLIS = 100;

  private final ManagedChannel channel;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  Trickle(ManagedChannel channel, Consumer<Channel> call) {
    this.channel = channel;
    var _ =
        timer.scheduleWithFixedDelay(() -> attempt(call), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void attempt(Consumer<Channel> call) {
    try {
      call.accept(channel);
    } catch (StatusRuntimeException _) {
      // A busy member may miss one. The next follows.
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    channel.shutdownNow();
  }
}
