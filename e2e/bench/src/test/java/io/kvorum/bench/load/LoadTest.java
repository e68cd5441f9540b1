package io.kvorum.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.bench.results.LoadResult;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The load program against a server of the test's own.
class LoadTest {

  private static final LoadKeys TEN_KEYS = new LoadKeys(4, 10, true);

  private final Map<ByteString, ByteString> store = new ConcurrentHashMap<>();
  private final AtomicInteger puts = new AtomicInteger();
  private volatile boolean rejecting;

  @SuppressWarnings("NullAway.Init")
  private Server server;

  @BeforeEach
  void start() throws Exception {
    LibraryLogging.quiet();
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server = NettyServerBuilder.forAddress(address).addService(new Kv()).build().start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      if (rejecting) {
        observer.onError(Status.RESOURCE_EXHAUSTED.withDescription("too many").asException());
        return;
      }
      puts.incrementAndGet();
      store.put(request.getKey(), request.getValue());
      observer.onNext(PutResponse.getDefaultInstance());
      observer.onCompleted();
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      var response = RangeResponse.newBuilder();
      ByteString value = store.get(request.getKey());
      if (value != null) {
        response.addKvs(KeyValue.newBuilder().setKey(request.getKey()).setValue(value));
      }
      observer.onNext(response.build());
      observer.onCompleted();
    }
  }

  private LoadResult run(Load.Requests requests, LoadPlan plan) {
    var endpoint = new ClientEndpoint("127.0.0.1", server.getPort());
    try (var connections = new Connections(List.of(endpoint), 2)) {
      connections.open();
      return Load.run(connections, plan, requests);
    }
  }

  @Test
  void exactlyAsManyRequestsAsWantedAreSent() {
    LoadResult outcome = run(TEN_KEYS.puts(256), LoadPlan.of(7, 1_000));

    assertThat(outcome.errors()).isEmpty();
    assertThat(outcome.answered()).isEqualTo(1_000);
    assertThat(puts).hasValue(1_000);
    assertThat(store).hasSize(10).containsKey(ByteString.copyFromUtf8("0009"));
    assertThat(store.values()).allSatisfy(value -> assertThat(value.size()).isEqualTo(256));
  }

  @Test
  void readsAreCounted() {
    run(TEN_KEYS.puts(8), LoadPlan.of(1, 10));

    LoadResult outcome = run(TEN_KEYS.reads(true), LoadPlan.of(3, 100));

    assertThat(outcome.errors()).isEmpty();
    assertThat(outcome.answered()).isEqualTo(100);
  }

  @Test
  void rejectedRequestsAreCountedByStatus() {
    rejecting = true;

    LoadResult outcome = run(TEN_KEYS.puts(8), LoadPlan.of(2, 6));

    assertThat(outcome.answered()).isZero();
    assertThat(outcome.errors()).containsExactly(Map.entry("RESOURCE_EXHAUSTED: too many", 6L));
  }

  @Test
  void aLimitedRateSpreadsTheRequests() {
    LoadResult outcome = run(TEN_KEYS.puts(8), new LoadPlan(10, 101, Duration.ZERO, 200));

    assertThat(outcome.seconds()).isGreaterThan(0.49);
  }

  @Test
  void aDurationEndsTheLoad() {
    LoadResult outcome = run(TEN_KEYS.puts(8), new LoadPlan(2, 0, Duration.ofMillis(300), 0));

    assertThat(outcome.seconds()).isBetween(0.3, 20.0);
    assertThat(outcome.answered()).isEqualTo(puts.get());
  }

  @Test
  void wrongNumbersAreNamed() {
    assertThatThrownBy(() -> new LoadKeys(2, 1_000, false))
        .hasMessage("--key-size 2 is too small for --key-space-size 1000: 3 bytes are needed");
    assertThatThrownBy(() -> Connections.endpoint("host"))
        .hasMessageStartingWith("--endpoints: 'host' is not an endpoint");
    assertThat(Connections.endpoint("http://127.0.0.1:2379").authority())
        .isEqualTo("127.0.0.1:2379");
  }
}
