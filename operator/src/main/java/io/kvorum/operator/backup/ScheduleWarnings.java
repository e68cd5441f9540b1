package io.kvorum.operator.backup;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.node.net.time.GoDuration;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The values in a schedule's spec that may be meant, but usually are a mistake.
final class ScheduleWarnings {
  /// A mistake that is made in the evening is noticed in the morning.
  private static final Duration SHORT_RETENTION = Duration.ofHours(12);

  /// Longer than any month, and than two if one of them lacks the day.
  private static final Duration LONG_GAP = Duration.ofDays(63);

  /// Times are counted from a fixed one, so that a warning does not come and go.
  private static final Instant START = Instant.parse("2001-01-01T00:00:00Z");

  private ScheduleWarnings() {}

  /// One warning for each reason.
  static List<Finding> of(ScheduleSettings settings) {
    StoreBackupScheduleSpec spec = settings.spec();
    return Finding.byReason(
        Stream.of(
                unusual(settings, BackupType.FULL, "spec.schedule", spec.schedule()),
                unusual(
                    settings,
                    BackupType.VERIFIED,
                    "spec.verification.schedule",
                    spec.verification().schedule()),
                shortRetention(settings))
            .flatMap(Optional::stream)
            .toList());
  }

  private static Optional<Finding> unusual(
      ScheduleSettings settings, BackupType type, String field, String expression) {
    return gap(settings, type)
        .flatMap(gap ->
            expression.startsWith("* ")
                ? Optional.of(
                    "%s begins with *, so it starts a run every minute of its hours; write a minute there, as in '0 3 * * *'"
                        .formatted(field))
                : gap.compareTo(LONG_GAP) > 0
                    ? Optional.of(
                        "%s leaves %d days between two runs; its fields are minute, hour, day of month, month and day of week"
                            .formatted(field, gap.toDays()))
                    : Optional.empty())
        .map(why -> new Finding(Reason.UNUSUAL_SCHEDULE, why));
  }

  /// The time between the first two runs; empty if the type has no valid expression.
  private static Optional<Duration> gap(ScheduleSettings settings, BackupType type) {
    return settings
        .next(type, START)
        .flatMap(first -> settings.next(type, first).map(next -> Duration.between(first, next)));
  }

  private static Optional<Finding> shortRetention(ScheduleSettings settings) {
    return gap(settings, BackupType.FULL)
        .filter(gap -> !keepsByAge(settings.spec().retention(), gap) && !keepsByCount(settings))
        .map(_ ->
            new Finding(
                Reason.SHORT_RETENTION,
                "spec.retention may keep no backup that is %d hours old, so a mistake that is noticed late cannot be undone; add a rule such as keep: {daily: 7}"
                    .formatted(SHORT_RETENTION.toHours())));
  }

  /// A rule that keeps one backup keeps only the newest. So does an age below the time between two.
  private static boolean keepsByAge(StoreBackupScheduleSpec.Retention retention, Duration gap) {
    Duration maxAge =
        retention.maxAge() == null ? Duration.ZERO : GoDuration.parse(retention.maxAge());
    StoreBackupScheduleSpec.AgeClasses keep = retention.keep();
    return (maxAge.compareTo(SHORT_RETENTION) >= 0 && maxAge.compareTo(gap) >= 0)
        || (keep != null
            && (count(keep.hourly()) > SHORT_RETENTION.toHours()
                || count(keep.daily()) > 1
                || count(keep.weekly()) > 1
                || count(keep.monthly()) > 1));
  }

  /// Whether the newest backups span enough time. The loop ends after at most one round for each
  /// minute of that time.
  private static boolean keepsByCount(ScheduleSettings settings) {
    StoreBackupScheduleSpec.Retention retention = settings.spec().retention();
    int kept =
        Math.max(
            count(retention.keepLast()),
            retention.keep() == null ? 0 : count(retention.keep().hourly()));
    Instant oldest = settings.next(BackupType.FULL, START).orElseThrow();
    Instant newest = oldest;
    for (int backups = 1; backups < kept; backups++) {
      newest = settings.next(BackupType.FULL, newest).orElseThrow();
      if (!newest.isBefore(oldest.plus(SHORT_RETENTION))) {
        return true;
      }
    }
    return false;
  }

  private static int count(@Nullable Integer rule) {
    return Objects.requireNonNullElse(rule, 0);
  }
}
