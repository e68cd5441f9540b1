package io.kvorum.operator.metrics;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.OperationStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The per-cluster gauges. A scrape reads the latest values, so a series disappears with its
/// cluster, operation or reason.
final class ClusterGauges {

  private final PrometheusRegistry registry;
  private final Map<ResourceID, ClusterFigures> clusters;
  private final InstantSource clock;

  /// Receives one series of a cluster. `labels` are the values after `namespace` and `name`.
  private interface Series {
    void add(double value, String... labels);
  }

  ClusterGauges(
      PrometheusRegistry registry, Map<ResourceID, ClusterFigures> clusters, InstantSource clock) {
    this.registry = registry;
    this.clusters = clusters;
    this.clock = clock;
  }

  void register() {
    gauge(
        "kvorum_cluster_voters",
        "Number of voters, by state: requested in the spec, in the member list, or ready.",
        ClusterGauges::voters,
        "state");
    gauge(
        "kvorum_cluster_quorum",
        "Number of voters that must be ready for the cluster to be available.",
        (cluster, series) -> series.add(orZero(cluster.status().quorum())));
    gauge(
        "kvorum_cluster_in_service",
        "0 while the cluster is bootstrapping, hibernated or paused, otherwise 1.",
        (cluster, series) -> series.add(cluster.isInService() ? 1 : 0));
    gauge(
        "kvorum_cluster_paused",
        "Whether spec.paused is true.",
        (cluster, series) -> series.add(cluster.paused() ? 1 : 0));
    gauge(
        "kvorum_cluster_verdict",
        "1 for the cluster's current verdict.",
        (cluster, series) -> series.add(1, String.valueOf(cluster.status().verdict())),
        "verdict");
    gauge(
        "kvorum_cluster_condition",
        "1 for each condition, labeled with its current status and reason.",
        ClusterGauges::conditions,
        "type",
        "status",
        "reason");
    gauge(
        "kvorum_cluster_operation_seconds",
        "Age of the operation in progress.",
        this::operation,
        "kind");
    gauge(
        "kvorum_cluster_zones",
        "Number of zones with a ready voter.",
        (cluster, series) -> series.add((double) cluster.zones()));
    gauge(
        "kvorum_certificate_expiry_timestamp_seconds",
        "Unix time at which the members' certificate or its CA expires.",
        ClusterGauges::expiries,
        "plane");
  }

  private void gauge(
      String name, String help, BiConsumer<ClusterFigures, Series> read, String... labelNames) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(ClusterLabels.names(labelNames))
        .callback(callback ->
            clusters.forEach((id, cluster) ->
                read.accept(
                    cluster,
                    (value, labels) -> callback.call(value, ClusterLabels.values(id, labels)))))
        .register(registry);
  }

  private static void voters(ClusterFigures cluster, Series series) {
    StoreClusterStatus status = cluster.status();
    series.add(cluster.wanted(), "wanted");
    series.add(orZero(status.votingMembers()), "listed");
    series.add(orZero(status.readyReplicas()), "ready");
  }

  private static void conditions(ClusterFigures cluster, Series series) {
    cluster
        .conditions()
        .forEach(each -> series.add(1, each.getType(), each.getStatus(), each.getReason()));
  }

  private void operation(ClusterFigures cluster, Series series) {
    OperationStatus operation = cluster.status().operation();
    if (operation != null && operation.startedAt() != null) {
      Duration age = Duration.between(Instant.parse(operation.startedAt()), clock.instant());
      series.add((double) age.toSeconds(), String.valueOf(operation.kind()));
    }
  }

  private static void expiries(ClusterFigures cluster, Series series) {
    cluster
        .expiries()
        .forEach((plane, end) -> series.add((double) end.getEpochSecond(), plane.text()));
  }

  private static int orZero(@Nullable Integer number) {
    return Objects.requireNonNullElse(number, 0);
  }
}
