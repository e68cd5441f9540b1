package io.kvorum.node.agent.migration;

import com.google.common.util.concurrent.Uninterruptibles;
import io.kvorum.node.client.CallFailure;
import io.kvorum.node.client.EndpointClient;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;

/// The size of each member's database in the source. They differ, because each member is
/// defragmented alone. Members are asked in the background, so a silent one delays only one poll.
final class DatabaseSizes {
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final Duration FIRST_WAIT = Duration.ofSeconds(1);

  /// The last answer, by member ID.
  private final Map<Long, Long> bytes = new ConcurrentHashMap<>();

  private boolean hasAsked;
  private long askedAtNanos;

  /// The largest size; 0 until each of these voters has answered.
  ///
  /// @param members opens a client for each endpoint
  long largest(List<Member> voters, Supplier<List<EndpointClient>> members) {
    if (!hasAsked || System.nanoTime() - askedAtNanos > INTERVAL.toNanos()) {
      askedAtNanos = System.nanoTime();
      List<EndpointClient> clients = members.get();
      var answers = new CountDownLatch(clients.size());
      clients.forEach(client -> Thread.startVirtualThread(() -> ask(client, answers)));
      var _ = Uninterruptibles.awaitUninterruptibly(answers, hasAsked ? Duration.ZERO : FIRST_WAIT);
      hasAsked = true;
    }
    List<Long> sizes = voters.stream().map(each -> bytes.getOrDefault(each.getID(), 0L)).toList();
    return sizes.contains(0L) ? 0 : sizes.stream().reduce(0L, Math::max);
  }

  private void ask(EndpointClient client, CountDownLatch answers) {
    try (client) {
      StatusResponse status =
          client.call(
              MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), INTERVAL);
      bytes.put(status.getHeader().getMemberId(), status.getDbSize());
    } catch (CallFailure _) {
      // Its last answer stays.
    } finally {
      answers.countDown();
    }
  }
}
