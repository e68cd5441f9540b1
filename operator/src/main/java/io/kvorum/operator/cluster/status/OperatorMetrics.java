package io.kvorum.operator.cluster.status;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.monitoring.Metrics;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.Action;
import io.kvorum.crds.ChangeType;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.MetricLabels;
import io.kvorum.operator.kubernetes.OperatorVersion;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The metrics of the operator; docs/run/metrics.md lists them.
///
/// Only a reconciliation adds per-cluster series, so an operator on standby has none. An operator
/// that loses its Lease exits.
public final class OperatorMetrics implements Metrics {

  public static final String CONTENT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  private static final double[] RECONCILE_SECONDS = {0.01, 0.025, 0.05, 0.1, 0.25, 1, 2.5, 10};

  private static final List<Class<? extends StepOutcome>> REJECTIONS =
      List.of(StepOutcome.Rejected.class, StepOutcome.Conflict.class, StepOutcome.NotApplied.class);

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Map<ResourceID, ClusterStats> clusters = new ConcurrentHashMap<>();
  private final Histogram reconciliations =
      Histogram.builder()
          .name("kvorum_operator_reconcile_duration_seconds")
          .help("Duration of a reconciliation.")
          .labelNames(MetricLabels.names("result"))
          .classicOnly()
          .classicUpperBounds(RECONCILE_SECONDS)
          .withoutExemplars()
          .register(registry);
  private final Counter changes =
      counter("kvorum_operator_changes_total", "Number of changes started.", "type");
  private final Counter steps =
      counter(
          "kvorum_operator_steps_total",
          "Number of writes to Kubernetes and to the store.",
          "step");
  private final Counter rejections =
      counter(
          "kvorum_operator_step_failures_total",
          "Number of steps that failed or were rejected.",
          "reason");

  /// The controller of StoreClusters, once it is registered.
  private volatile @Nullable Controller<?> controller;

  public OperatorMetrics(InstantSource clock) {
    new ClusterGauges(registry, clusters, clock).register();
    GaugeWithCallback.builder()
        .name("kvorum_operator_leader")
        .help("1 if this operator is the leader, 0 if it is on standby.")
        .callback(callback -> callback.call(leads() ? 1 : 0))
        .register(registry);
    Gauge.builder()
        .name("kvorum_operator_build_info")
        .help("Always 1, labeled with the operator's version.")
        .labelNames("version")
        .register(registry)
        .labelValues(OperatorVersion.get())
        .set(1);
  }

  private Counter counter(String name, String help, String label) {
    return Counter.builder()
        .name(name)
        .help(help)
        .labelNames(MetricLabels.names(label))
        .withoutExemplars()
        .register(registry);
  }

  private boolean leads() {
    Controller<?> registered = controller;
    return registered != null && registered.getEventProcessor().isRunning();
  }

  public PrometheusRegistry registry() {
    return registry;
  }

  /// The response body of `/metrics`.
  public byte[] page() throws IOException {
    var page = new ByteArrayOutputStream();
    PrometheusTextFormatWriter.create()
        .write(page, registry.scrape(), EscapingScheme.UNDERSCORE_ESCAPING);
    return page.toByteArray();
  }

  @Override
  public void controllerRegistered(Controller<? extends HasMetadata> registered) {
    if (registered.getConfiguration().getResourceClass().equals(StoreCluster.class)) {
      controller = registered;
    }
  }

  @Override
  public <T> T timeControllerExecution(ControllerExecution<T> execution) throws Exception {
    Controller<?> ours = controller;
    if (ours == null || !ours.getConfiguration().getName().equals(execution.controllerName())) {
      return execution.execute();
    }
    // Look these up first. If the reconciliation removes the series, they must not be recreated.
    ResourceID id = execution.resourceID();
    DistributionDataPoint success = reconciliations.labelValues(MetricLabels.values(id, "success"));
    DistributionDataPoint result = reconciliations.labelValues(MetricLabels.values(id, "error"));
    long began = System.nanoTime();
    try {
      T answer = execution.execute();
      result = success;
      return answer;
    } finally {
      result.observe((System.nanoTime() - began) / 1e9);
    }
  }

  /// Records the result of one reconciliation.
  public void reconciled(ResourceID id, ClusterStats stats, Step step, StepOutcome outcome) {
    ClusterStats before = clusters.put(id, stats);
    if (before == null) {
      countFromZero(id);
    }
    StoreClusterStatus.Change change = stats.status().change();
    if (before != null && change != null && stats.changes() != before.changes()) {
      changes.labelValues(MetricLabels.values(id, change.type().text())).inc();
    }
    if (outcome instanceof StepOutcome.Applied) {
      steps.labelValues(MetricLabels.values(id, step.action().text())).inc();
    } else if (REJECTIONS.contains(outcome.getClass())) {
      rejections.labelValues(MetricLabels.values(id, outcome.getClass().getSimpleName())).inc();
    }
  }

  /// Prometheus sees no increase in a series that first appears with the value 1.
  private void countFromZero(ResourceID id) {
    Stream.of(ChangeType.values())
        .forEach(kind -> changes.initLabelValues(MetricLabels.values(id, kind.text())));
    Stream.of(Action.values())
        .filter(action -> action != Action.WAIT && action != Action.DONE)
        .forEach(action -> steps.initLabelValues(MetricLabels.values(id, action.text())));
    REJECTIONS.forEach(
        reason -> rejections.initLabelValues(MetricLabels.values(id, reason.getSimpleName())));
  }

  /// Records the status of a cluster whose reconciliation keeps failing.
  public void failed(ResourceID id, StoreClusterStatus status) {
    clusters.computeIfPresent(id, (_, stats) -> stats.with(status));
  }

  /// Removes all series of a deleted cluster.
  public void forget(ResourceID id) {
    clusters.remove(id);
    reconciliations.removeIf(labels -> MetricLabels.areOf(id, labels));
    for (Counter counter : List.of(changes, steps, rejections)) {
      counter.removeIf(labels -> MetricLabels.areOf(id, labels));
    }
  }
}
