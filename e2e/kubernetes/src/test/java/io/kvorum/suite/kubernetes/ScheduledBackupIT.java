package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.members.Backup;
import io.kvorum.suite.members.Product;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A schedule fills a bucket while a client writes. Then the cluster is deleted with all its
/// objects, and new clusters start from the bucket alone.
@Order(3) // It waits for minutes: no run shall end with it alone.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ScheduledBackupIT {

  private static final boolean SOAK = Effort.wanted() == Effort.SOAK;

  /// With the verification's own full backup, three runs are enough to exceed the retention.
  private static final int RUNS = SOAK ? 10 : 3;

  private static final int KEPT = 3;
  private static final String SCHEDULE = "storebackupschedules/minutely";

  private final Path directory;
  private final S3Server s3;
  private final Path bucket;
  private final BackupFixture trial;
  private final Kubernetes kubernetes;

  /// What the deleted cluster held.
  ///
  /// @param time a time at which it had the revision `atTime`
  /// @param earlier a revision in the middle of the last writes
  private record Past(
      StoreContents.Read contents, Instant time, long atTime, long earlier, long last) {}

  ScheduledBackupIT(Kubernetes kubernetes, @TempDir Path directory) throws IOException {
    Program.needs("etcd", "etcdctl");
    this.directory = directory;
    this.s3 = new S3Server(directory.resolve("s3"));
    this.bucket = s3.createBucket("backups");
    this.trial = new BackupFixture(kubernetes);
    this.kubernetes = kubernetes;
  }

  @AfterEach
  void stop() {
    try (s3) {
      trial.deleteEverything();
    }
  }

  static Stream<Boolean> hostile() {
    return SOAK ? Stream.of(false, true) : Stream.of(true);
  }

  @ParameterizedTest(name = "strict and failing 30 % of calls: {0}")
  @MethodSource("hostile")
  void deletedCluster_comesBackFromTheBucket(boolean hostile) throws IOException {
    s3.filter().strict(hostile);
    s3.filter().fail(hostile ? 0.3 : 0, 1);
    trial.applyCredentials(S3Server.SECRET_KEY);
    trial.applyCluster("origin");
    Past past = live(trial.awaitEndpoint("origin"));
    trial.deleteEverything();

    restore("newest", "");
    String newest = requireState("newest", past, past.last());
    try (var store = new StoreContents(newest)) {
      assertThat(store.leases()).hasSize(3).isEqualTo(past.contents().leases());
    }
    requireUsers(newest);

    restore("earlier", ", at: {revision: %d}".formatted(past.earlier()));
    requireState("earlier", past, past.earlier());

    rejectDamagedBackups("timed", ", at: {time: '%s'}".formatted(past.time()));
    requireState("timed", past, past.atTime());
    assertThat(s3.filter().faults() > 0).isEqualTo(hostile);
  }

  private Past live(String endpoint) throws IOException {
    try (var store = new StoreContents(endpoint)) {
      var revisions = new ArrayList<>(store.fill());
      etcdctl(endpoint, "user add root:secret", "role add root", "user grant-role root root");
      kubernetes.apply(
          "StoreBackupSchedule",
          "minutely",
          "clusterRef: {name: origin}, schedule: '* * * * *', firstBackup: Immediate, deltas: {interval: 30s}, retention: {keepLast: %d}, %s"
              .formatted(KEPT, BackupFixture.bucket(s3, "backups")));
      JsonNode newest = writeDuringRuns(store);
      requireEtcdServes(newest, store);

      long atTime = store.put("mark", "at the time", 0);
      trial.awaitSaved("minutely", atTime);
      Instant time = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
      Kubernetes.await(
          "the time is past",
          BackupFixture.BOUND,
          () -> Instant.now().isAfter(time.plusSeconds(1)));

      long earlier = store.put("mark", "earlier", 0);
      etcdctl(
          endpoint,
          "del k/01 --prefix",
          "lease grant 3000",
          "user add alice:wonder",
          "role add reader",
          "role grant-permission reader read mark",
          "user grant-role alice reader");
      long last = store.put("mark", "last", 0);
      trial.awaitSaved("minutely", last);
      revisions.addAll(List.of(atTime, earlier, last));
      return new Past(store.read(revisions), time, atTime, earlier, last);
    }
  }

  /// Writes until the runs and the verification are done. Returns the newest full backup's status.
  private JsonNode writeDuringRuns(StoreContents store) throws IOException {
    var runs = new TreeMap<Long, JsonNode>();
    for (int run = 1; run <= RUNS; run++) {
      int wanted = run;
      trial.await(
          "storebackups",
          "run " + run + " has succeeded",
          list -> {
            store.put("written/" + store.revision() % 50, "in run " + wanted, 0);
            list.path("items")
                .valueStream()
                .filter(backup -> backup.at("/spec/type").asText().equals("Full"))
                .map(backup -> backup.path("status"))
                .filter(status -> status.path("phase").asText().equals("Succeeded"))
                .forEach(status -> runs.put(status.path("revision").asLong(), status));
            return runs.size() >= wanted;
          });
    }
    JsonNode verification =
        trial
            .await(SCHEDULE, "it is verified", schedule -> schedule.path("status").has("verified"))
            .at("/status/verified");
    assertThat(verification.path("revision").asLong()).isGreaterThanOrEqualTo(runs.firstKey());
    assertThat(verification.path("restoreDuration").asText()).containsPattern("[1-9]");

    // The verified backup stays beside the newest three, and the next run may be uploading.
    Kubernetes.await(
        "retention has deleted the old backups",
        BackupFixture.BOUND,
        () ->
            !Files.exists(file(runs.firstEntry().getValue()))
                && BackupFixture.files(bucket, ".db").size() <= KEPT + 1);
    assertThat(BackupFixture.files(bucket, ".db")).hasSizeGreaterThanOrEqualTo(KEPT);
    return runs.lastEntry().getValue();
  }

  private Path file(JsonNode backup) {
    return bucket.resolve(backup.path("uri").asText().replace("s3://backups/", ""));
  }

  private void requireEtcdServes(JsonNode backup, StoreContents origin) throws IOException {
    Path copy = Files.copy(file(backup), directory.resolve("full.db"));
    assertThat(Files.size(copy)).isEqualTo(backup.path("sizeBytes").asLong());
    assertThat(Kubernetes.mustSucceed(Program.command("sha256sum", copy.toString())))
        .startsWith(backup.path("sha256").asText() + " ");
    long revision = backup.path("revision").asLong();
    try (var etcd =
            Backup.serve(Product.ETCD, Files.createDirectory(directory.resolve("etcd")), copy);
        var store = new StoreContents(etcd.member(0).endpoint())) {
      assertThat(store.revision()).isEqualTo(revision);
      assertThat(store.keys(revision)).isEqualTo(origin.keys(revision));
    }
  }

  private void restore(String name, String more) {
    trial.applyCluster(
        name,
        "bootstrap: {restore: {bumpRevision: 0, %s%s}}"
            .formatted(BackupFixture.bucket(s3, "backups"), more));
  }

  /// The cluster says that it has this revision, and equals the old one there. Returns its
  /// endpoint.
  private String requireState(String cluster, Past past, long revision) {
    String endpoint = trial.awaitEndpoint(cluster);
    assertThat(kubernetes.storeCluster(cluster).at("/status/restoredFrom/revision").asLong())
        .isEqualTo(revision);
    try (var store = new StoreContents(endpoint)) {
      assertThat(store.revision()).isEqualTo(revision);
      assertThat(store.hash(revision)).isEqualTo(past.contents().hashes().get(revision));
      assertThat(store.keys(revision)).isEqualTo(past.contents().keys().get(revision));
    }
    return endpoint;
  }

  /// The user was added after the last run, with a password and a role.
  private static void requireUsers(String endpoint) {
    etcdctl(endpoint, "auth enable", "--user=alice:wonder get mark");
    Program.Result write =
        BackupFixture.etcdctl(endpoint, "--user=alice:wonder put mark mine")
            .run(BackupFixture.BOUND);
    assertThat(write.errors()).contains("permission denied");
    etcdctl(endpoint, "--user=root:secret auth disable");
  }

  /// Damages every full backup, since an older one could stand in for the newest. Fixes them after
  /// the rejection, so that the next attempt succeeds.
  private void rejectDamagedBackups(String cluster, String more) throws IOException {
    List<Path> fulls = BackupFixture.files(bucket, ".db");
    flipOneBit(fulls);
    restore(cluster, more);
    String message = trial.awaitReason("storeclusters/" + cluster, "RestoreFailed");
    assertThat(message)
        .contains("Damaged")
        .containsAnyOf(
            fulls.stream().map(file -> file.getFileName().toString()).toArray(String[]::new));
    assertThat(kubernetes.pod(cluster + "-1").isMissingNode()).as("no member starts").isTrue();
    flipOneBit(fulls);
  }

  private static void flipOneBit(List<Path> files) throws IOException {
    for (Path file : files) {
      byte[] bytes = Files.readAllBytes(file);
      bytes[bytes.length / 2] = (byte) (bytes[bytes.length / 2] ^ 1);
      Files.write(file, bytes);
    }
  }

  private static void etcdctl(String endpoint, String... commands) {
    for (String command : commands) {
      Kubernetes.mustSucceed(BackupFixture.etcdctl(endpoint, command));
    }
  }
}
