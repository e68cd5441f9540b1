package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.SnapshotRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.ProxyProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.ControlGroup;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Overload slows clients down, and ends nothing. A member runs within a Pod's memory limit.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("store")
final class OverloadIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final int SECONDS =
      Integer.getInteger("suite.overload.seconds", Effort.choose(30, 1_800));
  private static final int CROWDS = 5;
  private static final Duration CROWD_PAUSE = Duration.ofMillis(1_500);

  @TempDir private Path directory;

  @BeforeAll
  static void needsLimits() {
    ControlGroup.needsLimits();
  }

  /// A member, and a polite client of it.
  private final class Pod implements AutoCloseable {
    final ControlGroup group = new ControlGroup();
    final MemberProcess member = MemberProcess.named("infra0", directory, "localhost");
    final ManagedChannel channel = connect();
    final Deque<Crowd> crowds = new ArrayDeque<>();

    Pod(int megabytes) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          group
              .withinMemory(megabytes, member.launch().words())
              .with(flags.toArray(String[]::new))
              .with(
                  "--enable-v2",
                  "--quota-backend-bytes=" + (16L << 30),
                  "--memory-request-bytes=" + ((long) megabytes << 20)));
      member.awaitHealthy();
    }

    ManagedChannel connect() {
      return NettyChannelBuilder.forTarget(member.endpoint())
          .usePlaintext()
          .maxInboundMessageSize(Integer.MAX_VALUE)
          .build();
    }

    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel).withDeadlineAfter(BOUND);
    }

    void fill(String prefix, int keys, int bytes) {
      int step = Math.clamp(1_000_000 / bytes, 1, 128);
      for (int from = 0; from < keys; from += step) {
        var txn = TxnRequest.newBuilder();
        IntStream.range(from, Math.min(keys, from + step))
            .forEach(key -> txn.addSuccessBuilder().setRequestPut(Demand.put(prefix + key, bytes)));
        var _ = kv().txn(txn.build());
      }
    }

    long delete(String prefix) {
      return kv().deleteRange(
              DeleteRangeRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(prefix))
                  .setRangeEnd(Demand.end(prefix))
                  .build())
          .getHeader()
          .getRevision();
    }

    /// Returns a watch that has been created.
    BlockingClientCall<WatchRequest, WatchResponse> watch(WatchCreateRequest.Builder create)
        throws Exception {
      var watch = WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(BOUND).watch();
      assertThat(watch.write(WatchRequest.newBuilder().setCreateRequest(create).build())).isTrue();
      assertThat(watch.read().getCreated()).isTrue();
      return watch;
    }

    void ignore(int connections, Demand demand) throws IOException {
      crowds.add(
          new Crowd(
              member.address(), demand, Demand.Protocol.JSON, Crowd.Pace.STALLED, connections, 1));
    }

    /// The sum of the member's samples whose lines begin so.
    long metric(String start) throws IOException {
      return Http.get("http://" + member.endpoint() + "/metrics")
          .body()
          .lines()
          .filter(line -> line.startsWith(start))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }

    /// The last connections that the member has closed, and why.
    String closings() {
      List<String> lines =
          member
              .program()
              .errors()
              .lines()
              .filter(line -> line.contains("connection is closed"))
              .toList();
      return lines.reversed().stream().limit(20).collect(Collectors.joining("\n", "\n", ""));
    }

    /// All clients leave, and the member must have given back all that it held for them.
    void requireRecovery() throws IOException {
      while (!crowds.isEmpty()) {
        crowds.remove().close();
      }
      member
          .program()
          .awaitWhileAlive(
              "its memory is free again",
              BOUND,
              () ->
                  metric("kvorum_client_memory_bytes{use=\"reserved")
                          + metric("kvorum_client_memory_waiting")
                      == 0);
    }

    @Override
    public void close() throws IOException {
      try (group;
          member) {
        channel.shutdownNow();
        for (Crowd crowd : crowds) {
          crowd.close();
        }
        assertThat(member.program().isAlive())
            .as(
                "the member lives beside %s: %s",
                crowds,
                member
                    .program()
                    .errors()
                    .lines()
                    .filter(line -> !line.contains("took too long"))
                    .toList())
            .isTrue();
        assertThat(member.program().errors())
            .doesNotContain("MemoryError", "\"level\":\"error\"", "Exception");
      }
    }
  }

  @Test
  void unreadJsonResponses_endNothing() throws Exception {
    try (var pod = new Pod(1_024)) {
      pod.ignore(100, Demand.watch(Demand.create(Demand.LARGE)));
      Await.until(
          "the watches", BOUND, () -> pod.metric("etcd_debugging_mvcc_watcher_total") == 100);
      pod.fill(Demand.LARGE, 300, 100_000);
      pod.ignore(20, Demand.snapshot());
      RangeRequest range = Demand.range(Demand.LARGE).setLimit(100).build();
      pod.ignore(40, Demand.read(range));

      for (int i = 0; i < 5; i++) {
        assertThat(pod.kv().range(range).getKvsCount()).isEqualTo(100);
      }
      assertThat(
              MaintenanceGrpc.newBlockingStub(pod.channel)
                  .snapshot(SnapshotRequest.getDefaultInstance()))
          .toIterable()
          .hasSizeGreaterThan(30);
      pod.requireRecovery();
    }
  }

  @ParameterizedTest
  @CsvSource({"5000, 8000", "200000, 1"})
  void largeDeletion_reachesItsWatcher(int keys, int bytes) throws Exception {
    try (var pod = new Pod(1_024)) {
      pod.fill(Demand.PASSING, keys, bytes);
      var watch = pod.watch(Demand.create(Demand.PASSING).setPrevKv(true));

      pod.delete(Demand.PASSING);

      assertThat(watch.read().getEventsList())
          .hasSize(keys)
          .allMatch(event -> event.getPrevKv().getValue().size() == bytes);
    }
  }

  @Test
  void manyLists_andLargeOnes_areServed() throws Exception {
    try (var pod = new Pod(256);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      pod.fill(Demand.LARGE, 1_000, 4_000);
      Callable<Integer> list =
          () -> pod.kv().range(Demand.range(Demand.LARGE).build()).getKvsCount();

      assertThat(threads.invokeAll(Collections.nCopies(60, list)))
          .extracting(Future::get)
          .containsOnly(1_000);
      requireListsLargerThanTheAccount(pod);
    }
  }

  /// Clients that read the same lists slowly are not closed meanwhile.
  private static void requireListsLargerThanTheAccount(Pod pod) throws Exception {
    pod.fill(Demand.PASSING, 40, 500_000);
    RangeRequest.Builder range = Demand.range(Demand.PASSING);
    for (var protocol : List.of(Demand.Protocol.GRPC, Demand.Protocol.JSON)) {
      pod.crowds.add(
          new Crowd(
              pod.member.address(), Demand.read(range.build()), protocol, Crowd.Pace.SLOW, 3, 1));
    }
    var all = pod.kv().range(range.build()).getKvsList();
    assertThat(all).hasSize(40).allMatch(kv -> kv.getValue().size() == 500_000);
    var txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder()
        .setRequestRange(range.setSortOrder(RangeRequest.SortOrder.DESCEND).setLimit(10_000));
    assertThat(pod.kv().txn(txn.build()).getResponses(0).getResponseRange().getKvsList())
        .isEqualTo(all.reversed());
    String request = "{\"key\": \"L2Qv\", \"range_end\": \"L2Qw\"}";
    String json =
        Program.command("curl", "-sS", "-d", request, pod.member.endpoint() + "/v3/kv/range")
            .run(BOUND)
            .output();
    assertThat(new ObjectMapper().readTree(json).path("kvs").size()).isEqualTo(40);
    assertThat(new ObjectMapper().readTree(firstWebSocketMessage(pod, request)).path("kvs").size())
        .isEqualTo(40);
    assertThat(pod.closings()).isBlank();
    pod.requireRecovery();
  }

  private static String firstWebSocketMessage(Pod pod, String range) throws Exception {
    var message = new CompletableFuture<String>();
    var text = new StringBuilder();
    var listener =
        new WebSocket.Listener() {
          @Override
          public @Nullable CompletionStage<?> onText(
              WebSocket from, CharSequence part, boolean isLast) {
            text.append(part);
            if (isLast) {
              message.complete(text.toString());
            }
            from.request(1);
            return null;
          }
        };
    try (var http = HttpClient.newHttpClient()) {
      URI url = URI.create("ws://" + pod.member.endpoint() + "/v3/kv/range");
      var _ = http.newWebSocketBuilder().buildAsync(url, listener).join().sendText(range, true);
      return message.get(BOUND.toSeconds(), TimeUnit.SECONDS);
    }
  }

  @ParameterizedTest
  @CsvSource({"'', 60", "/, 60|.*the proxy has no memory.*"})
  void largeLists_doNotEndAProxy(String namespace, String outcomes) throws Exception {
    try (var pod = new Pod(256);
        var proxy =
            new ProxyProcess(directory)
                .withMemory(256)
                .start(pod.member.endpoint(), "--namespace=" + namespace);
        var client = new StoreClient(proxy.endpoint());
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      pod.fill(namespace + Demand.LARGE, 60, 500_000);
      var kv = KVGrpc.newBlockingStub(client.channel()).withMaxInboundMessageSize(1 << 30);
      Callable<String> list =
          () -> {
            try {
              return Integer.toString(kv.range(Demand.range(Demand.LARGE).build()).getKvsCount());
            } catch (StatusRuntimeException rejected) {
              return rejected.toString();
            }
          };

      assertThat(threads.invokeAll(Collections.nCopies(6, list)))
          .extracting(Future::get)
          .allMatch(outcome -> outcome.matches(outcomes));
      assertThat(kv.range(Demand.range(Demand.LARGE).setLimit(10).build()).getKvsCount())
          .isEqualTo(10);
    }
  }

  @Test
  void manyLargePuts_waitForEachOther() throws Exception {
    try (var pod = new Pod(256);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Callable<Boolean> put = () -> pod.kv().put(Demand.put("key", 1_000_000).build()).hasHeader();

      assertThat(threads.invokeAll(Collections.nCopies(100, put)))
          .extracting(Future::get)
          .containsOnly(true);
    }
  }

  @Test
  void manySmallPuts_waitForEachOther() throws Exception {
    try (var pod = new Pod(512)) {
      var kv = KVGrpc.newFutureStub(pod.channel);
      var puts =
          Stream.generate(() -> kv.put(Demand.put("key", 8_000).build())).limit(4_000).toList();

      assertThat(puts).extracting(Future::get).allMatch(PutResponse::hasHeader);
    }
  }

  @Test
  void manyWritesThatReturnLists_waitForEachOther() throws Exception {
    try (var pod = new Pod(256)) {
      pod.fill(Demand.LARGE, 30, 100_000);
      var txn = TxnRequest.newBuilder();
      txn.addSuccessBuilder().setRequestPut(Demand.put("key", 1));
      txn.addSuccessBuilder().setRequestRange(Demand.range(Demand.LARGE));
      var kv = KVGrpc.newFutureStub(pod.channel);
      var writes = Stream.generate(() -> kv.txn(txn.build())).limit(40).toList();

      assertThat(writes)
          .extracting(Future::get)
          .allMatch(done -> done.getResponses(1).getResponseRange().getKvsCount() == 30);
    }
  }

  @Test
  void largePageOfKubernetes_isServed() throws Exception {
    try (var pod = new Pod(2_048)) {
      pod.fill(Demand.LARGE, 10_000, 15_000);

      assertThat(pod.kv().range(Demand.range(Demand.LARGE).setLimit(10_000).build()).getKvsCount())
          .isEqualTo(10_000);
    }
  }

  @Test
  void manyLeases_fitInLittleMemory() throws Exception {
    try (var pod = new Pod(512)) {
      var leases = LeaseGrpc.newFutureStub(pod.channel);
      for (int granted = 0; granted < 150_000; granted += 1_000) {
        for (var grant :
            Stream.generate(
                    () -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(100_000).build()))
                .limit(1_000)
                .toList()) {
          grant.get();
        }
      }

      assertThat(leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).get().getLeasesCount())
          .isEqualTo(150_000);
    }
  }

  static IntStream limits() {
    String chosen =
        System.getProperty(
            "suite.overload.megabytes", Effort.wanted() == Effort.SOAK ? "256,1024,2048" : "512");
    return Stream.of(chosen.split(",", -1)).mapToInt(Integer::parseInt);
  }

  /// Crowds of every protocol and pace come and go, while a polite client works.
  @ParameterizedTest
  @MethodSource("limits")
  void anyMixOfClients_endsNothing_andRejectsNoPoliteCall(int megabytes) throws Exception {
    long seed = Long.getLong("seed", Effort.wanted() == Effort.SOAK ? System.nanoTime() : 1);
    RandomGenerator random = new SplittableRandom(seed);
    try (var pod = new Pod(megabytes);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      pod.fill(Demand.LARGE, 300, 100_000);
      pod.fill(Demand.TINY, 20_000, 1);
      var polite =
          new WellBehavedClient(
              pod, megabytes, System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS));
      List<Future<Void>> work =
          Stream.<Callable<Void>>of(polite::askForLittle, polite::askForMuch)
              .map(threads::submit)
              .toList();
      int crowds = 0;
      long mostMegabytes = 0;
      while (polite.goesOn() && work.stream().noneMatch(Future::isDone)) {
        if (pod.crowds.size() == CROWDS) {
          pod.crowds.remove().close();
        }
        pod.crowds.add(Crowd.any(pod.member.address(), random, polite.oldestRevision));
        crowds++;
        Pacing.pause(CROWD_PAUSE);
        mostMegabytes = Math.max(mostMegabytes, pod.member.program().anonymousMegabytes());
      }
      String last = "seed %d, beside %s".formatted(seed, pod.crowds);
      polite.endNanos = System.nanoTime();
      for (Future<Void> done : work) {
        assertThat(done).as(() -> last + pod.closings()).succeedsWithin(BOUND);
      }
      pod.requireRecovery();
      System.out.printf(
          "%d MB, seed %d: %d crowds, %d connections closed, at most %d MB; polite calls:%s%n",
          megabytes,
          seed,
          crowds,
          pod.metric("kvorum_protections_total{reason=\"slow_client")
              + pod.metric("kvorum_protections_total{reason=\"memory_full"),
          mostMegabytes,
          polite);
      assertThat(mostMegabytes).isLessThan(megabytes);
    }
  }

  /// Makes one call at a time on each of two connections. Any failure fails the test.
  private static final class WellBehavedClient {
    private static final Duration PAUSE = Duration.ofMillis(100);

    final Map<String, LongSummaryStatistics> waits = new ConcurrentSkipListMap<>();
    volatile long oldestRevision = 1;
    volatile long endNanos;
    private final Pod pod;
    private final int megabytes;

    WellBehavedClient(Pod pod, int megabytes, long endNanos) {
      this.pod = pod;
      this.megabytes = megabytes;
      this.endNanos = endNanos;
    }

    @Override
    public String toString() {
      return waits.entrySet().stream()
          .map(call ->
              "%n  %-28s %6d calls, mean %5.0f ms, worst %5d ms"
                  .formatted(
                      call.getKey(),
                      call.getValue().getCount(),
                      call.getValue().getAverage(),
                      call.getValue().getMax()))
          .collect(Collectors.joining());
    }

    boolean goesOn() {
      return System.nanoTime() - endNanos < 0;
    }

    @Nullable Void askForLittle() throws Exception {
      try (var client = new StoreClient(pod.member.endpoint(), BOUND)) {
        while (goesOn()) {
          timed("small put", () -> client.put("polite", "value"));
          timed("small get", () -> client.get("polite", false));
          timed(
              "/livez",
              () ->
                  assertThat(Http.get("http://" + pod.member.endpoint() + "/livez").status())
                      .isEqualTo(200));
        }
      }
      return null;
    }

    /// It also makes the events and the history that the crowds watch.
    @Nullable Void askForMuch() throws Exception {
      int keys = 4 * megabytes;
      long before = 0;
      while (goesOn()) {
        timed(
            "put of 1 MB",
            () -> {
              pod.fill(Demand.LARGE, 10, 100_000);
              return true;
            });
        timed(
            "list of 4 MB",
            () ->
                assertThat(
                        pod.kv()
                            .range(Demand.range(Demand.LARGE).setLimit(40).build())
                            .getKvsCount())
                    .isEqualTo(40));
        pod.fill(Demand.PASSING, keys, 4_000);
        var watch = pod.watch(Demand.create(Demand.PASSING).setPrevKv(true));
        long deleted = pod.delete(Demand.PASSING);
        timed(
            "events of a large deletion",
            () -> assertThat(watch.read().getEventsCount()).isEqualTo(keys));
        watch.cancel("done", null);
        if (before > 0) {
          oldestRevision = before;
          var _ = pod.kv().compact(CompactionRequest.newBuilder().setRevision(before).build());
        }
        before = deleted;
        Pacing.pause(CROWD_PAUSE);
      }
      return null;
    }

    private void timed(String what, Callable<?> call) throws Exception {
      long began = System.nanoTime();
      call.call();
      waits
          .computeIfAbsent(what, _ -> new LongSummaryStatistics())
          .accept(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
      Pacing.pause(PAUSE);
    }
  }
}
