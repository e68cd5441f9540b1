package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.proto.election.CampaignRequest;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Lock and Campaign calls with the same lease share a key, and any of them may end late.
final class LockCallsTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  private static LockRequest lockWithLease2(LocalCluster.Node node) {
    var _ = node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(2).setTTL(600).build());
    return LockRequest.newBuilder().setName(bytes("e")).setLease(2).build();
  }

  private static long lastIndex(LocalCluster.Node node) {
    return node.maintenance().status(StatusRequest.getDefaultInstance()).getRaftIndex();
  }

  @Test
  void repeatedCall_keepsItsPlaceWhenTheFirstEnds(@TempDir Path directory) {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      LockRequest request = lockWithLease2(node);
      Calls.put(node, "e/1", "owner");
      var first = LockGrpc.newFutureStub(node.channel()).lock(request);
      Await.until("it waits", BOUND, () -> Calls.range(node, "e/2").getCount() == 1);
      var second = LockGrpc.newFutureStub(node.channel()).lock(request);
      Await.until("both wait", BOUND, () -> Calls.range(node, "e/2").getKvs(0).getVersion() == 2);
      long index = lastIndex(node);

      first.cancel(true);
      Await.until("the first has withdrawn", BOUND, () -> lastIndex(node) > index);
      Calls.delete(node, "e/1");

      assertThat(second).succeedsWithin(BOUND);
      assertThat(LockGrpc.newFutureStub(node.channel()).lock(request)).succeedsWithin(BOUND);
      assertThat(Calls.range(node, "e/2").getKvs(0).getCreateRevision()).isEqualTo(3);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void callThatTimesOutBeforeItsWrite_leavesTheLockAsItWas(boolean held, @TempDir Path directory) {
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 2)) {
      LocalCluster.Node leader = cluster.leader();
      LocalCluster.Node follower = cluster.follower();
      LockRequest request = lockWithLease2(leader);
      var locks = LockGrpc.newBlockingStub(leader.channel());
      var _ = locks.lock(held ? request : request.toBuilder().setName(bytes("other")).build());
      long index = lastIndex(leader);
      follower.kill();

      assertThatThrownBy(() -> locks.withDeadlineAfter(Duration.ofSeconds(1)).lock(request))
          .hasMessageContaining("DEADLINE_EXCEEDED");
      follower.resume();

      // The follower's start adds an entry too. A call that finds its key withdraws nothing.
      Await.until("it has ended", BOUND, () -> lastIndex(leader) >= index + (held ? 2 : 3));
      assertThat(Calls.range(leader, "e/2").getCount()).isEqualTo(held ? 1 : 0);
    }
  }

  @Test
  void repeatedLock_keepsTheValueOfItsKey(@TempDir Path directory) {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      LockRequest request = lockWithLease2(node);
      var locks = LockGrpc.newBlockingStub(node.channel());
      var _ = locks.lock(request);
      var _ = node.kv().put(Calls.putRequest("e/2", "host").toBuilder().setLease(2).build());

      var _ = locks.lock(request);

      assertThat(Calls.range(node, "e/2").getKvs(0).getValue()).isEqualTo(bytes("host"));
    }
  }

  /// A degraded member's write may reach the log after those that its client has made elsewhere.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void lateWriteOfAnAbandonedCall_leavesTheKeyAlone(boolean waits, @TempDir Path directory) {
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 2)) {
      LocalCluster.Node leader = cluster.leader();
      LocalCluster.Node follower = cluster.follower();
      var _ = lockWithLease2(leader);
      Calls.put(leader, waits ? "e/1" : "other", "owner");
      var _ = leader.kv().put(Calls.putRequest("e/2", "new").toBuilder().setLease(2).build());
      var before = Calls.range(leader, "e/2").getKvsList();
      var late =
          CampaignRequest.newBuilder()
              .setName(bytes("e"))
              .setLease(2)
              .setValue(bytes("old"))
              .build();
      var elections = ElectionGrpc.newBlockingStub(leader.channel());
      follower.kill();

      assertThatThrownBy(() -> elections.withDeadlineAfter(Duration.ofSeconds(1)).campaign(late))
          .hasMessageContaining("DEADLINE_EXCEEDED");
      follower.resume();
      follower.awaitOpen();
      Calls.put(leader, "other", "follows the late write");

      assertThat(Calls.range(leader, "e/2").getKvsList()).isEqualTo(before);
    }
  }

  @Test
  void candidateWhoseKeyWasDeleted_doesNotWin(@TempDir Path directory) {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      var _ = node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(2).setTTL(600).build());
      Calls.put(node, "e/1", "leader");
      var waiting =
          ElectionGrpc.newFutureStub(node.channel())
              .campaign(CampaignRequest.newBuilder().setName(bytes("e")).setLease(2).build());
      Await.until("it waits", BOUND, () -> Calls.range(node, "e/2").getCount() == 1);

      Calls.delete(node, "e/2");
      Calls.delete(node, "e/1");

      assertThat(waiting)
          .failsWithin(BOUND)
          .withThrowableThat()
          .withMessageContaining("not leader");
    }
  }
}
