package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// What docs/run says of a restore in place, and of one manifest for Git.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class RestoreInPlaceIT {
  private static final Duration BOUND = BackupFixture.BOUND;
  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  RestoreInPlaceIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    kubernetes.kubectl("delete", "statefulset,kvo", "--all");
    trial.deleteEverything();
  }

  @Test
  void badDeletion_isUndoneInPlace_andThatIsUndoneAgain() throws Exception {
    kubernetes.applyCluster("live", "storage: {size: 1Gi, retention: {whenDeleted: Delete}}");
    kubernetes.awaitSettled("live", 3, BOUND);
    kubernetes.apply(
        "StoreBackupSchedule",
        "nightly",
        "clusterRef: {name: live}, schedule: '0 0 29 2 *', firstBackup: Immediate, verification: {mode: Disabled}, "
            + BackupFixture.claim(kubernetes, "in-place"));
    trial.awaitSaved("nightly", 1);
    String service = kubernetes.service("live");
    Map<String, String> plain = Map.of("endpoints", "http://" + service);
    try (var writer = new SteadyWriter(plain, service);
        var store = new StoreContents(service);
        var reader = new UserClient(plain, service)) {
      long good = store.put("precious", "yes", 0);
      Kubernetes.mustSucceed(BackupFixture.etcdctl(service, "del precious"));
      List<String> members = kubernetes.members("live");
      assertThat(restore("live", "typo", "at: {revision: 999999999}"))
          .startsWith("Failed JobFailed")
          .contains("OutOfRange");
      kubernetes.awaitSettled("live", 3, BOUND);
      assertThat(kubernetes.members("live")).isEqualTo(members);
      var _ = writer.awaitProgress();

      List<String> before = List.copyOf(writer.acknowledged);
      String end = restore("live", "back", "at: {revision: " + good + "}");
      System.out.println(end + "; writes paused for " + writer.awaitProgress());
      assertThat(end).startsWith("Succeeded");
      assertThat(reader.get("precious")).isEqualTo("yes");
      long raised = store.put("later", "", 0);
      assertThat(raised).isGreaterThan(1_000_000_000);
      assertThat(writer.stored()).doesNotContain(before.getLast());

      assertThat(restore("live", "forth", end.replaceFirst(".*(claimName: \\S+).*", "$1")))
          .startsWith("Succeeded");
      System.out.println("writes paused for " + writer.awaitProgress());
      assertThat(reader.get("precious")).isEmpty();
      assertThat(writer.stored()).containsAll(before);
      assertThat(store.put("later", "", 0)).isGreaterThan(raised);
      assertThat(kubernetes.service("live")).isEqualTo(service);
    }
    kubernetes.patch(
        "live", "{\"bootstrap\": {\"restore\": {\"backupRef\": {\"name\": \"any\"}}}}");
    trial.await(
        "storeclusters/live",
        "the edit is reported",
        cluster -> cluster.at("/status/warnings").toString().contains("InvalidSpec"));
  }

  @Test
  void claimOfARemovedMember_isRestoredInPlace() throws Exception {
    kubernetes.applyCluster(
        "kept",
        "replicas: 2, storage: {size: 1Gi, retention: {whenDeleted: Delete, whenScaled: Retain}}");
    try (var store = new StoreContents(kubernetes.awaitEndpoints("kept", 2).getFirst())) {
      store.put("precious", "yes", 0);
    }
    var removed = new ArrayList<>(kubernetes.members("kept"));
    kubernetes.patch("kept", "{\"replicas\": 1}");
    String endpoint = kubernetes.awaitEndpoints("kept", 1).getFirst();
    removed.removeAll(kubernetes.members("kept"));
    kubernetes.kubectl("wait", "--for=delete", "--timeout=100s", "pod/" + removed.getFirst());
    Kubernetes.mustSucceed(BackupFixture.etcdctl(endpoint, "del precious"));

    assertThat(restore("kept", "removed", "claimName: " + removed.getFirst()))
        .startsWith("Succeeded");

    String restored = kubernetes.awaitEndpoints("kept", 1).getFirst();
    assertThat(Kubernetes.mustSucceed(BackupFixture.etcdctl(restored, "get precious")))
        .contains("yes");
  }

  private String restore(String cluster, String name, String fields) {
    return trial.operate(
        name,
        "clusterRef: {name: %s}, type: Restore, restore: {confirmClusterID: '%s', %s}"
            .formatted(cluster, trial.clusterId(cluster), fields));
  }

  @Test
  void oneManifest_isRightOnTheFirstDay_andAfterEachDisaster() throws Exception {
    try (S3Server s3 = new S3Server(directory)) {
      trial.applyCredentials(S3Server.SECRET_KEY);
      applyFromGit(BackupFixture.bucket(s3, "git"));
      assertThat(trial.awaitReason("storeclusters/git", "RestoreFailed"))
          .contains("DestinationUnavailable", "create the bucket");
      s3.createBucket("git");
      var written = new ArrayList<String>();
      for (String day : List.of("first", "second", "recovered", "third")) {
        kubernetes.awaitSettled("git", 2, BOUND);
        try (var store = new StoreContents(kubernetes.service("git"))) {
          assertThat(store.keys(0))
              .map(pair -> pair.getKey().toStringUtf8())
              .containsExactlyInAnyOrderElementsOf(written);
          if (day.equals("third")) {
            break;
          }
          written.add(day);
          long revision = store.put(day, "", 0);
          trial.await(
              "storebackupschedules/git",
              "it is saved",
              schedule ->
                  schedule.at("/status/clusterID").asText().equals(trial.clusterId("git"))
                      && schedule.at("/status/lastBackup/revision").asLong() >= revision);
        }
        if (day.equals("second")) {
          recover("git");
        } else {
          trial.deleteEverything();
          applyFromGit(BackupFixture.bucket(s3, "git"));
        }
      }
      JsonNode ancestors = kubernetes.storeCluster("git").at("/status/restoredFrom/ancestors");
      assertThat(ancestors).hasSize(4);
      assertThat(ancestors.get(1).asText()).matches("\\p{XDigit}+-1/at/\\p{XDigit}{8}");
      trial.awaitSaved("git", 1);
    }
  }

  private void applyFromGit(String destination) {
    kubernetes.applyCluster(
        "git",
        "replicas: 2, storage: {size: 1Gi, existingVolumes: Adopt, retention: {whenDeleted: Delete}}, bootstrap: {restore: {ifEmpty: StartEmpty, %s}}"
            .formatted(destination));
    kubernetes.apply(
        "StoreBackupSchedule",
        "git",
        "clusterRef: {name: git}, schedule: '0 0 29 2 *', firstBackup: Immediate, deltas: {interval: 30s}, verification: {mode: Disabled}, "
            + destination);
  }

  @Test
  void backupTool_bringsEverythingBack_volumesLast_andThenElsewhere() throws IOException {
    kubernetes.applyCluster("tool", "replicas: 2, storage: {size: 1Gi, existingVolumes: Adopt}");
    try (var store = new StoreContents(kubernetes.awaitEndpoints("tool", 2).getFirst())) {
      var _ = store.put("kept", "", 0);
    }
    move(kubernetes, () -> trial.awaitReason("storeclusters/tool", "DataLost"));
    assertHasTheKey(kubernetes);

    try (LocalKubernetes elsewhere = kubernetes.withNamespace("elsewhere")) {
      move(elsewhere, () -> {});
      elsewhere.awaitCondition("tool", "Stalled", "kubectl kvorum recover tool -n elsewhere");
      String advice = Kubernetes.mustSucceed(elsewhere.plugin("recover", "tool"));
      String flags = advice.replaceFirst("(?s).*(--survivor .*?)\n.*", "$1");
      Kubernetes.mustSucceed(elsewhere.plugin(("recover tool " + flags).split(" ", -1)));
      assertHasTheKey(elsewhere);
    }
  }

  private static void assertHasTheKey(Kubernetes in) {
    try (var store = new StoreContents(in.awaitEndpoints("tool", 2).getLast())) {
      assertThat(store.keys(0)).map(pair -> pair.getKey().toStringUtf8()).containsExactly("kept");
    }
  }

  /// Does what Velero does: every object gets a new UID, and has no status and no owner.
  private void move(Kubernetes to, Runnable beforeTheVolumes) throws IOException {
    String objects = export("secrets,storestates,storemembers,configmap/tool-bootstrap,kvc");
    String claims = export("pvc");
    List<String> volumes =
        List.of(
            kubernetes
                .kubectl("get", "pvc", "-o=jsonpath={.items[*].spec.volumeName}")
                .split(" ", -1));
    volumes.forEach(name ->
        kubernetes.kubectl(
            "patch", "pv", name, "-p={\"spec\": {\"persistentVolumeReclaimPolicy\": \"Retain\"}}"));
    kubernetes.kubectl("delete", "kvc", "--all", "--cascade=foreground");
    kubernetes.kubectl("delete", "pvc,secrets", "--all");
    to.apply(objects);
    beforeTheVolumes.run();
    volumes.forEach(
        name -> kubernetes.kubectl("patch", "pv", name, "-p={\"spec\": {\"claimRef\": null}}"));
    to.apply(claims);
  }

  private String export(String kinds) throws IOException {
    var manifests = new StringBuilder();
    for (String kind : kinds.split(",", -1)) {
      JsonNode found = new ObjectMapper().readTree(kubernetes.kubectl("get", kind, "-o=json"));
      for (JsonNode object :
          found.has("items") ? found.path("items").valueStream().toList() : List.of(found)) {
        ((ObjectNode) object).remove("status");
        object
            .withObject("/metadata")
            .retain("name", "labels", "annotations")
            .withObject("/annotations")
            .remove("pv.kubernetes.io/bind-completed");
        manifests.append(object);
      }
    }
    return manifests.toString();
  }

  /// Loses one of two members.
  private void recover(String cluster) {
    List<String> members = kubernetes.members(cluster);
    String id = trial.clusterId(cluster);
    kubernetes.loseVolume(members.getLast());
    trial.awaitReason("storeclusters/" + cluster, "DataLost");
    assertThat(
            trial.operate(
                "recover-" + cluster,
                "clusterRef: {name: %s}, type: RecoverQuorum, recoverQuorum: {survivor: %s, confirmClusterID: '%s'}"
                    .formatted(cluster, members.getFirst(), id)))
        .startsWith("Succeeded");
  }

  @Test
  void upstreamEtcd_isRestoredAndRecovered() {
    kubernetes.needsUpstreamEtcd();
    String destination = BackupFixture.claim(kubernetes, "of-etcd");
    kubernetes.applyCluster(
        "stock",
        "replicas: 2, engine: Etcd, version: v3.6.18, image: {repository: quay.io/coreos/etcd, command: [etcd]}, storage: {size: 1Gi, retention: {whenDeleted: Delete}}, bootstrap: {restore: {ifEmpty: StartEmpty, %s}}"
            .formatted(destination));
    kubernetes.awaitSettled("stock", 2, BOUND);
    String service = kubernetes.service("stock");
    try (var store = new StoreContents(service)) {
      var _ = store.put("saved", "", 0);
      kubernetes.apply("StoreBackup", "once", "clusterRef: {name: stock}, " + destination);
      trial.await(
          "storebackups/once",
          "it has succeeded",
          backup -> backup.at("/status/phase").asText().equals("Succeeded"));
      var _ = store.put("unsaved", "", 0);
    }
    assertThat(restore("stock", "stock", "backupRef: {name: once}")).startsWith("Succeeded");
    kubernetes.awaitSettled("stock", 2, BOUND);
    recover("stock");
    for (String endpoint : kubernetes.awaitEndpoints("stock", 2)) {
      try (var store = new StoreContents(endpoint)) {
        assertThat(store.keys(0))
            .map(pair -> pair.getKey().toStringUtf8())
            .containsExactly("saved");
        assertThat(store.revision()).isGreaterThan(2_000_000_000);
      }
    }
  }
}
