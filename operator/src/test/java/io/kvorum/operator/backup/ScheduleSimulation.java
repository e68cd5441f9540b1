package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.backup.ObservedSchedule.Run;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.ConditionList.Readiness;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.ClusterRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A schedule, its cluster and its StoreBackups in simulated time. Each pass checks the invariants.
final class ScheduleSimulation {

  /// A run that was created.
  record Start(BackupType type, Instant at) {}

  final List<Start> starts = new ArrayList<>();
  final List<Run> runs = new ArrayList<>();
  Instant now = Instant.parse("2026-03-28T12:00:30Z");
  String clusterId = "a";
  long revision = 1;
  boolean writes = true;
  boolean hasDeltas = true;
  boolean lacksVoters;
  boolean diesBeforeCreating;
  @Nullable Finding obstacle;
  @Nullable String gap;
  @Nullable String fork;
  @Nullable String warning;
  @Nullable RestoredData restoredFrom;
  ClusterRecord clusterRecord = ClusterRecord.NONE;
  long oldestRevision = 1;
  int runSeconds = 10;

  /// The reason with which runs of a type fail.
  final Map<BackupType, Reason> failing = new EnumMap<>(BackupType.class);

  /// By cluster ID: the newest revision that was saved, and the newest proof.
  private final Map<String, Long> saved = new HashMap<>();

  private final Map<String, BackupVerification> proofs = new HashMap<>();
  private final Map<String, Long> secondsRun = new HashMap<>();
  private ScheduleSettings settings;
  private @Nullable StoreBackupScheduleStatus status;
  private @Nullable StoreState state;
  private long generation = 1;

  ScheduleSimulation(String spec) {
    settings = settings(spec, generation);
  }

  private static ScheduleSettings settings(String spec, long generation) {
    return new ScheduleSettings(
        Serialization.unmarshal(
            """
            metadata: {name: nightly, namespace: shop, generation: %d}
            spec: {clusterRef: {name: demo}, destination: {s3: {bucket: safe}}, %s}
            """
                .formatted(generation, spec),
            StoreBackupSchedule.class));
  }

  void edit(String spec) {
    settings = settings(spec, ++generation);
  }

  ScheduleSettings edit(StoreBackupSchedule schedule) {
    schedule.getMetadata().setGeneration(++generation);
    settings = new ScheduleSettings(schedule);
    return settings;
  }

  /// Lets time pass. The operator looks when it asked to, when a run ends, and every `poll`
  /// seconds.
  void run(Duration time, int poll) {
    for (long left = time.toSeconds(); left > 0; ) {
      ScheduleDecision decision = pass();
      boolean busy = runs.stream().anyMatch(run -> !run.phase().isFinal());
      long wake =
          decision.wakeAt().map(at -> Duration.between(now, at).toSeconds()).orElse((long) poll);
      long step = Math.min(poll, busy ? runSeconds : wake);
      assertThat(step).isPositive();
      left -= step;
      now = now.plusSeconds(step);
      runs.replaceAll(run -> run.phase().isFinal() || obstacle != null ? run : work(run, step));
      revision += writes && obstacle == null ? 1 : 0;
    }
  }

  void run(Duration time) {
    run(time, 30);
  }

  private ScheduleDecision pass() {
    var source =
        new BackupSource(
            clusterId,
            List.of("demo-1"),
            hasDeltas,
            obstacle,
            restoredFrom,
            clusterRecord,
            lacksVoters);
    var observed =
        new ObservedSchedule(
            now,
            source,
            obstacle == null ? OptionalLong.of(revision) : OptionalLong.empty(),
            List.copyOf(runs),
            null);
    ScheduleDecision decision =
        SchedulePlanner.next(settings, StoreStates.read(state, "u", ScheduleState.class), observed);
    state = new StoreState();
    state.setSpec(StoreStates.spec("u", decision.memory()));
    status = ScheduleStatusBuilder.of(settings, observed, decision, 0, status);
    if (!diesBeforeCreating) {
      runs.removeIf(run -> decision.delete().contains(run.name()));
      decision.create().ifPresent(this::create);
    }
    check();
    return decision;
  }

  private void create(ScheduleState.Current run) {
    assertThat(obstacle).as("an obstacle when a run starts").isNull();
    assertThat(settings.spec().paused()).isFalse();
    assertThat(runs).as("one run at a time").allMatch(other -> other.phase().isFinal());
    assertThat(runs).map(Run::name).doesNotContain(run.name());
    if (run.type() != BackupType.FULL) {
      assertThat(saved).as("a full backup comes first").containsKey(clusterId);
    }
    secondsRun.remove(run.name());
    runs.add(new Run(run.name(), settings.run(run.type()), StoreBackupStatus.EMPTY));
    starts.add(new Start(run.type(), now));
  }

  private Run work(Run run, long seconds) {
    Reason failure = failing.get(run.type());
    var conditions = new ConditionList(null, 1L, now);
    StoreBackupStatus result = StoreBackupStatus.EMPTY;
    RunPhase phase = RunPhase.RUNNING;
    boolean ends = secondsRun.merge(run.name(), seconds, Long::sum) >= runSeconds;
    if (ends && failure != null) {
      phase = RunPhase.FAILED;
      conditions.add(Readiness.STALLED, new Finding(failure, "the store's words"));
    } else if (ends) {
      phase = RunPhase.SUCCEEDED;
      saved.put(clusterId, revision);
      if (run.type() == BackupType.VERIFIED) {
        proofs.put(clusterId, new BackupVerification(revision, now, "1500ms"));
      }
      result =
          new StoreBackupStatus(
              null,
              null,
              null,
              null,
              null,
              StoreBackupStatus.Saved.FULL,
              clusterId,
              "name",
              clusterId + "/name",
              1L,
              null,
              revision,
              now,
              gap,
              oldestRevision,
              null,
              proofs.get(clusterId),
              warning,
              clusterId + "-1",
              fork,
              warning != null,
              null);
    }
    return new Run(run.name(), run.spec(), result.in(phase, conditions.list(), null, null));
  }

  private void check() {
    StoreBackupScheduleStatus shown = status();
    assertThat(runs.size())
        .isLessThanOrEqualTo(BackupType.values().length * 2 * SchedulePlanner.HISTORY + 1);
    assertThat(Objects.requireNonNullElse(shown.clusterID(), "")).isEqualTo(clusterId);
    if (shown.lastBackup() != null) {
      assertThat(shown.lastBackup().uri())
          .as("a backup of this cluster")
          .startsWith(clusterId + "/");
      assertThat(shown.lastBackup().revision()).isLessThanOrEqualTo(saved.get(clusterId));
    }
    if (ConditionList.holds(shown.conditions(), ConditionType.VERIFIED)) {
      assertThat(proofs).containsKey(clusterId);
    }
  }

  StoreBackupScheduleStatus status() {
    return Objects.requireNonNull(status);
  }

  /// A condition as its status and reason.
  String condition(ConditionType type) {
    Condition found = ConditionList.find(status().conditions(), type).orElseThrow();
    return found.getStatus() + " " + found.getReason();
  }

  List<Instant> starts(BackupType type) {
    return starts.stream().filter(each -> each.type() == type).map(Start::at).toList();
  }
}
