package io.kvorum.suite.members;

import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchCancelRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.hostile.Http2Bytes;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Sends at full speed what stock clients send closest to a limit. No protection may act.
@Timeout(600)
@Tag("store")
final class OrdinaryClientsIT {
  private static final Duration BOUND = Duration.ofMinutes(1);

  /// More than the calls that one connection may have open, with this heap.
  private static final int STREAMS = 9_000;

  @TempDir private static Path directory;
  private static MemberCluster cluster;
  private static ProxyProcess proxy;

  @BeforeAll
  static void start() {
    cluster = MemberCluster.plain(Product.KVORUM, directory, 1, false).withSmallHeaps().start();
    proxy = new ProxyProcess(directory).start(cluster.endpoints());
  }

  @AfterAll
  static void stop() {
    proxy.close();
    cluster.close();
  }

  /// The two waits count only after a second, so they would measure the speed of this machine.
  @AfterEach
  void noProtectionHasActed() throws IOException {
    assertThat(Http.get(cluster.member(0).clientUrl() + "/metrics").body().lines())
        .filteredOn(line -> line.startsWith("kvorum_protections_total"))
        .filteredOn(line -> !line.matches(".*\"(write|memory)_wait\".*"))
        .isNotEmpty()
        .allMatch(line -> line.matches(".* 0(\\.0)?"));
  }

  static Stream<String> endpoints() {
    return Stream.of(cluster.endpoints(), proxy.endpoint());
  }

  static Stream<String> ports() {
    return Stream.concat(
        endpoints(), Stream.of(cluster.member(0).address() + ":" + MemberProcess.PEER_PORT));
  }

  /// A firewall forgets a flow without packets. etcd sends a probe after 30 seconds.
  @ParameterizedTest
  @MethodSource("ports")
  void quietConnection_isProbedWithinHalfAMinute(String endpoint) throws IOException {
    String[] address = endpoint.split(":", -1);
    try (var socket = new Socket(address[0], Integer.parseInt(address[1]))) {
      // The server then keeps the connection, however long the checks take.
      new Http2Bytes().drainTo(socket.getOutputStream());
      // Linux lists the two addresses, the state, the queues, and timer 2 in centiseconds.
      var timer =
          Pattern.compile(
              ":%04X \\w+:%04X 01 \\S+ 02:(\\w+)"
                  .formatted(socket.getPort(), socket.getLocalPort()));
      Await.until(
          "a probe is due within 30 seconds",
          BOUND,
          () ->
              timer
                  .matcher(tcpSockets())
                  .results()
                  .anyMatch(due -> Long.parseLong(due.group(1), 16) <= 3_000));
    }
  }

  private static String tcpSockets() throws IOException {
    Path ipv6 = Path.of("/proc/net/tcp6");
    return Files.readString(Path.of("/proc/net/tcp"))
        + (Files.exists(ipv6) ? Files.readString(ipv6) : "");
  }

  /// jetcd pings without open calls, and gRPC's C library as often as it is told.
  @ParameterizedTest
  @EnumSource(names = {"ETCD", "KVORUM"})
  void tlsPort_answersEveryPing(Product product, @TempDir Path own) throws Exception {
    var certificates = new Certificates(own);
    try (var secure = MemberCluster.withTls(product, own, 1, certificates, false).start();
        var socket =
            (SSLSocket)
                clientTls(certificates)
                    .context()
                    .getSocketFactory()
                    .createSocket(secure.member(0).address(), MemberProcess.CLIENT_PORT)) {
      var parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.setSoTimeout((int) BOUND.toMillis());
      new Http2Bytes().drainTo(socket.getOutputStream());
      for (int i = 0; i < 10; i++) {
        ping(socket);
      }
    }
  }

  /// Returns when the server has answered a ping.
  private static void ping(Socket socket) throws IOException {
    socket.getOutputStream().write(ByteBuffer.allocate(17).putInt(8 << 8 | PING).array());
    var frames = new DataInputStream(socket.getInputStream());
    int lengthAndType;
    do {
      lengthAndType = frames.readInt();
      var rest = new String(frames.readNBytes(5 + (lengthAndType >> 8)), StandardCharsets.US_ASCII);
      assertThat((byte) lengthAndType).as("the frame with %s", rest).isNotEqualTo(GO_AWAY);
    } while ((byte) lengthAndType != PING);
  }

  private static JdkSslContext clientTls(Certificates certificates) throws IOException {
    return (JdkSslContext)
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(new File(certificates.file("ca.crt")))
            .keyManager(
                new File(certificates.file("client.crt")),
                new File(certificates.file("client-pkcs8.key")))
            .build();
  }

  /// jetcd 0.8.5 has a stream for each watch, and closes a watch like this.
  @ParameterizedTest
  @MethodSource("endpoints")
  void halfClosedStream_endsWithItsLastWatcher(String endpoint) throws Exception {
    try (var client = new StoreClient(endpoint)) {
      var watch = new Watch(client, "closed", 0);
      var cancel = WatchCancelRequest.newBuilder().setWatchId(watch.next().getWatchId());
      watch.requests.onNext(WatchRequest.newBuilder().setCancelRequest(cancel).build());
      watch.requests.onCompleted();

      assertThat(watch.next().getCanceled()).isTrue();
      assertThat(watch.end).succeedsWithin(BOUND).isEqualTo(Status.Code.CANCELLED);
    }
  }

  /// jetcd 0.8.5 leaves these if it closes its watches before they are confirmed.
  @Test
  void manyWatchStreams_blockNoCall() throws Exception {
    try (var client = new StoreClient(cluster.endpoints(), BOUND)) {
      var first = new Watch(client, "first", 0);
      first.requests.onCompleted();
      assertThat(first.next().getCreated()).isTrue();
      for (Watch watch :
          Stream.generate(() -> new Watch(client, "quiet", 0)).limit(STREAMS).toList()) {
        assertThat(watch.next().getCreated()).isTrue();
        watch.requests.onCompleted();
      }

      client.put("first", "event");
      assertThat(first.next().getEventsCount()).isOne();
    }
  }

  /// jetcd 0.8.7 and the Go client reset a stream to close a watch. So does `KeepAliveOnce`.
  @Test
  void manyCancelledStreams_leaveTheConnectionOpen() throws IOException {
    try (var socket = new Socket(cluster.member(0).address(), MemberProcess.CLIENT_PORT)) {
      socket.setSoTimeout((int) BOUND.toMillis());
      var frames = new Http2Bytes();
      for (int stream = 1; stream < 200_000; stream += 2) {
        frames.call(stream, "etcdserverpb.Lease/LeaseKeepAlive", List.of()).cancel(stream);
      }
      frames.drainTo(socket.getOutputStream());

      ping(socket);
    }
  }

  /// An asynchronous client starts all its calls before it waits for one.
  @Test
  void burstsOfCalls_areServed() throws Exception {
    try (var client = new StoreClient(cluster.endpoints())) {
      var kv = KVGrpc.newFutureStub(client.channel());
      var leases = LeaseGrpc.newFutureStub(client.channel());
      var locks = LockGrpc.newFutureStub(client.channel());
      var all = RangeRequest.newBuilder().setKey(bytes("burst/")).setRangeEnd(bytes("burst0"));
      var counts = TxnRequest.newBuilder();
      for (int i = 0; i < 128; i++) {
        counts.addSuccessBuilder().setRequestRange(all.clone().setCountOnly(true));
      }

      burst(
          3_000,
          i -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(i).setTTL(3_600).build()));
      burst(
          3_000,
          i -> kv.put(PutRequest.newBuilder().setKey(bytes("burst/" + i)).setLease(i).build()));
      burst(3_000, _ -> kv.range(all.setLimit(10).build()));
      burst(
          500,
          i -> locks.lock(LockRequest.newBuilder().setName(bytes("lock" + i)).setLease(i).build()));
      burst(10, _ -> kv.txn(counts.build()));
    }
  }

  private static void burst(int calls, IntFunction<Future<?>> call) throws Exception {
    for (Future<?> answer : IntStream.rangeClosed(1, calls).mapToObj(call).toList()) {
      answer.get(BOUND.toSeconds(), TimeUnit.SECONDS);
    }
  }

  @ParameterizedTest
  @MethodSource("endpoints")
  void replayInParts_hasNoHeaderAheadOfItsEvents(String endpoint) throws Exception {
    try (var client = new StoreClient(endpoint, BOUND)) {
      List<Long> puts =
          Stream.generate(() -> client.put("replay", "x".repeat(500_000))).limit(3).toList();
      long newest = client.put("other", "");
      var watch = new Watch(client, "replay", puts.getFirst());
      assertThat(watch.next().getCreated()).isTrue();

      for (long last = 0; last < puts.getLast(); ) {
        WatchResponse part = watch.next();
        last = part.getEventsList().getLast().getKv().getModRevision();
        assertThat(part.getHeader().getRevision()).isEqualTo(last < puts.getLast() ? last : newest);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("endpoints")
  void transactionThatDeletesPrefixes_returnsAllPreviousValues(String endpoint) {
    try (var client = new StoreClient(endpoint, BOUND)) {
      var kv = KVGrpc.newBlockingStub(client.channel()).withMaxInboundMessageSize(1 << 30);
      for (int i = 0; i < 100; i++) {
        var puts = TxnRequest.newBuilder();
        for (int j = 0; j < 100; j++) {
          puts.addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(bytes("p%d/%d-%d".formatted(i % 5, i, j)))
              .setValue(bytes("x".repeat(4_500)));
        }
        var _ = kv.txn(puts.build());
      }
      long before = client.put("swapped", "old");
      var txn = TxnRequest.newBuilder();
      // The last prefix covers the others.
      for (String prefix : List.of("p0", "p1", "p2", "p3", "p")) {
        txn.addSuccessBuilder()
            .getRequestDeleteRangeBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(bytes(prefix + "~"))
            .setPrevKv(true);
      }
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(bytes("swapped")).setPrevKv(true);
      assertThat(client.get("p0/0-0", true).getCount()).isOne();

      TxnResponse done = kv.txn(txn.build());

      assertThat(client.get("p0/0-0", true).getCount()).as("the proxy's cache").isZero();
      assertThat(done.getHeader().getRevision()).isEqualTo(before + 1);
      for (int i = 0; i < 5; i++) {
        var deleted = done.getResponses(i).getResponseDeleteRange();
        assertThat(deleted.getDeleted()).isEqualTo(2_000);
        assertThat(deleted.getPrevKvsList().stream().map(each -> each.getValue().size()))
            .hasSize(2_000)
            .containsOnly(4_500);
      }
      assertThat(done.getResponses(5).getResponsePut().getPrevKv().getValue())
          .isEqualTo(bytes("old"));
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// One watch on a stream of its own.
  private static final class Watch implements StreamObserver<WatchResponse> {
    final CompletableFuture<Status.Code> end = new CompletableFuture<>();
    final StreamObserver<WatchRequest> requests;
    private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();

    Watch(StoreClient client, String key, long revision) {
      requests = WatchGrpc.newStub(client.channel()).watch(this);
      var create = WatchCreateRequest.newBuilder().setKey(bytes(key)).setStartRevision(revision);
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    WatchResponse next() throws InterruptedException {
      return Objects.requireNonNull(
          responses.poll(BOUND.toSeconds(), TimeUnit.SECONDS),
          () -> "no response; the stream's status is " + end.getNow(Status.Code.OK));
    }

    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure).getCode());
    }

    @Override
    public void onCompleted() {
      end.complete(Status.Code.OK);
    }
  }
}
