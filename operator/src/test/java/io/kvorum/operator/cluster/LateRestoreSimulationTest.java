package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec.ExistingVolumes;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.recovery.EmptyStart;
import io.kvorum.operator.recovery.RestoreRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What becomes of `spec.bootstrap` when the cluster or its volumes exist already.
final class LateRestoreSimulationTest {

  private static final String TYPO = FakeRecovery.EMPTY_SOURCE + "-ordres";
  private static final String POINT = FakeRecovery.POINT + "-3";

  /// What happens between two steps of a late restore.
  enum Event {
    /// A client puts a key, which raises the revision.
    KEY,
    /// A client makes a lease or a user, which only the volumes show.
    LEASE,
    /// The operator dies before it learns that its step was applied, and a second one repeats it.
    CRASH,
    LOST_JOBS,
    /// The owner takes the correction back.
    UNDONE_EDIT
  }

  /// One cluster, and an operator that remembers nothing between its steps.
  private static final class Story {
    final ClusterSimulation world;
    final List<Step> steps = new ArrayList<>();
    final List<Finding> events = new ArrayList<>();
    long version;

    Story(int replicas) {
      world = new ClusterSimulation(replicas, false);
      world.decide(ExistingVolumes.ADOPT);
    }

    /// A cluster that was installed with this source. A restore raises the revision by a billion.
    static Story installed(int replicas, String source) {
      var story = new Story(replicas);
      story.world.restoreFrom(source);
      story.world.recoveries.revision =
          source.startsWith(FakeRecovery.EMPTY_SOURCE) ? 1_000_000_001 : 1_000_000_042;
      story.settle();
      story.steps.clear();
      return story;
    }

    Step step() {
      Situation s = situation();
      Step step = Planner.next(world.desired, s.observed()).step();
      version = world.kubernetes.stateVersion;
      steps.add(step);
      boolean applied = perform(step);
      RestoreRules.completion(s, step, false).filter(_ -> applied).ifPresent(events::add);
      world.tick(Duration.ofMillis(step instanceof Step.Wait || !applied ? 4_000 : 100));
      return step;
    }

    boolean perform(Step step) {
      try {
        world.performInTime(step, version);
        return true;
      } catch (FakeStore.Rejected _) {
        return false;
      }
    }

    void settle() {
      for (int pass = 0; !(step() instanceof Step.Done); pass++) {
        assertThat(pass).as("the steps up to %s", steps.getLast()).isLessThan(500);
      }
      assertThat(world.converged()).isTrue();
      assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
    }

    void runFor(Duration time) {
      Instant end = world.now.plus(time);
      while (world.now.isBefore(end)) {
        assertThat(step()).isNotInstanceOf(Step.Done.class);
      }
    }

    void reinstall(String source) {
      world.startOver(false);
      world.restoreFrom(source);
      world.tick(Duration.ofSeconds(30));
    }

    /// Only a bare quorum gets the write: the oldest or the newest members. Returns whether the
    /// first cluster has acknowledged it.
    boolean write(Event kind, boolean toOldest) {
      if (isReplaced() || !world.hasQuorum()) {
        return false;
      }
      List<String> voters = world.servingVoters();
      (toOldest ? voters : voters.reversed())
          .stream()
              .limit(Situation.quorum(world.store.voters().size()))
              .map(name -> Objects.requireNonNull(world.kubernetes.volumes.get(name)))
              .forEach(world.recoveries.checks.written::add);
      world.recoveries.revision += kind == Event.KEY ? 1 : 0;
      return true;
    }

    boolean isReplaced() {
      return !world.clusterId().equals("c1");
    }

    boolean admitsClients() {
      return world.kubernetes.pods.values().stream()
          .anyMatch(pod -> !pod.terminating && pod.role == PodState.Role.VOTER);
    }

    Situation situation() {
      return new Situation(world.desired, world.observe());
    }

    String note() {
      return EmptyStart.note(situation()).map(Finding::message).orElse("");
    }

    Optional<Stall> stall() {
      return Stall.of(world.desired, world.observe());
    }

    long jobs() {
      return steps.stream().filter(Step.CreateJob.class::isInstance).count();
    }
  }

  @Test
  void emptyStart_isSaid_untilADayAfterItHasData() {
    Story story = Story.installed(3, TYPO);
    assertThat(story.note()).contains(TYPO + " held no backup", "the operator restores it");
    assertThat(story.events).containsExactly(new Finding(Reason.STARTED_EMPTY, story.note()));
    story.world.tick(Duration.ofHours(23));
    story.write(Event.KEY, true);
    assertThat(story.note()).contains(TYPO + " held no backup", "kubectl kvorum restore demo");
    story.world.tick(Duration.ofHours(2));
    assertThat(story.note()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"edit", "reinstall", "forgotten"})
  void correction_restores_andKeepsTheVolumes(String way) {
    Story story = way.equals("forgotten") ? new Story(3) : Story.installed(3, TYPO);
    if (way.equals("forgotten")) {
      story.world.recoveries.revision = 1;
      story.settle();
      assertThat(story.note()).isEmpty();
    }
    List<String> before = story.world.members();
    if (way.equals("reinstall")) {
      story.reinstall("orders");
    } else {
      story.world.restoreFrom("orders");
    }
    story.settle();
    assertThat(story.isReplaced()).isTrue();
    assertThat(story.world.recoveries.retired.keySet()).containsExactlyElementsOf(before);
    assertThat(story.events.getLast().reason()).isEqualTo(Reason.RESTORED);
    assertThat(story.note()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "1,KEY",
    "1,LEASE",
    "3,KEY",
    "3,LEASE",
    "2,LEASE",
    "3,CRASH",
    "3,LOST_JOBS",
    "3,UNDONE_EDIT"
  })
  void eventAtEveryStep_losesNoWrite(int replicas, Event event) {
    for (int steps = 1; interrupt(replicas, event, steps, false); steps++) {
      assertThat(steps).as("the steps of a late restore").isLessThan(100);
    }
  }

  @Test
  void checkThatSeesNoWrite_isFound() {
    assertThatThrownBy(() -> interrupt(3, Event.LEASE, 2, true))
        .hasMessageContaining("an acknowledged write is lost");
  }

  /// Returns whether the restore was still undecided after these steps.
  private static boolean interrupt(int replicas, Event event, int steps, boolean isCheckBlind) {
    Story story = Story.installed(replicas, TYPO);
    story.world.restoreFrom("orders");
    for (int taken = 0; taken < steps; taken++) {
      story.step();
    }
    boolean wasReplaced = story.isReplaced();
    boolean stays =
        switch (event) {
          case KEY, LEASE -> story.write(event, steps % 2 == 0);
          case CRASH -> {
            story.world.tick(Duration.ofSeconds(20));
            story.perform(story.steps.getLast());
            yield false;
          }
          case LOST_JOBS -> {
            story.world.recoveries.loseJobs();
            yield false;
          }
          case UNDONE_EDIT -> {
            story.world.restoreFrom(TYPO);
            yield !wasReplaced;
          }
        };
    if (isCheckBlind) {
      story.world.recoveries.checks.written.clear();
    }
    story.settle();
    assertThat(story.isReplaced())
        .as(stays ? "an acknowledged write is lost after step %d" : "restored after step %d", steps)
        .isEqualTo(!stays);
    if (stays && event != Event.UNDONE_EDIT) {
      assertThat(story.note()).contains("clients have written", "kubectl kvorum restore demo");
    }
    return !wasReplaced;
  }

  @Test
  void backupsThatAreEnabledLater_doNotCallAnOldClusterEmpty() {
    var story = new Story(3);
    story.world.recoveries.revision = 1;
    story.settle();
    story.write(Event.KEY, true);
    story.world.tick(Duration.ofDays(30));
    story.world.restoreFrom("orders");
    story.settle();
    assertThat(story.note()).isEmpty();
    assertThat(story.events.getLast().message()).contains("restores nothing");
  }

  /// A follower of upstream etcd may have the last write only in its log, which is not read.
  @Test
  void check_readsTheLastLeader() {
    Story story = Story.installed(3, TYPO);
    story.world.store.moveLeader(story.situation().listedMembers().getLast().entry().id());
    story.world.restoreFrom("orders");
    story.settle();
    assertThat(story.steps)
        .filteredOn(Step.CheckUnwritten.class::isInstance)
        .map(step -> ((Step.CheckUnwritten) step).volume())
        .contains("demo-3");
  }

  @Test
  void correction_toAnotherEmptyPlace_disturbsNothing() {
    Story story = Story.installed(3, TYPO);
    story.world.restoreFrom("empty-too");
    story.settle();
    assertThat(story.steps).noneMatch(Step.DeletePod.class::isInstance);
    assertThat(story.jobs()).isOne();
    assertThat(story.note()).contains("empty-too held no backup");
    assertThat(story.events.getLast().message()).isEqualTo(story.note());
  }

  @Test
  void correction_thatFails_stallsWithoutMoreJobs_untilTheNextEdit() {
    Story story = Story.installed(3, TYPO);
    story.world.restoreFrom(FakeRecovery.BAD_SOURCE);
    story.runFor(Duration.ofMinutes(30));
    assertThat(story.steps).noneMatch(Step.DeletePod.class::isInstance);
    assertThat(story.jobs()).isOne();
    assertThat(story.stall().orElseThrow())
        .matches(Stall::isPermanent)
        .matches(stall -> stall.why().contains("failed with Damaged: the source is damaged"));
    story.world.restoreFrom("orders");
    story.settle();
    assertThat(story.isReplaced()).isTrue();
  }

  @Test
  void checkThatFails_letsTheMembersReturn_andIsRetried() {
    Story story = Story.installed(3, TYPO);
    story.world.restoreFrom("orders");
    story.world.recoveries.checks.nextJobFails = true;
    story.settle();
    assertThat(story.jobs()).isEqualTo(2);
    assertThat(story.isReplaced()).isTrue();
  }

  @Test
  void upgrade_restoresNoClusterOfTheLastRelease_butAnEditDoes() {
    Story story = Story.installed(3, TYPO);
    story.world.restoreFrom("orders");
    story.world.kubernetes.clusterRecord = story.world.kubernetes.clusterRecord.withSource(null);
    story.settle();
    assertThat(story.jobs()).isZero();
    story.world.restoreFrom("orders-again");
    story.settle();
    assertThat(story.isReplaced()).isTrue();
  }

  @Test
  void editOfThePoint_inARestoredCluster_restoresNothing() {
    Story story = Story.installed(3, POINT);
    story.world.recoveries.revision = 2_000_000_001;
    story.world.restoreFrom(POINT + "0");
    story.settle();
    assertThat(story.steps).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {POINT, FakeRecovery.IMPORT})
  void adopt_withOtherDataNamed_asks_andAdoptsWithoutIt(String source) {
    Story story = Story.installed(3, "orders");
    story.reinstall(source);
    story.runFor(Duration.ofMinutes(2));
    assertThat(story.steps.getLast().reason())
        .contains("existingVolumes to Ignore until the cluster is ready", "or remove");
    assertThat(story.world.kubernetes.pods).isEmpty();
    story.world.restoreFrom("orders");
    story.settle();
    assertThat(story.world.members()).containsExactly("demo-1", "demo-2", "demo-3");
  }

  /// The newest backup may lack the last writes, and nobody has asked for less.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ignore_thatWasLeftInTheFile_namesTheVolumes_unlessAPointIsWanted(boolean wantsPoint) {
    Story story = Story.installed(3, "orders");
    story.world.restoreAs(
        "{destination: {s3: {bucket: safe}}%s}".formatted(wantsPoint ? ", at: {revision: 3}" : ""));
    story.world.decide(ExistingVolumes.IGNORE);

    var status = new StatusChecker(story.world, LateRestoreSimulationTest::withEarlierVolume);
    status.reportNow();
    assertThat(
            Stream.ofNullable(Objects.requireNonNull(status.saved()).warnings())
                .flatMap(List::stream)
                .filter(warning -> warning.reason() == Reason.VOLUMES_EXIST))
        .hasSize(wantsPoint ? 0 : 1)
        .allSatisfy(
            warning -> assertThat(warning.message()).contains("demo-9", "is Ignore", "Adopt"));
  }

  private static ObservedState withEarlierVolume(ObservedState o) {
    var earlier = new ObservedState.Earlier(List.of(), false, List.of(List.of("demo-9")));
    return new ObservedState(
        o.now(),
        o.clusterRecord(),
        o.supports(),
        o.members(),
        o.membership(),
        o.clusterId(),
        new ObservedState.Leftovers(List.of(), o.leftovers().volumes(), 9, earlier),
        o.rejected(),
        o.requests(),
        o.recovery(),
        o.certificates(),
        o.nodes(),
        o.standby(),
        o.generation(),
        o.schedules());
  }

  @Test
  void adopt_withThePointThatTheVolumesCameFrom_asksNothing() {
    Story story = Story.installed(3, POINT);
    story.reinstall(POINT);
    story.settle();
    assertThat(story.world.members()).containsExactly("demo-1", "demo-2", "demo-3");
    assertThat(story.jobs()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void adopt_ofOutdatedVolumes_keepsClientsOut_untilTheOwnerChooses(boolean wantsBackup) {
    Story story = Story.installed(3, "orders");
    story.write(Event.KEY, true);
    story.world.recoveries.checks.findsNewerBackup = _ -> true;
    story.reinstall("orders");
    for (int pass = 0; pass < 150; pass++) {
      assertThat(story.step()).isNotInstanceOf(Step.Done.class);
      assertThat(story.admitsClients()).as("clients at %s", story.steps.getLast()).isFalse();
      if (pass == 100) {
        story.world.kubernetes.pods.remove("demo-2");
      }
    }
    assertThat(story.stall().orElseThrow().reason()).isEqualTo(Reason.VOLUMES_EXIST);
    if (wantsBackup) {
      story.world.decide(ExistingVolumes.IGNORE);
    } else {
      story.world.restoreFrom(null);
    }
    story.settle();
    assertThat(story.isReplaced()).isEqualTo(wantsBackup);
    assertThat(story.world.recoveries.retired).hasSize(wantsBackup ? 3 : 0);
    assertThat(story.admitsClients()).isTrue();
  }

  @Test
  void adopt_ofCurrentVolumes_outlastsAFailedComparison() {
    Story story = Story.installed(3, "orders");
    story.world.recoveries.checks.nextJobFails = true;
    story.reinstall("orders");
    story.settle();
    assertThat(story.steps).filteredOn(Step.CompareWithBackups.class::isInstance).hasSize(2);
    assertThat(story.situation().origin()).matches(origin -> !origin.keepsClientsOut());
    assertThat(story.situation().origin()).extracting(DataOrigin::lastRecovery).isNull();
    assertThat(story.admitsClients()).isTrue();
  }
}
