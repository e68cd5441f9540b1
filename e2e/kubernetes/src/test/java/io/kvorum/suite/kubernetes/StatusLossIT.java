package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Every status is deleted again and again during a cluster's life, and then the operator's records
/// are. `-Dseed=N` chooses other moments.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class StatusLossIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);
  private static final String CLUSTER = "storeclusters/wiped";
  private static final String SCHEDULE = "storebackupschedules/yearly";
  private static final String OF_CLUSTER = "clusterRef: {name: wiped}, ";

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  private final List<String> acknowledged = new ArrayList<>();

  /// The status that each operation and backup has finished with.
  private final Map<String, JsonNode> finished = new LinkedHashMap<>();

  /// The cluster IDs that the store has answered with.
  private final List<String> ids = new ArrayList<>();

  StatusLossIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @Test
  void nothingIsLostOrRepeated_andNoSecondClusterAppears() throws IOException {
    try (Program backups = kubernetes.start("get", "kvb", "--watch", "-o", "name")) {
      List<JsonNode> states = kubernetes.statesDuring(List.of("wiped"), this::liveWhileWiped);
      assertThat(
              states.stream()
                  .flatMap(state -> state.at("/status/clusterID").asOptional().stream())
                  .map(JsonNode::asText)
                  .distinct())
          .isEqualTo(ids);

      StatusWiper.wipeAll(kubernetes);
      requireAllIsBack();
      kubernetes.awaitCondition("wiped", "DataLossPossible", "");
      assertThat(backups.output().lines().filter(name -> name.contains("/yearly-")).distinct())
          .as("the schedule has made one backup for each cluster ID")
          .hasSameSizeAs(ids);
    }
    loseTheStoreStates();
    loseAllButTheVolumes();
  }

  private void liveWhileWiped() {
    try (var _ = new StatusWiper(kubernetes, new SplittableRandom(Long.getLong("seed", 1)))) {
      kubernetes.applyCluster("wiped", "replicas: 2");
      kubernetes.awaitCondition("wiped", "Ready", "");
      ids.add(readEverything());
      backUp();

      operate("replace", "type: ReplaceMember, replaceMember: {member: wiped-1}");
      assertThat(readEverything()).isEqualTo(ids.getFirst());

      // Each of two voters has every acknowledged write.
      kubernetes.loseVolume("wiped-3");
      trial.awaitReason(CLUSTER, "NoQuorum");
      operate(
          "recover",
          "type: RecoverQuorum, recoverQuorum: {survivor: wiped-2, savePolicy: Never,"
              + " confirmClusterID: '%s'}".formatted(ids.getFirst()));
      ids.add(readEverything());
    }
  }

  private void backUp() {
    String spec = OF_CLUSTER + BackupFixture.claim(kubernetes, "archive");
    kubernetes.apply("StoreBackup", "once", spec);
    follow("storebackups/once");
    kubernetes.apply(
        "StoreBackupSchedule",
        "yearly",
        spec
            + ", schedule: '0 0 29 2 *', firstBackup: Immediate, deltas: {mode: Disabled},"
            + " verification: {mode: Disabled}");
    writeUntil(SCHEDULE, "it has a backup", status -> status.has("lastBackup"));
  }

  private void operate(String name, String spec) {
    kubernetes.apply("StoreOperation", name, OF_CLUSTER + spec);
    follow("storeoperations/" + name);
  }

  /// Follows an operation or a backup to its end. One wipe is not left to chance.
  private void follow(String path) {
    writeUntil(path, "it has begun", status -> isIn(status, "Running", "Succeeded", "Failed"));
    StatusWiper.wipeAll(kubernetes);
    JsonNode last = writeUntil(path, "it has ended", status -> isIn(status, "Succeeded", "Failed"));
    assertThat(last.path("phase").asText()).as(last.toPrettyString()).isEqualTo("Succeeded");
    finished.put(path, last);
  }

  private static boolean isIn(JsonNode status, String... phases) {
    return List.of(phases).contains(status.path("phase").asText());
  }

  private JsonNode writeUntil(String path, String what, Predicate<JsonNode> fits) {
    return trial
        .await(
            path,
            what,
            object -> {
              write();
              return fits.test(object.path("status"));
            })
        .path("status");
  }

  private void write() {
    String key = "key-" + acknowledged.size();
    try (var client = new StoreClient(kubernetes.service("wiped"), WRITE_TIMEOUT)) {
      client.put(key, "");
      acknowledged.add(key);
    } catch (StatusRuntimeException _) {
      // Only acknowledged writes must stay.
    }
  }

  /// Requires that both members have every acknowledged key. Returns their cluster ID.
  private String readEverything() {
    var answered = new ArrayList<String>();
    for (String endpoint : kubernetes.awaitEndpoints("wiped", 2)) {
      try (var store = new StoreContents(endpoint);
          var client = new StoreClient(endpoint, BOUND)) {
        assertThat(store.keys(0).stream().map(each -> each.getKey().toStringUtf8()).toList())
            .matches(keys -> keys.containsAll(acknowledged), "has all of " + acknowledged);
        answered.add(Long.toHexString(client.get("any", false).getHeader().getClusterId()));
      }
    }
    assertThat(answered).containsOnly(answered.getFirst());
    return answered.getFirst();
  }

  private void requireAllIsBack() {
    kubernetes.awaitCondition("wiped", "Ready", "");
    assertThat(readEverything()).isEqualTo(ids.getLast()).isNotEqualTo(ids.getFirst());
    assertThat(kubernetes.storeCluster("wiped").at("/status/clusterID").asText())
        .isEqualTo(ids.getLast());
    assertThat(kubernetes.members("wiped")).containsExactly("wiped-4", "wiped-5");
    assertThat(acknowledged).isNotEmpty();
    finished.forEach((path, status) ->
        assertThat(
                trial
                    .await(path, "it has a status", each -> each.path("status").has("phase"))
                    .path("status"))
            .isEqualTo(
                path.startsWith("storebackups/")
                    ? status.<ObjectNode>deepCopy().put("unconfirmed", true)
                    : status));
    trial.await(
        SCHEDULE,
        "it has a backup of the recovered cluster",
        schedule ->
            schedule.at("/status/clusterID").asText().equals(ids.getLast())
                && schedule.path("status").has("lastBackup"));
  }

  private void loseTheStoreStates() {
    List<String> endpoints = kubernetes.endpoints("wiped");
    lose("storestates");
    requireAllIsBack();
    assertThat(kubernetes.endpoints("wiped"))
        .as("the addresses of the same Pods")
        .isEqualTo(endpoints);
    assertThat(kubernetes.custom("storestates/wiped").isMissingNode()).isFalse();
  }

  private void loseAllButTheVolumes() {
    lose("storestates,storemembers,configmaps,pods");
    kubernetes.awaitCondition("wiped", "Stalled", "set spec.storage.existingVolumes to Adopt");
    assertThat(kubernetes.endpoints("wiped")).isEmpty();
    kubernetes.patch("wiped", "{\"storage\": {\"existingVolumes\": \"Adopt\"}}");
    requireAllIsBack();
  }

  /// The cluster is paused meanwhile, so that the operator cannot fix one loss before the next.
  private void lose(String kinds) {
    kubernetes.patch("wiped", "{\"paused\": true}");
    trial.awaitReason(CLUSTER, "Paused");
    kubernetes.kubectl("delete", kinds, "--all");
    StatusWiper.wipeAll(kubernetes);
    kubernetes.patch("wiped", "{\"paused\": false}");
  }
}
