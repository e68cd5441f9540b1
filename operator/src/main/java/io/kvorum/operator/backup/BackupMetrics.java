package io.kvorum.operator.backup;

import io.fabric8.kubernetes.api.model.Condition;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.MetricLabels;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The metrics of StoreBackupSchedules. Their first labels are those of the schedule's cluster.
public final class BackupMetrics {

  private static final String OTHER_REASON = "Other";

  /// @param decision null if the schedule cannot be planned
  private record Stats(
      String cluster,
      boolean paused,
      @Nullable ScheduleDecision decision,
      StoreBackupScheduleStatus status) {}

  /// Receives one series of a schedule. `labels` are the values after `schedule`.
  private interface Series {
    void add(double value, String... labels);
  }

  private final PrometheusRegistry registry;
  private final Map<ResourceID, Stats> schedules = new ConcurrentHashMap<>();
  private final Counter failures;

  public BackupMetrics(PrometheusRegistry registry) {
    this.registry = registry;
    this.failures =
        Counter.builder()
            .name("kvorum_backup_failures_total")
            .help("Number of runs that failed.")
            .labelNames(MetricLabels.names("schedule", "type", "reason"))
            .withoutExemplars()
            .register(registry);
    gauge(
        "kvorum_backup_last_success_timestamp_seconds",
        "Unix time at which the newest successful run began, or 0.",
        (each, series) ->
            Optional.ofNullable(each.decision())
                .ifPresent(decision -> series.add(seconds(decision.memory().savedAt()))));
    gauge(
        "kvorum_backup_verified_timestamp_seconds",
        "Unix time of the newest verification, or 0.",
        (each, series) -> series.add(seconds(verification(each).map(BackupVerification::time))));
    gauge(
        "kvorum_backup_restore_seconds",
        "Time that the restore took in the newest verification, or 0.",
        (each, series) ->
            series.add(
                verification(each)
                    .map(verification ->
                        GoDuration.parse(verification.restoreDuration()).toMillis() / 1000.0)
                    .orElse(0.0)));
    gauge(
        "kvorum_backup_unarchived_revisions",
        "Number of revisions that are in no backup yet.",
        (each, series) ->
            Optional.ofNullable(each.status().unarchivedRevisions())
                .ifPresent(count -> series.add(count.doubleValue())));
    gauge(
        "kvorum_backup_due_timestamp_seconds",
        "Unix time at which the next successful run is or was due.",
        BackupMetrics::due,
        "type");
    gauge(
        "kvorum_backup_ready",
        "Whether the schedule's condition Ready is true, labeled with its reason.",
        BackupMetrics::ready,
        "reason");
  }

  private void gauge(
      String name, String help, BiConsumer<Stats, Series> read, String... labelNames) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(MetricLabels.names(after("schedule", labelNames)))
        .callback(callback ->
            schedules.forEach((id, stats) ->
                read.accept(
                    stats,
                    (value, more) -> callback.call(value, labels(id, stats.cluster(), more)))))
        .register(registry);
  }

  /// Records a decision that was saved.
  public void reconciled(
      ResourceID id,
      ScheduleSettings settings,
      ScheduleDecision decision,
      StoreBackupScheduleStatus status) {
    String cluster = settings.cluster();
    put(id, new Stats(cluster, settings.spec().paused(), decision, status));
    decision
        .failed()
        .ifPresent(failed -> {
          Reason reason = failed.finding().reason();
          failures
              .labelValues(
                  labels(
                      id,
                      cluster,
                      failed.type().text(),
                      SchedulePlanner.BAD_CHAIN.contains(reason) ? reason.text() : OTHER_REASON))
              .inc();
        });
  }

  /// Records the status of a schedule that cannot be planned, so that its alert fires.
  void stalled(ResourceID id, ScheduleSettings settings, StoreBackupScheduleStatus status) {
    put(id, new Stats(settings.cluster(), settings.spec().paused(), null, status));
  }

  private void put(ResourceID id, Stats stats) {
    Stats before = schedules.put(id, stats);
    if (before == null || !before.cluster().equals(stats.cluster())) {
      countFromZero(id, stats.cluster());
    }
  }

  /// Prometheus sees no increase in a series that first appears with the value 1.
  private void countFromZero(ResourceID id, String cluster) {
    removeCounts(id);
    for (BackupType type : BackupType.values()) {
      Stream.concat(SchedulePlanner.BAD_CHAIN.stream().map(Reason::text), Stream.of(OTHER_REASON))
          .forEach(reason -> failures.initLabelValues(labels(id, cluster, type.text(), reason)));
    }
  }

  /// Removes all series of a deleted schedule.
  public void forget(ResourceID id) {
    schedules.remove(id);
    removeCounts(id);
  }

  private void removeCounts(ResourceID id) {
    failures.removeIf(values ->
        values.get(0).equals(id.getNamespace().orElse("")) && values.get(2).equals(id.getName()));
  }

  private static void due(Stats stats, Series series) {
    ScheduleDecision decision = stats.decision();
    if (!stats.paused() && decision != null) {
      decision
          .due()
          .forEach((type, time) -> series.add((double) time.getEpochSecond(), type.text()));
    }
  }

  private static void ready(Stats stats, Series series) {
    List<Condition> conditions = stats.status().conditions();
    ConditionList.finding(conditions, ConditionType.READY)
        .ifPresent(ready ->
            series.add(
                ConditionList.holds(conditions, ConditionType.READY) ? 1 : 0,
                ready.reason().text()));
  }

  private static Optional<BackupVerification> verification(Stats stats) {
    return Optional.ofNullable(stats.status().verified());
  }

  private static double seconds(Optional<Instant> time) {
    return time.map(Instant::getEpochSecond).orElse(0L).doubleValue();
  }

  private static String[] labels(ResourceID schedule, String cluster, String... more) {
    return MetricLabels.values(
        new ResourceID(cluster, schedule.getNamespace().orElse("")),
        after(schedule.getName(), more));
  }

  private static String[] after(String first, String[] more) {
    return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
  }
}
