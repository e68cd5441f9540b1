package io.kvorum.node.server.http.metrics;

import io.kvorum.node.config.FeatureGates;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Version;
import io.kvorum.node.core.health.Symptom;
import io.kvorum.node.server.status.DurationHistogram;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.LocalStatus.Summary;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.metrics.MetricsEndpoint;
import io.kvorum.node.transport.metrics.MetricsText;
import io.kvorum.node.transport.metrics.ProcessMetrics;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.File;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/// The metrics of a member. Counters are read from its status at scrape time. Only durations are
/// recorded as they happen, once per batch.
public final class MemberMetrics implements MetricsText, HealthCounts {

  /// Bounds of 1 ms to 8 s, doubling: those of etcd's disk histograms, which alerts rely on.
  private static final double DISK_SMALLEST_SECONDS = 0.001;

  private static final double DOUBLING = 2;
  private static final int DISK_BUCKETS = 14;

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final MetricsEndpoint page = new MetricsEndpoint(registry);
  private final GrpcMetrics grpc;
  private final AtomicReference<Source> source = new AtomicReference<>(new Source.None());
  private final DistributionDataPoint logSync;
  private final DistributionDataPoint apply;
  private final LongAdder logBytes = new LongAdder();
  private final LongAdder slowApplies = new LongAdder();
  private final Gauge healthAnswers;
  private final Gauge healthFailures;
  private final Gauge check;
  private final Counter checks;

  /// The source of member metrics. There is none until the member starts.
  private sealed interface Source {
    record None() implements Source {}

    record Running(LocalStatus status) implements Source {}
  }

  public MemberMetrics(
      Machine machine, boolean extensive, NodeConfig.Comparisons comparisons, Path dataDirectory) {
    grpc = new GrpcMetrics(registry, extensive, machine.protections());
    logSync = histogram("etcd_disk_wal_fsync_duration_seconds", "Latency of log syncs to disk.");
    apply =
        histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Latency of applying a batch to the state database.");
    healthAnswers = gauge("etcd_server_health_success", "Times /health answered healthy.");
    healthFailures = gauge("etcd_server_health_failures", "Times /health answered unhealthy.");
    check =
        Gauge.builder()
            .name("etcd_server_healthcheck")
            .help("Result of the last run of a check: 1 passed, 0 failed.")
            .labelNames("type", "name")
            .withoutExemplars()
            .register(registry);
    checks =
        Counter.builder()
            .name("etcd_server_healthchecks_total")
            .help("Checks run.")
            .labelNames("type", "name", "status")
            .withoutExemplars()
            .register(registry);
    registerVersions();
    registerStatusGauges();
    registerHealth();
    registerTotals();
    registerFeatures(comparisons);
    registerVolume(dataDirectory.toFile());
    new PeerMetrics(registry, this::member).register();
    ProcessMetrics.register(registry, machine);
  }

  /// Starts exporting this member's metrics.
  public void observe(LocalStatus status) {
    source.set(new Source.Running(status));
  }

  /// Starts exporting what is held for clients.
  public void observe(ClientMemory memory) {
    GaugeWithCallback.builder()
        .name("kvorum_client_memory_bytes")
        .help("Memory held for clients, by its use, and the capacity for all uses.")
        .labelNames("use")
        .callback(callback -> {
          ClientMemory.Usage usage = memory.usage();
          callback.call((double) usage.reserved(), "reserved");
          callback.call((double) usage.unsent(), "unsent");
          callback.call((double) usage.kept(), "retained");
          callback.call((double) memory.capacity(), "capacity");
        })
        .register(registry);
    GaugeWithCallback.builder()
        .name("kvorum_client_memory_waiting")
        .help("Requests and streams that wait for memory.")
        .callback(callback -> callback.call(memory.usage().waiting()))
        .register(registry);
  }

  /// The metrics that the gRPC server updates.
  public GrpcMetrics grpc() {
    return grpc;
  }

  /// One group commit reached the disk.
  public void logSynced(long bytes, long nanos) {
    logBytes.add(bytes);
    logSync.observe(nanos / 1e9);
  }

  /// One batch was applied.
  ///
  /// @param slow whether it exceeded the slow-apply threshold
  public void batchApplied(long nanos, boolean slow) {
    apply.observe(nanos / 1e9);
    if (slow) {
      slowApplies.increment();
    }
  }

  @Override
  public void health(boolean healthy) {
    (healthy ? healthAnswers : healthFailures).inc();
  }

  @Override
  public void check(String type, String name, boolean passed) {
    check.labelValues(type, name).set(passed ? 1 : 0);
    checks.labelValues(type, name, passed ? "success" : "error").inc();
  }

  @Override
  public CompletableFuture<HttpAnswer> scrape() {
    return page.scrape();
  }

  private void registerVersions() {
    info(
        "etcd_server_version",
        "The etcd version this member speaks.",
        "server_version",
        Version.ETCD_API);
    info(
        "etcd_server_go_version",
        "Runtime of the server.",
        "server_go_version",
        "java" + Runtime.version().feature());
    info("kvorum_version", "Version of Kvorum.", "version", Version.product());
    GaugeWithCallback.builder()
        .name("kvorum_feature_level")
        .help(
            "Feature level of the cluster. Versions that support only lower levels cannot join it.")
        .callback(callback -> withStatus(s -> callback.call(s.featureLevel())))
        .register(registry);
    GaugeWithCallback.builder()
        .name("etcd_server_id")
        .help("Id of this member.")
        .labelNames("server_id")
        .callback(callback -> withStatus(s -> callback.call(1, Long.toHexString(s.memberId()))))
        .register(registry);
    GaugeWithCallback.builder()
        .name("etcd_cluster_version")
        .help("Version the members have agreed on.")
        .labelNames("cluster_version")
        .callback(callback ->
            withStatus(s -> s.clusterVersion().ifPresent(v -> callback.call(1, majorMinor(v)))))
        .register(registry);
    GaugeWithCallback.builder()
        .name("etcd_debugging_server_alarms")
        .help("Alarms raised, by member.")
        .labelNames("server_id", "alarm_type")
        .callback(callback ->
            withStatus(s ->
                s.alarms()
                    .forEach(alarm ->
                        callback.call(1, Long.toHexString(alarm.memberId()), alarm.kind().name()))))
        .register(registry);
  }

  private void registerFeatures(NodeConfig.Comparisons comparisons) {
    Gauge features =
        Gauge.builder()
            .name("etcd_server_feature_enabled")
            .help("etcd's feature gates, and whether each is enabled.")
            .labelNames("name", "stage")
            .register(registry);
    FeatureGates.all()
        .forEach(gate ->
            features
                .labelValues(gate.name(), gate.stage())
                .set(FeatureGates.isOn(gate, comparisons) ? 1 : 0));
  }

  private void registerVolume(File data) {
    bytes(
        "kvorum_volume_size_bytes",
        "Size of the file system that holds the data directory.",
        data::getTotalSpace);
    bytes(
        "kvorum_volume_available_bytes",
        "Free space that the member may use.",
        data::getUsableSpace);
  }

  private void bytes(String name, String help, LongSupplier value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call((double) value.getAsLong()))
        .register(registry);
  }

  private void registerHealth() {
    total(
        "kvorum_health_escalations_total",
        "Steps that this member took because it was degraded.",
        c -> c.healthSteps);
    GaugeWithCallback.builder()
        .name("kvorum_member_degraded")
        .help("Whether this member serves much worse than its peers.")
        .labelNames("symptom")
        .callback(callback -> {
          var evidence = member().flatMap(m -> m.healthState().evidence());
          for (Symptom symptom : Symptom.values()) {
            boolean has = evidence.filter(found -> found.symptom() == symptom).isPresent();
            callback.call(has ? 1 : 0, symptom.name().toLowerCase(Locale.ROOT));
          }
        })
        .register(registry);
  }

  private void registerStatusGauges() {
    statusGauge(
        "etcd_server_has_leader", "Whether a leader is known.", s -> s.leaderId() != 0 ? 1 : 0);
    statusGauge(
        "etcd_server_is_leader", "Whether this member is the leader.", s -> s.leader() ? 1 : 0);
    statusGauge(
        "etcd_server_is_learner", "Whether this member is a learner.", s -> s.learner() ? 1 : 0);
    statusGauge(
        "etcd_server_proposals_pending",
        "Requests waiting to be applied.",
        Summary::pendingProposals);
    statusGauge(
        "etcd_server_quota_backend_bytes",
        "Store size at which an alarm is raised.",
        Summary::quotaBytes);
    statusGauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store.", Summary::storeBytes);
    statusGauge(
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "Size of the store that is in use.",
        Summary::storeBytesInUse);
    statusGauge(
        "etcd_debugging_mvcc_current_revision", "Revision of the store.", Summary::revision);
    statusGauge(
        "etcd_debugging_mvcc_compact_revision",
        "Revision of the last compaction.",
        Summary::compactRevision);
    statusGauge("etcd_debugging_mvcc_keys_total", "Keys in the store.", Summary::keys);
    statusGauge("kvorum_raft_term", "Term of the member.", Summary::term);
    statusGauge(
        "kvorum_raft_committed_index",
        "Index of the last committed entry.",
        Summary::committedIndex);
    statusGauge("kvorum_raft_applied_index", "Last entry applied.", Summary::appliedIndex);
    statusGauge(
        "kvorum_unarchived_revisions",
        "Revisions that the store keeps because a backup archive has not saved them yet.",
        Summary::unarchivedRevisions);
    statusGauge("kvorum_held_bytes", "Compacted history kept for archives.", Summary::heldBytes);
    statusGauge("kvorum_live_bytes", "Size of the store without its history.", Summary::liveBytes);
    statusGauge(
        "kvorum_disk_free_bytes", "Disk space that is free for new data.", Summary::diskFreeBytes);
    statusGauge(
        "kvorum_disk_total_bytes",
        "Size of the data directory's file system.",
        Summary::diskTotalBytes);
  }

  private void registerTotals() {
    // etcd reports these two as gauges, but dashboards still take their rate.
    statusGauge(
        "etcd_server_proposals_committed_total", "Proposals committed.", Summary::committedIndex);
    statusGauge("etcd_server_proposals_applied_total", "Proposals applied.", Summary::appliedIndex);
    total("etcd_server_proposals_failed_total", "Proposals that failed.", c -> c.proposalsFailed);
    CounterWithCallback.builder()
        .name("kvorum_apply_cpu_seconds_total")
        .help("CPU time spent applying entries.")
        .callback(callback ->
            member().ifPresent(m -> callback.call(m.counters().applyCpuNanos.sum() / 1e9)))
        .register(registry);
    total("etcd_server_leader_changes_seen_total", "Changes of leader seen.", c -> c.leaderChanges);
    total(
        "etcd_server_heartbeat_send_failures_total",
        "Heartbeats that were sent late.",
        c -> c.heartbeatsFailed);
    total(
        "etcd_server_slow_read_indexes_total",
        "Linearizable reads that waited more than 500 ms for the read index.",
        c -> c.readsSlow);
    total("etcd_server_read_indexes_failed_total", "Reads that failed.", c -> c.readsFailed);
    total(
        "kvorum_holds_broken_total",
        "Times that history which was kept for the next delta backup grew too large and was dropped.",
        c -> c.holdsBroken);
    registerDurations();
    total("etcd_debugging_server_lease_expired_total", "Leases expired.", c -> c.leasesExpired);
    total("etcd_debugging_lease_granted_total", "Leases granted.", c -> c.leasesGranted);
    total("etcd_debugging_lease_revoked_total", "Leases revoked.", c -> c.leasesRevoked);
    total(
        "etcd_debugging_lease_renewed_total",
        "Leases renewed by this leader.",
        c -> c.leasesRenewed);
    total("etcd_mvcc_put_total", "Puts applied.", c -> c.puts);
    total("etcd_mvcc_delete_total", "Deletions applied.", c -> c.deletes);
    total("etcd_mvcc_range_total", "Range requests received.", c -> c.ranges);
    total("etcd_mvcc_txn_total", "Transaction requests received.", c -> c.transactions);
    now("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of puts.", c -> c.putBytes);
    now("etcd_debugging_mvcc_watcher_total", "Watchers.", c -> c.watchers);
    now("etcd_debugging_mvcc_watch_stream_total", "Watch streams.", c -> c.watchStreams);
    now(
        "etcd_debugging_mvcc_slow_watcher_total",
        "Watchers that are behind the current revision.",
        c -> c.slowWatchers);
    total("etcd_debugging_mvcc_events_total", "Events sent to watchers.", c -> c.events);
    statusGauge("etcd_debugging_auth_revision", "The auth revision.", Summary::authRevision);
    GaugeWithCallback.builder()
        .name("etcd_disk_wal_write_bytes_total")
        .help("Bytes written to the log.")
        .callback(callback -> callback.call(logBytes.doubleValue()))
        .register(registry);
    counter("etcd_server_slow_apply_total", "Batches that were slow to apply.", slowApplies);
  }

  private void registerDurations() {
    registry.register(
        (Collector)
            () -> {
              var histogram =
                  HistogramSnapshot.builder()
                      .name("etcd_server_range_duration_seconds")
                      .help("Latency of range requests.");
              member()
                  .map(LocalStatus::counters)
                  .ifPresent(c -> {
                    histogram.dataPoint(point(c.rangesAnswered, "true"));
                    histogram.dataPoint(point(c.rangesRejected, "false"));
                  });
              return histogram.build();
            });
    timings("kvorum_write_duration_seconds", "Latency of write requests.", c -> c.writesAnswered);
    timings("etcd_disk_backend_snapshot_duration_seconds", "Duration of backups.", c -> c.backups);
    timings(
        "etcd_disk_backend_defrag_duration_seconds",
        "Duration of defragmentations.",
        c -> c.defragmentations);
    now("etcd_disk_defrag_inflight", "Whether a defragmentation is running.", c -> c.defragmenting);
    timings(
        "etcd_mvcc_hash_duration_seconds", "Duration of hashing the whole store.", c -> c.hashes);
    timings(
        "etcd_mvcc_hash_rev_duration_seconds",
        "Duration of hashing the keys up to a revision.",
        c -> c.hashesByRevision);
    timings("etcd_debugging_lease_ttl_total", "TTLs of granted leases.", c -> c.leaseTtls);
  }

  private void info(String name, String help, String label, String value) {
    Gauge.builder()
        .name(name)
        .help(help)
        .labelNames(label)
        .register(registry)
        .labelValues(value)
        .set(1);
  }

  private Gauge gauge(String name, String help) {
    return Gauge.builder().name(name).help(help).register(registry);
  }

  private DistributionDataPoint histogram(String name, String help) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .classicOnly()
        .classicExponentialUpperBounds(DISK_SMALLEST_SECONDS, DOUBLING, DISK_BUCKETS)
        .withoutExemplars()
        .register(registry);
  }

  private void statusGauge(String name, String help, ToDoubleFunction<Summary> value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> withStatus(s -> callback.call(value.applyAsDouble(s))))
        .register(registry);
  }

  private static HistogramSnapshot.HistogramDataPointSnapshot point(
      DurationHistogram timings, String success) {
    return PeerMetrics.point(timings.read(), Labels.of("success", success));
  }

  private void now(String name, String help, Function<MemberCounters, LongAdder> value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback ->
            member().ifPresent(m -> callback.call(value.apply(m.counters()).doubleValue())))
        .register(registry);
  }

  private void total(String name, String help, Function<MemberCounters, LongAdder> value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback ->
            member().ifPresent(m -> callback.call(value.apply(m.counters()).doubleValue())))
        .register(registry);
  }

  private void counter(String name, String help, LongAdder value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call(value.doubleValue()))
        .register(registry);
  }

  private void timings(
      String name, String help, Function<MemberCounters, DurationHistogram> value) {
    registry.register(
        (Collector)
            () -> {
              var histogram = HistogramSnapshot.builder().name(name).help(help);
              member()
                  .ifPresent(m ->
                      histogram.dataPoint(
                          PeerMetrics.point(value.apply(m.counters()).read(), Labels.EMPTY)));
              return histogram.build();
            });
  }

  private Optional<LocalStatus> member() {
    return switch (source.get()) {
      case Source.None() -> Optional.empty();
      case Source.Running(LocalStatus status) -> Optional.of(status);
    };
  }

  private void withStatus(java.util.function.Consumer<Summary> use) {
    if (source.get() instanceof Source.Running(LocalStatus status)) {
      use.accept(status.currentStatus());
    }
  }

  private static String majorMinor(String version) {
    String[] parts = version.split("\\.", -1);
    return parts.length < 2 ? version : parts[0] + "." + parts[1];
  }
}
