package io.kvorum.bench.cluster;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.bench.load.LoadEndpoint;
import io.kvorum.bench.load.SecurityOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/// Single calls to a member, and polling a starting member every few milliseconds.
final class MemberPolling {

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final int CONNECT_MILLIS = 200;

  private final SecurityOptions security;

  MemberPolling(SecurityOptions security) {
    this.security = security;
  }

  /// Retries the call until the member responds.
  <T> T await(ServerProcess member, Function<Channel, T> call) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (true) {
      member.checkAlive();
      if (listens(member.endpoint())) {
        try {
          return once(member.endpoint(), call);
        } catch (StatusRuntimeException e) {
          if (System.nanoTime() > deadline) {
            throw new IllegalStateException(
                "no answer from %s: %s; its log ends with:%n%s"
                    .formatted(member.endpoint(), e.getStatus(), member.logTail()),
                e);
          }
        }
      } else if (System.nanoTime() > deadline) {
        throw new IllegalStateException("nothing is listening on " + member.endpoint());
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
  }

  /// Probes with a plain socket, because a gRPC channel backs off for a second after a refusal.
  private static boolean listens(LoadEndpoint endpoint) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), CONNECT_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /// Makes one call over a new connection.
  <T> T once(LoadEndpoint endpoint, Function<Channel, T> call) {
    ManagedChannel channel = open(endpoint);
    try {
      return call.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  ManagedChannel open(LoadEndpoint endpoint) {
    var builder = NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port());
    security.applyTo(builder, endpoint);
    return builder.build();
  }
}
