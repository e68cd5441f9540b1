package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// The mistakes of somebody who installs a cluster again after a disaster.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class RestoreMistakesIT {
  private static final Duration BOUND = Duration.ofMinutes(5);
  private static final String CLUSTER = "storeclusters/orders";

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  RestoreMistakesIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    trial.deleteEverything();
  }

  @Test
  void correctedPrefix_restores_andANamedPointIsNotLostToOldVolumes() throws IOException {
    try (S3Server s3 = new S3Server(directory)) {
      String right = saveAndLoseEverything(s3);
      installWithTypo(right);
      assertThat(Kubernetes.mustSucceed(kubernetes.plugin("status", "orders")))
          .contains("is Healthy", "Next: it began empty", "s3://backups/pord")
          .doesNotContain("nothing to do");
      assertThat(kubernetes.kubectl("get", "events")).contains("StartedEmpty");

      apply("Adopt", "ifEmpty: StartEmpty, " + right);
      assertThat(awaitValue()).isEqualTo("good");
      assertThat(kubernetes.kubectl("get", "pvc", "-l", "kvorum.io/retired-from=orders"))
          .contains("orders-1");

      ctl("put key bad");
      uninstall();
      String point = "at: {revision: 2}, " + right;
      apply("Adopt", point);
      kubernetes.awaitCondition("orders", "Stalled", "names a point to restore");
      apply("Ignore", point);
      assertThat(awaitValue()).isEqualTo("good");
    }
  }

  @Test
  void lease_stopsTheRestore_andItsVolumesAreAdoptedOnlyWithAQuestion() throws IOException {
    try (S3Server s3 = new S3Server(directory)) {
      String right = saveAndLoseEverything(s3);
      installWithTypo(right);
      String empty = trial.clusterId("orders");
      ctl("lease grant 3000");

      String corrected = "ifEmpty: StartEmpty, " + right;
      apply("Adopt", corrected);
      assertThat(awaitValue()).isEmpty();
      assertThat(trial.clusterId("orders")).isEqualTo(empty);
      assertThat(trial.awaitReason(CLUSTER, "StartedEmpty"))
          .contains("clients have written", "kubectl kvorum restore orders");

      ctl("put key early");
      uninstall();
      apply("Adopt", corrected);
      kubernetes.awaitCondition("orders", "Stalled", "has backups that cluster " + empty);
      assertThat(kubernetes.kubectl("get", "pods", "-l", "kvorum.io/role=voter", "-o", "name"))
          .isBlank();
      apply("Ignore", corrected);
      assertThat(awaitValue()).isEqualTo("good");
    }
  }

  @Test
  void installAfterAFailedRestore_restores_andTheNextOneAdoptsThatVolume() throws IOException {
    try (S3Server s3 = new S3Server(directory)) {
      String right = saveAndLoseEverything(s3);
      apply("Adopt", right.replace("bucket: backups", "bucket: bakcups"));
      assertThat(trial.awaitReason(CLUSTER, "RestoreFailed")).contains("bakcups");
      uninstall();

      apply("Adopt", right);
      assertThat(awaitValue()).isEqualTo("good");
      assertThat(kubernetes.kubectl("get", "pvc/orders-1", "-o", "yaml"))
          .contains("awaits-restore");
      assertThat(kubernetes.kubectl("get", "pvc/orders-2", "-o", "yaml"))
          .doesNotContain("awaits-restore");

      ctl("put key better");
      uninstall();
      apply("Adopt", right);
      assertThat(awaitValue()).isEqualTo("better");
    }
  }

  /// Returns the destination, whose newest backup has revision 2.
  private String saveAndLoseEverything(S3Server s3) throws IOException {
    var _ = s3.createBucket("backups");
    String destination = BackupFixture.bucket(s3, "backups");
    trial.applyCredentials(S3Server.SECRET_KEY);
    apply("Adopt", "ifEmpty: StartEmpty, " + destination);
    kubernetes.awaitSettled("orders", 1, BOUND);
    ctl("put key good");
    kubernetes.apply("StoreBackup", "last", "clusterRef: {name: orders}, " + destination);
    trial.await(
        "storebackups/last",
        "it has succeeded",
        backup -> backup.at("/status/phase").asText().equals("Succeeded"));
    trial.deleteEverything();
    return destination;
  }

  private void installWithTypo(String destination) {
    apply("Adopt", "ifEmpty: StartEmpty, " + destination.replace("prefix: prod", "prefix: pord"));
    assertThat(awaitValue()).isEmpty();
    assertThat(trial.awaitReason(CLUSTER, "StartedEmpty")).contains("s3://backups/pord");
    assertThat(kubernetes.storeCluster("orders").path("status").has("warnings")).isFalse();
  }

  /// The operator writes its own users to this store, and those are no client's.
  private void apply(String existingVolumes, String restore) {
    kubernetes.applyCluster(
        "orders",
        "replicas: 1, auth: {enabled: true}, tls: {peer: {source: Operator}, client: {source: Operator, clientAuth: Optional}}, storage: {size: 1Gi, existingVolumes: %s}, bootstrap: {restore: {%s}}"
            .formatted(existingVolumes, restore));
  }

  private void uninstall() {
    kubernetes.kubectl("delete", "kvc/orders", "--cascade=foreground");
  }

  /// What an application reads as soon as the cluster is ready for its spec.
  private String awaitValue() {
    kubernetes.awaitSettled("orders", 1, BOUND);
    return ctl("get key --print-value-only").strip();
  }

  private String ctl(String command) {
    return Kubernetes.mustSucceed(
        kubernetes.plugin("ctl", "--cluster=orders").with("--").with(command.split(" ", -1)));
  }
}
