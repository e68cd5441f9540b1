package io.kvorum.operator.backup;

import io.kvorum.crds.Api;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.backup.ObservedSchedule.Run;
import io.kvorum.operator.backup.ScheduleState.Current;
import io.kvorum.operator.backup.ScheduleState.Failure;
import io.kvorum.operator.backup.ScheduleState.LastRun;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which run of a schedule comes next. One runs at a time.
///
/// Each type of run is due at a time that follows from its last success, however many times were
/// missed since. So downtime ends in one catch-up, and a failed run stays due. The type that has
/// waited longest goes first, so none starves another. A cluster that is about to hibernate gets
/// one last backup at once, and no other run. A restored one gets its first when it is whole.
public final class SchedulePlanner {

  /// Users, roles and leases change without a new revision, and the bucket may have been emptied.
  private static final Duration IDLE_DELTA_INTERVAL = Duration.ofHours(1);

  /// The observed revision is never older than this.
  private static final Duration REVISION_LAG = Duration.ofMinutes(1);

  /// How long the first backup after a restore waits for the other voters. They may never come, and
  /// until that backup a disaster loses all new writes. It is the default interval of deltas.
  static final Duration GROWTH_LIMIT = Duration.ofMinutes(5);

  /// The reasons that say that the backups in the destination are bad.
  static final List<Reason> BAD_CHAIN = List.of(Reason.DAMAGED, Reason.HASH_MISMATCH);

  private static final Duration FIRST_RETRY = Duration.ofSeconds(30);
  private static final Duration LONGEST_RETRY = Duration.ofMinutes(15);

  /// A verification holds up the deltas for longer, so it is retried this many times more slowly.
  private static final int VERIFY_RETRY_FACTOR = 4;

  /// More doublings than this always reach the longest retry.
  private static final int MOST_DOUBLINGS = 10;

  /// How many finished StoreBackups are kept of each type and outcome.
  static final int HISTORY = 3;

  /// Leaves room for the type and the time in a name of 63 characters.
  private static final int NAME_LENGTH = 38;

  private static final DateTimeFormatter NAME_TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final ScheduleSettings settings;
  private final ObservedSchedule observed;
  private final Instant now;
  private final boolean edited;
  private final Map<BackupType, LastRun> lastRuns = new EnumMap<>(BackupType.class);
  private ArchiveCoverage coverage;
  private @Nullable Instant fullDueSince;
  private @Nullable Current current;
  private ScheduleDecision.@Nullable Failed failed;

  /// No remembered time stays ahead of the clock. Otherwise a clock that was once a year ahead
  /// would stop the backups for a year.
  private SchedulePlanner(
      ScheduleSettings settings, ScheduleState memory, ObservedSchedule observed) {
    this.settings = settings;
    this.observed = observed;
    this.now = observed.now();
    this.coverage = memory.coverage();
    this.current = memory.current();
    this.fullDueSince = memory.fullDueSince() == null ? null : past(memory.fullDueSince());
    this.edited = memory.generation() != settings.generation();
    for (BackupType type : BackupType.values()) {
      LastRun lastRun = memory.lastRun(type);
      Failure failure = lastRun.failure();
      lastRuns.put(
          type,
          new LastRun(
              past(lastRun.servedAt()),
              failure == null
                  ? null
                  : new Failure(
                      edited ? 0 : failure.count(), past(failure.at()), failure.finding())));
    }
  }

  /// Decides. `memory` is empty for a new schedule.
  public static ScheduleDecision next(
      ScheduleSettings settings, Optional<ScheduleState> memory, ObservedSchedule observed) {
    return new SchedulePlanner(
            settings, memory.orElseGet(() -> blank(settings, observed)), observed)
        .decide();
  }

  /// A schedule that has runs has lost its memory. Its deltas can go on only after a full backup.
  private static ScheduleState blank(ScheduleSettings settings, ObservedSchedule observed) {
    Instant now = observed.now();
    var lastRun = new LastRun(now, null);
    return new ScheduleState(
        settings.generation(),
        ArchiveCoverage.empty("", settings.location()),
        Map.of(BackupType.FULL, lastRun, BackupType.DELTA, lastRun, BackupType.VERIFIED, lastRun),
        observed.runs().isEmpty() ? null : now,
        null);
  }

  private ScheduleDecision decide() {
    followTarget();
    settleCurrent();
    if (needsFullNow()) {
      oweFull();
    }
    Map<BackupType, Instant> due = new EnumMap<>(BackupType.class);
    for (BackupType type : BackupType.values()) {
      due(type).ifPresentOrElse(time -> due.put(type, time), () -> forgetFailure(type));
    }
    boolean free =
        current == null
            && mayStart()
            && observed.runs().stream().allMatch(run -> run.phase().isFinal());
    Optional<BackupType> first = free ? first(due) : Optional.empty();
    Optional<Instant> readyAt = first.map(type -> readyAt(type, due));
    if (readyAt.filter(time -> !time.isAfter(now)).isPresent()) {
      BackupType type = first.orElseThrow();
      current = new Current(freeName(type), type, now, coverage.clusterId(), coverage.location());
    }
    return new ScheduleDecision(
        new ScheduleState(settings.generation(), coverage, lastRuns, fullDueSince, current),
        due,
        Optional.ofNullable(current).filter(run -> observed.run(run.name()).isEmpty()),
        surplus(),
        Optional.ofNullable(failed),
        readyAt.filter(now::isBefore));
  }

  private boolean needsFullNow() {
    StoreBackupStatus newest = coverage.newest();
    if (newest == null) {
      return settings.spec().firstBackup() == StoreBackupScheduleSpec.FirstBackup.IMMEDIATE
          || observed.source().restoredFrom() != null;
    }
    // After a promotion, a restore of the newest backup would end below what clients have seen.
    if (newest.revision() != null
        && observed.revision().orElse(0) - newest.revision() >= Api.DEFAULT_BUMP) {
      return true;
    }
    // Old volumes are back. Only a backup reports that.
    boolean wentBack =
        observed.revision().orElse(Long.MAX_VALUE)
                < Objects.requireNonNullElse(newest.revision(), 0L)
            && Stream.of(
                    lastRun(BackupType.DELTA).servedAt(),
                    Objects.requireNonNullElse(newest.time(), now))
                .allMatch(time -> time.plus(REVISION_LAG).isBefore(now));
    // Only a backup takes a person's choice to the destination.
    boolean hasChoice = settings.spec().supersede() != null || settings.spec().purpose() != null;
    return wentBack || (edited && (newest.fork() != null || hasChoice));
  }

  /// Backups of another cluster ID, or in another place, do not cover this cluster.
  private void followTarget() {
    String seen = observed.source().clusterId();
    String clusterId = seen.isEmpty() ? coverage.clusterId() : seen;
    boolean otherCluster = !clusterId.equals(coverage.clusterId());
    if (otherCluster || !settings.location().equals(coverage.location())) {
      if (coverage.newest() != null || (otherCluster && !coverage.clusterId().isEmpty())) {
        oweFull();
      }
      // A backup cannot have been due before its cluster existed, however long a restore took.
      if (otherCluster && fullDueSince != null) {
        fullDueSince = now;
      }
      coverage = ArchiveCoverage.empty(clusterId, settings.location());
      Stream.of(BackupType.values()).forEach(this::forgetFailure);
    }
  }

  /// Counts the current run if it has ended, and gives it up if it is no longer wanted.
  private void settleCurrent() {
    Current started = current;
    if (started == null) {
      return;
    }
    Optional<Run> run = observed.run(started.name());
    RunPhase phase = run.map(Run::phase).orElse(RunPhase.PENDING);
    boolean onTarget =
        started.clusterId().equals(coverage.clusterId())
            && started.location().equals(coverage.location());
    if (phase.isFinal()) {
      current = null;
      if (onTarget) {
        count(started, run.orElseThrow());
      }
    } else if (run.map(SchedulePlanner::isPending).orElse(true)) {
      // A run that waits for the wrong Secret must not outlast the correction of its name.
      boolean outdated =
          edited
              && run.filter(each -> !each.spec().equals(settings.run(started.type()))).isPresent();
      boolean mayContinue = mayStart() || (run.isPresent() && isActive() && clusterLacksStatus());
      if (outdated || !onTarget || !mayContinue || due(started.type()).isEmpty()) {
        current = null;
      }
    }
  }

  /// A run without a status may be running, and is not given up.
  private static boolean isPending(Run run) {
    return run.status().phase() == RunPhase.PENDING;
  }

  /// A status that was deleted is back in a moment.
  private boolean clusterLacksStatus() {
    Finding obstacle = observed.source().obstacle();
    return observed.source().clusterId().isEmpty()
        && obstacle != null
        && obstacle.reason() == Reason.FORMING;
  }

  private void count(Current started, Run run) {
    if (run.status().unconfirmed() != null) {
      fail(
          started.type(),
          new Finding(
              Reason.CANCELLED,
              "StoreBackup %s does not count: its status was lost, and the copy in its annotation could have been edited"
                  .formatted(run.name())));
    } else if (run.phase() == RunPhase.FAILED) {
      fail(started.type(), run.finding());
    } else if (!coverage.clusterId().equals(run.status().clusterID())) {
      fail(
          started.type(),
          new Finding(
              Reason.CLUSTER_ID_MISMATCH,
              "StoreBackup %s saved cluster %s, but StoreCluster %s has the ID %s"
                  .formatted(
                      run.name(),
                      run.status().clusterID(),
                      settings.cluster(),
                      coverage.clusterId())));
    } else {
      succeed(started, run.status());
    }
  }

  private void fail(BackupType type, Finding finding) {
    LastRun lastRun = lastRun(type);
    Failure before = lastRun.failure();
    // Deltas on top of a bad chain are worthless. One full backup starts a new chain.
    if (BAD_CHAIN.contains(finding.reason())
        && (before == null || !BAD_CHAIN.contains(before.finding().reason()))) {
      oweFull();
    }
    int count = before == null ? 1 : Math.min(before.count(), MOST_DOUBLINGS) + 1;
    lastRuns.put(type, new LastRun(lastRun.servedAt(), new Failure(count, now, finding)));
    failed = new ScheduleDecision.Failed(type, finding);
  }

  private void succeed(Current started, StoreBackupStatus result) {
    var served = new LastRun(past(started.startedAt()), null);
    if (coverage.newest() == null) {
      lastRuns.put(BackupType.VERIFIED, served);
    }
    coverage = coverage.with(result, hasDeltas());
    lastRuns.put(started.type(), served);
    // Every run saves the newest revision, as a delta would.
    lastRuns.put(BackupType.DELTA, served);
    if (started.type() == BackupType.FULL) {
      fullDueSince = null;
    }
  }

  private Optional<Instant> due(BackupType type) {
    return Stream.concat(scheduled(type).stream(), lastBackupDueSince(type).stream())
        .min(Comparator.naturalOrder());
  }

  /// Since when a cluster that hibernates has been waiting for a run of this type. One run that
  /// began after that is enough, whatever revision it has found.
  private Optional<Instant> lastBackupDueSince(BackupType type) {
    StoreBackupStatus newest = coverage.newest();
    BackupType quickest = newest != null && hasDeltas() ? BackupType.DELTA : BackupType.FULL;
    return observed
        .source()
        .awaitingBackup()
        .filter(awaited ->
            type == quickest
                && (newest == null
                    || (Objects.requireNonNullElse(newest.revision(), 0L)
                            < Objects.requireNonNullElse(awaited.revision(), 0L)
                        && lastRun(BackupType.DELTA).servedAt().isBefore(awaited.since()))))
        .map(awaited -> past(awaited.since()));
  }

  private Optional<Instant> scheduled(BackupType type) {
    Instant served = lastRun(type).servedAt();
    StoreBackupStatus newest = coverage.newest();
    if (type == BackupType.FULL) {
      return Optional.ofNullable(fullDueSince).or(() -> settings.next(type, served));
    }
    if (newest == null) {
      return Optional.empty();
    }
    if (type == BackupType.VERIFIED) {
      return settings
          .next(type, served)
          .map(time -> coverage.verification() == null ? served : time);
    }
    boolean idle =
        observed.revision().isPresent()
            && Objects.equals(newest.revision(), observed.revision().getAsLong());
    Duration interval = settings.deltaInterval();
    boolean waits =
        idle && lastRun(type).failure() == null && interval.compareTo(IDLE_DELTA_INTERVAL) < 0;
    return Optional.of(served.plus(waits ? IDLE_DELTA_INTERVAL : interval))
        .filter(_ -> hasDeltas());
  }

  private Optional<BackupType> first(Map<BackupType, Instant> due) {
    if (observed.source().awaitingBackup().isPresent()) {
      return due.keySet().stream().filter(type -> lastBackupDueSince(type).isPresent()).findFirst();
    }
    boolean fullServesDelta =
        due.containsKey(BackupType.FULL)
            && lastRun(BackupType.FULL).failure() == null
            && !readyAt(BackupType.FULL, due).isAfter(now);
    return due.keySet().stream()
        .filter(type -> type != BackupType.DELTA || !fullServesDelta)
        .min(Comparator.comparing(type -> readyAt(type, due)));
  }

  /// When a run may start: when it is due, and its back-off has passed. The back-off never skips a
  /// time of the schedule, or the first attempt at a last backup.
  private Instant readyAt(BackupType type, Map<BackupType, Instant> due) {
    Instant dueAt = Objects.requireNonNull(due.get(type)).plus(waitForVoters());
    Failure failure = lastRun(type).failure();
    if (failure == null || lastBackupDueSince(type).filter(failure.at()::isBefore).isPresent()) {
      return dueAt;
    }
    Duration doubled = FIRST_RETRY.multipliedBy((1L << failure.count()) / 2);
    Duration pause = doubled.compareTo(LONGEST_RETRY) < 0 ? doubled : LONGEST_RETRY;
    Instant retry =
        failure
            .at()
            .plus(pause.multipliedBy(type == BackupType.VERIFIED ? VERIFY_RETRY_FACTOR : 1));
    Instant soonest = settings.next(type, failure.at()).filter(retry::isAfter).orElse(retry);
    return soonest.isAfter(dueAt) ? soonest : dueAt;
  }

  /// A restored cluster begins with one cold member, which takes all clients and sends its data to
  /// the learners. A backup on top of that slows them all, and may fail.
  private Duration waitForVoters() {
    return coverage.newest() == null && observed.source().growsAfterRestore()
        ? GROWTH_LIMIT
        : Duration.ZERO;
  }

  /// A name with the time in it. A clock that went back may have used that time before.
  private String freeName(BackupType type) {
    String name = settings.name().replace('.', '-');
    String start =
        name.substring(0, Math.min(name.length(), NAME_LENGTH))
            + "-"
            + type.text().toLowerCase(Locale.ROOT)
            + "-";
    return Stream.iterate(now, time -> time.plusSeconds(1))
        .map(time -> start + NAME_TIME.format(time))
        .filter(each -> observed.run(each).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  /// The runs that were given up, and the finished ones beyond the history.
  private List<String> surplus() {
    var seen = new HashMap<String, Integer>();
    var surplus = new ArrayList<String>();
    for (Run run : observed.runs().reversed()) {
      boolean isCurrent = current != null && current.name().equals(run.name());
      boolean goes =
          run.phase().isFinal()
              ? seen.merge(run.type() + " " + run.phase(), 1, Integer::sum) > HISTORY
              : isPending(run);
      if (goes && !isCurrent) {
        surplus.add(run.name());
      }
    }
    return surplus;
  }

  private boolean mayStart() {
    return isActive() && observed.source().obstacle() == null;
  }

  private boolean isActive() {
    return !settings.spec().paused() && observed.rival() == null;
  }

  private boolean hasDeltas() {
    return settings.wantsDeltas() && observed.source().hasDeltas();
  }

  private void oweFull() {
    fullDueSince = Objects.requireNonNullElse(fullDueSince, now);
  }

  private void forgetFailure(BackupType type) {
    lastRuns.put(type, new LastRun(lastRun(type).servedAt(), null));
  }

  private LastRun lastRun(BackupType type) {
    return Objects.requireNonNull(lastRuns.get(type));
  }

  private Instant past(Instant time) {
    return time.isAfter(now) ? now : time;
  }
}
