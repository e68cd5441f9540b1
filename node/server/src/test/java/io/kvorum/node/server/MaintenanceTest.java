package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.delete;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.put;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DowngradeInfo;
import io.kvorum.node.proto.etcd.DowngradeRequest;
import io.kvorum.node.proto.etcd.DowngradeRequest.DowngradeAction;
import io.kvorum.node.proto.etcd.DowngradeResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What operators ask of a member: alarms and the space behind them, downgrades, compaction without
/// being asked.
final class MaintenanceTest {

  private static final String NO_SPACE =
      "RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded";
  private static final String CORRUPT = "DATA_LOSS etcdserver: corrupt cluster";
  private static final long QUOTA_BYTES = 200_000;
  private static final String VALUE = "x".repeat(10_000);

  @TempDir Path directory;

  private LocalCluster cluster(long quotaBytes, String... flags) {
    return LocalCluster.of(directory, 1)
        .with("--quota-backend-bytes=" + quotaBytes)
        .with(flags)
        .start();
  }

  @Test
  void fullStore_isAlarmed_andWritableOnceSpaceIsFree() {
    try (var cluster = cluster(QUOTA_BYTES)) {
      LocalCluster.Node node = cluster.node(1);

      int writes = 0;
      while (errorOf(() -> put(node, "k", VALUE)).equals("OK")) {
        writes++;
        assertThat(writes).isLessThan(100);
      }
      assertThat(writes).isGreaterThan(10);
      Await.until("the alarm is raised", LocalCluster.BOUND, () -> alarms(node).size() == 1);
      assertThat(alarms(node).getFirst().getAlarm()).isEqualTo(AlarmType.NOSPACE);
      assertThat(errorOf(() -> put(node, "tiny", ""))).isEqualTo(NO_SPACE);
      assertThat(status(node).getErrorsList())
          .containsExactly(
              "memberID:%s alarm:NOSPACE "
                  .formatted(Long.toUnsignedString(alarms(node).getFirst().getMemberID())));
      assertThat(delete(node, "k")).isOne();
      compact(node, status(node).getHeader().getRevision());
      Await.until("the alarm ends", LocalCluster.BOUND, () -> alarms(node).isEmpty());
      put(node, "k", "v");
      assertThat(get(node, "k")).isEqualTo("v");
    }
  }

  @Test
  void largerQuota_endsTheMembersAlarm_butNotThatOfAPerson() {
    try (var cluster = cluster(QUOTA_BYTES)) {
      LocalCluster.Node node = cluster.node(1);
      fill(node);
      AlarmMember byHand = alarms(node).getFirst().toBuilder().setMemberID(7).build();
      alarm(node, AlarmAction.ACTIVATE, byHand);

      restart(cluster, 2 * QUOTA_BYTES);

      Await.until("one alarm ends", LocalCluster.BOUND, () -> alarms(node).size() < 2);
      assertThat(alarms(node)).containsExactly(byHand);
      assertThat(errorOf(() -> put(node, "k", "v"))).isEqualTo(NO_SPACE);
      assertThat(alarm(node, AlarmAction.DEACTIVATE, byHand)).containsExactly(byHand);
      put(node, "k", "v");

      // Clients see one alarm for a member, and can disarm either kind.
      fill(node);
      AlarmMember own = alarms(node).getFirst();
      assertThat(alarm(node, AlarmAction.DEACTIVATE, own)).containsExactly(own);
      assertThat(alarm(node, AlarmAction.DEACTIVATE, own)).isEmpty();
      fill(node);
      alarm(node, AlarmAction.ACTIVATE, own);
      assertThat(alarms(node)).containsExactly(own);
    }
  }

  @Test
  @Tag("slow")
  void pressure_servesOverwritesOfManyQuotas_andRejectsOnlyWhatCannotFit() {
    try (var cluster =
        cluster(
            QUOTA_BYTES, "--auto-compaction-mode=pressure", "--auto-compaction-retention=300ms")) {
      LocalCluster.Node node = cluster.node(1);
      for (int i = 0; i < 3 * QUOTA_BYTES / VALUE.length(); i++) {
        put(node, "k" + i % 2, VALUE);
      }

      LocalStatus.Summary summary = node.status().currentStatus();
      assertThat(summary.compactRevision()).isStrictlyBetween(1L, summary.revision());

      assertThat(errorOf(() -> compact(node, summary.compactRevision() - 1))).isEqualTo("OK");

      fill(node);
      assertThat(node.status().currentStatus().liveBytes()).isGreaterThan(QUOTA_BYTES * 9 / 10);
    }
  }

  @Test
  void pressure_afterARestartWithALowerQuota_compacts() {

    try (var cluster =
        cluster(0, "--auto-compaction-mode=pressure", "--auto-compaction-retention=300ms")) {
      LocalCluster.Node node = cluster.node(1);
      for (int i = 0; i < 2 * QUOTA_BYTES / VALUE.length(); i++) {
        put(node, "k", VALUE);
      }
      assertThat(node.status().currentStatus().compactRevision()).isNegative();

      restart(cluster, QUOTA_BYTES);

      put(node, "k", VALUE);
      Await.until(
          "the store fits", LocalCluster.BOUND, () -> status(node).getDbSizeInUse() < QUOTA_BYTES);
    }
  }

  private static void restart(LocalCluster cluster, long quotaBytes) {
    cluster.node(1).kill();
    cluster.with("--quota-backend-bytes=" + quotaBytes).node(1).resume();
    cluster.node(1).awaitOpen();
  }

  /// Writes new keys until the member raises its alarm.
  private static void fill(LocalCluster.Node node) {
    var keys = new AtomicInteger();
    Await.until(
        "the store is full",
        LocalCluster.BOUND,
        Duration.ZERO,
        () -> errorOf(() -> put(node, "new" + keys.incrementAndGet(), VALUE)).equals(NO_SPACE));
    Await.until("the alarm is raised", LocalCluster.BOUND, () -> alarms(node).size() == 1);
  }

  private static void compact(LocalCluster.Node node, long revision) {
    var _ = node.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  @Test
  void status_hasTheLiveBytesAndTheDisk_inTrailers() {
    try (var cluster = cluster(0)) {
      LocalCluster.Node node = cluster.node(1);
      put(node, "k", "x".repeat(50_000));
      put(node, "k", "x".repeat(10_000));
      var asked = new Metadata();
      asked.put(Metadata.Key.of("kvorum-version", Metadata.ASCII_STRING_MARSHALLER), "?");
      var trailers = new AtomicReference<>(new Metadata());

      var _ =
          node.maintenance()
              .withInterceptors(
                  MetadataUtils.newAttachHeadersInterceptor(asked),
                  MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
              .status(StatusRequest.getDefaultInstance());

      Function<String, Long> bytes =
          name ->
              Long.valueOf(
                  requireNonNull(trailers.get())
                      .get(
                          Metadata.Key.of(
                              "kvorum-" + name + "-bytes", Metadata.ASCII_STRING_MARSHALLER)));
      assertThat(bytes.apply("live")).isBetween(10_000L, 15_000L);
      assertThat(bytes.apply("disk-total")).isEqualTo(directory.toFile().getTotalSpace());
      assertThat(bytes.apply("disk-free")).isStrictlyBetween(0L, bytes.apply("disk-total"));
    }
  }

  @Test
  void corruptAlarm_stopsWrites_andReadsGoOn() {
    try (var cluster = cluster(0)) {
      LocalCluster.Node node = cluster.node(1);
      put(node, "k", "v");
      var corrupt = AlarmMember.newBuilder().setMemberID(7).setAlarm(AlarmType.CORRUPT).build();
      assertThat(alarm(node, AlarmAction.ACTIVATE, corrupt)).containsExactly(corrupt);
      assertThat(errorOf(() -> put(node, "k", "w"))).isEqualTo(CORRUPT);
      assertThat(errorOf(() -> delete(node, "k"))).isEqualTo(CORRUPT);
      assertThat(get(node, "k")).isEqualTo("v");
      node.kill();
      node.resume();
      node.awaitOpen();
      assertThat(errorOf(() -> put(node, "k", "w"))).isEqualTo(CORRUPT);
      alarm(node, AlarmAction.DEACTIVATE, corrupt);
      put(node, "k", "w");
    }
  }

  @Test
  void downgrade_isAnnounced_shownAndRecalled() {
    try (var cluster = cluster(0)) {
      LocalCluster.Node node = cluster.node(1);
      assertThat(downgrade(node, DowngradeAction.VALIDATE, "3.5").getVersion()).isEqualTo("3.6");
      assertThat(errorOf(() -> downgrade(node, DowngradeAction.ENABLE, "3.4")))
          .isEqualTo("INVALID_ARGUMENT etcdserver: invalid downgrade target version");
      downgrade(node, DowngradeAction.ENABLE, "3.5");
      assertThat(status(node).getDowngradeInfo())
          .isEqualTo(DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion("3.5.0").build());
      assertThat(errorOf(() -> downgrade(node, DowngradeAction.ENABLE, "3.5")))
          .isEqualTo("FAILED_PRECONDITION etcdserver: cluster has a downgrade job in progress");
      downgrade(node, DowngradeAction.CANCEL, "");
      assertThat(status(node).getDowngradeInfo()).isEqualTo(DowngradeInfo.getDefaultInstance());
      assertThat(errorOf(() -> downgrade(node, DowngradeAction.CANCEL, "")))
          .isEqualTo("FAILED_PRECONDITION etcdserver: no inflight downgrade job");
    }
  }

  @Test
  void history_isCompactedByItself() {
    try (var cluster =
        cluster(0, "--auto-compaction-mode=periodic", "--auto-compaction-retention=300ms")) {
      LocalCluster.Node node = cluster.node(1);
      long written = put(node, "k", "1").getHeader().getRevision();
      put(node, "k", "2");
      Await.until(
          "the first revision is gone",
          LocalCluster.BOUND,
          () ->
              errorOf(() ->
                      node.kv()
                          .range(
                              RangeRequest.newBuilder()
                                  .setKey(bytes("k"))
                                  .setRevision(written)
                                  .build()))
                  .contains("required revision has been compacted"));
      assertThat(get(node, "k")).isEqualTo("2");
    }
  }

  private static StatusResponse status(LocalCluster.Node node) {
    return node.maintenance().status(StatusRequest.getDefaultInstance());
  }

  private static List<AlarmMember> alarms(LocalCluster.Node node) {
    return alarm(node, AlarmAction.GET, AlarmMember.getDefaultInstance());
  }

  private static List<AlarmMember> alarm(
      LocalCluster.Node node, AlarmAction action, AlarmMember alarm) {
    return node.maintenance()
        .alarm(
            AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(alarm.getMemberID())
                .setAlarm(alarm.getAlarm())
                .build())
        .getAlarmsList();
  }

  private static DowngradeResponse downgrade(
      LocalCluster.Node node, DowngradeAction action, String version) {
    return node.maintenance()
        .downgrade(DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
  }
}
