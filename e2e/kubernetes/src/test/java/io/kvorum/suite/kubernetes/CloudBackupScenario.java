package io.kvorum.suite.kubernetes;

import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.members.StoreContents;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// A schedule saves to a cloud's emulator, verifies and prunes, and a new cluster starts from a
/// point in time, with credentials that may only read.
abstract class CloudBackupScenario {

  private static final String SCHEDULE = "storebackupschedules/cloud";

  /// The only entry of the Secret `cloud`.
  record Credential(String key, String value) {

    /// The longest run of Base64 in the value, which no message may quote.
    String secret() {
      return Stream.of(value.split("[^A-Za-z0-9+/]"))
          .max(comparingInt(String::length))
          .orElseThrow();
    }
  }

  /// What the scenario needs to know of a cloud.
  ///
  /// @param destination a destination with the prefix `prod` and the Secret `cloud`
  /// @param advice a part of what the schedule must say about the wrong credential
  record Cloud(
      String destination, Credential wrong, String advice, Credential writer, Credential reader) {}

  private final BackupFixture trial;
  private final Kubernetes kubernetes;

  CloudBackupScenario(Kubernetes kubernetes) {
    this.trial = new BackupFixture(kubernetes);
    this.kubernetes = kubernetes;
  }

  abstract Cloud cloud();

  /// Returns a text with the names of all stored objects.
  abstract String listing() throws IOException;

  abstract void stopEmulator() throws IOException;

  @AfterEach
  void stop() throws IOException {
    try {
      trial.deleteEverything();
    } finally {
      stopEmulator();
    }
  }

  @Test
  void schedule_verifiesAndPrunes_andAClusterReturnsToATime() throws IOException {
    Cloud cloud = cloud();
    String destination = "destination: " + cloud.destination();
    applySecret(cloud.wrong());
    trial.applyCluster("origin");
    try (var origin = new StoreContents(trial.awaitEndpoint("origin"))) {
      origin.put("mark", "first", 0);
      kubernetes.apply(
          "StoreBackupSchedule",
          "cloud",
          "clusterRef: {name: origin}, schedule: '0 0 29 2 *', deltas: {interval: 10s}, retention: {keepLast: 1}, "
              + destination);
      assertThat(trial.awaitReason(SCHEDULE, "AccessDenied"))
          .contains(cloud.advice(), "Secret cloud")
          .doesNotContain(cloud.wrong().secret());
      applySecret(cloud.writer());
      trial.await(SCHEDULE, "it is verified", schedule -> schedule.path("status").has("verified"));
      Kubernetes.await(
          "retention has deleted the first backup",
          BackupFixture.BOUND,
          () -> !listing().contains(objectOf("Full")));
      assertThat(listing()).contains(objectOf("Verified"));

      long atTime = origin.put("mark", "at the time", 0);
      Instant time = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(2);
      Kubernetes.await(
          "the time is past",
          BackupFixture.BOUND,
          () -> Instant.now().isAfter(time.plusSeconds(1)));
      trial.awaitSaved("cloud", origin.put("mark", "later", 0));

      kubernetes.kubectl("delete", SCHEDULE);
      kubernetes.kubectl("delete", "secret/cloud");
      applySecret(cloud.reader());
      trial.applyCluster(
          "timed",
          "bootstrap: {restore: {%s, bumpRevision: 0, at: {time: '%s'}}}"
              .formatted(destination, time));
      try (var restored = new StoreContents(trial.awaitEndpoint("timed"))) {
        assertThat(restored.revision()).isEqualTo(atTime);
        assertThat(restored.read(List.of(atTime))).isEqualTo(origin.read(List.of(atTime)));
      }
    }
  }

  private void applySecret(Credential credential) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Secret
        metadata: {name: cloud}
        stringData: {%s: '%s'}
        """
            .formatted(credential.key(), credential.value()));
  }

  /// The name of the object that the successful run of this type has written.
  private String objectOf(String type) {
    JsonNode run =
        kubernetes
            .custom("storebackups")
            .path("items")
            .valueStream()
            .filter(each -> each.at("/spec/type").asText().equals(type))
            .filter(each -> each.at("/status/phase").asText().equals("Succeeded"))
            .findFirst()
            .orElseThrow();
    String uri = run.at("/status/uri").asText();
    return uri.substring(uri.indexOf("prod/"));
  }
}
