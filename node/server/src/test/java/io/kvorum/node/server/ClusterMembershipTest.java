package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.put;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.proto.etcd.MoveLeaderRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterMembershipTest {
  @TempDir Path directory;

  @Test
  @Tag("slow")
  void lastMember_goesOnAlone_withEverything() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      var last = cluster.follower();
      for (int i = 0; i < 50; i++) {
        putUntilDone(cluster.leader(), "k" + i, "v" + i);
      }
      Await.until("the last write is everywhere", LocalCluster.BOUND, () -> holds(last, "k49"));
      cluster.nodes().forEach(LocalCluster.Node::kill);
      last.resume("--force-new-cluster");
      putUntilDone(last, "after", "all");
      for (int i = 0; i < 50; i++) {
        assertThat(get(last, "k" + i)).isEqualTo("v" + i);
      }
      last.kill();
      last.resume();
      putUntilDone(last, "and", "again");
      assertThat(get(last, "after")).isEqualTo("all");
      assertThat(members(last)).hasSize(1);
    }
  }

  /// It would tell them that they were removed.
  @Test
  void memberWhoseClusterLives_doesNotLeaveIt() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      var one = cluster.follower();
      one.kill();
      one.resume("--force-new-cluster");
      putUntilDone(one, "a", "b");
      assertThat(members(one)).hasSize(3);
    }
  }

  private static List<Member> members(LocalCluster.Node node) {
    return node.cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList();
  }

  private static boolean holds(LocalCluster.Node node, String key) {
    return node.kv()
            .range(RangeRequest.newBuilder().setKey(Calls.bytes(key)).setSerializable(true).build())
            .getKvsCount()
        == 1;
  }

  @Test
  void learnerJoinsBySnapshot_isPromoted_andRemoved() throws Exception {
    try (var cluster =
        LocalCluster.of(directory, 1).with("--strict-reconfig-check=false").start()) {
      var first = cluster.node(1);
      for (int i = 0; i < 100; i++) {
        put(first, "k" + i, "v" + i);
      }
      var joiner = cluster.spare();
      Member added =
          first
              .cluster()
              .memberAdd(
                  MemberAddRequest.newBuilder()
                      .addPeerURLs(joiner.peerUrl())
                      .setIsLearner(true)
                      .build())
              .getMember();
      assertThat(added.getName()).isEmpty();
      assertThat(added.getIsLearner()).isTrue();
      joiner.join();
      joiner.awaitOpen();
      assertThat(
              joiner
                  .kv()
                  .range(
                      RangeRequest.newBuilder()
                          .setKey(Calls.bytes("k99"))
                          .setSerializable(true)
                          .build())
                  .getKvs(0)
                  .getValue()
                  .toStringUtf8())
          .isEqualTo("v99");

      assertThat(errorOf(() -> put(joiner, "x", "y")))
          .isEqualTo("FAILED_PRECONDITION etcdserver: rpc not supported for learner");
      assertThat(errorOf(() -> get(joiner, "k1")))
          .isEqualTo("FAILED_PRECONDITION etcdserver: rpc not supported for learner");

      Await.until(
          "the learner is promoted",
          LocalCluster.BOUND,
          () ->
              first
                      .cluster()
                      .memberPromote(MemberPromoteRequest.newBuilder().setID(added.getID()).build())
                      .getMembersCount()
                  == 2);
      putUntilDone(joiner, "through", "the new voter");
      assertThat(get(first, "through")).isEqualTo("the new voter");

      Await.until(
          "the new voter is removed",
          LocalCluster.BOUND,
          () ->
              first
                      .cluster()
                      .memberRemove(MemberRemoveRequest.newBuilder().setID(added.getID()).build())
                      .getMembersCount()
                  == 1);
      assertThat(joiner.stopped().get(2, TimeUnit.MINUTES)).isEqualTo(new StopReason.Removed());
      put(first, "alone", "again");
      assertThat(get(first, "alone")).isEqualTo("again");
    }
  }

  @Test
  @Tag("slow")
  void memberThatLagsBehind_followsALeaderItHasNotHeardOf() {
    try (var cluster = LocalCluster.of(directory, 3).with("--strict-reconfig-check=false")) {
      cluster.start();
      var old = cluster.node(3);
      old.kill();
      var first = cluster.node(1);
      putUntilDone(first, "k", "before");
      var latest = cluster.spare();
      var _ =
          first
              .cluster()
              .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(latest.peerUrl()).build());
      latest.join();
      latest.awaitOpen();
      Await.until(
          "the new member leads",
          LocalCluster.BOUND,
          () -> {
            var _ =
                cluster
                    .leader()
                    .maintenance()
                    .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(latest.id()).build());
            return latest.leads();
          });
      old.resume();
      old.awaitOpen();
      assertThat(get(old, "k")).isEqualTo("before");
    }
  }

  @Test
  void requestsThatContradictTheClusterAreRejected() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      var node = cluster.node(1);
      String tooLong = "http://" + "x".repeat(120_000) + ":1";
      for (String url : List.of("nonsense", "http://127.0.0.1:99999", tooLong)) {
        assertThat(errorOf(() -> add(node, List.of(url), false)))
            .isEqualTo("INVALID_ARGUMENT etcdserver: given member URLs are invalid");
      }
      assertThat(errorOf(() -> add(node, List.of(node.peerUrl()), false)))
          .isEqualTo("FAILED_PRECONDITION etcdserver: Peer URLs already exists");
      assertThat(
              errorOf(() ->
                  node.cluster()
                      .memberPromote(MemberPromoteRequest.newBuilder().setID(node.id()).build())))
          .isEqualTo("FAILED_PRECONDITION etcdserver: can only promote a learner member");
      assertThat(
              errorOf(() ->
                  node.cluster()
                      .memberRemove(MemberRemoveRequest.newBuilder().setID(node.id()).build())))
          .isEqualTo(
              "UNKNOWN etcdserver: re-configuration failed due to not enough started members");
      assertThat(
              errorOf(() ->
                  node.cluster()
                      .memberUpdate(
                          MemberUpdateRequest.newBuilder()
                              .setID(77)
                              .addPeerURLs("http://127.0.0.1:1")
                              .build())))
          .isEqualTo("NOT_FOUND etcdserver: member not found");
      add(node, List.of("http://127.0.0.1:1"), true);
      assertThat(errorOf(() -> add(node, List.of("http://127.0.0.1:2"), true)))
          .isEqualTo("FAILED_PRECONDITION etcdserver: too many learner members in cluster");
      long learner =
          node
              .cluster()
              .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
              .getMembersList()
              .stream()
              .filter(Member::getIsLearner)
              .findFirst()
              .orElseThrow()
              .getID();
      assertThat(
              errorOf(() ->
                  node.cluster()
                      .memberPromote(MemberPromoteRequest.newBuilder().setID(learner).build())))
          .isEqualTo(
              "FAILED_PRECONDITION etcdserver: can only promote a learner member which is in sync"
                  + " with leader");
      assertThat(
              errorOf(() ->
                  node.maintenance()
                      .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(learner).build())))
          .isEqualTo("FAILED_PRECONDITION etcdserver: bad leader transferee");
    }
  }

  private static void add(LocalCluster.Node node, List<String> urls, boolean learner) {
    var response =
        node.cluster()
            .memberAdd(
                MemberAddRequest.newBuilder().addAllPeerURLs(urls).setIsLearner(learner).build());
    assertThat(response.getHeader().getRevision()).isZero();
  }

  @Test
  void leadershipIsMoved() {
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 3)) {
      var leader = cluster.leader();
      var target = cluster.follower();
      assertThat(
              errorOf(() ->
                  target
                      .maintenance()
                      .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target.id()).build())))
          .isEqualTo("FAILED_PRECONDITION etcdserver: not leader");
      var moved =
          leader
              .maintenance()
              .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target.id()).build());
      assertThat(moved.hasHeader()).isFalse();
      assertThat(cluster.leader().id()).isEqualTo(target.id());
      putUntilDone(leader, "after", "the move");
    }
  }
}
