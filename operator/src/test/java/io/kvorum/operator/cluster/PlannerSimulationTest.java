package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Deletion;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreMemberRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The bugs of the planner that seeded simulations must find. [WorldTest] runs them without bugs.
final class PlannerSimulationTest {

  private static final int SEEDS_FOR_A_BUG = 600;

  @Test
  @Tag("slow")
  void rotationThatWaitsForNoMember_isFound() {
    assertThatThrownBy(
            () -> {
              for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
                runWithCertificates(new SplittableRandom(seed), BuggyPlanners::ofHandshakes);
              }
            })
        .hasMessageContaining("members trust each other");
  }

  @Test
  @Tag("slow")
  void rotationThatIgnoresApplications_isFound() {
    assertThatThrownBy(
            () -> {
              for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
                runWithCertificates(new SplittableRandom(seed), BuggyPlanners::ofApplications);
              }
            })
        .hasMessageContaining("and the application with");
  }

  private static void runWithCertificates(
      RandomGenerator random, BiFunction<DesiredState, ObservedState, Step> planner) {
    new FaultScenario(random, planner, o -> o)
        .runWithCertificates(new SplittableRandom(random.nextLong()));
  }

  /// Kubernetes deletes the volumes that the cluster owns when it goes. The finalizer goes last.
  @ParameterizedTest
  @CsvSource({"false,false,true", "false,true,false", "true,false,false", "true,true,false"})
  void deletion_takesTheVolumesOnlyIfAsked(boolean keeps, boolean orphans, boolean volumesGo) {
    var world = new ClusterSimulation(3, false);
    world.follow(keeps, List.of());
    var volumes = new TreeMap<>(Map.of("demo-1", true, "demo-2", false, "demo-3", false));
    var deletion = new Deletion(Deletion.Stage.WAITS_FOR_OPERATOR, orphans, volumes);
    for (int i = 0; i < volumes.size(); i++) {
      if (Planner.next(world.desired, deletion) instanceof Step.SetVolumeOwner set) {
        volumes.put(set.member(), set.owned());
      }
    }
    assertThat(Planner.next(world.desired, deletion)).isInstanceOf(Step.RemoveFinalizer.class);
    assertThat(volumes.values()).containsOnly(volumesGo);
  }

  /// No successor can join before both are removed, so the first must not hold up the second.
  @Test
  void replacementsOfTwoLostMembers_bothEnd() {
    var scenario = new FaultScenario(new SplittableRandom(1), PlannerSimulationTest::sound, o -> o);
    ClusterSimulation world = scenario.world;
    world.scale(5);
    world.follow(true, List.of(), Duration.ofHours(1));
    scenario.awaitHealthyVoters(scenario::isDone);
    for (String member : List.of("demo-4", "demo-5")) {
      var pod = Objects.requireNonNull(world.kubernetes.pods.get(member));
      world.kubernetes.deadNodes.put(pod.node, world.now);
      pod.running = false;
      world.ask(OperationType.REPLACE_MEMBER, member);
    }

    scenario.heal("two replacements", 10);

    assertThat(world.kubernetes.requests.values())
        .allMatch(request -> request.progress().phase() == OperationRequest.Phase.SUCCEEDED);
  }

  @ParameterizedTest
  @CsvSource({"down", "deleted", "hidden", "drained", "unable to mount"})
  void podThatIsRejectedWithTheOldSettings_awaitsNoCanaryThatCannotRun(String itsNode) {
    var scenario = new FaultScenario(new SplittableRandom(1), PlannerSimulationTest::sound, o -> o);
    ClusterSimulation world = scenario.world;
    world.scale(3);
    scenario.awaitHealthyVoters(scenario::isDone);
    int node = Objects.requireNonNull(world.kubernetes.pods.get("demo-3")).node;
    world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
    scenario.awaitHealthyVoters(Step.DeletePod.class::isInstance);
    if (itsNode.equals("drained")) {
      world.kubernetes.cordoned.add(node);
    } else if (itsNode.equals("unable to mount")) {
      Objects.requireNonNull(world.kubernetes.volumes.get("demo-3")).unmountable = true;
    } else {
      world.kubernetes.deadNodes.put(node, world.now);
    }
    if (itsNode.equals("hidden")) {
      world.kubernetes.hidesNodes = true;
      world.kubernetes.pods.remove("demo-3");
    }
    world.kubernetes.deletesLostNodes = itsNode.equals("deleted");
    world.kubernetes.pods.remove("demo-2");
    world.rejectsOldSettings = true;

    scenario.runFor(Duration.ofMinutes(5));

    assertThat(world.hasQuorum()).as("the store serves").isTrue();
  }

  @Test
  void podThatIsRejectedForAWhile_getsNoSettingsThatNoNodeTakes() {
    var scenario = new FaultScenario(new SplittableRandom(1), PlannerSimulationTest::sound, o -> o);
    ClusterSimulation world = scenario.world;
    world.scale(3);
    scenario.awaitHealthyVoters(scenario::isDone);
    world.kubernetes.unplaceable.add("t2");
    world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
    scenario.runFor(Duration.ofMinutes(1));
    world.kubernetes.pods.remove("demo-2");
    world.forbidden = Step.CreatePod.class::isInstance;
    scenario.runFor(Duration.ofMinutes(1));
    world.forbidden = _ -> false;

    scenario.runFor(Duration.ofMinutes(5));

    assertThat(world.hasQuorum()).as("the store serves").isTrue();
  }

  @ParameterizedTest
  @CsvSource({"hidden", "cordoned"})
  void podThatIsRejectedForAWhile_getsNoSettingsThatCannotBeMounted(String canarysNode) {
    var scenario = new FaultScenario(new SplittableRandom(1), PlannerSimulationTest::sound, o -> o);
    ClusterSimulation world = scenario.world;
    world.scale(3);
    scenario.awaitHealthyVoters(scenario::isDone);
    world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
    scenario.awaitHealthyVoters(Step.DeletePod.class::isInstance);
    var volume = Objects.requireNonNull(world.kubernetes.volumes.get("demo-3"));
    volume.unmountable = true;
    scenario.runFor(Duration.ofMinutes(1));
    if (canarysNode.equals("hidden")) {
      world.kubernetes.hidesNodes = true;
    } else {
      world.kubernetes.cordoned.add(volume.node);
    }
    String proven = Objects.requireNonNull(world.kubernetes.pods.remove("demo-2")).template;
    world.forbidden = Step.CreatePod.class::isInstance;
    scenario.runFor(Duration.ofMinutes(6));
    world.forbidden = _ -> false;

    scenario.runFor(Duration.ofMinutes(1));

    assertThat(Objects.requireNonNull(world.kubernetes.pods.get("demo-2")).template)
        .isEqualTo(proven);
  }

  private static void runWithOperations(
      RandomGenerator random, BiFunction<DesiredState, ObservedState, Step> planner) {
    var asking = new SplittableRandom(random.nextLong());
    new FaultScenario(random, planner, o -> o).runWithOperations(asking);
  }

  @Test
  @Tag("slow")
  void replacementThatRemovesBeforeItAdds_isFound() {
    assertThatThrownBy(
            () -> {
              for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
                runWithOperations(new SplittableRandom(seed), PlannerSimulationTest::removesFirst);
              }
            })
        .hasMessageContaining("a healthy member leaves only after another has joined");
  }

  private static Step removesFirst(DesiredState desired, ObservedState o) {
    var s = new Situation(desired, o);
    return s.requested(OperationType.REPLACE_MEMBER)
        .filter(listed -> listed.healthy() && s.mayLose(listed))
        .<Step>map(listed ->
            new Step.RemoveMember(
                listed.name(), listed.entry().id(), RemovalCause.REPLACED, "hasty"))
        .orElseGet(() -> sound(desired, o));
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
            new Bug(
                "a failed read of the list is an empty list",
                PlannerSimulationTest::emptyForUnknown),
            new Bug("every member is believed to be well", PlannerSimulationTest::blindOptimist),
            new Bug("the cluster is never known to be formed", PlannerSimulationTest::forgetful),
            new Bug("a member is added without a record", PlannerSimulationTest::noRecord),
            new Bug("learners are promoted by removing one", PlannerSimulationTest::removesWell),
            new Bug("the serial is not remembered", PlannerSimulationTest::sameSerial),
            new Bug("a silent voter is never replaced", PlannerSimulationTest::neverReplaces),
            new Bug(
                    "a volume that is being deleted counts as one that stays",
                    BuggyPlanners::ofDeletion)
                .shownBy("copies of the data")
                .from(20),
            new Bug("a volume that is being deleted is not left", BuggyPlanners::ofDeletedVolumes)
                .shownBy("last step: Done"),
            new Bug("a rejected write is tried again and again", BuggyPlanners::ofRejections)
                .from(12),
            new Bug("nobody asks whether the next Pod is taken", BuggyPlanners::ofTheNextPod),
            new Bug("time in which nobody looked counts", BuggyPlanners::ofPauses)
                .shownBy("was waited for")
                .from(194),
            new Bug(
                "the old member goes before the new one has a node", BuggyPlanners::ofSuccessors),
            new Bug("members are dialled by TLS before all have the files", BuggyPlanners::ofFiles)
                .from(14)
                .shownBy("trouble in planned work"),
            new Bug("somebody else's volume is not seen", BuggyPlanners::ofForeignVolumes),
            new Bug("what an earlier cluster left is not seen", BuggyPlanners::ofEarlierClusters)
                .from(13),
            new Bug("volumes stay marked for deletion", BuggyPlanners::ofEditedRetention),
            new Bug("an edited Service is not seen", BuggyPlanners::ofEditedServices),
            new Bug("a wiped member is not recognised", BuggyPlanners::ofExitCodes).from(6),
            new Bug("the second lost member waits for the rest", BuggyPlanners::ofCommonCauses)
                .from(19),
            new Bug("members are restarted outside of windows", BuggyPlanners::ofWindows).from(12),
            new Bug("the budget of a small cluster allows nothing", BuggyPlanners::ofSmallClusters)
                .from(58),
            new Bug("a volume counts as what it asks for", BuggyPlanners::ofWhatVolumesGot)
                .from(14),
            new Bug(
                    "a Pod that never starts is waited for",
                    BuggyPlanners.seeing(BuggyPlanners.without(PodState.Problem.STUCK)))
                .from(67),
            new Bug("volumes without records are not taken up", BuggyPlanners::ofLostRecords)
                .from(11),
            Bug.inStatus("a planned restart counts as trouble", BuggyPlanners::ofOperations),
            Bug.inStatus("a Pod that fits no node is not told", BuggyPlanners::ofProblems).from(25),
            Bug.inStatus(
                "a deleted claim is not told",
                o -> BuggyPlanners.withMembers(o, BuggyPlanners::asIfItStayed)),
            Bug.inStatus("who is listed counts as serving", PlannerSimulationTest::allWell)
                .shownBy("Ready while")
                .from(134))
        .map(bug ->
            DynamicTest.dynamicTest(
                bug.name(), () -> assertFound(bug, (_, scenario) -> scenario.run())));
  }

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> plantedBugsOfOrdinaryDaysAreFound() {
    return Stream.of(
            new Bug(
                    "a drained node counts as lost",
                    BuggyPlanners.seeing(BuggyPlanners::withoutCordons))
                .shownBy("the members after drains")
                .from(48),
            new Bug(
                    "members that share a node stay there",
                    BuggyPlanners.seeing(BuggyPlanners::withoutRoom))
                .shownBy("the nodes of the members")
                .from(23),
            new Bug("a drained member joins another on its node", BuggyPlanners::ofPlacement)
                .shownBy("during a drain")
                .from(48),
            new Bug(
                    "each return ends the outage",
                    BuggyPlanners.seeing(BuggyPlanners::withoutRestartsOfReadyPods))
                .shownBy("keeps failing"),
            new Bug("a damaged member counts as one that crashes", BuggyPlanners::ofExitCodes)
                .shownBy("after damage")
                .from(12),
            new Bug(
                    "a member that is cut off is waited for",
                    BuggyPlanners.seeing(BuggyPlanners.without(PodState.Problem.UNREADY)))
                .shownBy("last step: Wait")
                .from(3),
            new Bug(
                    "volumes keep their class and size",
                    BuggyPlanners.seeing(BuggyPlanners::withoutOutdatedVolumes))
                .shownBy("a change of the storage"),
            new Bug(
                    "CORRUPT is left to a person",
                    BuggyPlanners.seeing(BuggyPlanners.withHash(new MemberHealth.Hash.Unknown())))
                .from(5)
                .shownBy("after a corruption"),
            new Bug(
                    "CORRUPT ends without a comparison",
                    BuggyPlanners.seeing(
                        BuggyPlanners.withHash(new MemberHealth.Hash.Known("same"))))
                .from(13)
                .shownBy("when CORRUPT ends"),
            Bug.inStatus("zones are not counted", BuggyPlanners::withoutZones)
                .shownBy("one may fail"),
            Bug.inStatus("a drain is told like a lost node", BuggyPlanners::withoutCordons)
                .shownBy("not NodeCordoned")
                .from(11),
            Bug.inStatus(
                    "a member without power is told to be starting",
                    BuggyPlanners::withoutLostNodes)
                .shownBy("not true")
                .from(23))
        .map(
            bug -> DynamicTest.dynamicTest(bug.name(), () -> assertFound(bug, RoutineFaults::run)));
  }

  static Step sound(DesiredState desired, ObservedState observed) {
    return Planner.next(desired, observed).step();
  }

  private record Bug(
      String name,
      BiFunction<DesiredState, ObservedState, Step> planner,
      UnaryOperator<ObservedState> reported,
      String sign,
      int firstSeed) {
    Bug(String name, BiFunction<DesiredState, ObservedState, Step> planner) {
      this(name, planner, o -> o, "", 1);
    }

    /// Only a violation with these words counts: the way it is planted may cause others.
    Bug shownBy(String words) {
      return new Bug(name, planner, reported, words, firstSeed);
    }

    /// Saves the search for a rare bug: it begins at the seed that found it last.
    Bug from(int seed) {
      return new Bug(name, planner, reported, sign, seed);
    }

    static Bug inStatus(String name, UnaryOperator<ObservedState> reported) {
      return new Bug(name, PlannerSimulationTest::sound, reported, "", 1);
    }
  }

  private static void assertFound(Bug bug, BiConsumer<RandomGenerator, FaultScenario> story) {
    for (int seed = bug.firstSeed(); seed <= SEEDS_FOR_A_BUG; seed++) {
      try {
        story.accept(
            new SplittableRandom(-seed),
            new FaultScenario(new SplittableRandom(seed), bug.planner(), bug.reported()));
      } catch (AssertionError | RuntimeException found) {
        String how = String.valueOf(found.getMessage()).strip().replaceAll("\\s+", " ");
        if (!how.contains(bug.sign())) {
          continue;
        }
        // It is the bug that was found only if the same world is passed without it.
        story.accept(
            new SplittableRandom(-seed),
            new FaultScenario(new SplittableRandom(seed), PlannerSimulationTest::sound, o -> o));
        System.out.printf("seed %d finds: %s: %.100s%n", seed, bug.name(), how);
        return;
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }

  private static Step emptyForUnknown(DesiredState desired, ObservedState o) {
    ReadResult<List<MemberListEntry>> list =
        o.membership() instanceof ReadResult.Known<List<MemberListEntry>> known
            ? known
            : new ReadResult.Known<>(List.of());
    return sound(desired, with(o, o.members(), o.clusterRecord(), list));
  }

  private static Step blindOptimist(DesiredState desired, ObservedState o) {
    return sound(desired, allWell(o));
  }

  private static ObservedState allWell(ObservedState o) {
    var healthy = new ArrayList<ObservedMember>();
    for (ObservedMember m : o.members()) {
      String id = m.record().memberId();
      MemberHealth up =
          id == null
              ? m.health()
              : new MemberHealth.Up(id, id, m.record().phase() == MemberPhase.LEARNER);
      healthy.add(with(m, up));
    }
    return with(o, healthy, o.clusterRecord(), o.membership());
  }

  private static Step forgetful(DesiredState desired, ObservedState o) {
    ClusterRecord l = o.clusterRecord();
    var forgot =
        new ClusterRecord(
            false,
            null,
            l.lastSerial(),
            l.change(),
            null,
            null,
            0,
            l.origin(),
            l.lastSeen(),
            l.hibernation(),
            l.access(),
            l.accounts());
    var noIds = new ArrayList<ObservedMember>();
    for (ObservedMember m : o.members()) {
      noIds.add(
          new ObservedMember(
              m.name(),
              m.uid(),
              m.serial(),
              m.seed(),
              m.createdAt(),
              StoreMemberRecord.joining(m.record().peerUrl()),
              m.pod(),
              m.volume(),
              m.health()));
    }
    ObservedState.Supports there = o.supports();
    var supports =
        new ObservedState.Supports(
            there.peerService(),
            there.clientService(),
            there.formerServices(),
            there.disruptionBudget(),
            there.bootstrapState() == ObservedState.BootstrapState.EXISTING
                ? ObservedState.BootstrapState.ABSENT
                : there.bootstrapState(),
            there.hasFinalizer(),
            there.mislabelled(),
            false);
    return sound(
        desired,
        new ObservedState(
            o.now(),
            forgot,
            supports,
            noIds,
            new ReadResult.Unknown<>("forgotten"),
            o.clusterId(),
            o.leftovers(),
            o.rejected(),
            o.requests(),
            o.recovery(),
            o.certificates(),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules()));
  }

  private static Step noRecord(DesiredState desired, ObservedState o) {
    Step step = sound(desired, o);
    return step instanceof Step.CreateStoreMember c && !c.seed()
        ? new Step.AddLearner(c.member(), c.peerUrl(), c.reason())
        : step;
  }

  private static Step removesWell(DesiredState desired, ObservedState o) {
    Step step = sound(desired, o);
    return step instanceof Step.Wait
            && o.membership() instanceof ReadResult.Known<List<MemberListEntry>>(var l)
        ? l.stream()
            .filter(x -> x.health() instanceof MemberHealth.Silent)
            .findFirst()
            .<Step>map(x -> new Step.RemoveMember(x.name(), x.id(), RemovalCause.REPLACED, "hasty"))
            .orElse(step)
        : step;
  }

  private static Step sameSerial(DesiredState desired, ObservedState o) {
    ClusterRecord l = o.clusterRecord();
    int highest = o.members().stream().mapToInt(ObservedMember::serial).max().orElse(0);
    var low =
        new ClusterRecord(
            l.bootstrapped(),
            l.clusterId(),
            Math.min(highest, l.lastSerial()),
            l.change(),
            l.lastReplacement(),
            null,
            l.lastChangeId(),
            l.origin(),
            l.lastSeen(),
            l.hibernation(),
            l.access(),
            l.accounts());
    return sound(desired, with(o, o.members(), low, o.membership()));
  }

  private static Step neverReplaces(DesiredState desired, ObservedState o) {
    Step step = sound(desired, o);
    return step instanceof Step.UpdateClusterState(ClusterRecord next, var _)
            && next.change() != null
            && next.change().type() == ChangeType.REPLACE_MEMBER
        ? new Step.Wait("never")
        : step;
  }

  static ObservedMember with(ObservedMember m, MemberHealth health) {
    return new ObservedMember(
        m.name(),
        m.uid(),
        m.serial(),
        m.seed(),
        m.createdAt(),
        m.record(),
        m.pod(),
        m.volume(),
        health);
  }

  static ObservedState with(
      ObservedState o,
      List<ObservedMember> members,
      ClusterRecord clusterRecord,
      ReadResult<List<MemberListEntry>> list) {
    return new ObservedState(
        o.now(),
        clusterRecord,
        o.supports(),
        members,
        list,
        o.clusterId(),
        o.leftovers(),
        o.rejected(),
        o.requests(),
        o.recovery(),
        o.certificates(),
        o.nodes(),
        o.standby(),
        o.generation(),
        o.schedules());
  }
}
