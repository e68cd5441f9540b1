package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members that began with the same state, and have gone on separately.
@Tag("slow")
final class ForkTest {

  @TempDir Path directory;

  /// It was killed, so its entries are in its log and not in its state.
  @Test
  void memberOfAnEarlierCluster_stops_andKeepsItsData() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node old = cluster.node(3);
      putUntilDone(old, "key", "old");
      cluster.nodes().forEach(LocalCluster.Node::kill);
      List<LocalCluster.Node> others = cluster.nodes().subList(0, 2);
      others.forEach(other -> StateDirectory.delete(other.dataDirectory()));
      others.forEach(LocalCluster.Node::bootstrap);
      others.forEach(LocalCluster.Node::awaitOpen);
      for (int i = 0; i < 10; i++) {
        putUntilDone(cluster.leader(), "other", "new");
      }

      old.resume();
      Await.until(
          "it stops or serves",
          LocalCluster.BOUND,
          () -> old.stopped().isDone() || old.hasOpened());
      assertThat(old.stopped().getNow(null)).isInstanceOf(StopReason.OtherHistory.class);
      old.kill();
      others.forEach(other -> putUntilDone(other, "key", "new"));

      cluster.nodes().forEach(LocalCluster.Node::kill);
      old.resume("--force-new-cluster");
      old.awaitOpen();
      assertThat(get(old, "key")).isEqualTo("old");
    }
  }

  /// The first member of a cluster that has grown lists only itself, so it is its own quorum.
  @Test
  void firstMemberThatBeginsAgainAlone_stops_andTheOthersGoOn() throws Exception {
    try (var cluster =
        LocalCluster.of(directory, 1).with("--strict-reconfig-check=false").start()) {
      LocalCluster.Node first = cluster.node(1);
      for (int i = 0; i < 2; i++) {
        LocalCluster.Node added = cluster.spare();
        var _ =
            first
                .cluster()
                .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(added.peerUrl()).build());
        added.join();
        added.awaitOpen();
      }
      putUntilDone(first, "key", "old");
      first.kill();
      StateDirectory.delete(directory.resolve("m1"));
      first.bootstrap();

      Await.until("it stops", LocalCluster.BOUND, () -> first.stopped().isDone());
      assertThat(first.stopped().getNow(null)).isInstanceOf(StopReason.OtherHistory.class);
      first.kill();
      cluster.nodes().subList(1, 3).forEach(other -> putUntilDone(other, "key", "new"));
    }
  }

  /// Both sides have a quorum. The removal is of another history, so it is not recorded.
  @Test
  void formerMajorityOfAForcedMember_stops_andKeepsItsData() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node forced = cluster.node(3);
      List<LocalCluster.Node> others = cluster.nodes().subList(0, 2);
      forced.stop();
      // A member records a commit with its next entry.
      putUntilDone(others.getFirst(), "key", "first");
      putUntilDone(others.getFirst(), "key", "majority");
      others.forEach(other -> assertThat(get(other, "key")).isEqualTo("majority"));
      others.forEach(LocalCluster.Node::kill);
      forced.resume("--force-new-cluster");
      forced.awaitOpen();
      putUntilDone(forced, "key", "forced");

      for (LocalCluster.Node other : others) {
        other.resume();
      }
      for (LocalCluster.Node other : others) {
        Await.until("it stops", LocalCluster.BOUND, () -> other.stopped().isDone());
        assertThat(other.stopped().getNow(null)).isInstanceOf(StopReason.OtherHistory.class);
      }
      assertThat(get(forced, "key")).isEqualTo("forced");

      cluster.nodes().forEach(LocalCluster.Node::kill);
      others.forEach(LocalCluster.Node::resume);
      others.forEach(LocalCluster.Node::awaitOpen);
      putUntilDone(others.getFirst(), "more", "majority");
      assertThat(get(others.getFirst(), "key")).isEqualTo("majority");
    }
  }
}
