package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.suite.history.StoreClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a member allocates for a small call. Unlike CPU time, that hardly depends on the machine,
/// so the gate sees a new cost on the request path. Lower a budget when a call gets cheaper.
@Tag("store")
final class AllocationIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final Pattern ALLOCATED =
      Pattern.compile("\"(?:client-io|log|apply|watch)[-0-9]*\".* allocated=(\\d+)([BKM])");
  private static final String VALUE = "v".repeat(256);
  private static final int CALLS = 500;

  @Test
  void putGetAndEvent_stayWithinTheirBudgets(@TempDir Path directory) throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost");
        var client = new StoreClient(member.endpoint(), BOUND)) {
      // C2 would remove some objects, and ticks would add some, depending on the machine's speed.
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=2")
              .with(
                  member
                      .flags("--", true, "infra0=" + member.peerUrl(), "new")
                      .toArray(String[]::new))
              .with("--heartbeat-interval=2000", "--election-timeout=20000"));
      member.awaitHealthy();

      long put = bytesOf(member, () -> client.put("key", VALUE));
      long get = bytesOf(member, () -> client.get("key", false));
      var watch = WatchGrpc.newBlockingV2Stub(client.channel()).withDeadlineAfter(BOUND).watch();
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("key"));
      assertThat(watch.write(WatchRequest.newBuilder().setCreateRequest(create).build())).isTrue();
      assertThat(watch.read().getCreated()).isTrue();
      long putAndEvent =
          bytesOf(member, () -> client.put("key", VALUE) + watch.read().getEventsCount());

      System.out.printf("bytes: put %d, get %d, put and event %d%n", put, get, putAndEvent);
      assertThat(put).isBetween(1_000L, 20_000L);
      assertThat(get).isBetween(1_000L, 10_000L);
      assertThat(putAndEvent).isBetween(put, 23_500L);
    }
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
