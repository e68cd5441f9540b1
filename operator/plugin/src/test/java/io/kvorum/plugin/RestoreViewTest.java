package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.node.client.keys.KeyDifference;
import io.kvorum.node.client.keys.KeyDifference.Kind;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// What `restore` says about the writes that the store has counted.
final class RestoreViewTest {
  private static final Instant THEN = Instant.parse("2026-12-24T18:00:00Z");
  private static final KeyValue ANY = KeyValue.getDefaultInstance();

  /// The example in `docs/run/kubectl.md`.
  static String example() {
    return text(
        new LostWrites.Counted(
            48_112,
            THEN,
            48_190,
            Map.of(Kind.ADDED, 1L, Kind.CHANGED, 1L, Kind.DELETED, 1L),
            List.of(
                new KeyDifference(ByteString.copyFromUtf8("/app/config"), ANY, null),
                new KeyDifference(ByteString.copyFromUtf8("/app/limit"), ANY, ANY),
                new KeyDifference(ByteString.copyFromUtf8("/app/new"), null, ANY)),
            Optional.empty()));
  }

  @Test
  void incompleteComparison_isNotTakenForTheWholeLoss() {
    var some =
        new LostWrites.Counted(
            1, THEN, 99, Map.of(Kind.ADDED, 30L), List.of(), Optional.of("the store has too many"));
    var none = new LostWrites.Counted(1, null, 99, Map.of(), List.of(), Optional.of("it is so"));

    assertThat(text(some)).contains("30 more\nNot all keys were compared, because the store has");
    assertThat(text(none))
        .contains("You lose all later writes: 98 revisions", "could not be compared, because it is")
        .doesNotContain("0 keys");
  }

  /// The default retention keeps weekly backups, without their deltas.
  @Test
  void timeWhoseDeltasRetentionMayHaveDeleted_getsAWarning() {
    assertThat(warnings(THEN.minus(Duration.ofDays(4)))).isEmpty();
    assertThat(warnings(THEN.minus(Duration.ofDays(10))))
        .singleElement()
        .asString()
        .startsWith("You may lose more.");
  }

  private static List<String> warnings(Instant time) {
    var json = new KubernetesSerialization();
    StoreBackupSchedule schedule =
        json.unmarshal(
            """
            {"apiVersion": "kvorum.io/v1beta1", "kind": "StoreBackupSchedule", "metadata": {"name": "demo"},
             "spec": {"retention": {"keepLast": 3, "keep": {"daily": 7, "weekly": 4}}},
             "status": {"clusterID": "c2", "oldestTime": "2026-12-01T02:00:00Z",
               "lastBackup": {"revision": 7, "time": "2026-12-24T18:00:00Z"},
               "conditions": [{"type": "Continuous", "status": "True"}]}}
            """,
            StoreBackupSchedule.class);
    StoreClusterStatus cluster =
        json.unmarshal(
            "{\"clusterID\": \"c2\", \"failuresTolerated\": 1}", StoreClusterStatus.class);
    return RestorePoint.ofSchedule(cluster, schedule, new BootstrapSpec.At(null, time)).warnings();
  }

  private static String text(LostWrites lost) {
    var point =
        new RestorePoint("the backups of StoreBackupSchedule demo", null, THEN, true, List.of());
    return new RestoreView("default/demo", "8d3f1c5a9b27e604", point, lost, true, false)
            .text(THEN.plusSeconds(720))
        + "\n";
  }
}
