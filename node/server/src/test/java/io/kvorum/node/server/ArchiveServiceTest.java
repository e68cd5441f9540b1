package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.put;
import static io.kvorum.node.server.Calls.putRequest;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.BackupRow;
import io.kvorum.node.proto.archive.ChangesRequest;
import io.kvorum.node.proto.archive.ChangesResponse;
import io.kvorum.node.proto.archive.ClockRequest;
import io.kvorum.node.proto.archive.ClockSample;
import io.kvorum.node.proto.archive.EpochsRequest;
import io.kvorum.node.proto.archive.EpochsResponse;
import io.kvorum.node.proto.archive.HoldRequest;
import io.kvorum.node.proto.archive.HoldResponse;
import io.kvorum.node.proto.archive.HoldsRequest;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.server.member.MemberBackend;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The Archive service of real members.
@Tag("slow")
final class ArchiveServiceTest {
  private static final long AMPLE_BYTES = 1 << 30;
  private static final String COMPACTED = "OUT_OF_RANGE " + ApiError.COMPACTED.text();

  @TempDir Path directory;

  @Test
  void follower_sendsHeldChangesAndSamples_untilTheHoldBreaks() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node follower = cluster.follower();
      holdUntilDone(follower, 2, AMPLE_BYTES);
      long before = System.currentTimeMillis();
      for (int i = 0; i < 10; i++) {
        putUntilDone(follower, "k", "v".repeat(1_000));
      }
      Await.until(
          "the last revision has a note",
          LocalCluster.BOUND,
          () -> samples(follower).stream().anyMatch(sample -> sample.getRevision() >= 11));
      assertThat(samples(follower).getLast().getUnixMillis())
          .isBetween(before, System.currentTimeMillis());
      assertThat(
              archive(follower)
                  .clock(ClockRequest.newBuilder().addRevisions(11).addRevisions(1_000).build())
                  .getSamplesList())
          .containsExactly(
              samples(follower).stream()
                  .filter(sample -> sample.getRevision() >= 11)
                  .findFirst()
                  .orElseThrow(),
              ClockSample.getDefaultInstance());
      List<BackupRow> rows = keyRows(changes(follower, 2, 0));

      compact(follower, 11);
      follower.kill();
      follower.resume();
      follower.awaitOpen();
      compact(follower, put(follower, "other", "").getHeader().getRevision());

      assertThat(keyRows(changes(follower, 2, 0))).startsWith(rows.toArray(BackupRow[]::new));
      LocalStatus.Summary status = follower.status().currentStatus();
      assertThat(status.heldBytes()).isGreaterThan(9_000);
      assertThat(status.storeBytesInUse()).isLessThan(9_000);
      assertThat(status.unarchivedRevisions()).isEqualTo(status.revision() - 2);

      holdUntilDone(follower, 3, 2_000);
      Await.until(
          "the leader has released the broken hold, and its rows are gone",
          LocalCluster.BOUND,
          () ->
              follower.status().currentStatus().unarchivedRevisions() == 0
                  && follower.status().currentStatus().heldBytes() == 0);
      assertThat(errorOf(() -> changes(follower, 3, 0))).isEqualTo(COMPACTED);
      assertThat(cluster.nodes()).anyMatch(node -> node.status().counters().holdsBroken.sum() > 0);
    }
  }

  @Test
  void epochs_reachALearnerBySnapshot_andEndAtAForcedNewCluster() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node first = cluster.node(1);
      putUntilDone(first, "k", "v");
      LocalCluster.Node learner = cluster.spare();
      var add = MemberAddRequest.newBuilder().addPeerURLs(learner.peerUrl());
      long id = first.cluster().memberAdd(add.setIsLearner(true).build()).getMember().getID();

      learner.join();
      learner.awaitOpen();
      var promote = MemberPromoteRequest.newBuilder().setID(id).build();
      Await.until(
          "the learner is promoted",
          LocalCluster.BOUND,
          () -> first.cluster().memberPromote(promote).hasHeader());
      putUntilDone(learner, "k", "both");
      assertThat(learner.status().counters().peers.values())
          .anyMatch(peer -> peer.snapshotsReceived.sum() > 0);
      EpochsResponse before = epochs(learner);
      assertThat(before.getEpochs(0)).isEqualTo(epochs(first).getEpochs(0));

      cluster.nodes().forEach(LocalCluster.Node::kill);
      learner.resume("--force-new-cluster");
      putUntilDone(learner, "k", "alone");

      var after = epochs(learner).getEpochsList();
      assertThat(after.subList(0, before.getEpochsCount())).isEqualTo(before.getEpochsList());
      assertThat(after.get(before.getEpochsCount()).getFirstIndex())
          .isGreaterThan(before.getAppliedIndex());
      assertThat(after.stream().map(each -> each.getId())).doesNotHaveDuplicates();
    }
  }

  /// Nothing else flushes an idle store, so the deleted rows would keep their space.
  @Test
  void releasedHold_givesItsDiskSpaceBack() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      holdUntilDone(node, 2, AMPLE_BYTES);
      var random = new SplittableRandom(1);
      var value = new byte[14_000];
      long revision = 0;
      for (int round = 0; round < 9; round++) {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 100; i++) {
          random.nextBytes(value);
          txn.addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(ByteString.copyFromUtf8("k" + i))
              .setValue(ByteString.copyFrom(value));
        }
        revision = node.kv().txn(txn.build()).getHeader().getRevision();
      }
      compact(node, revision);
      var _ =
          MaintenanceGrpc.newBlockingStub(node.channel())
              .defragment(DefragmentRequest.getDefaultInstance());
      var backend = (MemberBackend) node.status();
      assertThat(backend.bytesOnDisk()).isGreaterThan(11_000_000);

      hold(node, "a", 0, 0);

      Await.until(
          "the held rows are gone", LocalCluster.BOUND, () -> backend.bytesOnDisk() < 8_000_000);
    }
  }

  @Test
  void wideRevision_isSplitOverMessages_butSentWhole() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      var txn = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        txn.addSuccessBuilder().setRequestPut(putRequest("k" + i, "v".repeat(10_000)));
      }
      assertThat(node.kv().txn(txn.build()).getHeader().getRevision()).isEqualTo(2);
      put(node, "later", "");

      List<ChangesResponse> messages = changes(node, 2, 1);

      assertThat(messages).hasSizeGreaterThan(3);
      assertThat(messages.getFirst().getHeader().getRevision()).isEqualTo(3);
      assertThat(keyRows(messages)).hasSize(100);
      assertThat(messages.getLast().getEnd().getLastRevision()).isEqualTo(2);
      assertThat(messages.getLast().getRowsList()).map(BackupRow::getBucket).contains("auth");
      assertThat(changes(node, 4, 0).getLast().getEnd().getLastRevision()).isEqualTo(3);
    }
  }

  @Test
  void badRequests_areRejected() throws Exception {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      holdUntilDone(node, 1, 1);
      for (int i = 1; i < Hold.MAX_HOLDS; i++) {
        hold(node, "other" + i, 1, 1);
      }

      assertThat(errorOf(() -> hold(node, "more", 1, 1))).endsWith(ApiError.TOO_MANY_HOLDS.text());
      assertThat(errorOf(() -> hold(node, "", 1, 1))).startsWith("INVALID_ARGUMENT");
      assertThat(errorOf(() -> hold(node, "a", 1, 0))).startsWith("INVALID_ARGUMENT");
      assertThat(errorOf(() -> changes(node, 0, 0))).startsWith("INVALID_ARGUMENT");
      assertThat(errorOf(() -> changes(node, 3, 0))).endsWith(ApiError.FUTURE_REVISION.text());
      hold(node, "a", 0, 0);
      assertThat(archive(node).holds(HoldsRequest.getDefaultInstance()).getHoldsCount())
          .isEqualTo(Hold.MAX_HOLDS - 1);
    }
  }

  private static ArchiveGrpc.ArchiveBlockingStub archive(LocalCluster.Node node) {
    return ArchiveGrpc.newBlockingStub(node.channel()).withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  private static EpochsResponse epochs(LocalCluster.Node node) {
    return archive(node).epochs(EpochsRequest.getDefaultInstance());
  }

  private static HoldResponse hold(LocalCluster.Node node, String name, long first, long maxBytes) {
    var request = HoldRequest.newBuilder().setArchive(name).setFirstRevision(first);
    return archive(node).hold(request.setMaxBytes(maxBytes).build());
  }

  private static void holdUntilDone(LocalCluster.Node node, long first, long maxBytes) {
    Await.until(
        "the hold is placed",
        LocalCluster.BOUND,
        () -> hold(node, "a", first, maxBytes).hasHeader());
  }

  private static void compact(LocalCluster.Node node, long revision) {
    var request = CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
    assertThat(node.kv().compact(request).hasHeader()).isTrue();
  }

  private static List<ChangesResponse> changes(LocalCluster.Node node, long first, long maxBytes) {
    var request = ChangesRequest.newBuilder().setFirstRevision(first).setMaxBytes(maxBytes).build();
    var messages = new ArrayList<ChangesResponse>();
    archive(node).changes(request).forEachRemaining(messages::add);
    return messages;
  }

  private static List<BackupRow> keyRows(List<ChangesResponse> messages) {
    return messages.stream()
        .flatMap(message -> message.getRowsList().stream())
        .filter(row -> row.getBucket().equals("key"))
        .toList();
  }

  private static List<ClockSample> samples(LocalCluster.Node node) {
    return changes(node, 2, 0).stream()
        .flatMap(message -> message.getClockList().stream())
        .toList();
  }
}
