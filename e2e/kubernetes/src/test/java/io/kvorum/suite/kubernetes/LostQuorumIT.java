package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Two of three members are lost, first for a while and then for good. The test does what the
/// conditions and `kubectl kvorum recover` tell a user to do.
@Disruptive
@Tag("kubernetes")
final class LostQuorumIT {

  private static final Duration BOUND = BackupFixture.BOUND;
  private static final String CLUSTER = "storeclusters/lost";

  private final BackupFixture trial;
  private final LocalKubernetes kubernetes;

  LostQuorumIT(LocalKubernetes kubernetes) {
    this.trial = new BackupFixture(kubernetes);
    this.kubernetes = kubernetes;
  }

  @Test
  void recovery_isRejectedWhileAQuorumAnswers_andElseKeepsWhatItSays() {
    kubernetes.applyCluster("lost", "replicas: 3, failurePolicy: {replaceAfter: 1h}");
    kubernetes.awaitSettled("lost", 3, BOUND);
    String id = kubernetes.storeCluster("lost").at("/status/clusterID").asText();
    // The operator must outlive the loss, so a member on its node is the survivor.
    List<String> members =
        kubernetes.members("lost").stream()
            .sorted(
                Comparator.comparing(member -> !nodeOf(member).equals(kubernetes.nodeOfOperator())))
            .toList();
    String survivor = members.getFirst();
    List<String> others = members.subList(1, 3);
    rejectAfterOneComesBack(survivor, others, id);

    long kept;
    List<KeyValue> keys;
    try (var store = new StoreContents(endpoint(survivor))) {
      kept = store.fill().getLast();
      keys = store.keys(kept);
    }
    long highest = writeWithout(survivor, others.getFirst());
    others.stream().map(this::nodeOf).forEach(kubernetes::powerOff);
    others.forEach(kubernetes::loseVolume);
    plugin("resume", survivor);
    awaitMissing(others);
    String volume = claim(survivor).at("/spec/volumeName").asText();

    assertThat(plugin("recover", "lost"))
        .contains(others)
        .containsPattern(survivor + " .*\\b" + kept + "\\b")
        .contains("--survivor", "--confirm-cluster-id", id);
    plugin("recover", "lost", "--survivor", survivor, "--confirm-cluster-id", id);
    trial.await(CLUSTER, "it is recovered", cluster -> cluster.path("status").has("restoredFrom"));
    kubernetes.awaitSettled("lost", 3, BOUND);

    assertThat(kubernetes.members("lost")).doesNotContainAnyElementsOf(members);
    for (String member : kubernetes.members("lost")) {
      try (var store = new StoreContents(endpoint(member))) {
        assertThat(store.keys(0)).isEqualTo(keys);
        assertThat(store.revision()).as("no revision is used twice").isGreaterThan(highest);
      }
    }
    requireLossIsTold(id, kept, highest);
    assertThat(claim(survivor).at("/metadata/labels/kvorum.io~1retired-from").asText())
        .isEqualTo("lost");
    assertThat(kubernetes.kubectl("get", "pv", volume)).contains("Bound");
  }

  private void rejectAfterOneComesBack(String survivor, List<String> others, String id) {
    List<String> nodes = others.stream().map(this::nodeOf).toList();
    nodes.forEach(kubernetes::powerOff);
    awaitMissing(others);
    kubernetes.powerOn(nodes.getFirst());
    kubernetes.awaitCondition("lost", "Available", "");

    kubernetes.apply(
        "StoreOperation",
        "hasty",
        "clusterRef: {name: lost}, type: RecoverQuorum, recoverQuorum: {survivor: %s, confirmClusterID: '%s'}"
            .formatted(survivor, id));
    JsonNode rejected =
        trial.await(
            "storeoperations/hasty",
            "it has failed",
            operation -> operation.at("/status/phase").asText().equals("Failed"));
    assertThat(rejected.path("status").findValuesAsText("reason"))
        .containsAnyOf("QuorumAvailable", "Unreachable");

    kubernetes.powerOn(nodes.getLast());
    kubernetes.awaitSettled("lost", 3, BOUND);
    assertThat(kubernetes.members("lost")).contains(survivor).containsAll(others);
    assertThat(kubernetes.storeCluster("lost").at("/status/clusterID").asText()).isEqualTo(id);
  }

  /// Suspends a member, and makes writes that it will never have. Returns the last revision.
  private long writeWithout(String suspended, String other) {
    // The plugin would reject this whenever another member has just missed a call. The operator
    // waits.
    kubernetes.patch("lost", "{\"suspendedMembers\":[\"%s\"]}".formatted(suspended));
    trial.awaitReason(CLUSTER, "Suspended");
    Kubernetes.await(
        suspended + " runs without the store",
        BOUND,
        () -> {
          JsonNode pod = kubernetes.pod(suspended);
          return pod.at("/spec/containers/0/args/0").asText().equals("suspend")
              && pod.at("/status/containerStatuses/0/state").has("running");
        });
    assertThat(kubernetes.endpointsByName("lost")).doesNotContainKey(suspended);
    try (var store = new StoreContents(endpoint(other))) {
      Kubernetes.await("the other two serve", BOUND, () -> store.put("unlucky", "1", 0) > 0);
      return store.put("unlucky", "2", 0);
    }
  }

  private void awaitMissing(List<String> members) {
    trial.await(
        CLUSTER,
        "Available names " + members,
        cluster -> {
          JsonNode condition = Kubernetes.condition(cluster, "Available");
          return condition.path("status").asText().equals("False")
              && members.stream().allMatch(condition.path("message").asText()::contains);
        });
  }

  /// The operator may not have seen the last writes, but it claims none that were not made.
  private void requireLossIsTold(String formerId, long kept, long highest) {
    JsonNode cluster = kubernetes.storeCluster("lost");
    JsonNode recovery = kubernetes.custom("storestates/lost").at("/spec/data");
    assertThat(recovery.findPath("formerClusterId").asText()).isEqualTo(formerId);
    assertThat(cluster.at("/status/restoredFrom/revision").asLong()).isEqualTo(kept);
    assertThat(recovery.findPath("highestRevision").asLong(-1)).isBetween(0L, highest);
    kubernetes.awaitCondition("lost", "DataLossPossible", "up to revision " + kept);

    String id = cluster.at("/status/clusterID").asText();
    assertThat(id).isNotEmpty().isNotEqualTo(formerId);
    kubernetes.patch("lost", "{\"dataLossAcknowledgedFor\":\"%s\"}".formatted(id));
    trial.await(
        CLUSTER,
        "the loss is acknowledged",
        now ->
            !Kubernetes.condition(now, "DataLossPossible").path("status").asText().equals("True"));
  }

  private String nodeOf(String member) {
    return kubernetes.container(member).node();
  }

  private String endpoint(String member) {
    return kubernetes.endpoint(kubernetes.pod(member));
  }

  private JsonNode claim(String name) {
    return kubernetes.get(
        "/api/v1/namespaces/%s/persistentvolumeclaims/%s".formatted(kubernetes.namespace(), name));
  }

  private String plugin(String... arguments) {
    Program.Result result = kubernetes.plugin(arguments).run(BOUND);
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    return result.output();
  }
}
