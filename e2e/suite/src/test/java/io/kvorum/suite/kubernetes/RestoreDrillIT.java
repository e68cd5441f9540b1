package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Page;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.s3.S3Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// Follows docs/run/drills.md and forks.md, with the pages' own manifest and commands.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
@Tag("nightly")
final class RestoreDrillIT {
  private final LocalKubernetes kubernetes;
  private final BackupFixture trial;
  private final List<String> blocks;
  @TempDir private Path directory;

  RestoreDrillIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.trial = new BackupFixture(kubernetes);
    this.blocks =
        Stream.of("docs/run/drills.md", "docs/run/forks.md")
            .flatMap(page -> Page.read(page).blocks().stream())
            .map(Page.Block::script)
            .toList();
  }

  @AfterEach
  void deleteEverything() {
    trial.deleteEverything();
  }

  @Test
  void drills_leaveProductionsBackups_andAPersonConfirmsAMove() throws IOException {
    assertThat(blocks).hasSize(4);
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
      String manifest = blocks.get(0).replaceFirst("destination: .*", destination);
      kubernetes.apply(manifest.replace("name: drill", "name: early"));
      assertThat(trial.awaitReason("storeclusters/early", "RestoreFailed"))
          .contains("AmbiguousCluster", production, drill);
      kubernetes.kubectl("delete", "kvc/early");

      assertThat(run(kubernetes, blocks.get(2))).isNotEmpty().doesNotContain("supersede");
      kubernetes.apply(manifest);
      var _ = trial.awaitEndpoint("drill");
      // A restored backup is TIMELINE/SEQUENCE/...; the outlived timeline is only named.
      assertThat(run(kubernetes, blocks.get(1)))
          .contains(production + "/", "not restored: " + drill)
          .doesNotContain(drill + "/");

      try (LocalKubernetes elsewhere = kubernetes.withNamespace("moved")) {
        String moved = applyAndWrite(elsewhere, destination);
        String advice =
            new BackupFixture(elsewhere).awaitReason("storebackupschedules/demo", "Forked");
        assertThat(advice).contains(production + "/", "], by: " + moved + "}", "spec.purpose");
        String ends =
            advice.replaceFirst("(?s).*timelines: \\[(.*?)].*", "$1").replace(",", "\",\"");
        assertThat(
                run(
                    elsewhere,
                    blocks.get(3).replace("d41d8c-1/7/48190", ends).replace("3f9c2a-1", moved)))
            .contains("condition met");
        elsewhere.kubectl("delete", "kvc,kvbs", "--all");
      }
    }
  }

  /// Applies production's manifests, and returns the timeline in which a write was saved.
  private static String applyAndWrite(Kubernetes in, String destination) {
    var site = new BackupFixture(in);
    site.applyCredentials(S3Server.SECRET_KEY);
    site.applyCluster(
        "demo", "bootstrap: {restore: {ifEmpty: StartEmpty, %s}}".formatted(destination));
    write(site);
    in.apply(
        "StoreBackupSchedule",
        "demo",
        "clusterRef: {name: demo}, schedule: '0 0 29 2 *', deltas: {interval: 10s}, retention: {keepLast: 1}, verification: {mode: Disabled}, "
            + destination);
    return site.await(
            "storebackupschedules/demo",
            "it has a backup",
            schedule -> schedule.path("status").has("lastBackup"))
        .at("/status/lastBackup/timeline")
        .asText();
  }

  private static void write(BackupFixture site) {
    try (var store = new StoreContents(site.awaitEndpoint("demo"))) {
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
