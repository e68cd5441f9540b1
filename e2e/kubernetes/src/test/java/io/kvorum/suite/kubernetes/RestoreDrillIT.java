package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.docs.Page;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A drill that makes backups of its own, and a move, with the commands of docs/run/drills.md and
/// forks.md. [GuidesIT] runs the ordinary drill.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class RestoreDrillIT {
  private static final String SCHEDULE = "storebackupschedules/orders";

  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  @TempDir private Path directory;

  RestoreDrillIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
  }

  @AfterEach
  void deleteEverything() {
    trial.deleteEverything();
  }

  @Test
  void drills_leaveProductionsBackups_andAPersonConfirmsAMove() throws IOException {
    String skipDrill =
        Page.read("docs/run/drills.md").blockUnder("If the drill makes backups too").script();
    String supersede = Page.read("docs/run/forks.md").blockUnder("Choose").script();
    try (S3Server s3 = new S3Server(directory)) {
      Path bucket = s3.createBucket("backups");
      String destination = BackupFixture.bucket(s3, "backups");
      String production = applyAndWrite(kubernetes, destination);
      List<Path> saved = BackupFixture.files(bucket, ".db");

      String drill;
      try (LocalKubernetes elsewhere = kubernetes.withNamespace("drill")) {
        drill = applyAndWrite(elsewhere, destination);
        elsewhere.kubectl("delete", "kvc,kvbs", "--all");
      }
      assertThat(BackupFixture.files(bucket, ".db")).containsAll(saved);
      String restore = "replicas: 1, bootstrap: {restore: {%s}}".formatted(destination);
      kubernetes.apply("StoreCluster", "early", restore);
      assertThat(trial.awaitReason("storeclusters/early", "RestoreFailed"))
          .contains("AmbiguousCluster", production, drill);
      kubernetes.kubectl("delete", "kvc/early");

      write(trial);
      String warning =
          fork(trial.await(SCHEDULE, "it warns", schedule -> !fork(schedule).isEmpty()));
      assertThat(warning).contains("a restore will ask", drill + "/", "deletes no backup");
      var _ = run(kubernetes, withValues(skipDrill, warning, production));
      var _ = trial.await(SCHEDULE, "it is content", schedule -> fork(schedule).isEmpty());
      kubernetes.apply("StoreCluster", "drill", restore);
      var _ = trial.awaitEndpoint("drill");
      // A restored backup is TIMELINE/SEQUENCE/...; the drill is only named.
      assertThat(kubernetes.storeCluster("drill").at("/status/restoredFrom").toString())
          .contains(production + "/")
          .doesNotContain(drill + "/");
      kubernetes.kubectl("delete", "kvc/drill");

      try (LocalKubernetes elsewhere = kubernetes.withNamespace("moved")) {
        String moved = applyAndWrite(elsewhere, destination);
        String advice = new BackupFixture(elsewhere).awaitReason(SCHEDULE, "Forked");
        assertThat(advice).contains(production + "/", "], by: " + moved + "}", "spec.purpose");
        assertThat(run(elsewhere, withValues(supersede, advice, moved))).contains("condition met");
        elsewhere.kubectl("delete", "kvc,kvbs", "--all");
      }
    }
  }

  @Test
  void clusterThatBeganEmpty_isToldOfTheRealBackups_andARestoreBringsThem() throws IOException {
    try (S3Server s3 = new S3Server(directory)) {
      var _ = s3.createBucket("backups");
      String destination = BackupFixture.bucket(s3, "backups");
      String production = applyAndWrite(kubernetes, destination);
      kubernetes.kubectl("delete", "kvc,kvbs", "--all");
      kubernetes.kubectl("delete", "pvc", "--all");

      trial.applyCluster("orders");
      applySchedule(kubernetes, destination);
      assertThat(trial.awaitReason(SCHEDULE, "Forked"))
          .contains("no client has written", production, "kubectl kvorum restore orders")
          .doesNotContain("supersede");

      var _ = run(kubernetes, "kubectl kvorum restore orders --yes\n");
      try (var store = new StoreContents(trial.awaitEndpoint("orders"))) {
        assertThat(store.keys(store.revision())).hasSize(1);
      }
      var _ = trial.awaitReason(SCHEDULE, "BackedUp");
    }
  }

  /// The message of the schedule's warning `Forked`; empty if it has none.
  private static String fork(JsonNode schedule) {
    return schedule
        .at("/status/warnings")
        .valueStream()
        .filter(warning -> warning.path("reason").asText().equals("Forked"))
        .map(warning -> warning.path("message").asText())
        .findFirst()
        .orElse("");
  }

  /// The manual's commands, with the values that a schedule has given.
  private static String withValues(String block, String advice, String own) {
    String ends = advice.replaceFirst("(?s).*timelines: \\[(.*?)].*", "$1").replace(",", "\",\"");
    return block.replace("d41d8c-1/7/48190", ends).replace("3f9c2a-1", own);
  }

  /// Applies production's manifests, and returns the timeline in which a write was saved.
  private static String applyAndWrite(Kubernetes in, String destination) {
    var site = new BackupFixture(in);
    site.applyCredentials(S3Server.SECRET_KEY);
    site.applyCluster(
        "orders", "bootstrap: {restore: {ifEmpty: StartEmpty, %s}}".formatted(destination));
    write(site);
    applySchedule(in, destination);
    return site.await(
            SCHEDULE, "it has a backup", schedule -> schedule.path("status").has("lastBackup"))
        .at("/status/lastBackup/timeline")
        .asText();
  }

  private static void applySchedule(Kubernetes in, String destination) {
    in.apply(
        "StoreBackupSchedule",
        "orders",
        "clusterRef: {name: orders}, schedule: '0 0 29 2 *', deltas: {interval: 10s}, retention: {keepLast: 1}, verification: {mode: Disabled}, %s"
            .formatted(destination));
  }

  private static void write(BackupFixture site) {
    try (var store = new StoreContents(site.awaitEndpoint("orders"))) {
      var _ = store.put("key", "value", 0);
    }
  }

  /// Returns the output of the block's commands, which must all succeed.
  private String run(LocalKubernetes in, String block) throws IOException {
    try (var terminal = new Terminal(in, directory)) {
      return terminal.mustSucceed("(set -e\n" + block + ")");
    }
  }
}
