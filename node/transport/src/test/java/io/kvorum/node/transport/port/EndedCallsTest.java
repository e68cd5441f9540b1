package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.CompactionResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.transport.internals.NoCancellations;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.StreamRejection;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.hostile.Http2Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A write has reached its handler, and the port ends it. No client may take that for a reason to
/// send the write again. The metrics count each end as etcd's do.
@Timeout(120)
final class EndedCallsTest {
  private static final int PORT = 2379;
  private static final Duration BOUND = Duration.ofMinutes(1);

  private final String host = Loopback.next(PORT);
  private final EventLoops loops = EventLoops.start("ended-calls");
  private final BlockingQueue<Put> puts = new LinkedBlockingQueue<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final BlockingQueue<RangeRequest> ranges = new LinkedBlockingQueue<>();

  /// How many of the next calls are rejected.
  private final AtomicInteger rejections = new AtomicInteger();

  private record Put(StreamObserver<PutResponse> client, @Nullable Deadline deadline) {
    void answer() {
      client.onNext(PutResponse.getDefaultInstance());
      client.onCompleted();
    }
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    loops.close();
  }

  @Test
  void closeByForce_doesNotCancel() throws Exception {
    Ports ports = open(Duration.ZERO);
    Future<PutResponse> put = put(connect());
    puts.take();
    ports.close(0);
    assertThat(statusOf(put).getCode()).isIn(Status.Code.INTERNAL, Status.Code.UNAVAILABLE);
  }

  /// This takes ten seconds, the shortest interval that gRPC allows.
  @Test
  @Tag("slow") // gRPC sends its first ping after ten seconds of its own clock, whatever is set.
  void unansweredKeepAlive_doesNotCancel() throws Exception {
    open(Duration.ofMillis(100));
    try (Socket socket = rawCall("Put", new byte[0])) {
      assertThat(resetOn(socket)).isEqualTo(Http2Error.INTERNAL_ERROR);
    }
  }

  @Test
  void deadline_isLeftToTheClient() throws Exception {
    open(Duration.ZERO);
    var _ = put(connect());
    assertThat(puts.take().deadline()).isNull();
  }

  @Test
  void unknownOutcome_isUnavailableOnlyWhereNoClientRepeatsThat() throws Exception {
    open(Duration.ZERO);
    ManagedChannel channel = connect();
    Future<PutResponse> put = put(channel);
    puts.take().client().onError(ApiError.TIMED_OUT.exception());
    assertThat(statusOf(put).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    Status compact =
        statusOf(KVGrpc.newFutureStub(channel).compact(CompactionRequest.getDefaultInstance()));
    assertThat(compact.getCode()).isEqualTo(Status.Code.UNKNOWN);
    assertThat(compact.getDescription()).isEqualTo(ApiError.TIMED_OUT.text());
  }

  @Test
  void drain_letsCallsFinish_andRejectsClientsForAWhile() throws Exception {
    Ports ports = open(Duration.ZERO);
    ManagedChannel channel = connect();
    List<Future<PutResponse>> calls = List.of(put(channel), put(channel));
    List<Put> held = List.of(puts.take(), puts.take());
    ports.drain(Integer.MAX_VALUE);
    assertThat(statusOf(put(connect())).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(ports.isDrained(true)).isFalse();

    held.getFirst().answer();
    Await.until("one call is left", BOUND, () -> ports.isDrained(true));
    assertThat(ports.isDrained(false)).isFalse();
    held.getLast().answer();
    Await.until("no call is left", BOUND, () -> ports.isDrained(false));
    for (Future<PutResponse> call : calls) {
      assertThat(statusOf(call).isOk()).isTrue();
    }

    ports.drain(0);
    assertThat(statusOf(put(connect())).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void drainWithoutRejection_acceptsNewClients() throws Exception {
    open(Duration.ZERO).drain(0);
    Future<PutResponse> later = put(connect());
    puts.take().answer();
    assertThat(statusOf(later).isOk()).isTrue();
  }

  @Test
  void rejectedCall_isRepeatedOnANewConnection_whichStartsLate() throws Exception {
    open(Duration.ZERO);
    rejections.set(1);
    long began = System.nanoTime();
    Future<PutResponse> put = put(connect());
    puts.take().answer();
    assertThat(statusOf(put).isOk()).isTrue();
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(500));
    assertThat(puts).isEmpty();
  }

  /// gRPC would repeat a refused stream only once, and that attempt may meet the same member.
  @Test
  void rejectedLoginOfEtcdsGoClient_endsAsThatClientRepeats() throws Exception {
    open(Duration.ZERO);
    rejections.set(Integer.MAX_VALUE);
    var headers = new Metadata();
    headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.6");
    channels.add(
        NettyChannelBuilder.forAddress(host, PORT)
            .usePlaintext()
            .userAgent("grpc-go/1.71.1")
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build());

    Status login =
        statusOf(
            AuthGrpc.newFutureStub(channels.getLast())
                .authenticate(AuthenticateRequest.getDefaultInstance()));

    assertThat(login.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(login.getDescription()).isEqualTo("there is no connection available");
  }

  /// Alerts take Unavailable and Internal for failures of the member.
  @ParameterizedTest
  @CsvSource({
    "Range, close, Canceled",
    "Range, reset, Canceled",
    "Range, garbage, Canceled",
    "Put, close, Unknown"
  })
  void callWhoseClientLeaves_isCountedAsInEtcd(String method, String how, String code)
      throws Exception {
    open(Duration.ZERO);
    try (Socket socket = rawCall(method, new byte[0])) {
      var _ = (method.equals("Put") ? puts : ranges).take();
      socket.setSoLinger(how.equals("reset"), 0);
      if (how.equals("garbage")) {
        socket
            .getOutputStream()
            .write("this is not a frame of HTTP/2".getBytes(StandardCharsets.UTF_8));
        var _ = socket.getInputStream().readAllBytes();
      }
    }
    assertThat(countedCode()).isEqualTo(code);
  }

  @Test
  void malformedRequest_isNoFailureOfTheMember() throws Exception {
    open(Duration.ZERO);
    try (Socket _ = rawCall("Put", new byte[] {-1})) {
      assertThat(countedCode()).isEqualTo("Canceled");
    }
  }

  @Test
  void answeredCall_isCountedWithItsAnswer() throws Exception {
    open(Duration.ZERO);
    var _ = put(connect());
    puts.take().client().onError(ApiError.NO_LEADER.exception());
    assertThat(countedCode()).isEqualTo("Unavailable");
  }

  @ParameterizedTest
  @CsvSource({"Put, 7b7c", "Txn, 0a000a00"})
  void requestOfCountlessFields_isNotParsed(String method, String field) throws Exception {
    open(Duration.ZERO);
    try (var socket = new Socket(host, PORT)) {
      gzipCall(method, HexFormat.of().parseHex(field.repeat(500_000)), Http2Bytes.END_STREAM)
          .drainTo(socket.getOutputStream());
      assertThat(countedCode()).isEqualTo("InvalidArgument");
    }
  }

  @ParameterizedTest
  @CsvSource({"7800, 100", "7800, 500000", "0800, 500000"})
  void manyUnknownFields_areNotKept(String field, int count) throws Exception {
    open(Duration.ZERO);
    try (var socket = new Socket(host, PORT)) {
      gzipCall(
              "Range", HexFormat.of().parseHex(field.repeat(count) + "1807"), Http2Bytes.END_STREAM)
          .drainTo(socket.getOutputStream());
      assertThat(ranges.take()).isEqualTo(RangeRequest.newBuilder().setLimit(7).build());
    }
  }

  @Test
  void secondRequestOfAUnaryCall_isRejectedAtItsPrefix() throws Exception {
    open(Duration.ZERO);
    try (var socket = new Socket(host, PORT)) {
      socket.setSoTimeout((int) BOUND.toMillis());
      gzipCall("Put", new byte[0], 0)
          .message(1, 0, 1, new byte[0], 0)
          .drainTo(socket.getOutputStream());
      assertThat(resetOn(socket)).isEqualTo(Http2Error.NO_ERROR);
    }
  }

  @Test
  void smallCompressedRequest_reservesNothing() throws Exception {
    Ports ports = open(Duration.ZERO);
    try (var socket = new Socket(host, PORT)) {
      gzipCall("Put", new byte[0], Http2Bytes.END_STREAM).drainTo(socket.getOutputStream());
      puts.take();
      assertThat(ports.memory().usage().reserved()).isZero();
    }
  }

  private static Http2Bytes gzipCall(String method, byte[] request, int flags) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(packed)) {
      gzip.write(request);
    }
    return new Http2Bytes()
        .call(1, "etcdserverpb.KV/" + method, List.of("grpc-encoding", "gzip"))
        .message(1, 1, packed.size(), packed.toByteArray(), flags);
  }

  private String countedCode() {
    var codes = new ArrayList<String>();
    Await.until(
        "a call is counted",
        BOUND,
        () -> {
          for (var metric : registry.scrape(name -> name.startsWith("grpc_server_handled"))) {
            for (var point : ((CounterSnapshot) metric).getDataPoints()) {
              if (point.getValue() > 0) {
                codes.add(point.getLabels().get("grpc_code"));
              }
            }
          }
          return !codes.isEmpty();
        });
    return String.join(" ", codes);
  }

  @Test
  void dataThatLooksLikeAReset_isNotChanged() {
    String reset = "000004030000000001";
    var channel = new EmbeddedChannel(new NoCancellations());
    var written = new StringBuilder();
    for (String part : List.of("00000d000000000001", reset + "00000008", reset + "00000008")) {
      channel.writeOutbound(Unpooled.wrappedBuffer(HexFormat.of().parseHex(part)));
      written.append(ByteBufUtil.hexDump(channel.<ByteBuf>readOutbound()));
    }
    assertThat(written).endsWith(reset + "00000008" + reset + "00000002");
  }

  private Ports open(Duration keepAlive) {
    var calls = new NodeConfig.Calls(100, Duration.ofSeconds(5), keepAlive, keepAlive);
    var metrics = new GrpcMetrics(registry, false, new Protections());
    var ports =
        new Ports(
            Machine.ofProcess(), loops, metrics, null, new Ports.Limits(2 << 20, calls, false));
    var service =
        new KVGrpc.KVImplBase() {
          @Override
          public void put(PutRequest request, StreamObserver<PutResponse> client) {
            puts.add(new Put(client, Context.current().getDeadline()));
          }

          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> client) {
            ranges.add(request);
          }

          @Override
          public void compact(CompactionRequest request, StreamObserver<CompactionResponse> to) {
            to.onError(ApiError.TIMED_OUT.exception());
          }
        };
    var rejecting =
        new ServerInterceptor() {
          @Override
          public <Q, S> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
            if (rejections.getAndDecrement() <= 0) {
              return next.startCall(call, headers);
            }
            StreamRejection.of(call, headers).run();
            return new ServerCall.Listener<>() {};
          }
        };
    var services = List.of(service.bindService(), new AuthGrpc.AuthImplBase() {}.bindService());
    metrics.register(services);
    ports.listen(
        new Listener(host, new InetSocketAddress(host, PORT), true, false),
        new Ports.Content(
            services.stream().map(each -> ServerInterceptors.intercept(each, rejecting)).toList(),
            null,
            BrowserGuard.DEFAULT));
    return ports;
  }

  private ManagedChannel connect() {
    channels.add(NettyChannelBuilder.forAddress(host, PORT).usePlaintext().build());
    return channels.getLast();
  }

  private static Future<PutResponse> put(ManagedChannel channel) {
    return KVGrpc.newFutureStub(channel)
        .withDeadlineAfter(1, TimeUnit.MINUTES)
        .put(PutRequest.getDefaultInstance());
  }

  private static Status statusOf(Future<?> call) throws InterruptedException {
    try {
      call.get();
      return Status.OK;
    } catch (ExecutionException failed) {
      return Status.fromThrowable(failed);
    }
  }

  /// Sends a request on a connection that answers no ping.
  private Socket rawCall(String method, byte[] request) throws IOException {
    var socket = new Socket(host, PORT);
    socket.setSoTimeout((int) BOUND.toMillis());
    new Http2Bytes()
        .call(1, "etcdserverpb.KV/" + method, List.of())
        .message(1, 0, request.length, request, Http2Bytes.END_STREAM)
        .drainTo(socket.getOutputStream());
    return socket;
  }

  private static Http2Error resetOn(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    while (true) {
      int lengthAndType = in.readInt();
      in.skipNBytes(5);
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      if ((byte) lengthAndType == Http2FrameTypes.RST_STREAM) {
        return Http2Error.valueOf(ByteBuffer.wrap(payload).getInt());
      }
    }
  }
}
