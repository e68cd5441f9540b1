package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Backups and restores with wrong settings, other sources, and processes that die.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Disruptive
@Tag("kubernetes")
final class BackupFailuresIT {

  private static final Duration BOUND = BackupFixture.BOUND;

  private final S3Server s3;
  private final BackupFixture trial;
  private final Kubernetes kubernetes;

  BackupFailuresIT(Kubernetes kubernetes, @TempDir Path directory) throws IOException {
    Program.needs("etcd", "etcdctl");
    this.s3 = new S3Server(directory.resolve("s3"));
    this.trial = new BackupFixture(kubernetes);
    this.kubernetes = kubernetes;
  }

  @AfterEach
  void reset() {
    s3.filter().full(false);
    s3.filter().reject(_ -> Optional.empty());
    trial.deleteEverything();
  }

  @AfterAll
  void stop() {
    s3.close();
  }

  @Test
  void schedule_saysWhatToFix_andGoesOnOnceItIsFixed() throws IOException {
    Path bucket = s3.createBucket("shared");
    trial.applyCredentials("wrong");
    trial.applyCluster("saved");
    try (var store = new StoreContents(trial.awaitEndpoint("saved"))) {
      long first = store.put("key", "first", 0);
      schedule("one", "shared");
      assertThat(trial.awaitReason("storebackupschedules/one", "AccessDenied"))
          .contains("shared", "Secret s3");
      trial.applyCredentials(S3Server.SECRET_KEY);
      trial.awaitSaved("one", first);

      List<Path> good = BackupFixture.files(bucket, ".db");
      s3.filter().full(true);
      long second = store.put("key", "second", 0);
      assertThat(trial.awaitReason("storebackupschedules/one", "DestinationFull"))
          .contains("quota");
      s3.filter().full(false);
      trial.awaitSaved("one", second);

      schedule("two", "shared");
      assertThat(trial.awaitReason("storebackupschedules/two", "DestinationInUse"))
          .containsPattern("\\bone\\b");
      assertThat(BackupFixture.files(bucket, ".db")).isNotEmpty().isEqualTo(good);
      s3.createBucket("own");
      schedule("two", "own");
      trial.awaitSaved("two", second);
    }
  }

  /// After its first full backup the schedule makes only deltas, except on a leap day.
  private void schedule(String name, String bucket) {
    kubernetes.apply(
        "StoreBackupSchedule",
        name,
        "clusterRef: {name: saved}, schedule: '0 0 29 2 *', firstBackup: Immediate, deltas: {interval: 10s}, verification: {mode: Disabled}, "
            + BackupFixture.bucket(s3, bucket));
  }

  @Test
  void clusterWithTlsAndUsers_isSavedToAClaim_andRestoredFromIt(@TempDir Path directory)
      throws IOException {
    trial.applyCluster("secure", "tls: {client: {source: Operator}}");
    for (String command :
        List.of(
            "put key value",
            "user add root:secret",
            "role add root",
            "user grant-role root root",
            "user add app:secret",
            "role add reader",
            "role grant-permission reader read key",
            "user grant-role app reader",
            "auth enable")) {
      Kubernetes.mustSucceed(asApplication("secure", directory, command));
    }
    kubernetes.apply(
        "StoreBackup",
        "once",
        "clusterRef: {name: secure}, job: {workVolume: {size: 1Gi}}, "
            + BackupFixture.claim(kubernetes, "archive"));
    JsonNode backup =
        trial.await(
            "storebackups/once",
            "it has ended",
            object -> object.path("status").has("completionTime"));
    assertThat(backup.at("/status/phase").asText())
        .as(backup.toPrettyString())
        .isEqualTo("Succeeded");
    kubernetes.kubectl("delete", "kvc", "secure");

    trial.applyCluster(
        "copy",
        "tls: {client: {source: Operator}}",
        "bootstrap: {restore: {backupRef: {name: once}}}");
    assertThat(Kubernetes.mustSucceed(asApplication("copy", directory, "get key")))
        .isEqualTo("key\nvalue\n");
    assertThat(asApplication("copy", directory, "put key other").run(BOUND).errors())
        .contains("permission denied");
    assertThat(kubernetes.storeCluster("copy").at("/status/restoredFrom/revision").asLong())
        .isPositive()
        .isEqualTo(backup.at("/status/revision").asLong());
  }

  /// etcdctl with the certificate of the user `app`. No certificate names a Pod's address.
  private Program.Launch asApplication(String cluster, Path directory, String command)
      throws IOException {
    String endpoint = trial.awaitEndpoint(cluster);
    JsonNode secret =
        kubernetes.get(
            "/api/v1/namespaces/%s/secrets/%s-client-app"
                .formatted(kubernetes.namespace(), cluster));
    for (String key : List.of("tls.crt", "tls.key")) {
      Files.write(
          directory.resolve(key),
          Base64.getDecoder().decode(secret.path("data").path(key).asText()));
    }
    return BackupFixture.etcdctl("https://" + endpoint, command)
        .with("--cert=tls.crt", "--key=tls.key", "--insecure-skip-tls-verify")
        .in(directory);
  }

  @Test
  void fileOfStockEtcd_isRestored_thoughOperatorAndJobAreKilled(@TempDir Path directory)
      throws IOException {
    Path file = Files.createDirectory(s3.createBucket("moved").resolve("prod")).resolve("etcd.db");
    List<Long> revisions;
    StoreContents.Read saved;
    try (var etcd = new MemberCluster(Product.ETCD, directory, 1).start();
        var store = new StoreContents(etcd.member(0).endpoint())) {
      revisions = store.fill();
      saved = store.read(revisions);
      etcd.succeed("snapshot", "save", file.toString());
    }
    trial.applyCredentials(S3Server.SECRET_KEY);

    killDuringTheDownload(
        "moved",
        "bootstrap: {restore: {file: etcd.db, bumpRevision: 0, %s}}"
            .formatted(BackupFixture.bucket(s3, "moved")));

    try (var store = new StoreContents(trial.awaitEndpoint("moved"))) {
      assertThat(store.read(revisions)).isEqualTo(saved);
    }
    assertThat(kubernetes.members("moved")).containsExactly("moved-1");
  }

  /// The bucket does not answer the Job's read until the operator and the Job are dead.
  private void killDuringTheDownload(String cluster, String spec) {
    var reading = new AtomicBoolean();
    var killed = new CompletableFuture<Boolean>();
    s3.filter()
        .reject(call -> {
          if (call.readsObject()) {
            reading.set(true);
            killed.join();
          }
          return Optional.empty();
        });
    try {
      trial.applyCluster(cluster, spec);
      trial.await("storeclusters/" + cluster, "its Job reads the file", _ -> reading.get());
      String pod =
          kubernetes.kubectl(
              "get",
              "pods",
              "-l",
              "job-name=" + cluster + "-1-restore",
              "-o",
              "jsonpath={.items[0].metadata.name}");
      kubernetes.killOperator();
      kubernetes.signal(kubernetes.container(pod), "KILL");
    } finally {
      killed.complete(true);
    }
  }
}
