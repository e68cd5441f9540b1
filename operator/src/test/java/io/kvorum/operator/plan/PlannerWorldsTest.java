package io.kvorum.operator.plan;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Worlds made of a seed: the planner converges in each, and each planted bug is found in some.
final class PlannerWorldsTest {

  private static final int SEEDS = 100;
  private static final int SEEDS_FOR_A_BUG = 600;

  @Test
  void converges() {
    Seeds.forEach(SEEDS, random -> new FaultyWorld(random, PlannerWorldsTest::sound, o -> o).run());
  }

  @Test
  void converges_whileOperationsAreAskedFor() {
    Seeds.forEach(SEEDS, random -> runWithOperations(random, PlannerWorldsTest::sound));
  }

  private static void runWithOperations(
      RandomGenerator random, BiFunction<Desired, Observed, Step> planner) {
    var asking = new SplittableRandom(random.nextLong());
    new FaultyWorld(random, planner, o -> o).runWithOperations(asking);
  }

  @Test
  void replacementThatRemovesBeforeItAdds_isFound() {
    assertThatThrownBy(
            () -> {
              for (int seed = 1; seed <= SEEDS; seed++) {
                runWithOperations(new SplittableRandom(seed), PlannerWorldsTest::removesFirst);
              }
            })
        .hasMessageContaining("a healthy member leaves only after another has joined");
  }

  private static Step removesFirst(Desired desired, Observed o) {
    var s = new Situation(desired, o);
    return s.requested(Request.Type.REPLACE_MEMBER)
        .filter(seat -> seat.well() && s.mayLose(seat))
        .<Step>map(seat -> new Step.RemoveMember(seat.name(), seat.listed().id(), "hasty"))
        .orElseGet(() -> sound(desired, o));
  }

  /// Each of these once found a defect, beyond the seeds that always run.
  @ParameterizedTest
  @ValueSource(ints = {10_698, 12_943, 63_888, 78_787, 83_901})
  void rareWorld_converges(int seed) {
    new FaultyWorld(new SplittableRandom(seed), PlannerWorldsTest::sound, o -> o).run();
  }

  @TestFactory
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
            new Bug(
                "a failed read of the list is an empty list", PlannerWorldsTest::emptyForUnknown),
            new Bug("every member is believed to be well", PlannerWorldsTest::blindOptimist),
            new Bug("the cluster is never known to be formed", PlannerWorldsTest::forgetful),
            new Bug("a member is added without a record", PlannerWorldsTest::noRecord),
            new Bug("learners are promoted by removing one", PlannerWorldsTest::removesWell),
            new Bug("the serial is not remembered", PlannerWorldsTest::sameSerial),
            new Bug("a silent voter is never replaced", PlannerWorldsTest::neverReplaces),
            new Bug("a volume that is being deleted counts as one that stays", Careless::ofDeletion)
                .shownBy("copies of the data"),
            new Bug("a volume that is being deleted is not left", Careless::ofDeletedVolumes)
                .shownBy("last step: Done"),
            new Bug("a refused write is tried again and again", Careless::ofRefusals),
            new Bug("nobody asks whether the next Pod is taken", Careless::ofTheNextPod),
            new Bug("time in which nobody looked counts", Careless::ofPauses)
                .shownBy("was waited for"),
            new Bug("the old member goes before the new one has a node", Careless::ofSuccessors),
            new Bug("members are dialled by TLS before all have the files", Careless::ofFiles)
                .shownBy("trouble in planned work"),
            new Bug("somebody else's volume is not seen", Careless::ofForeignVolumes),
            new Bug("what an earlier cluster left is not seen", Careless::ofEarlierClusters),
            new Bug("volumes stay marked for deletion", Careless::ofEditedRetention),
            new Bug("an edited Service is not seen", Careless::ofEditedServices),
            new Bug("a wiped member is not recognised", Careless::ofExitCodes),
            new Bug("the second lost member waits for the rest", Careless::ofCommonCauses),
            new Bug("members are restarted outside of windows", Careless::ofWindows),
            new Bug("the budget of a small cluster allows nothing", Careless::ofSmallClusters),
            new Bug("a volume counts as what it asks for", Careless::ofWhatVolumesGot),
            new Bug("a Pod that never starts is waited for", Careless::ofPodsThatNeverStart),
            new Bug("volumes without records are not taken up", Careless::ofLostRecords),
            Bug.inStatus("a planned restart counts as trouble", Careless::ofOperations),
            Bug.inStatus("a Pod that fits no node is not told", Careless::ofTroubles),
            Bug.inStatus(
                "a deleted claim is not told",
                o -> Careless.withMembers(o, Careless::asIfItStayed)),
            Bug.inStatus("who is listed counts as serving", PlannerWorldsTest::allWell)
                .shownBy("Ready while"))
        .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> assertFound(bug)));
  }

  static Step sound(Desired desired, Observed observed) {
    return Planner.next(desired, observed).step();
  }

  private record Bug(
      String name,
      BiFunction<Desired, Observed, Step> planner,
      UnaryOperator<Observed> reported,
      String sign) {
    Bug(String name, BiFunction<Desired, Observed, Step> planner) {
      this(name, planner, o -> o, "");
    }

    /// Only a violation with these words counts: the way it is planted may cause others.
    Bug shownBy(String words) {
      return new Bug(name, planner, reported, words);
    }

    static Bug inStatus(String name, UnaryOperator<Observed> reported) {
      return new Bug(name, PlannerWorldsTest::sound, reported, "");
    }
  }

  private static void assertFound(Bug bug) {
    for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
      try {
        new FaultyWorld(new SplittableRandom(seed), bug.planner(), bug.reported()).run();
      } catch (AssertionError | RuntimeException found) {
        String how = String.valueOf(found.getMessage()).strip().replaceAll("\\s+", " ");
        if (!how.contains(bug.sign())) {
          continue;
        }
        // It is the bug that was found only if the same world is passed without it.
        new FaultyWorld(new SplittableRandom(seed), PlannerWorldsTest::sound, o -> o).run();
        System.out.printf("seed %d finds: %s: %.100s%n", seed, bug.name(), how);
        return;
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }

  private static Step emptyForUnknown(Desired desired, Observed o) {
    Reading<List<Listed>> list =
        o.membership() instanceof Reading.Known<List<Listed>> known
            ? known
            : new Reading.Known<>(List.of());
    return sound(desired, with(o, o.members(), o.latches(), list));
  }

  private static Step blindOptimist(Desired desired, Observed o) {
    return sound(desired, allWell(o));
  }

  private static Observed allWell(Observed o) {
    var well = new ArrayList<Member>();
    for (Member m : o.members()) {
      String id = m.record().memberId();
      Health up =
          id == null
              ? m.health()
              : new Health.Up(id, id, m.record().phase() == MemberRecord.Phase.LEARNER);
      well.add(with(m, up));
    }
    return with(o, well, o.latches(), o.membership());
  }

  private static Step forgetful(Desired desired, Observed o) {
    Latches l = o.latches();
    var forgot = new Latches(false, null, l.lastSerial(), l.operation(), null, 0);
    var noIds = new ArrayList<Member>();
    for (Member m : o.members()) {
      noIds.add(
          new Member(
              m.name(),
              m.serial(),
              m.seed(),
              m.createdAt(),
              MemberRecord.announced(m.record().peerUrl()),
              m.pod(),
              m.volume(),
              m.health()));
    }
    Observed.Supports there = o.supports();
    var supports =
        new Observed.Supports(
            there.peerService(),
            there.clientService(),
            there.disruptionBudget(),
            there.bootstrapState() == Observed.BootstrapState.EXISTING
                ? Observed.BootstrapState.ABSENT
                : there.bootstrapState(),
            there.deletionWaits(),
            there.volumesMarked());
    return sound(
        desired,
        new Observed(
            o.now(),
            forgot,
            supports,
            noIds,
            new Reading.Unknown<>("forgotten"),
            o.lastVoters(),
            o.clusterId(),
            o.leftovers(),
            o.refused(),
            o.requests()));
  }

  private static Step noRecord(Desired desired, Observed o) {
    Step step = sound(desired, o);
    return step instanceof Step.CreateRecord c && !c.seed()
        ? new Step.AddLearner(c.member(), c.peerUrl(), c.reason())
        : step;
  }

  private static Step removesWell(Desired desired, Observed o) {
    Step step = sound(desired, o);
    return step instanceof Step.Wait && o.membership() instanceof Reading.Known<List<Listed>>(var l)
        ? l.stream()
            .filter(x -> x.health() instanceof Health.Silent)
            .findFirst()
            .<Step>map(x -> new Step.RemoveMember(x.name(), x.id(), "hasty"))
            .orElse(step)
        : step;
  }

  private static Step sameSerial(Desired desired, Observed o) {
    Latches l = o.latches();
    int highest = o.members().stream().mapToInt(Member::serial).max().orElse(0);
    var low =
        new Latches(
            l.bootstrapped(),
            l.clusterId(),
            Math.min(highest, l.lastSerial()),
            l.operation(),
            l.lastReplacement(),
            l.lastOperationId());
    return sound(desired, with(o, o.members(), low, o.membership()));
  }

  private static Step neverReplaces(Desired desired, Observed o) {
    Step step = sound(desired, o);
    return step instanceof Step.SaveLatches(Latches next, var _)
            && next.operation() != null
            && next.operation().kind() == Latches.Kind.REPLACE_MEMBER
        ? new Step.Wait("never")
        : step;
  }

  static Member with(Member m, Health health) {
    return new Member(
        m.name(), m.serial(), m.seed(), m.createdAt(), m.record(), m.pod(), m.volume(), health);
  }

  static Observed with(
      Observed o, List<Member> members, Latches latches, Reading<List<Listed>> list) {
    return new Observed(
        o.now(),
        latches,
        o.supports(),
        members,
        list,
        o.lastVoters(),
        o.clusterId(),
        o.leftovers(),
        o.refused(),
        o.requests());
  }
}
