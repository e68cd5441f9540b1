package io.kvorum.node.proxy.grpc;

import static io.kvorum.node.config.StartFailure.configuration;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import io.grpc.netty.NegotiationType;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.node.client.identity.VerifyingBalancer;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.limits.TcpKeepAlive;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.tls.ClientTls;
import io.kvorum.node.transport.tls.CurrentTls;
import io.kvorum.node.transport.tls.ReloadingSslContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The gRPC channel to the members: one connection each, used round robin among those that belong
/// to the cluster and report healthy. If none is healthy, the others get the calls.
final class Upstream implements AutoCloseable {

  /// A connection attempt that takes longer is retried.
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /// How often unreachable members are retried. gRPC's own backoff would grow to minutes.
  private static final long RETRY_SECONDS = 2;

  /// The flow-control window: how much the proxy buffers per stream for a slow client.
  private static final int FLOW_WINDOW_BYTES = 256 << 10;

  /// The limit for all headers of a response.
  private static final int MAX_METADATA_BYTES = 64 << 10;

  /// A member without the health service counts as healthy.
  private static final Map<String, ?> HEALTH_CHECKS =
      Map.of("healthCheckConfig", Map.of("serviceName", ""));

  /// How long the first calls wait for most endpoints to tell their cluster.
  private static final Duration FIRST_WAIT = Duration.ofMillis(500);

  private final MemberResolver members;
  private final ManagedChannel channel;
  private final @Nullable CurrentTls tls;
  private final Timers.Timer retrying;

  private Upstream(
      MemberResolver members,
      ProxyConfig.Dialling dialling,
      EventLoops loops,
      @Nullable CurrentTls tls) {
    this.members = members;
    this.tls = tls;
    NameResolverRegistry.getDefaultRegistry().register(members);
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(MemberResolver.SCHEME + ":///members")
            .eventLoopGroup(loops.group())
            .channelFactory(() -> {
              var socket =
                  TcpKeepAlive.enable(
                      loops.nativeTransport() ? new EpollSocketChannel() : new NioSocketChannel());
              return tls == null ? socket : tls.watch(socket);
            })
            .directExecutor()
            .defaultServiceConfig(HEALTH_CHECKS)
            .disableServiceConfigLookUp()
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .withOption(ChannelOption.TCP_NODELAY, true)
            .flowControlWindow(FLOW_WINDOW_BYTES)
            // The proxy holds each message whole.
            .maxInboundMessageSize(
                (int) Math.min(dialling.maxAnswerBytes(), Runtime.getRuntime().maxMemory() / 2))
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .idleTimeout(Long.MAX_VALUE, TimeUnit.DAYS);
    if (!dialling.keepAliveTime().isZero()) {
      builder
          .keepAliveTime(dialling.keepAliveTime().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(dialling.keepAliveTimeout().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveWithoutCalls(dialling.pingsWithoutCalls());
    }
    if (tls == null) {
      builder.negotiationType(NegotiationType.PLAINTEXT);
    } else {
      builder
          .negotiationType(NegotiationType.TLS)
          .sslContext(new ReloadingSslContext(tls::context));
    }
    VerifyingBalancer.install(
        builder,
        "round_robin",
        new FollowedCluster(
            () -> Set.copyOf(members.endpoints()).size(), FIRST_WAIT, System::nanoTime));
    this.channel = builder.build();
    this.retrying =
        Timers.every(
            loops.group().next(), RETRY_SECONDS, TimeUnit.SECONDS, channel::resetConnectBackoff);
    var _ = channel.getState(true);
  }

  /// Connects to the endpoints. The scheme decides on TLS. Without a scheme, any TLS file enables
  /// it.
  static Upstream open(List<Endpoint> endpoints, ProxyConfig.Dialling dialling, EventLoops loops) {
    boolean secure = isSecure(endpoints.getFirst(), dialling);
    for (Endpoint endpoint : endpoints) {
      if (isSecure(endpoint, dialling) != secure) {
        throw configuration("some endpoints use TLS and some do not: " + endpoints);
      }
    }
    return new Upstream(
        new MemberResolver(endpoints),
        dialling,
        loops,
        secure ? ClientTls.ofProxy(dialling.tls()) : null);
  }

  private static boolean isSecure(Endpoint endpoint, ProxyConfig.Dialling dialling) {
    return switch (endpoint.scheme()) {
      case HTTP -> false;
      case HTTPS -> true;
      case NONE ->
          !dialling.tls().certificate().isEmpty()
              || !dialling.tls().authorities().isEmpty()
              || dialling.tls().trustsAll();
    };
  }

  Channel channel() {
    return channel;
  }

  MemberResolver members() {
    return members;
  }

  /// Whether connections to members use TLS.
  boolean isSecure() {
    return tls != null;
  }

  @Override
  public void close() {
    retrying.cancel();
    channel.shutdownNow();
    NameResolverRegistry.getDefaultRegistry().deregister(members);
    try {
      channel.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
