package io.kvorum.node.ctl.client;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;

/// The gRPC channel to one endpoint, created on first use.
final class Connection implements AutoCloseable {

  private final ClientEndpoint endpoint;
  private final ChannelFactory transport;
  private @Nullable ManagedChannel channel;

  Connection(ClientEndpoint endpoint, ChannelFactory transport) {
    this.endpoint = endpoint;
    this.transport = transport;
  }

  ClientEndpoint endpoint() {
    return endpoint;
  }

  synchronized Channel channel() {
    if (channel == null) {
      channel = transport.connect(endpoint);
    }
    return channel;
  }

  /// Skips the backoff that follows a failed connection attempt.
  synchronized void reconnect() {
    if (channel != null) {
      channel.resetConnectBackoff();
    }
  }

  @Override
  public synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
  }
}
