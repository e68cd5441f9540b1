package io.kvorum.suite.kubernetes;

import static io.kvorum.suite.kubernetes.Kubernetes.condition;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Planned changes to a cluster are never reported as problems.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class PlannedChangesIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String EDIT =
      "{\"podTemplate\":{\"metadata\":{\"labels\":{\"team\":\"a\"}}}}";

  /// After so long the operator calls a member late, and on a slow machine it is right.
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  @SuppressWarnings("NullAway.Init") // Started before the first test.
  private static Kubernetes kubernetes;

  @BeforeAll
  static void start(Kubernetes shared) {
    kubernetes = shared;
  }

  @AfterEach
  void deleteClusters() {
    kubernetes.kubectl("delete", "kvc", "planned", "left", "right", "--ignore-not-found");
  }

  @Test
  void cluster_isFormedRenewedScaledAndWoken_withoutProblems() throws IOException {
    assertThat(calmly(PlannedChangesIT::form))
        .filteredOn(state -> is(state, "Ready"))
        .extracting(state -> state.at("/status/votingReplicas").asInt())
        .containsOnly(3);

    List<String> addresses = kubernetes.endpoints("planned");
    edit(EDIT, "3 of 3");
    assertThat(kubernetes.endpoints("planned")).doesNotContainAnyElementsOf(addresses);
    for (String member : kubernetes.members("planned")) {
      assertThat(kubernetes.kubectl("logs", member)).doesNotContain("\tat ", "\\tat ");
    }

    edit("{\"replicas\":1}", "1 of 1");
    edit("{\"replicas\":2}", "2 of 2");
    calmly(() -> {
      kubernetes.patch("planned", "{\"replicas\":0}");
      Kubernetes.await(
          "it sleeps",
          BOUND,
          () ->
              kubernetes
                  .storeCluster("planned")
                  .at("/status/health")
                  .asText()
                  .equals("Hibernated"));
    });
    edit("{\"replicas\":2}", "2 of 2");
  }

  private static void form() {
    kubernetes.applyCluster("planned", "replicas: 3");
    try (Program wait =
        kubernetes.start("wait", "kvc/planned", "--for=condition=Ready", "--timeout=1h")) {
      assertThat(wait.awaitExit(BOUND)).isZero();
    }
  }

  private static void edit(String spec, String words) throws IOException {
    calmly(() -> {
      kubernetes.patch("planned", spec);
      kubernetes.awaitCondition("planned", "Ready", words);
    });
  }

  /// The states that the work leads through. None is degraded or stalled, and every condition has
  /// words.
  private static List<JsonNode> calmly(Runnable work) throws IOException {
    Instant late = Instant.now().plus(TIMEOUT);
    List<JsonNode> states = kubernetes.statesDuring(List.of("planned"), work);
    assertThat(states)
        .flatExtracting(state -> state.at("/status/conditions").valueStream().toList())
        .isNotEmpty()
        .noneMatch(each -> each.path("message").asText().isBlank());
    assertThat(states).noneMatch(state -> is(state, "Stalled"));
    assertThat(states)
        .filteredOn(state -> is(state, "Degraded"))
        .extracting(state -> condition(state, "Degraded"))
        .noneMatch(each -> Instant.parse(each.path("lastTransitionTime").asText()).isBefore(late));
    return states;
  }

  @Test
  void clusterWithABadImage_holdsUpNoOther() {
    List<String> both = List.of("left", "right");
    both.forEach(name -> kubernetes.applyCluster(name, "replicas: 1"));
    both.forEach(name -> kubernetes.awaitCondition(name, "Ready", ""));
    kubernetes.patch("left", "{\"image\":{\"repository\":\"typo\"}}");
    kubernetes.awaitObstacle("left", "its image cannot be pulled");
    kubernetes.patch("right", "{\"config\":{\"maxTxnOps\":200}}");
    kubernetes.awaitCondition("right", "Ready", "");
  }

  private static boolean is(JsonNode state, String type) {
    return condition(state, type).path("status").asText().equals("True");
  }
}
