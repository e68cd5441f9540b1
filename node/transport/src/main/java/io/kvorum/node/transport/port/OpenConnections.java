package io.kvorum.node.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The clients' connections whose protocol is known. They can be drained: each finishes its calls
/// and closes, and new ones are closed before their first request.
final class OpenConnections {
  /// How long a connection's event loop may take to answer a question.
  private static final long ASK_MILLIS = 100;

  private final Map<Channel, Open> open = new ConcurrentHashMap<>();

  /// New connections are rejected until this time of [System#nanoTime].
  private volatile long rejectedUntilNanos = System.nanoTime();

  /// @param atLastCall whether one call at most is open and no other can follow; runs on the loop
  private record Open(Runnable drain, BooleanSupplier atLastCall, boolean http1) {}

  /// Registers a connection. Returns false if a drain rejects it.
  boolean addHttp1(Channel channel) {
    Runnable drain = () -> channel.pipeline().fireUserEventTriggered(Http1Handler.Drain.NOW);
    return add(channel, new Open(drain, () -> true, true));
  }

  /// Like [#addHttp1].
  boolean addHttp2(Channel channel, Http2Connection connection) {
    // gRPC closes with two GOAWAY frames. The second names the last call that it has accepted.
    BooleanSupplier atLastCall =
        () ->
            connection.goAwaySent()
                && connection.remote().lastStreamKnownByPeer() != Integer.MAX_VALUE
                && connection.numActiveStreams() <= 1;
    return add(channel, new Open(() -> close(channel), atLastCall, false));
  }

  private boolean add(Channel channel, Open connection) {
    open.put(channel, connection);
    channel.closeFuture().addListener(_ -> open.remove(channel));
    // Read after the put: either a drain sees this connection, or this connection sees the drain.
    return System.nanoTime() - rejectedUntilNanos >= 0;
  }

  /// Drains the open connections, and rejects new ones for this long. With 0, an earlier rejection
  /// goes on.
  void drain(long rejectMillis) {
    if (rejectMillis > 0) {
      rejectedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(rejectMillis);
    }
    open.keySet().forEach(this::drain);
  }

  void drain(Channel channel) {
    Open connection = open.get(channel);
    if (connection != null) {
      // A task of the loop does not run before a connection has its handlers.
      channel.eventLoop().execute(connection.drain());
    }
  }

  /// Whether the drain is complete. It may block briefly.
  ///
  /// @param butOne whether one call may still be open
  boolean isDrained(boolean butOne) {
    List<Map.Entry<Channel, Open>> left = open.entrySet().stream().limit(2).toList();
    if (!butOne || left.size() != 1) {
      return left.isEmpty();
    }
    BooleanSupplier atLastCall = left.getFirst().getValue().atLastCall();
    Future<Boolean> answer = left.getFirst().getKey().eventLoop().submit(atLastCall::getAsBoolean);
    return answer.awaitUninterruptibly(ASK_MILLIS) && Boolean.TRUE.equals(answer.getNow());
  }

  /// Waits for the HTTP/1.1 connections to close, and closes those that outlast the deadline.
  void closeHttp1(long deadlineNanos) {
    open.forEach((channel, connection) -> {
      ChannelFuture closed = channel.closeFuture();
      if (connection.http1()
          && !closed.awaitUninterruptibly(
              deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        close(channel);
      }
    });
  }

  private static void close(Channel channel) {
    var _ = channel.close();
  }
}
