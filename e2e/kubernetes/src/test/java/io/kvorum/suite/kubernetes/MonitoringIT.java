package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.suite.monitoring.Alert;
import io.kvorum.suite.monitoring.Prometheus;
import io.kvorum.suite.monitoring.Query;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// A real Prometheus scrapes the operator and a cluster under load, and answers every query of the
/// dashboards. The test prints the answers.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class MonitoringIT {

  private static final int METRICS_PORT = 2381;
  private static final String NAME = "monitored";
  private static final String NAMESPACE = "monitoring";
  private static final String OURS = "{namespace='monitoring', name='monitored'}";
  private static final String MANIFEST =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata: {name: monitored}
      spec: {replicas: 3, tls: {client: {source: None}}, %s}
      """;

  /// A schedule has its series before its first run, which is on a leap day.
  private static final String SCHEDULE =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreBackupSchedule
      metadata: {name: monitored}
      spec: {clusterRef: {name: monitored}, schedule: '0 0 29 2 *', firstBackup: Scheduled, destination: {s3: {bucket: none}}}
      """;

  @AfterEach
  void deleteCluster(Kubernetes kubernetes) {
    kubernetes.kubectl("delete", "kvbs", NAME, "--ignore-not-found");
    kubernetes.kubectl("delete", "kvc", NAME, "--ignore-not-found");
  }

  @Test
  void prometheus_answersEveryPanel_andKnowsTheMetricsOfEveryAlert(
      Kubernetes kubernetes, @TempDir Path directory) throws Exception {
    try (var prometheus = new Prometheus(directory, operator(kubernetes))) {
      // The cluster is held twice, so that no scrape can miss what it does on its way.
      kubernetes.apply(
          MANIFEST.formatted(
              "paused: true, maintenanceWindows: [{start: '02:00', duration: 1h, timeZone: Nowhere}]"));
      awaitSeries(prometheus, "kvorum_cluster_warning" + OURS);
      awaitSeries(prometheus, "ALERTS{alertname='KvorumClusterPaused', name='monitored'}");
      kubernetes.apply(MANIFEST.formatted("podTemplate: {spec: {nodeSelector: {node: none}}}"));
      awaitSeries(prometheus, "kvorum_cluster_change_seconds" + OURS);
      assertThat(prometheus.sinceStart("sum(kvorum_cluster_in_service" + OURS + ")"))
          .containsExactly("{} 0.000");

      try (var cluster = new ClusterFixture(kubernetes, NAME, 3, MANIFEST.formatted(""))) {
        kubernetes.apply(SCHEDULE);
        prometheus.scrapeMembers(members(kubernetes, cluster.members()));
        awaitSeries(prometheus, "kvorum_cluster_in_service" + OURS + " == 1");
        awaitSeries(prometheus, "count(up" + OURS + " == 1) == 3");
        assertPanelsAreAnswered(prometheus);
        assertAlertsHaveTheirMetrics(prometheus);
      }

      deleteCluster(kubernetes);
      await(
          "the operator has no series of the deleted cluster",
          () ->
              prometheus
                      .now(
                          "absent({job='operator', name='monitored'}) and on () up{job='operator'} == 1")
                      .size()
                  == 1);
    }
  }

  private static void assertPanelsAreAnswered(Prometheus prometheus) throws IOException {
    List<Query> queries = Query.all();
    assertThat(queries).isNotEmpty();
    System.out.println("dashboard | panel | query | answer (of a graph: its highest values)");
    for (Query query : queries) {
      String expression = query.about(NAMESPACE, NAME);
      await(
          "an answer to " + query,
          () -> {
            List<String> answer =
                query.instant() ? prometheus.now(expression) : prometheus.sinceStart(expression);
            if (!answer.isEmpty()) {
              System.out.println(
                  String.join(
                      " | ",
                      query.dashboard(),
                      query.place(),
                      expression,
                      String.join("; ", answer)));
            }
            return !answer.isEmpty();
          });
    }
  }

  private static void assertAlertsHaveTheirMetrics(Prometheus prometheus) throws IOException {
    List<Alert> alerts = Alert.all();
    for (Alert alert : alerts) {
      assertThat(alert.metrics()).as(alert.name()).isNotEmpty();
      for (String metric : alert.metrics()) {
        String series = metric.equals("kvorum_operator_leader") ? metric : metric + OURS;
        await(
            metric + " of " + alert.name(),
            () -> !prometheus.sinceStart("count(" + series + ")").isEmpty());
      }
    }
    awaitSeries(prometheus, "kvorum_operator_leader == 1");
    assertThat(prometheus.healthOfRules()).hasSameSizeAs(alerts).containsOnly("ok");
  }

  private static Prometheus.Target operator(Kubernetes kubernetes) throws IOException {
    String pods = kubernetes.kubectl("get", "pods", "-n", "kvorum-system", "-o", "json");
    JsonNode running = new ObjectMapper().readTree(pods).at("/items/0");
    return new Prometheus.Target(
        List.of(address(running, running.at("/spec/containers/0/ports/0/containerPort").asInt())),
        Map.of("namespace", "kvorum-system", "pod", running.at("/metadata/name").asText()));
  }

  private static List<Prometheus.Target> members(Kubernetes kubernetes, List<String> pods) {
    return pods.stream()
        .map(pod ->
            new Prometheus.Target(
                List.of(address(kubernetes.pod(pod), METRICS_PORT)),
                Map.of("namespace", NAMESPACE, "name", NAME, "pod", pod)))
        .toList();
  }

  private static String address(JsonNode pod, int port) {
    return pod.at("/status/podIP").asText() + ":" + port;
  }

  private static void awaitSeries(Prometheus prometheus, String expression) {
    await(expression, () -> !prometheus.now(expression).isEmpty());
  }

  private static void await(String what, Callable<Boolean> condition) {
    Await.until(what, ClusterFixture.SETTLES, Duration.ofMillis(500), condition);
  }
}
