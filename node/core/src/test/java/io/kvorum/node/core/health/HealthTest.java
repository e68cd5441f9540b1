package io.kvorum.node.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.health.Verdict.Step;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Stories with more than one event. The simulator has those with a single fault.
final class HealthTest {
  private static final int TICK_MILLIS = 100;

  private final Member leader = new Member(1);
  private final Member second = new Member(2);
  private final Member third = new Member(3);
  private final List<Member> running = new ArrayList<>(List.of(leader, second, third));
  private Membership membership = Membership.of(List.of(leader.id, second.id, third.id), List.of());
  private final Map<Long, List<Runnable>> deliveries = new TreeMap<>();
  private long now;

  private static final class Member {
    final MemberId id;
    final Health health;
    Verdict verdict = Verdict.HEALTHY;
    boolean started = true;
    boolean progresses;
    long syncMillis = 2;
    long lateMillis;
    long millicores = 100;
    long cpuMillis;
    long bytesPerTick;
    long bytes;
    long queueMillis;

    Member(long id) {
      this.id = new MemberId(id);
      this.health = new Health(this.id, id, TICK_MILLIS);
    }
  }

  @Test
  void slowDisk_isNamedWithItsNumbers() {
    degrade(third);
    assertThat(third.verdict.evidence().map(Evidence::describe))
        .contains("a sync of its log takes 300 ms, against 2 ms on its peers");
  }

  @Test
  void diskThatIsSlowerButFastEnough_isHealthy() {
    third.syncMillis = 60;
    assertStaysHealthy(third);
  }

  @Test
  void oneOfTwoVoters_andALearner_takeNoStep() {
    membership = Membership.of(List.of(leader.id, second.id), List.of(third.id));
    third.syncMillis = 300;
    assertStaysHealthy(third);
    third.syncMillis = 2;
    second.syncMillis = 300;
    assertStaysHealthy(second);
  }

  @Test
  void degradedMember_servesAgainWhenAPeerDies() {
    degrade(third);
    running.remove(second);
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThanOrEqualTo(5);
    assertStaysHealthy(third);
  }

  @Test
  void degradedMember_servesAgainWhenAPeerIsAsSlow() {
    degrade(third);
    second.syncMillis = 300;
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThanOrEqualTo(5);
    assertStaysHealthy(third);
    assertStaysHealthy(second);
  }

  @Test
  void slowdownThatFollowsTheClients_movesThemOnce() {
    degrade(third);
    third.syncMillis = 2;
    second.syncMillis = 300;
    assertStaysHealthy(second);
    second.syncMillis = 5_000;
    assertThat(secondsUntil(second, Step.DRAIN)).as("a stall has no excuse").isLessThan(30);
  }

  @Test
  void slowdownSoonAfterAPeers_isExcusedForLongerEachTime() {
    degrade(third);
    third.syncMillis = 2;
    second.syncMillis = 300;
    assertThat(secondsUntil(second, Step.DRAIN)).isBetween(300, 330);
    second.syncMillis = 2;
    secondsUntil(second, Step.HEALTHY);
    assertStaysHealthy(second);

    degrade(third);
    third.syncMillis = 2;
    second.syncMillis = 300;
    assertThat(secondsUntil(second, Step.DRAIN)).isEqualTo(1_000);
  }

  @Test
  void memberAtACpuLimit_isDegradedOnlyIfItsPeersCanGetMore() {
    third.lateMillis = 90;
    third.syncMillis = 90;
    assertStaysHealthy(third);
    leader.millicores = 1_000;
    second.millicores = 1_000;
    assertThat(secondsUntil(third, Step.DRAIN)).isLessThan(30);
    assertThat(third.verdict.evidence().map(Evidence::symptom)).contains(Symptom.STARVED_CPU);
  }

  @Test
  void clients_areDrainedAgainForAMinute() {
    degrade(third);
    var seconds = new ArrayList<Integer>();
    for (int passed = 1; passed < 300; passed++) {
      int round = third.verdict.round();
      passSecond();
      if (third.verdict.round() != round) {
        seconds.add(passed);
      }
    }
    assertThat(seconds).containsExactly(2, 6, 14, 30, 62);
  }

  @Test
  void linkThatItsOwnTrafficFills_isNotLossy() {
    assertStaysHealthy(third);
    third.queueMillis = 200;
    third.bytesPerTick = 500_000;
    assertStaysHealthy(third);

    third.bytesPerTick = 10_000;
    assertThat(secondsUntil(third, Step.DRAIN)).isLessThan(30);
  }

  @Test
  void relapses_lengthenTheRecovery() {
    var seconds = new ArrayList<Integer>();
    for (int i = 0; i < 5; i++) {
      degrade(third);
      third.syncMillis = 2;
      seconds.add(secondsUntil(third, Step.HEALTHY));
    }
    assertThat(seconds).containsExactly(22, 52, 172, 652, 652);
  }

  @Test
  void witness_countsOnlyForAMemberThatIsCutOff_andNotForLong() {
    passSecond();
    third.health.witnessed();
    running.retainAll(List.of(third));
    assertStaysHealthy(third);
    assertThat(third.verdict.wantsWitness()).isTrue();
    third.health.witnessed();
    assertThat(secondsUntil(third, Step.DRAIN)).as("its probes have waited").isEqualTo(3);
    assertThat(secondsUntil(third, Step.HEALTHY)).isEqualTo(7);
  }

  @Test
  void slowElection_needsNoWitness() {
    passSecond();
    running.remove(leader);
    for (int i = 0; i < 10; i++) {
      passSecond();
      assertThat(third.verdict).isEqualTo(Verdict.HEALTHY);
    }
  }

  @Test
  void startThatEndsBeforeTheFirstHeartbeat_isNoPartition() {
    running.retainAll(List.of(third));
    now = 5_000;
    third.started = false;
    passSecond();
    third.started = true;
    passSecond();
    assertThat(third.verdict).isEqualTo(Verdict.HEALTHY);
  }

  @Test
  void secondSymptom_keepsTheStepWhenThePeersGetTheFirst() {
    leader.millicores = 1_000;
    second.millicores = 1_000;
    third.lateMillis = 90;
    third.syncMillis = 5_000;
    secondsUntil(third, Step.DRAIN);
    second.lateMillis = 90;
    assertThat(secondsUntil(third, Step.HEALTHY)).isEqualTo(1_000);
  }

  @Test
  void followerOfALossyLeader_doesNotBlameItselfForAGap() {
    running.retainAll(List.of(third));
    var stamp = new Report.Stamp(0, 0);
    var lossy =
        new Report(
            false,
            true,
            2,
            new Delays(0, 0, 0, 0, 250),
            2,
            100,
            new Report.Echo(stamp, stamp, 0, 0));
    for (int i = 0; i < 10; i++) {
      third.health.receive(second.id, lossy, now);
      passSecond();
      assertThat(third.verdict.step()).isEqualTo(Step.HEALTHY);
    }
  }

  @Test
  void endOfAGapOnALossyLink_isNoRecovery() {
    var escalation = new Escalation();
    var lossy = Optional.of(new Evidence(Symptom.LOSSY_LINK, 235, 25));
    escalation.maybeEnter(3_000, lossy);
    escalation.move(6_000, lossy, true);
    escalation.move(10_000, lossy, true);
    escalation.move(17_000, Optional.of(new Evidence(Symptom.PARTITIONED, 7_000, 0)), false);
    escalation.move(22_000, Optional.empty(), false);
    assertThat(escalation.verdict(0).step()).isEqualTo(Step.DRAIN);
  }

  @Test
  void degradedMember_isStuckAfterAMinuteOfTicksWithoutProgress() {
    degrade(third);
    Seeds.forEach(
        20,
        random -> {
          int ticks = random.nextInt(1_200);
          for (int still = 0; still < ticks; still++) {
            third.progresses = still == 0;
            now += TICK_MILLIS;
            running.forEach(this::tick);
            assertThat(third.verdict.stuck()).isEqualTo(still >= 600);
            assertThat(third.verdict.mayEndCalls()).isEqualTo(still >= 120);
          }
        });
  }

  @Test
  void pauses_doNotMakeADegradedMemberStuck() {
    degrade(third);
    for (int i = 0; i < 120; i++) {
      now += 1_000;
      running.forEach(this::tick);
    }
    assertThat(third.verdict.step()).isEqualTo(Step.DRAIN);
    assertThat(third.verdict.stuck()).isFalse();
  }

  @Test
  void stuckMember_renewsAgainWhenAPeerIsAsSlow() {
    degrade(third);
    assertStaysHealthy(second);
    assertThat(third.verdict.stuck()).isTrue();
    second.syncMillis = 300;
    secondsUntil(third, Step.HEALTHY);
    assertThat(third.verdict.stuck()).isFalse();
  }

  @Test
  void slowMember_endsNoCallsWhenTheQuorumIsLost() {
    third.progresses = true;
    degrade(third);
    third.progresses = false;
    running.retainAll(List.of(third));
    for (int i = 0; i < 900; i++) {
      now += TICK_MILLIS;
      tick(third);
      assertThat(third.verdict.mayEndCalls()).isFalse();
    }
  }

  @Test
  void stuckMember_renewsAgainWhenTheQuorumIsLost() {
    degrade(third);
    assertStaysHealthy(second);
    running.retainAll(List.of(third));
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThan(12);
    assertThat(third.verdict.stuck()).isFalse();
  }

  private void degrade(Member member) {
    member.syncMillis = 300;
    assertThat(secondsUntil(member, Step.DRAIN)).isLessThan(20);
  }

  private void assertStaysHealthy(Member member) {
    for (int i = 0; i < 120; i++) {
      passSecond();
      assertThat(member.verdict.step()).isEqualTo(Step.HEALTHY);
    }
  }

  private int secondsUntil(Member member, Step step) {
    int seconds = 0;
    for (; seconds < 1_000 && member.verdict.step() != step; seconds++) {
      passSecond();
    }
    return seconds;
  }

  private void passSecond() {
    for (int tick = 0; tick < 1_000 / TICK_MILLIS; tick++) {
      now += TICK_MILLIS;
      running.forEach(this::tick);
    }
  }

  private void tick(Member member) {
    member.cpuMillis += member.millicores * TICK_MILLIS / 1_000;
    member.bytes += member.bytesPerTick;
    Health.Outcome outcome =
        member.health.tick(
            new Readings(
                now, member.lateMillis, member.cpuMillis, now, member.syncMillis, member.bytes),
            new Health.Situation(
                membership,
                leader.id,
                member.started,
                running.contains(leader),
                member.progresses,
                0));
    member.verdict = outcome.verdict();
    for (Member peer : running) {
      Report report = outcome.reports().get(peer.id);
      if (report != null) {
        deliveries
            .computeIfAbsent(now + member.queueMillis, _ -> new ArrayList<>())
            .add(() -> peer.health.receive(member.id, report, now));
      }
    }
    Optional.ofNullable(deliveries.remove(now)).ifPresent(due -> due.forEach(Runnable::run));
  }
}
