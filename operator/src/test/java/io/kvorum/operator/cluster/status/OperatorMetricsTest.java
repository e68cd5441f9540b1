package io.kvorum.operator.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.testkit.MetricShape;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The page that Prometheus gets after what reconciliations have told.
final class OperatorMetricsTest {

  private static final ResourceID DEMO = new ResourceID("demo", "shop");
  private static final Step WAIT = new Step.Wait("");
  private static final StepOutcome NOTHING = new StepOutcome.Nothing();
  private static final String AT_REST = "health: Healthy";
  private static final String GROWING =
      """
      health: Progressing
      readyReplicas: 2
      votingReplicas: 3
      warnings: [{reason: InvalidSpec}]
      change: {type: AddMember, startTime: "1970-01-01T00:01:00Z"}
      conditions: [{type: Available, status: "True", reason: QuorumAvailable}]
      """;

  private final OperatorMetrics metrics =
      new OperatorMetrics(InstantSource.fixed(Instant.ofEpochSecond(100)));

  private static ClusterStats stats(String status, boolean paused) {
    return new ClusterStats(
        Serialization.unmarshal(status, StoreClusterStatus.class),
        5,
        paused,
        2,
        status.equals(GROWING) ? 2 : 1,
        Map.of(Plane.PEER, Instant.ofEpochSecond(900)));
  }

  private void reconcile(String status, Step step, StepOutcome outcome) {
    metrics.reconciled(DEMO, stats(status, false), step, outcome);
  }

  private List<String> page() throws IOException {
    return new String(metrics.page(), StandardCharsets.UTF_8).lines().toList();
  }

  /// The series of `shop/demo`, without the two labels that say so.
  private List<String> demo() throws IOException {
    String labels = "name=\"demo\",namespace=\"shop\"";
    return page().stream()
        .filter(line -> line.contains(labels))
        .map(line -> line.replaceAll("," + labels + "|" + labels + ",?", ""))
        .toList();
  }

  @Test
  void gauges_tellTheLatestStatus() throws IOException {
    reconcile(AT_REST, WAIT, NOTHING);
    reconcile(GROWING, WAIT, NOTHING);

    assertThat(demo())
        .filteredOn(line -> !line.startsWith("kvorum_operator_"))
        .containsExactly(
            "kvorum_certificate_expiry_timestamp_seconds{plane=\"peer\"} 900.0",
            "kvorum_cluster_change_seconds{type=\"AddMember\"} 40.0",
            "kvorum_cluster_condition{reason=\"QuorumAvailable\",status=\"True\",type=\"Available\"} 1.0",
            "kvorum_cluster_health{health=\"Progressing\"} 1.0",
            "kvorum_cluster_in_service{} 1.0",
            "kvorum_cluster_paused{} 0.0",
            "kvorum_cluster_quorum{} 2.0",
            "kvorum_cluster_voters{state=\"desired\"} 5.0",
            "kvorum_cluster_voters{state=\"listed\"} 3.0",
            "kvorum_cluster_voters{state=\"ready\"} 2.0",
            "kvorum_cluster_warning{reason=\"InvalidSpec\"} 1.0",
            "kvorum_cluster_zones{} 2.0");
  }

  @ParameterizedTest
  @CsvSource({"Forming,false,0", "Hibernated,false,0", "NoQuorum,true,0", "NoQuorum,false,1"})
  void cluster_isInService_unlessItFormsSleepsOrIsPaused(String reason, boolean paused, int value)
      throws IOException {
    String status = "conditions: [{type: Available, status: 'False', reason: " + reason + "}]";
    metrics.reconciled(DEMO, stats(status, paused), WAIT, NOTHING);

    assertThat(demo()).contains("kvorum_cluster_in_service{} " + value + ".0");
  }

  @Test
  void counters_beginAtZero_andCountAChangeOnce() throws IOException {
    var promote = new Step.Promote("demo-4", "4", "");
    reconcile(AT_REST, WAIT, NOTHING);
    assertThat(demo()).contains("kvorum_operator_steps_total{step=\"Promote\"} 0.0");

    reconcile(GROWING, promote, new StepOutcome.NotApplied("not in sync"));
    reconcile(GROWING, promote, new StepOutcome.Applied());

    assertThat(demo())
        .filteredOn(line -> line.contains("_total") && !line.endsWith(" 0.0"))
        .containsExactly(
            "kvorum_operator_changes_total{type=\"AddMember\"} 1.0",
            "kvorum_operator_step_failures_total{reason=\"NotApplied\"} 1.0",
            "kvorum_operator_steps_total{step=\"Promote\"} 1.0");
  }

  @Test
  void failure_replacesTheHealth() throws IOException {
    reconcile(AT_REST, WAIT, NOTHING);

    metrics.failed(DEMO, stats("health: Unknown", false).status());

    assertThat(demo())
        .filteredOn(line -> line.contains("health"))
        .containsExactly("kvorum_cluster_health{health=\"Unknown\"} 1.0");
  }

  @Test
  void deletedCluster_leavesNoSeries_andItsNamesakeKeepsAll() throws IOException {
    metrics.reconciled(new ResourceID("demo", "bank"), stats(GROWING, false), WAIT, NOTHING);
    List<String> before = page();
    reconcile(GROWING, WAIT, NOTHING);

    metrics.forget(DEMO);
    metrics.failed(DEMO, StoreClusterStatus.EMPTY);

    assertThat(page()).isEqualTo(before);
  }

  @Test
  void operatorThatReconcilesNothing_tellsOnlyOfItself() throws IOException {
    assertThat(page())
        .filteredOn(line -> !line.startsWith("#"))
        .containsExactly(
            "kvorum_operator_build_info{version=\"unpackaged\"} 1.0", "kvorum_operator_leader 0.0");
  }

  @Test
  void metrics_areThoseOfTheManual() throws IOException {
    reconcile(GROWING, WAIT, NOTHING);
    Map<String, MetricShape> manual = MetricShape.inManual(ProjectRoot.find());
    manual.keySet().removeIf(name -> !name.matches("kvorum_(cluster|certificate|operator)_.*"));
    // Only a running controller times its reconciliations.
    manual.remove("kvorum_operator_reconcile_duration_seconds");

    assertThat(MetricShape.inScrape(String.join("\n", page()))).isEqualTo(manual);
  }
}
