package io.kvorum.node.transport.port;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.proto.etcd.WatchCancelRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.transport.http.CleanPath;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.http.HttpRequestHandler;
import io.kvorum.node.transport.internals.FrameLimits;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.NoCompression;
import io.kvorum.node.transport.rpc.RequestDecoding;
import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import io.kvorum.testkit.hostile.Http2Bytes;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalIoHandler;
import io.netty.channel.local.LocalServerChannel;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.parallel.Isolated;

/// The bytes of one connection to the client port: HTTP/1, WebSocket, HTTP/2 and gRPC. When it is
/// closed, every call has ended and every buffer is released.
@Isolated
final class PortFuzzTest extends FuzzTarget {

  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /// gRPC catches what our frame listeners throw, and logs it here.
  private static final List<Logger> LOGS =
      Stream.of("NettyServerHandler", "NettyServerTransport.connections")
          .map(name -> Logger.getLogger("io.grpc.netty." + name))
          .toList();

  private final UnpooledByteBufAllocator buffers = new UnpooledByteBufAllocator(false);
  private final LocalServerChannel listening = new LocalServerChannel();
  private final Set<Object> openCalls = new HashSet<>();
  private final List<Throwable> logged = new ArrayList<>();
  private int calls;

  /// It only binds the port. A connection runs in the thread of the test.
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(
          1, Thread.ofPlatform().daemon().factory(), LocalIoHandler.newFactory()) {
        @Override
        public ChannelFuture register(Channel channel) {
          return channel.isRegistered() ? channel.newSucceededFuture() : super.register(channel);
        }
      };

  @AfterEach
  void close() {
    LOGS.forEach(log -> log.setFilter(null));
    var _ = loops.shutdownGracefully();
  }

  @Override
  protected List<FuzzedParser> parsers() throws IOException {
    listen();
    return List.of(
        FuzzedParser.ofBytes(this::connect, NoCallException.class)
            .seeds(
                "GET /a/../b?c=%41 HTTP/1.1\r\nHost: a\r\n\r\nHEAD http://a/ HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
                "POST /echo HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}",
                "POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;x\r\n{}\r\n0\r\nA: b\r\n\r\n")
            .seeds(
                webSocket(),
                http2("etcdserverpb.Watch/Watch", "grpc"),
                http2("echo", "json"),
                http2("page", "json")));
  }

  private static byte[] webSocket() {
    String upgrade =
        "GET /echo HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a\r\nSec-WebSocket-Version: 13\r\n\r\n";
    String textPingClose = "8182000000007b7d" + "898000000000" + "888000000000";
    return join(List.of(upgrade.getBytes(UTF_8), HexFormat.of().parseHex(textPingClose)));
  }

  private static byte[] http2(String path, String type) throws IOException {
    byte[] request =
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(1))
            .build()
            .toByteArray();
    var bytes = new ByteArrayOutputStream();
    new Http2Bytes()
        .wideWindows()
        .call(1, path, List.of("grpc-timeout", "1S"))
        .message(1, 0, request.length, request, 0)
        .message(1, 0, request.length, request, Http2Bytes.END_STREAM)
        .call(3, path, List.of())
        .message(3, 0, MAX_MESSAGE_BYTES, request, 0)
        .drainTo(bytes);
    byte[] reset = HexFormat.of().parseHex("00000403000000000300000008");
    return join(
        List.of(
            bytes.toString(ISO_8859_1).replace("/grpc", "/" + type).getBytes(ISO_8859_1), reset));
  }

  private void listen() throws IOException {
    var protocols =
        new PortProtocols(
            new Ports.Content(List.of(), new Pages(), BrowserGuard.DEFAULT),
            new OpenConnections(),
            new OpenExchanges(),
            null,
            new HandshakeSteps(Runnable::run),
            true,
            ClientTimeouts.USUAL,
            MAX_MESSAGE_BYTES,
            100);
    FrameLimits.limit(
            NettyServerBuilder.forAddress(LocalAddress.ANY, protocols.credentials()),
            100,
            HeapBudget.ofProcess())
        .bossEventLoopGroup(loops)
        .workerEventLoopGroup(loops)
        .channelFactory(() -> listening)
        .withChildOption(ChannelOption.ALLOCATOR, buffers)
        .withChildOption(ChannelOption.SO_KEEPALIVE, null)
        .directExecutor()
        .maxInboundMetadataSize(16 << 10)
        .flowControlWindow(65_535)
        .decompressorRegistry(NoCompression.MESSAGES)
        .addService(RequestDecoding.of(new Watches().bindService(), Machine.ofProcess()))
        .build()
        .start();
    Thread test = Thread.currentThread();
    LOGS.forEach(log ->
        log.setFilter(line -> {
          if (Thread.currentThread().equals(test) && line.getThrown() != null) {
            logged.add(Throwables.getRootCause(line.getThrown()));
          }
          return false;
        }));
  }

  private void connect(byte[] input) throws Exception {
    calls = 0;
    openCalls.clear();
    logged.clear();
    long bytesBefore = bytesInUse();
    var connection = new Connection();
    connection.config().setAllocator(buffers);
    new ClientMemory(Machine.ofProcess(), 64 << 20).open(connection);
    ChannelHandlerContext acceptor = listening.pipeline().lastContext();
    ((ChannelInboundHandler) acceptor.handler()).channelRead(acceptor, connection);
    try {
      for (byte[] packet : split(input)) {
        if (connection.isOpen()) {
          connection.writeInbound(buffers.buffer(packet.length).writeBytes(packet));
          do {
            connection.runPendingTasks();
          } while (connection.hasPendingTasks());
        }
      }
    } finally {
      connection.unsafe().close(connection.voidPromise());
      connection.runPendingTasks();
      // LoopRounds belongs to the thread, and the next connection has another loop.
      FastThreadLocal.removeAll();
      connection.finishAndReleaseAll();
    }
    assertThat(logged).noneMatch(PortFuzzTest::isOurBug);
    assertThat(openCalls).isEmpty();
    assertThat(bytesInUse() - bytesBefore).as("leaked bytes").isZero();
    if (calls == 0) {
      throw new NoCallException();
    }
  }

  private long bytesInUse() {
    return buffers.metric().usedHeapMemory() + buffers.metric().usedDirectMemory();
  }

  /// Whether it is unchecked, and comes from our code or from a call that this code made.
  private static boolean isOurBug(Throwable thrown) {
    return thrown instanceof Error
        || (thrown instanceof RuntimeException
            && Stream.of(thrown.getStackTrace())
                .map(StackTraceElement::getClassName)
                .filter(name -> !name.startsWith("java."))
                .limit(2)
                .anyMatch(name -> name.startsWith("io.kvorum.")));
  }

  /// Runs one task at a time, as a real event loop does. Netty's class would run the next one
  /// inside a write, and so in the middle of a frame.
  private static final class Connection extends EmbeddedChannel {
    private boolean isRunning;

    @Override
    public void runPendingTasks() {
      if (!isRunning) {
        isRunning = true;
        super.runPendingTasks();
        isRunning = false;
      }
    }
  }

  /// The port has rejected the input before any call began.
  private static final class NoCallException extends Exception {}

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> client) {
      calls++;
      openCalls.add(client);
      ((ServerCallStreamObserver<?>) client).setOnCancelHandler(() -> {});
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          client.onNext(WatchResponse.getDefaultInstance());
        }

        @Override
        public void onError(Throwable cause) {
          openCalls.remove(client);
        }

        @Override
        public void onCompleted() {
          openCalls.remove(client);
          client.onCompleted();
        }
      };
    }
  }

  private final class Pages implements HttpHandler {
    @Override
    public CompletableFuture<HttpAnswer> answer(HttpCall call) {
      calls++;
      return CompletableFuture.completedFuture(CleanPath.sendTo(CleanPath.of(call), call));
    }

    @Override
    public HttpHandler.@Nullable HandlerFactory handlerFactory(HttpCall call) {
      return call.path().equals("/echo") ? Echo::new : null;
    }

    @Override
    public HttpHandler.@Nullable HandlerFactory socketHandlerFactory(HttpCall call) {
      return handlerFactory(call.bySocket());
    }
  }

  private final class Echo implements HttpRequestHandler {
    private final HttpReply reply;

    Echo(HttpReply reply) {
      this.reply = reply;
      calls++;
      openCalls.add(reply);
      reply.begin(HttpAnswer.empty(200));
      reply.readMore();
    }

    @Override
    public void chunk(byte[] bytes) {
      reply.write(buffers.buffer().writeBytes(bytes), reply::readMore);
    }

    @Override
    public void bodyEnded() {
      openCalls.remove(reply);
      reply.end();
    }

    @Override
    public void gone() {
      openCalls.remove(reply);
    }

    @Override
    public void drain() {}
  }
}
