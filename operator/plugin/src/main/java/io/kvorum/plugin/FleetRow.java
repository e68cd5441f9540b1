package io.kvorum.plugin;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Health;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster's row in `status -A`. It holds times and not ages, so it changes only with the
/// cluster.
///
/// @param knowsBackups whether the caller may list all that could tell of a backup
record FleetRow(
    String namespace,
    String name,
    Health health,
    @Nullable String version,
    @Nullable Integer quotaPercent,
    boolean knowsBackups,
    @Nullable Instant lastBackup,
    @Nullable Instant certificateEnd,
    List<Reason> warnings) {

  private static final List<String> HEADER =
      List.of(
          "NAMESPACE", "NAME", "HEALTH", "VERSION", "QUOTA", "BACKUP", "CERTIFICATE", "WARNINGS");

  /// These only repeat the health.
  private static final Set<Reason> NO_WARNINGS =
      Set.of(Reason.PROGRESSING, Reason.FORMING, Reason.HIBERNATED);

  /// These stop the store, or lose its data, unless somebody acts.
  private static final Set<Reason> PRESSING =
      Set.of(Reason.CERTIFICATE_EXPIRING, Reason.LOW_SPACE, Reason.TENANT_NEARLY_FULL);

  private static final Comparator<FleetRow> WORST_FIRST =
      Comparator.comparingInt(FleetRow::rank)
          .thenComparing(row -> row.warnings.stream().noneMatch(PRESSING::contains))
          .thenComparingInt(row -> -row.warnings.size())
          .thenComparing(FleetRow::namespace)
          .thenComparing(FleetRow::name);

  static FleetRow of(StoreCluster cluster, RelatedObjects related, Instant now) {
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    List<StoreBackupSchedule> schedules = related.schedules(cluster).orElse(List.of());
    // A schedule's status also counts the backups that were made by hand.
    Optional<List<StoreBackup>> unscheduled =
        schedules.isEmpty() ? related.backups(cluster) : Optional.of(List.of());
    return new FleetRow(
        cluster.getMetadata().getNamespace(),
        PluginClient.name(cluster),
        StatusView.of(cluster, List.of()).asOf(cluster, now).health(),
        status.version(),
        status.quotaUsedPercent(),
        related.schedules(cluster).isPresent() && unscheduled.isPresent(),
        lastBackup(schedules, unscheduled.orElse(List.of())).orElse(null),
        status.certificateExpirationTime(),
        Stream.of(
                StatusView.findings(status),
                schedules.stream().flatMap(schedule -> StatusView.failure(schedule).stream()),
                StatusView.warningsOf(schedules, related.users(cluster)),
                MissingBackups.warning(cluster, related).stream())
            .flatMap(findings -> findings.map(Finding::reason))
            .filter(reason -> !NO_WARNINGS.contains(reason))
            .distinct()
            .toList());
  }

  private static Optional<Instant> lastBackup(
      List<StoreBackupSchedule> schedules, List<StoreBackup> backups) {
    return Stream.concat(
            schedules.stream()
                .flatMap(schedule ->
                    Optional.ofNullable(schedule.getStatus())
                        .map(StoreBackupScheduleStatus::lastBackup)
                        .map(StoreBackupScheduleStatus.Point::time)
                        .stream()),
            backups.stream()
                .flatMap(backup ->
                    Optional.ofNullable(backup.getStatus())
                        .filter(status -> status.phase() == RunPhase.SUCCEEDED)
                        .map(StoreBackupStatus::time)
                        .stream()))
        .max(Comparator.naturalOrder());
  }

  /// The table of these rows, with the worst first.
  static String table(List<FleetRow> rows, Instant now) {
    return OutputOption.table(
        Stream.concat(
                Stream.of(HEADER), rows.stream().sorted(WORST_FIRST).map(row -> row.cells(now)))
            .toList());
  }

  /// The warnings decide among the clusters that are as their specs say, or on the way there.
  private int rank() {
    return switch (health) {
      case UNAVAILABLE -> 0;
      case STALLED -> 1;
      case UNKNOWN -> 2;
      case DEGRADED -> 3;
      case PROGRESSING, HEALTHY, HIBERNATED -> 4;
    };
  }

  private List<String> cells(Instant now) {
    return List.of(
        namespace,
        name,
        health.text(),
        StatusView.cell(version),
        quotaPercent == null ? "-" : quotaPercent + "%",
        backupAge(now),
        certificateDays(now),
        warnings.stream().map(Reason::text).collect(Collectors.joining(",")));
  }

  private String backupAge(Instant now) {
    if (lastBackup != null) {
      return StatusView.age(Duration.between(lastBackup, now));
    }
    return knowsBackups ? "none" : "unknown";
  }

  private String certificateDays(Instant now) {
    if (certificateEnd == null) {
      return "-";
    }
    return certificateEnd.isAfter(now)
        ? Duration.between(now, certificateEnd).toDays() + "d"
        : "expired";
  }
}
