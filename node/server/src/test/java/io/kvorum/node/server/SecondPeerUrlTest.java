package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.keepAliveOnce;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nothing listens at any member's first peer URL. Every kind of traffic must take the second.
final class SecondPeerUrlTest {
  @TempDir private Path directory;

  private LocalCluster start() {
    return LocalCluster.of(directory, 2)
        .with("--strict-reconfig-check=false")
        .withDeadPeerUrls()
        .start();
  }

  @Test
  void lease_isRenewedThroughEveryMember() throws Exception {
    try (var cluster = start()) {
      var request = LeaseGrantRequest.newBuilder().setTTL(600).build();
      long lease = cluster.leader().lease().leaseGrant(request).getID();
      for (LocalCluster.Node node : cluster.nodes()) {
        assertThat(keepAliveOnce(node, lease)).isEqualTo(600);
      }
    }
  }

  @Test
  void learner_getsItsSnapshot_andIsPromotedThroughAFollower() {
    try (var cluster = start()) {
      putUntilDone(cluster.leader(), "key", "value");
      LocalCluster.Node follower = cluster.follower();
      LocalCluster.Node learner = cluster.spare();
      var add = MemberAddRequest.newBuilder().addAllPeerURLs(learner.peerUrls()).setIsLearner(true);
      long id = follower.cluster().memberAdd(add.build()).getMember().getID();

      learner.join();
      learner.awaitOpen();
      var promote = MemberPromoteRequest.newBuilder().setID(id).build();
      Await.until(
          "the learner is promoted",
          LocalCluster.BOUND,
          () -> follower.cluster().memberPromote(promote).getMembersCount() == 3);
      putUntilDone(learner, "other", "value");
      assertThat(get(learner, "key")).isEqualTo("value");
    }
  }
}
