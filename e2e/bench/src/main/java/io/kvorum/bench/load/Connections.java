package io.kvorum.bench.load;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// gRPC connections, spread over the endpoints. One event loop runs all calls and callbacks.
public final class Connections implements AutoCloseable {

  private static final long CONNECT_TIMEOUT_SECONDS = 20;

  private final EventLoopGroup loop;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private List<? extends Channel> calls = channels;

  /// Plaintext connections without authentication.
  public Connections(List<ClientEndpoint> endpoints, int count) {
    this(endpoints, count, new SecurityOptions());
  }

  public Connections(List<ClientEndpoint> endpoints, int count, SecurityOptions security) {
    boolean epoll = Epoll.isAvailable();
    loop =
        new MultiThreadIoEventLoopGroup(
            1, epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    var factory =
        new ChannelFactory(
            loop, ChannelFactory.Timeouts.DEFAULT, ChannelFactory.Limits.DEFAULT, false);
    for (int i = 0; i < count; i++) {
      ClientEndpoint endpoint = endpoints.get(i % endpoints.size());
      channels.add(
          factory.connectResolved(
              endpoint,
              security.tls(endpoint),
              epoll ? EpollSocketChannel.class : NioSocketChannel.class));
    }
    security.authenticate(channels.getFirst()).ifPresent(this::sendWithEveryCall);
  }

  private void sendWithEveryCall(ClientInterceptor credentials) {
    calls = channels.stream().map(each -> ClientInterceptors.intercept(each, credentials)).toList();
  }

  /// Reads a value of `--endpoints`.
  public static ClientEndpoint endpoint(String text) {
    return ClientEndpoint.parse(text)
        .filter(endpoint -> !endpoint.isUnix())
        .orElseThrow(() ->
            new IllegalArgumentException(
                "--endpoints: '%s' is not an endpoint; expected host:port, such as 127.0.0.1:2379"
                    .formatted(text)));
  }

  /// Opens every connection; fails with the status of the first that does not answer.
  public Connections open() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("0"))
            .setSerializable(true)
            .setCountOnly(true)
            .build();
    for (Channel channel : calls) {
      try {
        var _ =
            KVGrpc.newBlockingStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(CONNECT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .range(request);
      } catch (StatusRuntimeException e) {
        close();
        throw new IllegalStateException(
            "no answer from %s within %d s (%s)"
                .formatted(channel.authority(), CONNECT_TIMEOUT_SECONDS, e.getStatus().getCode()),
            e);
      }
    }
    return this;
  }

  public Channel channel(int client) {
    return calls.get(client % calls.size());
  }

  public EventLoopGroup loop() {
    return loop;
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }
}
