package io.kvorum.operator.cluster.status;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.MetricLabels;
import io.kvorum.operator.model.Situation;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The per-cluster gauges. A scrape reads the latest values, so a series disappears with its
/// cluster, change or reason.
final class ClusterGauges {

  private final PrometheusRegistry registry;
  private final Map<ResourceID, ClusterStats> clusters;
  private final InstantSource clock;

  /// Receives one series of a cluster. `labels` are the values after `namespace` and `name`.
  private interface Series {
    void add(double value, String... labels);
  }

  ClusterGauges(
      PrometheusRegistry registry, Map<ResourceID, ClusterStats> clusters, InstantSource clock) {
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
        (cluster, series) ->
            series.add(Situation.quorum(orZero(cluster.status().votingReplicas()))));
    gauge(
        "kvorum_cluster_in_service",
        "0 while the cluster is bootstrapping, hibernated or paused, otherwise 1.",
        (cluster, series) -> series.add(cluster.isInService() ? 1 : 0));
    gauge(
        "kvorum_cluster_paused",
        "Whether spec.paused is true.",
        (cluster, series) -> series.add(cluster.paused() ? 1 : 0));
    gauge(
        "kvorum_cluster_health",
        "1 for the cluster's current health.",
        (cluster, series) ->
            Optional.ofNullable(cluster.status().health())
                .ifPresent(health -> series.add(1, health.text())),
        "health");
    gauge(
        "kvorum_cluster_warning",
        "1 for each warning in the status.",
        (cluster, series) ->
            Optional.ofNullable(cluster.status().warnings()).stream()
                .flatMap(List::stream)
                .forEach(warning -> series.add(1, warning.reason().text())),
        "reason");
    gauge(
        "kvorum_cluster_condition",
        "1 for each condition, labeled with its current status and reason.",
        ClusterGauges::conditions,
        "type",
        "status",
        "reason");
    gauge("kvorum_cluster_change_seconds", "Age of the change in progress.", this::change, "type");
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
      String name, String help, BiConsumer<ClusterStats, Series> read, String... labelNames) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(MetricLabels.names(labelNames))
        .callback(callback ->
            clusters.forEach((id, cluster) ->
                read.accept(
                    cluster,
                    (value, labels) -> callback.call(value, MetricLabels.values(id, labels)))))
        .register(registry);
  }

  private static void voters(ClusterStats cluster, Series series) {
    StoreClusterStatus status = cluster.status();
    series.add(cluster.wanted(), "desired");
    series.add(orZero(status.votingReplicas()), "listed");
    series.add(orZero(status.readyReplicas()), "ready");
  }

  private static void conditions(ClusterStats cluster, Series series) {
    cluster
        .conditions()
        .forEach(each -> series.add(1, each.getType(), each.getStatus(), each.getReason()));
  }

  private void change(ClusterStats cluster, Series series) {
    StoreClusterStatus.Change change = cluster.status().change();
    if (change != null) {
      series.add(
          (double) Duration.between(change.startTime(), clock.instant()).toSeconds(),
          change.type().text());
    }
  }

  private static void expiries(ClusterStats cluster, Series series) {
    cluster
        .expiries()
        .forEach((plane, end) -> series.add((double) end.getEpochSecond(), plane.text()));
  }

  private static int orZero(@Nullable Integer number) {
    return Objects.requireNonNullElse(number, 0);
  }
}
