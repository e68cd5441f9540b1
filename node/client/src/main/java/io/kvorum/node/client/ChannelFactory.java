package io.kvorum.node.client;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.client.identity.VerifyingBalancer;
import io.kvorum.node.net.dns.Hosts;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Creates gRPC channels, plaintext or TLS. Their I/O and their callbacks run on one loop.
///
/// @param resends whether gRPC may resend a request that no server has begun to process
public record ChannelFactory(
    EventLoopGroup loop, Timeouts timeouts, Limits limits, boolean resends) {

  /// The timeout of a connection attempt, the keepalive ping interval, and a ping's timeout.
  public record Timeouts(Duration dial, Duration pingInterval, Duration ping) {
    /// gRPC's defaults: it sends no pings.
    public static final Timeouts DEFAULT = pingingEvery(Duration.ofNanos(Long.MAX_VALUE));

    public static Timeouts pingingEvery(Duration interval) {
      return new Timeouts(Duration.ofSeconds(30), interval, interval);
    }
  }

  /// The maximum message sizes, in bytes.
  public record Limits(int requestBytes, int responseBytes) {
    /// Room for a large range, or for every permission of every user.
    public static final Limits DEFAULT = new Limits(Integer.MAX_VALUE, 64 << 20);
  }

  /// A factory with its own thread, which resends and has the default limits.
  public ChannelFactory(String thread, Timeouts timeouts) {
    this(newLoop(thread), timeouts, Limits.DEFAULT, true);
  }

  /// A loop with one daemon thread.
  public static EventLoopGroup newLoop(String thread) {
    return new MultiThreadIoEventLoopGroup(
        1, new DefaultThreadFactory(thread, true), NioIoHandler.newFactory());
  }

  /// A channel that resolves the host again when it loses its connection.
  ///
  /// @param tls null for plaintext
  /// @param serverName the name to verify in the server's certificate; empty for the host
  public ManagedChannel connect(
      ClientEndpoint endpoint, @Nullable SslContext tls, String serverName) {
    return connect(endpoint, tls, serverName, Addressee.ANYONE);
  }

  /// The same, but its calls go only to an addressee. A unix socket is not checked: no stranger
  /// inherits its path, and gRPC allows no load balancer for it.
  public ManagedChannel connect(
      ClientEndpoint endpoint, @Nullable SslContext tls, String serverName, Addressee addressee) {
    NettyChannelBuilder builder =
        endpoint.isUnix()
            ? NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(endpoint.host()))
                .overrideAuthority(endpoint.authority())
                .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
            : NettyChannelBuilder.forTarget(Hosts.target(endpoint.host(), endpoint.port()))
                .channelType(NioSocketChannel.class);
    if (tls != null && !serverName.isEmpty()) {
      builder.overrideAuthority(serverName);
    }
    if (!endpoint.isUnix() && !addressee.equals(Addressee.ANYONE)) {
      VerifyingBalancer.install(builder, "pick_first", addressee);
    }
    return build(builder, tls);
  }

  /// A channel for a load generator. It resolves the host now, and its socket may be a native one.
  public ManagedChannel connectResolved(
      ClientEndpoint endpoint, @Nullable SslContext tls, Class<? extends SocketChannel> socket) {
    var address = new InetSocketAddress(endpoint.host(), endpoint.port());
    return build(NettyChannelBuilder.forAddress(address).channelType(socket), tls);
  }

  private ManagedChannel build(NettyChannelBuilder builder, @Nullable SslContext tls) {
    builder
        .eventLoopGroup(loop)
        .directExecutor()
        .maxInboundMessageSize(limits.responseBytes())
        .keepAliveTime(timeouts.pingInterval().toNanos(), TimeUnit.NANOSECONDS)
        .keepAliveTimeout(timeouts.ping().toNanos(), TimeUnit.NANOSECONDS)
        .withOption(
            ChannelOption.CONNECT_TIMEOUT_MILLIS,
            Math.clamp(timeouts.dial().toMillis(), 1, Integer.MAX_VALUE));
    if (!resends) {
      builder.disableRetry();
    }
    if (limits.requestBytes() < Integer.MAX_VALUE) {
      builder.intercept(new RequestLimit(limits.requestBytes()));
    }
    return (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
  }

  /// Rejects a large request with the error of etcd's clients.
  private record RequestLimit(int limit) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new ForwardingClientCall.SimpleForwardingClientCall<Q, R>(
          next.newCall(method, options)) {
        @Override
        public void sendMessage(Q message) {
          if (message instanceof MessageLite sent && sent.getSerializedSize() > limit) {
            throw Status.RESOURCE_EXHAUSTED
                .withDescription(
                    "trying to send message larger than max (%d vs. %d)"
                        .formatted(sent.getSerializedSize(), limit))
                .asRuntimeException();
          }
          super.sendMessage(message);
        }
      };
    }
  }
}
