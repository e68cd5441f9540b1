package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.backup.ArchiveCoverage;
import io.kvorum.operator.backup.BackupSource;
import io.kvorum.operator.backup.ObservedSchedule;
import io.kvorum.operator.backup.ScheduleDecision;
import io.kvorum.operator.backup.SchedulePlanner;
import io.kvorum.operator.backup.ScheduleSettings;
import io.kvorum.operator.backup.ScheduleState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.RecoveryRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The schedule and the backup Jobs of one [ClusterSimulation], with the real [SchedulePlanner].
///
/// Invariant: a cluster that serves and has no backup gets one at once, unless a run has failed or
/// the schedule says otherwise.
final class FakeBackups {
  /// By their prefix.
  private static final Map<String, ScheduleSettings> USUAL = new ConcurrentHashMap<>();

  private FakeBucket bucket;
  private final ClusterSimulation world;

  /// The drills and clones that run elsewhere, of which only the backups are simulated.
  private final List<FakeBucket.Cluster> copies = new ArrayList<>();

  private ScheduleSettings settings = usual(ClusterFile.PRODUCTION.prefix());
  private Optional<ScheduleState> memory = Optional.empty();
  private FakeBucket.Cluster cluster;
  private FakeBucket.Data oldVolumes = FakeBucket.Data.EMPTY;
  private Instant wakeAt = Instant.MIN;
  private int callsOfNextJob = FakeBucket.NO_CRASH;

  /// The simulation's cluster ID at the last step; empty until it has served.
  private String seenId = "";

  /// Whether the Jobs cannot reach the bucket.
  boolean jobsFail;

  /// What the last restore Job has read from a bucket, until members start on it.
  FakeBucket.@Nullable Cluster restored;

  FakeBackups(FakeBucket bucket, ClusterSimulation world) {
    this.bucket = bucket;
    this.world = world;
    cluster = bucket.new Cluster();
    bucket.sites.add(this);
    world.backups = this;
  }

  private static ScheduleSettings usual(String prefix) {
    return USUAL.computeIfAbsent(
        prefix,
        _ ->
            new ScheduleSettings(
                Serialization.unmarshal(
                    """
                    metadata: {name: nightly, namespace: default, generation: 1}
                    spec: {clusterRef: {name: demo}, destination: {s3: {bucket: safe, prefix: %s}}, schedule: '*/20 * * * *', verification: {mode: Disabled}}
                    """
                        .formatted(prefix),
                    StoreBackupSchedule.class)));
  }

  Optional<ScheduleState> memory() {
    return memory;
  }

  FakeBucket.Cluster cluster() {
    return cluster;
  }

  /// A new StoreCluster takes the place of a lost one.
  void become(FakeBucket.Cluster successor) {
    cluster = successor;
  }

  void apply(StoreBackupSchedule schedule) {
    settings = new ScheduleSettings(schedule);
    wakeAt = Instant.MIN;
  }

  void usePrefix(String prefix) {
    settings = usual(prefix);
    wakeAt = Instant.MIN;
  }

  /// The Jobs reach another bucket from now on.
  void saveTo(FakeBucket other) {
    bucket = other;
    cluster = cluster.savingTo(other);
    other.sites.clear();
    other.sites.add(this);
  }

  void write() {
    cluster.write();
    wakeAt = Collections.min(List.of(wakeAt, world.now.plus(settings.deltaInterval())));
  }

  /// A promotion raises the revision. The schedule sees that when it next looks.
  void bumpTo(long revision) {
    cluster.data = new FakeBucket.Data(cluster.data.writes(), revision, cluster.data.savedAt());
    wakeAt = Collections.min(List.of(wakeAt, world.now.plus(Duration.ofMinutes(1))));
  }

  /// Follows the simulation, and runs the Job that is due.
  void step() {
    boolean sleeps = world.now.isBefore(wakeAt) && seenId.equals(world.clusterId());
    if ((sleeps && clusterRecord().hibernation() == null) || !world.hasQuorum()) {
      return;
    }
    follow();
    if (world.recoveries.keepsClientsOut()) {
      return;
    }
    ScheduleDecision decision = plan(List.of());
    if (decision.create().isPresent()) {
      decision = plan(List.of(run(decision.create().orElseThrow())));
    }
    wakeAt = decision.wakeAt().orElse(world.now);
    assertThat(
            decision.memory().savedAt().isPresent()
                || decision.memory().fullDueSince() != null
                || !USUAL.containsValue(settings))
        .as("a first backup is made or owed")
        .isTrue();
  }

  /// The schedule as the cluster's loop sees it.
  ObservedState.Schedule observe() {
    return new ObservedState.Schedule(
        "nightly",
        settings.spec().paused(),
        memory
            .map(ScheduleState::coverage)
            .filter(coverage -> coverage.clusterId().equals(cluster.id))
            .map(ArchiveCoverage::newest)
            .map(StoreBackupStatus::revision)
            .orElse(0L));
  }

  private ClusterRecord clusterRecord() {
    return world.desired.replicas() == 0 ? world.kubernetes.clusterRecord : ClusterRecord.NONE;
  }

  void disturb(RandomGenerator random) {
    if (!seenId.equals(world.clusterId())) {
      return;
    }
    switch (random.nextInt(16)) {
      case 0 -> callsOfNextJob = random.nextInt(5);
      case 1 -> cluster.skew = Duration.ofDays(random.nextInt(-400, 400));
      case 2 -> oldVolumes = cluster.data;
      case 3 -> putBackVolumes(random.nextBoolean());
      case 4 -> loseState();
      case 5 -> cluster.supersedeForks();
      case 6 -> copies.add(cluster.adopt(cluster.data));
      case 7 -> {
        FakeBucket.Cluster drill = bucket.restore();
        drill.owner = random.nextInt(4) == 0 ? "drill/nightly" : FakeBucket.OWNER;
        copies.add(drill);
        disturb(drill, random);
      }
      case 8, 9, 10 -> List.copyOf(copies).forEach(copy -> disturb(copy, random));
      default -> write();
    }
  }

  private void disturb(FakeBucket.Cluster copy, RandomGenerator random) {
    switch (random.nextInt(8)) {
      case 0, 1 -> copy.write();
      case 2 -> copy.replace(bucket.oldest(copy));
      case 3, 4 -> copies.remove(copy);
      case 5 -> copy.isDeclaredDrill = !copy.isDeclaredDrill;
      default -> {}
    }
    var _ = bucket.save(copy, random.nextBoolean(), world.now, random.nextInt(12));
    if (!copies.contains(copy) && random.nextBoolean()) {
      bucket.deleteAll(copy);
    }
  }

  boolean makesDeltas() {
    return settings.wantsDeltas() && !world.desired.runsEtcd();
  }

  /// The operator notices that at once.
  void loseState() {
    memory = Optional.empty();
    wakeAt = Instant.MIN;
  }

  /// The StoreCluster and its schedule are deleted and applied again, on the same volumes.
  void applyAgain() {
    oldVolumes = cluster.data;
    putBackVolumes(true);
  }

  /// Puts an old copy of the volumes back, under new objects or under the same.
  void putBackVolumes(boolean appliedAgain) {
    if (appliedAgain) {
      String site = cluster.site;
      cluster = cluster.adopt(oldVolumes);
      cluster.site = site;
      memory = Optional.empty();
    }
    cluster.data = oldVolumes;
    wakeAt = Instant.MIN;
  }

  private void follow() {
    if (seenId.equals(world.clusterId())) {
      return;
    }
    if (restored != null) {
      startOn(restored);
    } else if (!seenId.isEmpty()) {
      RecoveryRecord recovery = world.kubernetes.clusterRecord.origin().committedRecovery();
      cluster.replace(
          recovery != null && recovery.inPlace() ? bucket.oldest(cluster) : cluster.data);
    } else if (!world.recoveries.restoredFrom.isEmpty()) {
      String site = cluster.site;
      cluster = bucket.restore();
      cluster.site = site;
    }
    oldVolumes = cluster.data;
    seenId = world.clusterId();
  }

  private void startOn(FakeBucket.Cluster copy) {
    if (seenId.isEmpty()) {
      copy.site = cluster.site;
      cluster = copy.savingTo(bucket);
    } else {
      cluster.replaceWith(copy);
    }
    restored = null;
  }

  private ScheduleDecision plan(List<ObservedSchedule.Run> runs) {
    var source =
        new BackupSource(
            cluster.id,
            world.members(),
            !world.desired.runsEtcd(),
            null,
            world.kubernetes.clusterRecord.origin().latestData().orElse(null),
            clusterRecord());
    ScheduleDecision decision =
        SchedulePlanner.next(
            settings,
            memory,
            new ObservedSchedule(
                world.now, source, OptionalLong.of(cluster.data.revision()), runs, null));
    memory = Optional.of(decision.memory());
    return decision;
  }

  private ObservedSchedule.Run run(ScheduleState.Current run) {
    boolean saved =
        bucket.save(
            cluster, run.type() != BackupType.DELTA, world.now, jobsFail ? 0 : callsOfNextJob);
    callsOfNextJob = FakeBucket.NO_CRASH;
    long revision = cluster.data.revision();
    return new ObservedSchedule.Run(
        run.name(),
        settings.run(run.type()),
        new StoreBackupStatus(
            null,
            saved ? RunPhase.SUCCEEDED : RunPhase.FAILED,
            null,
            null,
            null,
            null,
            cluster.id,
            null,
            null,
            null,
            null,
            revision,
            world.now.plus(cluster.skew),
            null,
            null,
            null,
            new BackupVerification(revision, world.now, "1s"),
            null,
            cluster.timeline,
            cluster.forks.isEmpty() ? null : cluster.forks.toString(),
            null,
            null));
  }
}
