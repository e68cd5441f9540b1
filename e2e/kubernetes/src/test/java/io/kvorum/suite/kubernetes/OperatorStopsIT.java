package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The operator's Pod is deleted again and again beside three serving clusters. `-Dstops=N` sets
/// how often.
@Disruptive
@Tag("kubernetes")
final class OperatorStopsIT {
  private static final int STOPS = Integer.getInteger("stops", 50);
  private static final List<String> CLUSTERS = List.of("a", "b", "c");
  private static final String SYSTEM = "--namespace=" + Kubernetes.OPERATOR_NAMESPACE;

  private final LocalKubernetes kubernetes;

  OperatorStopsIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @Test
  void stops_causeNoFalseStatusOrEvent() throws IOException {
    CLUSTERS.forEach(name ->
        kubernetes.applyCluster(name, "replicas: 1, storage: {retention: {whenDeleted: Delete}}"));
    CLUSTERS.forEach(name -> kubernetes.awaitEndpoints(name, 1));
    List<String> before = events();

    List<JsonNode> states =
        kubernetes.statesDuring(CLUSTERS, () -> IntStream.range(0, STOPS).forEach(_ -> stop()));

    assertThat(states).allMatch(each -> each.at("/status/health").asText().equals("Healthy"));
    assertThat(events()).isSubsetOf(before);
    kubernetes.kubectl("delete", "kvc", "--all");
  }

  /// The deleted budgets cause passes for the signal to meet. The second time they show that the
  /// next operator has reached every cluster.
  private void stop() {
    String pod = kubernetes.podOfOperator().at("/metadata/name").asText();
    deleteBudgets();
    kubernetes.kubectl("delete", "pod", pod, SYSTEM);
    deleteBudgets();
    Kubernetes.await(
        "the next operator works",
        ClusterFixture.SETTLES,
        () -> kubernetes.get(budgets()).path("items").size() == CLUSTERS.size());
  }

  private void deleteBudgets() {
    kubernetes.kubectl("delete", "--raw", budgets());
  }

  private String budgets() {
    return "/apis/policy/v1/namespaces/%s/poddisruptionbudgets".formatted(kubernetes.namespace());
  }

  private List<String> events() {
    return kubernetes
        .kubectl(
            "get",
            "events",
            "--field-selector=involvedObject.kind=StoreCluster",
            "-o=jsonpath={range .items[*]}{.metadata.name} {.reason} {.message}{'\\n'}{end}")
        .lines()
        .toList();
  }
}
