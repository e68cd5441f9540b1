package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.azure.AzureServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A schedule saves to Azurite, verifies and prunes, and a new cluster starts from a point in time.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
@Tag("nightly")
final class AzureBackupIT {

  private static final String SCHEDULE = "storebackupschedules/azure";

  private final AzureServer azure;
  private final BackupFixture trial;
  private final Kubernetes kubernetes;
  private final String destination;

  AzureBackupIT(Kubernetes kubernetes, @TempDir Path directory) throws IOException {
    this.azure = new AzureServer(directory);
    this.trial = new BackupFixture(kubernetes);
    this.kubernetes = kubernetes;
    this.destination =
        "destination: {azure: {account: %s, container: %s, prefix: prod, endpoint: '%s', credentialsSecretRef: {name: azure}}}"
            .formatted(AzureServer.ACCOUNT, AzureServer.CONTAINER, azure.endpoint());
  }

  @AfterEach
  void stop() throws IOException {
    try (azure) {
      trial.deleteEverything();
    }
  }

  @Test
  void schedule_verifiesAndPrunes_andAClusterReturnsToATime() throws IOException {
    applySecret("AZURE_STORAGE_KEY", "d3Jvbmc=");
    trial.applyCluster("origin");
    try (var origin = new StoreContents(trial.awaitEndpoint("origin"))) {
      origin.put("mark", "first", 0);
      kubernetes.apply(
          "StoreBackupSchedule",
          "azure",
          "clusterRef: {name: origin}, schedule: '0 0 29 2 *', deltas: {interval: 10s}, retention: {keepLast: 1}, "
              + destination);
      assertThat(trial.awaitReason(SCHEDULE, "AccessDenied"))
          .contains("check the account key", "Secret azure")
          .doesNotContain("d3Jvbmc");
      applySecret("AZURE_STORAGE_KEY", AzureServer.KEY);
      trial.await(SCHEDULE, "it is verified", schedule -> schedule.path("status").has("verified"));
      Kubernetes.await(
          "retention has deleted the first backup",
          BackupFixture.BOUND,
          () -> !azure.listing().contains(blobOf("Full")));
      assertThat(azure.listing()).contains(blobOf("Verified"));

      long atTime = origin.put("mark", "at the time", 0);
      Instant time = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(2);
      Kubernetes.await(
          "the time is past",
          BackupFixture.BOUND,
          () -> Instant.now().isAfter(time.plusSeconds(1)));
      trial.awaitSaved("azure", origin.put("mark", "later", 0));

      kubernetes.kubectl("delete", SCHEDULE);
      kubernetes.kubectl("delete", "secret/azure");
      applySecret("AZURE_STORAGE_SAS_TOKEN", AzureServer.sasToken("rl"));
      trial.applyCluster(
          "timed", "bootstrap: {restore: {%s, at: {time: '%s'}}}".formatted(destination, time));
      try (var restored = new StoreContents(trial.awaitEndpoint("timed"))) {
        assertThat(restored.revision()).isEqualTo(atTime);
        assertThat(restored.read(List.of(atTime))).isEqualTo(origin.read(List.of(atTime)));
      }
    }
  }

  private void applySecret(String key, String value) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: azure}
        stringData: {%s: '%s'}
        """
            .formatted(key, value));
  }

  /// The blob that the successful run of this type has written.
  private String blobOf(String type) {
    JsonNode run =
        kubernetes
            .custom("storebackups")
            .path("items")
            .valueStream()
            .filter(each -> each.at("/spec/type").asText().equals(type))
            .filter(each -> each.at("/status/phase").asText().equals("Succeeded"))
            .findFirst()
            .orElseThrow();
    return run.at("/status/uri").asText().replace("azure://kvorumtest/backups/", "");
  }
}
