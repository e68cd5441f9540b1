package io.kvorum.node.server.cluster.peer;

import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.net.dns.HostNameResolver;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.transport.tls.CurrentTls;
import io.kvorum.node.transport.tls.PeerTls;
import io.kvorum.node.transport.tls.ReloadingSslContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// The settings of all connections to other members.
final class PeerChannels {
  /// A connection attempt that takes longer is retried.
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /// Bytes in flight per connection: 8 ms on a link of 1 GB/s.
  private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

  private static final int KEEP_ALIVE_SECONDS = 10;

  /// Linux's `TCP_THIN_LINEAR_TIMEOUTS`. While few packets are in flight, TCP resends six times
  /// before it backs off. Otherwise a few losses in a row stop a link for seconds.
  private static final ChannelOption<Integer> LINEAR_TIMEOUTS =
      new IntegerUnixChannelOption("TCP_THIN_LINEAR_TIMEOUTS", 6, 16);

  private final EventLoopGroup loops;
  private final Executor callbacks;
  private final Optional<PeerTls> tls;

  PeerChannels(EventLoopGroup loops, Executor callbacks, Optional<PeerTls> tls) {
    this.loops = loops;
    this.callbacks = callbacks;
    this.tls = tls;
  }

  /// A channel to this IP address, which connects when it is first used. The certificate there must
  /// be valid for the URL's host.
  ManagedChannel open(PeerAddress address, ClientInterceptor... interceptors) {
    URI url = address.url();
    Endpoint member = Endpoint.parse(url.getRawAuthority());
    // Without its host name, which gRPC rejects if it has an underscore.
    InetAddress ip = InetAddress.ofLiteral(address.ip().getHostAddress());
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(new InetSocketAddress(ip, member.port()))
            .overrideAuthority(
                HostNameResolver.authority(
                    InetSocketAddress.createUnresolved(member.host(), member.port())))
            .intercept(interceptors)
            .eventLoopGroup(loops)
            .channelFactory(PeerChannels::socket)
            .executor(callbacks)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .withOption(ChannelOption.TCP_NODELAY, true)
            .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
            .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(CpuLimit.OF_PROCESS.stretch(KEEP_ALIVE_SECONDS / 2), TimeUnit.SECONDS)
            .disableRetry();
    if (Epoll.isAvailable()) {
      builder.withOption(LINEAR_TIMEOUTS, 1);
    }
    if ("https".equals(url.getScheme()) && tls.isPresent()) {
      CurrentTls current = tls.get().dialling().get();
      builder
          .channelFactory(() -> current.watch(socket()))
          .negotiationType(NegotiationType.TLS)
          .sslContext(ReloadingSslContext.diallingPeers(current::context));
    } else if ("https".equals(url.getScheme())) {
      builder.negotiationType(NegotiationType.TLS);
    } else {
      builder.negotiationType(NegotiationType.PLAINTEXT);
    }
    return builder.build();
  }

  private static Channel socket() {
    return Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
  }

  /// Whether the connection was refused. Packet loss never causes that error.
  static boolean isRefused(Status failure) {
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (cause instanceof ConnectException
          && String.valueOf(cause.getMessage()).contains("refused")) {
        return true;
      }
    }
    return false;
  }
}
