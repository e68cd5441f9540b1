package io.kvorum.operator.backup;

import com.google.common.hash.Hashing;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.objects.ClusterSettings;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A schedule's spec with all defaults applied.
public final class ScheduleSettings {

  private final ObjectMeta metadata;
  private final StoreBackupScheduleSpec spec;
  private final List<String> faults = new ArrayList<>();
  private final Map<BackupType, CronSchedule> crons = new EnumMap<>(BackupType.class);

  /// Computed on first use, because it walks through the cron expressions.
  private @Nullable List<Finding> warnings;

  public ScheduleSettings(StoreBackupSchedule schedule) {
    this.metadata = schedule.getMetadata();
    this.spec = Defaults.apply(schedule.getSpec(), StoreBackupScheduleSpec.class);
    ZoneId zone = zone();
    parse(BackupType.FULL, "spec.schedule", spec.schedule(), zone);
    if (verifies()) {

      parse(
          BackupType.VERIFIED, "spec.verification.schedule", spec.verification().schedule(), zone);
    }
  }

  private ZoneId zone() {
    String name = spec.timeZone();
    if (ZoneId.getAvailableZoneIds().contains(name)) {
      return ZoneId.of(name);
    }
    faults.add(
        "spec.timeZone: %s is unknown, so UTC is used; choose a name such as Europe/Berlin"
            .formatted(name));
    return ZoneOffset.UTC;
  }

  private void parse(BackupType type, String field, String expression, ZoneId zone) {
    long spread =
        Hashing.sha256()
            .hashString(metadata.getNamespace() + "/" + cluster(), StandardCharsets.UTF_8)
            .asLong();
    try {
      crons.put(type, new CronSchedule(expression, zone, spread));
    } catch (IllegalArgumentException | DateTimeException e) {
      faults.add(
          "%s: cannot use '%s': %s; write minute, hour, day of month, month and day of week"
              .formatted(field, expression, e.getMessage()));
    }
  }

  /// What is wrong with the spec; empty if nothing is. The rest of the spec still applies.
  Optional<String> fault() {
    return faults.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", faults));
  }

  public List<Finding> warnings() {
    if (warnings == null) {
      warnings = ScheduleWarnings.of(this);
    }
    return warnings;
  }

  /// The next time of a type's cron expression; empty if it has no valid one.
  Optional<Instant> next(BackupType type, Instant after) {
    return Optional.ofNullable(crons.get(type)).map(cron -> cron.next(after));
  }

  public StoreBackupScheduleSpec spec() {
    return spec;
  }

  String name() {
    return metadata.getName();
  }

  long generation() {
    return Objects.requireNonNullElse(metadata.getGeneration(), 0L);
  }

  /// The name under which the schedule claims a cluster's directory. It survives a deletion.
  public String owner() {
    return CtlJob.owner(metadata);
  }

  public String cluster() {
    return spec.clusterRef().name();
  }

  /// The destination without the means to reach it.
  public String location() {
    return CtlJob.location(spec.destination());
  }

  boolean verifies() {
    return spec.verification().mode() == StoreBackupScheduleSpec.Mode.ENABLED;
  }

  public boolean wantsDeltas() {
    return spec.deltas().mode() == StoreBackupScheduleSpec.Mode.ENABLED;
  }

  public Duration deltaInterval() {
    return GoDuration.parse(spec.deltas().interval());
  }

  public long heldBytes() {
    return ClusterSettings.bytes(spec.deltas().maxHeldHistory());
  }

  /// The rules of retention, as `ctl`'s flags without their dashes. There is at least one.
  public Map<String, String> retention() {
    StoreBackupScheduleSpec.Retention retention = spec.retention();
    var flags = new LinkedHashMap<String, String>();
    put(flags, "keep-last", retention.keepLast());
    put(flags, "max-age", retention.maxAge());
    StoreBackupScheduleSpec.AgeClasses keep = retention.keep();
    if (keep != null) {
      put(flags, "keep-hourly", keep.hourly());
      put(flags, "keep-daily", keep.daily());
      put(flags, "keep-weekly", keep.weekly());
      put(flags, "keep-monthly", keep.monthly());
    }
    return flags;
  }

  private static void put(Map<String, String> flags, String name, @Nullable Object value) {
    if (value != null) {
      flags.put(name, value.toString());
    }
  }

  /// The spec of a run. It keeps its data when deleted: retention alone removes backups.
  public StoreBackupSpec run(BackupType type) {
    return new StoreBackupSpec(
        spec.clusterRef(), spec.destination(), spec.job(), type, DataPolicy.RETAIN, null);
  }
}
