package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import io.netty.channel.embedded.EmbeddedChannel;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// What a proxy has read of a flood is ahead of every other client's renewal.
final class KeepAliveFloodTest {
  private static final int STREAMS = 300;
  private final EmbeddedChannel hub = new EmbeddedChannel();
  private long read;

  @Test
  void endlessStreams_areReadOnlyUpToWhatAllShare() {
    hub.freezeTime();
    var proxy =
        new KeepAliveProxy(
            new MemberWatchStream.Dependencies(
                new SilentMember(),
                hub.eventLoop(),
                Namespace.of(""),
                new ProxyHeap(16 << 20),
                new ProxyMetrics(Machine.ofProcess(), () -> 0),
                () -> 0));
    var scope = CallScope.withoutCancellation(new ClientMemory(Machine.ofProcess(), 1 << 20).own());
    for (int i = 0; i < STREAMS; i++) {
      var stream = new EndlessStream();
      scope.context().run(() -> stream.listener = proxy.startCall(stream, new Metadata()));
    }

    hub.runPendingTasks();

    assertThat(read).isBetween(4_000L, 10_000L);
  }

  private final class EndlessStream extends ServerCall<RawMessage, RawMessage> {
    ServerCall.Listener<RawMessage> listener = new ServerCall.Listener<>() {};

    @Override
    public void request(int messages) {
      for (int i = 0; i < messages; i++) {
        byte[] request = LeaseKeepAliveRequest.newBuilder().setID(++read).build().toByteArray();
        hub.eventLoop().execute(() -> listener.onMessage(RawMessage.of(request)));
      }
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(RawMessage message) {}

    @Override
    public void close(Status status, Metadata trailers) {}

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<RawMessage, RawMessage> getMethodDescriptor() {
      throw new UnsupportedOperationException();
    }
  }

  private static final class SilentMember extends Channel {
    @Override
    public <Q, S> ClientCall<Q, S> newCall(MethodDescriptor<Q, S> method, CallOptions options) {
      return new ClientCall<>() {
        @Override
        public void start(ClientCall.Listener<S> listener, Metadata headers) {}

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }

    @Override
    public String authority() {
      return "member";
    }
  }
}
