package io.kvorum.node.client;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The gRPC channel to one endpoint, created on first use.
final class Connection implements AutoCloseable {

  private final Supplier<ManagedChannel> dial;
  private @Nullable ManagedChannel channel;

  Connection(Supplier<ManagedChannel> dial) {
    this.dial = dial;
  }

  synchronized Channel channel() {
    if (channel == null) {
      channel = dial.get();
    }
    return channel;
  }

  /// Skips the backoff that follows a failed connection attempt.
  synchronized void reconnect() {
    if (channel != null) {
      channel.resetConnectBackoff();
    }
  }

  /// Makes the next call dial again. gRPC would fail it with the last attempt's error.
  synchronized void forgetFailure() {
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.enterIdle();
    }
  }

  @Override
  public synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }
}
