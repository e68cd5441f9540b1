package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.suite.history.StoreClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a member allocates for a call. Unlike CPU time, that hardly depends on the machine, so the
/// gate sees a new cost on the request path. Lower a budget when a call gets cheaper.
@Tag("store")
final class AllocationIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final Pattern ALLOCATED =
      Pattern.compile("\"(?:client-io|log|apply|watch)[-0-9]*\".* allocated=(\\d+)([BKM])");
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final String VALUE = "v".repeat(256);

  /// The size of a usual object of Kubernetes. Each budget leaves room for less than one more copy.
  private static final String OBJECT = "v".repeat(4_096);

  private static final int WATCHERS = 100;

  /// With more calls a thread would pass 100 MB, from where a dump counts only whole megabytes.
  private static final int CALLS = 200;

  @Test
  void smallValue_staysWithinItsBudgets(@TempDir Path directory) throws Exception {
    try (var cluster = started(directory, 1);
        var client = new StoreClient(cluster.member(0).endpoint(), BOUND)) {
      MemberProcess member = cluster.member(0);
      member.awaitHealthy();

      long put = bytesOf(member, () -> client.put("key", VALUE));
      long get = bytesOf(member, () -> client.get("key", false));
      var watch = watch(client, 1, false);
      long putAndEvent =
          bytesOf(member, () -> client.put("key", VALUE) + watch.read().getEventsCount());
      var others = watch(client, WATCHERS, false);
      Callable<?> putForAll =
          () -> {
            client.put("key", VALUE);
            for (int i = 0; i < WATCHERS; i++) {
              assertThat(others.read().getEventsCount()).isOne();
            }
            return watch.read();
          };
      long watcher = (bytesOf(member, putForAll) - putAndEvent) / WATCHERS;

      System.out.printf(
          "bytes: put %d, get %d, put and event %d, further watcher %d%n",
          put, get, putAndEvent, watcher);
      assertThat(put).isBetween(1_000L, 18_500L);
      assertThat(get).isBetween(1_000L, 10_000L);
      assertThat(putAndEvent).isBetween(put, 22_200L);
      assertThat(watcher).isBetween(100L, 1_420L);
    }
  }

  @Test
  void object_isCopiedNoMoreOftenThanNeeded(@TempDir Path directory) throws Exception {
    try (var cluster = started(directory, 3)) {
      MemberProcess leader = first(cluster, true);
      try (var client = new StoreClient(leader.endpoint(), BOUND)) {
        long followed = bytesOf(first(cluster, false), () -> client.put("key", OBJECT));
        long put = bytesOf(leader, () -> client.put("key", OBJECT));
        var revision = new AtomicLong(client.put("key", OBJECT));
        long txn = bytesOf(leader, () -> revision.updateAndGet(last -> update(client, last)));
        long get = bytesOf(leader, () -> client.get("key", false));
        var watch = watch(client, 1, true);
        long putAndEvent =
            bytesOf(leader, () -> client.put("key", OBJECT) + watch.read().getEventsCount());

        System.out.printf(
            "bytes: put %d, at a follower %d, compare-and-put %d, get %d, put and event %d%n",
            put, followed, txn, get, putAndEvent);
        assertThat(put).isBetween(8_192L, 43_500L);
        assertThat(followed).isBetween(8_192L, 24_000L);
        assertThat(txn).isBetween(put, 49_500L);
        assertThat(get).isBetween(4_096L, 23_500L);
        assertThat(putAndEvent).isBetween(put, 51_000L);
      }
    }
  }

  /// C2 would remove some objects, and ticks would add some, depending on the machine's speed.
  private static MemberCluster started(Path directory, int size) {
    var cluster = MemberCluster.plain(Product.KVORUM, directory, size, false);
    for (MemberProcess member : cluster.members()) {
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=2")
              .with(
                  member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new))
              .with("--heartbeat-interval=2000", "--election-timeout=20000"));
    }
    return cluster;
  }

  private static MemberProcess first(MemberCluster cluster, boolean leads) {
    return cluster.members().stream()
        .filter(member -> isLeader(member) == leads)
        .findFirst()
        .orElseThrow();
  }

  private static boolean isLeader(MemberProcess member) {
    member.awaitHealthy();
    try (var client = new StoreClient(member.endpoint())) {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(BOUND)
              .status(StatusRequest.getDefaultInstance());
      return status.getLeader() == status.getHeader().getMemberId();
    }
  }

  /// Updates the object as kube-apiserver does, and returns its new revision.
  private static long update(StoreClient client, long revision) {
    var put = PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(OBJECT));
    var txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(KEY)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(revision))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .addFailure(
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(KEY)));
    TxnResponse response =
        KVGrpc.newBlockingStub(client.channel()).withDeadlineAfter(BOUND).txn(txn.build());
    assertThat(response.getSucceeded()).isTrue();
    return response.getHeader().getRevision();
  }

  /// Opens a stream with this many watchers of the key.
  private static BlockingClientCall<WatchRequest, WatchResponse> watch(
      StoreClient client, int watchers, boolean previous) throws Exception {
    var watch = WatchGrpc.newBlockingV2Stub(client.channel()).withDeadlineAfter(BOUND).watch();
    var create = WatchCreateRequest.newBuilder().setKey(KEY).setPrevKv(previous);
    for (int i = 0; i < watchers; i++) {
      assertThat(watch.write(WatchRequest.newBuilder().setCreateRequest(create).build())).isTrue();
      assertThat(watch.read().getCreated()).isTrue();
    }
    return watch;
  }

  /// The first calls load classes, and do not count.
  private static long bytesOf(MemberProcess member, Callable<?> call) throws Exception {
    long before = allocatedAfter(member, call);
    return (allocatedAfter(member, call) - before) / CALLS;
  }

  private static long allocatedAfter(MemberProcess member, Callable<?> call) throws Exception {
    for (int i = 0; i < CALLS; i++) {
      call.call();
    }
    return ALLOCATED
        .matcher(member.threads())
        .results()
        .mapToLong(found -> Long.parseLong(found.group(1)) << (10 * "BKM".indexOf(found.group(2))))
        .sum();
  }
}
