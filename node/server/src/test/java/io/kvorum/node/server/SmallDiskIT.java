package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.delete;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.put;
import static io.kvorum.node.server.Calls.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.datadir.offline.MemberHistory;
import io.kvorum.node.datadir.offline.TestRestore;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Members on real file systems that another program has nearly filled. Values take 1 MB.
@Tag("store")
final class SmallDiskIT {
  private static final String NO_SPACE = "RESOURCE_EXHAUSTED " + ApiError.NO_SPACE.text();

  private final SplittableRandom random = new SplittableRandom(1);
  @TempDir private Path directory;

  private final List<Volume> volumes = new ArrayList<>();

  private Volume mount(int member) {
    return mount(member, "4200M");
  }

  private Volume mount(int member, String size) {
    volumes.add(Volume.mount(directory.resolve("m" + member), size));
    return volumes.getLast();
  }

  @AfterEach
  void unmount() {
    volumes.forEach(Volume::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void oneShortMember_failsNoCall(int voters) {
    mount(1, "8G").leave(400);
    try (var cluster = LocalCluster.started(directory, voters)) {
      // Longer than a disk may be short before it counts as full.
      long end = System.nanoTime() + Duration.ofSeconds(6).toNanos();
      while (System.nanoTime() < end) {
        cluster.nodes().forEach(node -> put(node, "k", "v"));
      }
      assertThat(cluster.node(1).status().currentStatus().alarms()).isEmpty();
    }
  }

  @Test
  void leaderWithoutRoom_stepsAside_restarts_andComesBack() {
    List.of(1, 2, 3).forEach(this::mount);
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node full = cluster.leader();
      LocalCluster.Node other = cluster.follower();
      Volume volume = volumes.get(cluster.nodes().indexOf(full));
      awaitReserve(volume, 3);
      volume.leave(0);
      Await.until("it steps aside", LocalCluster.BOUND, () -> isOutOfRoom(full) && !full.leads());

      for (int key = 0; key < 100; key++) {
        assertThat(write(other, key)).isEqualTo("OK");
      }
      assertThat(full.stopped()).isNotDone();
      full.stop();
      put(other, "k", "v");
      full.resume();
      full.awaitOpen();
      Await.until("it says why", LocalCluster.BOUND, () -> isOutOfRoom(full));

      // Now the quorum needs it.
      cluster.nodes().stream()
          .filter(n -> n != full && n != other)
          .forEach(LocalCluster.Node::stop);
      volume.free();
      Await.until("it serves", LocalCluster.BOUND, () -> write(full, 0).equals("OK"));
      assertThat(range(full, "k99").getKvsCount()).isOne();
      Await.until("it is back", LocalCluster.BOUND, () -> !isOutOfRoom(full));
    }
  }

  @Test
  void followerWhoseFlushFails_catchesUpWithRoom() {
    List.of(1, 2, 3).forEach(this::mount);
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 3)) {
      LocalCluster.Node full = cluster.follower();
      Volume volume = volumes.get(cluster.nodes().indexOf(full));
      // The log takes most of this before the first flush.
      volume.leave(70);
      for (int key = 0; key < 150; key++) {
        assertThat(write(cluster.leader(), key)).isEqualTo("OK");
      }
      Await.until("it says why", LocalCluster.BOUND, () -> isOutOfRoom(full));

      volume.free();
      Await.until("it serves", LocalCluster.BOUND, () -> write(full, 0).equals("OK"));
      assertThat(range(full, "k149").getKvsCount()).isOne();
    }
  }

  @Test
  void loneMemberWithoutInodes_failsItsChecks_saysWhy_andComesBack() {
    volumes.add(Volume.mount(directory.resolve("m1"), "1G", 256));
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      put(node, "k", "v");
      assertThat(grpcHealth(node)).isEqualTo(ServingStatus.SERVING);

      volumes.getFirst().takeInodes();
      Await.until("it says why", LocalCluster.BOUND, () -> readiness(node).contains("of inodes"));
      assertThat(grpcHealth(node)).isEqualTo(ServingStatus.NOT_SERVING);
      awaitAlarms(node, 1);
      assertThat(write(node, 0)).isEqualTo(NO_SPACE);
      assertThat(range(node, "k").getKvsCount()).isOne();

      volumes.getFirst().free();
      awaitAlarms(node, 0);
      assertThat(readiness(node)).isEqualTo("Healthy[]");
      assertThat(grpcHealth(node)).isEqualTo(ServingStatus.SERVING);
      assertThat(write(node, 0)).isEqualTo("OK");
    }
  }

  @Test
  void shortMajority_raisesTheAlarm_whichEndsWithoutAStoppedMember() {
    List.of(1, 2).forEach(member -> mount(member).leave(400));
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node roomy = cluster.node(3);
      awaitAlarms(roomy, 2);
      assertThat(write(roomy, 0)).isEqualTo(NO_SPACE);
      assertThat(deleteAll(roomy, "k")).isEqualTo("OK");

      cluster.node(1).stop();
      volumes.getLast().free();
      awaitAlarms(roomy, 0);
      assertThat(write(roomy, 0)).isEqualTo("OK");
    }
  }

  @ParameterizedTest
  @CsvSource({"4200M, 1200", "1G, 600"})
  void fullStore_canBeEmptiedAtOnce_andServesAgain(String size, int freeMebibytes) {
    mount(1, size).leave(freeMebibytes);
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      int keys = 0;
      while (write(node, keys).equals("OK")) {
        keys++;
      }
      assertThat(write(node, keys)).isEqualTo(NO_SPACE);
      assertThat(keys).isGreaterThan(100);

      assertThat(deleteAll(node, "k")).isEqualTo("OK");
      compact(node);

      awaitAlarms(node, 0);
      assertThat(write(node, 0)).isEqualTo("OK");
    }
  }

  @Test
  void storeFullOfLongKeys_canBeEmptiedAtOnce_andServesAgain() {
    mount(1).leave(1_200);
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      String result;
      do {
        result = writeLongKeys(node, 0);
      } while (result.equals("OK"));
      assertThat(result).isEqualTo(NO_SPACE);

      assertThat(deleteAll(node, "s")).isEqualTo("OK");
      compact(node);

      awaitAlarms(node, 0);
      assertThat(write(node, 0)).isEqualTo("OK");
    }
  }

  @Test
  void diskThatAnotherProgramFills_stillServesAStartReadsAndDeletions() {
    Volume volume = mount(1);
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      for (int key = 0; key < 10; key++) {
        assertThat(write(node, key)).isEqualTo("OK");
      }
      var _ = node.lease().leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(900).build());
      for (int batch = 0; batch < 500; batch++) {
        assertThat(writeLongKeys(node, 7)).isEqualTo("OK");
      }
      awaitReserve(volume, 120);
      volume.leave(0);
      awaitAlarms(node, 1);

      assertThat(write(node, 0)).isEqualTo(NO_SPACE);

      // It needs more than the member can free by now: its log and the input of a compaction.
      assertThat(deleteAll(node, "s")).endsWith(ApiError.DELETION_TOO_LARGE.text());
      var revocation = LeaseRevokeRequest.newBuilder().setID(7).build();
      assertThat(errorOf(() -> node.lease().leaseRevoke(revocation)))
          .endsWith(ApiError.DELETION_TOO_LARGE.text());
      for (int key = 0; key < 5; key++) {
        assertThat(delete(node, "k" + key)).isOne();
      }
      compact(node);

      // Now it also takes what the member has given up of its reserve.
      node.kill();
      volume.leave(0);
      node.resume();
      node.awaitOpen();
      assertThat(range(node, "k9").getKvsCount()).isOne();

      volume.free();
      awaitAlarms(node, 0);
      put(node, "k", "v");
    }
  }

  @Test
  void pressure_servesOverwritesOfTwiceTheDisk() {
    var _ = mount(1, "320M");

    try (var cluster =
        LocalCluster.of(directory, 1)
            .with("--auto-compaction-mode=pressure", "--auto-compaction-retention=2s")) {
      LocalCluster.Node node = cluster.node(1);
      node.bootstrap();
      node.awaitOpen();
      for (int i = 0; i < 630; i++) {
        assertThat(write(node, i % 10)).as("write %d", i).isEqualTo("OK");
      }
    }
  }

  @Test
  void restoreThatFillsTheDisk_fails_andSucceedsWithRoom(@TempDir Path elsewhere)
      throws IOException {
    var history = new MemberHistory();
    for (int key = 0; key < 100; key++) {
      var value = new byte[1_000_000];
      random.nextBytes(value);
      history.add(
          new Command.Put(Bytes.utf8("k" + key), Bytes.wrap(value), 0, false, false, false));
    }
    Volume volume = mount(1);
    var restore =
        new TestRestore(history.save(elsewhere.resolve("backup.db")), directory.resolve("m1/data"));
    volume.leave(20);

    restore.run().assertFailed("DiskFull", "free space, or use a larger one");

    volume.free();
    assertThat(restore.ifMissing().run().number("revision")).isEqualTo(101);
  }

  private String write(LocalCluster.Node node, int key) {
    var value = new byte[1_000_000];
    random.nextBytes(value);
    var request =
        PutRequest.newBuilder().setKey(bytes("k" + key)).setValue(ByteString.copyFrom(value));
    return errorOf(() -> node.kv().put(request.build()));
  }

  /// The deletion of these takes more room than they do.
  private String writeLongKeys(LocalCluster.Node node, long lease) {
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      var key = new byte[500];
      random.nextBytes(key);
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setLease(lease)
          .setKey(bytes("s0").concat(ByteString.copyFrom(key)));
    }
    return errorOf(() -> node.kv().txn(txn.build()));
  }

  private static String deleteAll(LocalCluster.Node node, String prefix) {
    var request =
        DeleteRangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(prefix + "~"));
    return errorOf(() -> node.kv().deleteRange(request.build()));
  }

  private static void compact(LocalCluster.Node node) {
    long revision = node.status().currentStatus().revision();
    var _ =
        node.kv()
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  private static boolean isOutOfRoom(LocalCluster.Node node) {
    return node.status().healthState().degradation().orElse("").contains("disk");
  }

  private static String readiness(LocalCluster.Node node) {
    return node.status().probeReadiness().join().toString();
  }

  private static ServingStatus grpcHealth(LocalCluster.Node node) {
    return HealthGrpc.newBlockingStub(node.channel())
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }

  private static void awaitReserve(Volume volume, int mebibytes) {
    Await.until(
        "the reserve is made",
        LocalCluster.BOUND,
        () -> volume.directory().resolve("member/RESERVE").toFile().length() >= mebibytes << 20);
  }

  private static void awaitAlarms(LocalCluster.Node node, int count) {
    Await.until(
        "there are " + count + " alarms",
        LocalCluster.BOUND,
        () -> node.status().currentStatus().alarms().size() == count);
  }
}
