package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.keepAliveOnce;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaseTest {
  @TempDir Path directory;

  private static LeaseGrantResponse grant(LocalCluster.Node node, long ttl, long id) {
    return node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttl).setID(id).build());
  }

  private static void putWithLease(LocalCluster.Node node, String key, long lease) {
    var _ = node.kv().put(Calls.putRequest(key, "v").toBuilder().setLease(lease).build());
  }

  private static LeaseTimeToLiveResponse timeToLive(LocalCluster.Node node, long id) {
    return node.lease()
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  @Test
  void leaseEndsWithItsKeys() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      assertThat(errorOf(() -> grant(node, 9_000_000_001L, 1)))
          .isEqualTo("OUT_OF_RANGE etcdserver: too large lease TTL");
      assertThat(grant(node, 0, 0).getTTL()).isEqualTo(1);
      LeaseGrantResponse granted = grant(node, 3_600, 0);
      assertThat(granted.getID()).isPositive();
      assertThat(errorOf(() -> grant(node, 5, granted.getID())))
          .isEqualTo("FAILED_PRECONDITION etcdserver: lease already exists");
      putWithLease(node, "a", granted.getID());
      assertThat(timeToLive(node, granted.getID()).getKeysList()).containsExactly(bytes("a"));
      long brief = Calls.putExpiring(node.lease(), node.kv(), "a");
      Await.until("the lease expires", LocalCluster.BOUND, () -> get(node, "a").isEmpty());
      assertThat(timeToLive(node, brief).getTTL()).isEqualTo(-1);
      assertThat(keepAliveOnce(node, brief)).isZero();
      assertThat(errorOf(() -> putWithLease(node, "b", brief)))
          .isEqualTo("NOT_FOUND etcdserver: requested lease not found");
    }
  }

  @Test
  void everyMemberRenews_andALeaderChangeEndsNoLease() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      var leader = cluster.leader();
      var follower = cluster.follower();
      grant(follower, 60, 7);
      putWithLease(follower, "kept", 7);
      grant(follower, 3_600, 8);
      assertThat(keepAliveOnce(follower, 7)).isEqualTo(60);
      assertThat(keepAliveOnce(follower, 9)).isZero();
      assertThat(timeToLive(follower, 8).getTTL()).isBetween(3_590L, 3_600L);
      assertThat(
              follower
                  .lease()
                  .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                  .getLeasesList()
                  .stream()
                  .map(status -> status.getID()))
          .containsExactlyInAnyOrder(7L, 8L);
      leader.kill();
      putUntilDone(follower, "after", "the leader died");
      assertThat(keepAliveOnce(follower, 7)).isEqualTo(60);
      assertThat(get(follower, "kept")).isEqualTo("v");
      var _ = follower.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());
      assertThat(get(follower, "kept")).isEmpty();
      assertThat(
              errorOf(() ->
                  follower.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build())))
          .isEqualTo("NOT_FOUND etcdserver: requested lease not found");
      assertThat(timeToLive(follower, 8).getTTL()).isGreaterThan(3_500);
    }
  }
}
