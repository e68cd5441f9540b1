package io.kvorum.node.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.disk.Shortage;
import io.kvorum.node.core.health.HealthState.Step;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Stories with more than one event. The simulator has those with a single fault.
final class HealthTest {
  private static final int TICK_MILLIS = 100;

  private Member leader = new Member(1);
  private final Member second = new Member(2);
  private final Member third = new Member(3);
  private final List<Member> running = new ArrayList<>(List.of(leader, second, third));
  private Membership membership = Membership.of(List.of(leader.id, second.id, third.id), List.of());
  private long now;

  private static final class Member {
    final MemberId id;
    final Health health;
    HealthState healthState = HealthState.HEALTHY;
    boolean started = true;
    boolean applies = true;
    boolean outOfRoom;
    @Nullable Shortage shortage;
    @Nullable String obstacle;
    boolean handsOver;
    boolean isHeard = true;
    long applied;
    long syncMillis = 2;
    long lateMillis;
    long inputMillis;
    long writeMillis;
    long writeBytes;
    long probeMillis;
    long probeBegan = -1;
    final List<Integer> probes = new ArrayList<>();
    final List<DrainAction> actions = new ArrayList<>();
    final List<Runnable> unread = new ArrayList<>();
    boolean isPaused;

    Member(long id) {
      this.id = new MemberId(id);
      this.health = new Health(this.id, id, TICK_MILLIS);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {150, 1_500, 4_000})
  void slowDisk_isReported_andKeepsItsClients(int millis) {
    third.syncMillis = millis;
    third.probeMillis = millis;
    assertThat(secondsUntil(third, Step.DRAIN)).isEqualTo(1_000);
    assertThat(third.actions).isEmpty();
    assertThat(third.healthState.degradation().orElseThrow())
        .startsWith("a sync of its log takes " + millis + " ms");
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
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThan(10);
    assertStaysHealthy(third);
    assertStaysHealthy(second);
  }

  @Test
  void memberThatIsLate_staysReady() {
    third.lateMillis = 90;
    third.syncMillis = 90;
    assertThat(secondsUntil(third, Step.UNREADY)).isEqualTo(1_000);
    assertThat(third.healthState.evidence().orElseThrow().description()).endsWith("check its CPU");
  }

  @Test
  void starvedMember_isDrainedOnlyIfRequestsWaitUntilTheyFail() {
    third.lateMillis = 400;
    third.inputMillis = 3_000;
    assertThat(secondsUntil(third, Step.UNREADY)).isEqualTo(1_000);
    third.inputMillis = 6_000;
    assertThat(secondsUntil(third, Step.DRAIN)).isLessThan(12);
  }

  @Test
  void slownessThatComesWithTheLeadership_movesItOnce() {
    int changes = 0;
    for (int passed = 0; passed < 900; passed++) {
      running.forEach(member -> member.lateMillis = member == leader ? 85 : 10);
      passSecond();
      if (leader.handsOver) {
        leader = running.get(++changes % running.size());
      }
    }
    assertThat(changes).isOne();
  }

  @Test
  void failingMember_isDrainedToASlowPeer() {
    second.lateMillis = 90;
    secondsUntil(second, Step.TRANSFER_LEADERSHIP);
    hang(third);
  }

  @Test
  void membersThatKnowEachOthersSpeed_doNotProbe() {
    third.writeMillis = 900;
    second.syncMillis = 90;
    third.syncMillis = 90;
    assertStaysHealthy(third);
    running.forEach(member -> member.probes.clear());
    assertStaysHealthy(third);
    assertThat(running).allMatch(member -> member.probes.isEmpty());
  }

  @Test
  void writeThatWaits_isRepeatedAsAProbeOfItsSize() {
    loseWrites(third);
    passSecond();
    third.writeMillis = 0;
    third.writeBytes = 0;
    assertThat(secondsUntil(third, Step.DRAIN)).isLessThan(12);
    assertThat(secondsUntil(third, Step.HEALTHY)).as("without clients").isEqualTo(1_000);
    running.forEach(member -> assertThat(member.probes).containsOnly(2_000));
  }

  @Test
  void oneLostWrite_isNoFailure() {
    for (int passed = 1; passed <= 7; passed++) {
      third.writeMillis = 1_000L * passed;
      passSecond();
      assertThat(third.healthState).isEqualTo(HealthState.HEALTHY);
    }
  }

  @Test
  void callsThatIdlePeersWouldFailToo_drainNobody() {
    running.forEach(member -> member.probeMillis = Long.MAX_VALUE);
    loseWrites(third);
    assertStaysHealthy(third);
  }

  @Test
  void memberWithoutRoom_isDrainedUnlessAPeerHasNoneEither() {
    third.outOfRoom = true;
    assertThat(secondsUntil(third, Step.DRAIN)).isLessThan(10);
    second.outOfRoom = true;
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThan(3);
    assertStaysHealthy(second);
    assertStaysHealthy(leader);
  }

  @Test
  void memberWithoutRoom_sendsEveryClientAwayAtOnce() {
    passSecond();
    passSecond();
    third.outOfRoom = true;
    passSecond();
    assertThat(served(third.healthState, true, false)).containsExactly(Need.MEMBER, Need.LEADER);
    assertThat(third.actions)
        .startsWith(
            new DrainAction.GoAway(),
            new DrainAction.EndCalls(),
            new DrainAction.EndLockCalls(Long.MAX_VALUE));
  }

  @Test
  void disksThatFillTogether_drainNobody() {
    passSecond();
    passSecond();
    running.forEach(member -> member.outOfRoom = true);
    assertStaysHealthy(third);
    assertThat(running).allMatch(member -> member.actions.isEmpty());
  }

  @Test
  void memberWithoutInodes_saysSo_alsoIfItsPeersHaveNone() {
    third.outOfRoom = true;
    third.shortage = Shortage.INODES;
    secondsUntil(third, Step.DRAIN);
    assertThat(third.healthState.degradation()).contains("its disk has run out of inodes");

    second.outOfRoom = true;
    secondsUntil(third, Step.HEALTHY);
    assertThat(third.healthState.degradation()).isEmpty();
    assertThat(third.healthState.stall()).contains("its disk has run out of inodes");
    assertThat(second.healthState.stall()).as("no write waits there").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void blockedApply_isAStallUntilItGoesOn_whateverThePeersDo(int voters) {
    running.subList(voters, running.size()).clear();
    membership = Membership.of(running.stream().map(member -> member.id).toList(), List.of());
    running.forEach(HealthTest::block);
    for (int i = 0; i < 10; i++) {
      assertThat(leader.healthState.stall()).isEmpty();
      passSecond();
    }
    assertThat(leader.healthState.stall()).contains("it is blocked");
    assertThat(leader.actions).isEmpty();

    leader.applies = true;
    passSecond();
    assertThat(leader.healthState.stall()).isEmpty();
  }

  @Test
  void blockedApply_isNamedAsTheCauseOfFailingCalls() {
    block(third);
    secondsUntil(third, Step.UNREADY);
    assertThat(third.healthState.degradation().orElseThrow()).endsWith("; it is blocked");
  }

  @Test
  void longEntry_andAPause_areNoStall() {
    leader.applies = false;
    for (int i = 0; i < 120; i++) {
      leader.obstacle = i % 5 == 0 ? null : "it waits for a read";
      passSecond();
      assertThat(leader.healthState.stall()).isEmpty();
    }
    pause(leader, 60);
    assertThat(leader.healthState.stall()).isEmpty();
  }

  @Test
  void failingMember_keepsTheCallsThatItCanServe() {
    third.applies = false;
    secondsUntil(third, Step.UNREADY);
    assertThat(served(third.healthState, false, false)).containsExactly(Need.values());
    secondsUntil(third, Step.DRAIN);
    assertThat(served(third.healthState, true, false))
        .containsExactly(Need.MEMBER, Need.DATA, Need.LEADER);
    assertStaysHealthy(second);
    assertThat(served(third.healthState, true, false))
        .as("when it is stuck")
        .containsExactly(Need.MEMBER, Need.DATA);
  }

  @Test
  void partitionedMember_takesRenewalsOnlyIfALeaderHasAnswered() {
    passSecond();
    running.retainAll(List.of(third));
    while (third.healthState.step() != Step.DRAIN) {
      assertThat(now).isLessThan(20_000);
      third.health.quorumConfirmed();
      passSecond();
    }
    assertThat(served(third.healthState, true, false)).containsExactly(Need.MEMBER, Need.DATA);
    assertThat(served(third.healthState, false, false)).containsExactly(Need.MEMBER, Need.DATA);
    assertThat(served(third.healthState, false, true)).contains(Need.LEADER);
  }

  private static List<Need> served(HealthState state, boolean followsLeader, boolean foundLeader) {
    return Stream.of(Need.values())
        .filter(need -> state.serves(need, followsLeader, foundLeader))
        .toList();
  }

  @Test
  void clients_areDrainedAgainAfterPausesThatDouble() {
    hang(third);
    var seconds = new ArrayList<Integer>();
    for (int passed = 1; passed < 100; passed++) {
      third.actions.clear();
      passSecond();
      if (third.actions.contains(new DrainAction.GoAway())) {
        seconds.add(passed);
      }
    }
    assertThat(seconds).containsExactly(2, 6, 14, 30, 62, 94);
  }

  @ParameterizedTest
  @CsvSource({"21, 14", "30, 18", "600, 18"})
  void lockCall_waitsWhileItsLeaseIsSureToLast_butNotLongAfterTheDrain(
      int ttlSeconds, int waitsSeconds) {
    third.applies = false;
    while (third.actions.stream()
        .noneMatch(action ->
            action instanceof DrainAction.EndLockCalls(long max) && max >= 1_000L * ttlSeconds)) {
      assertThat(now / 1_000).isLessThanOrEqualTo(waitsSeconds);
      passSecond();
    }
    assertThat(now / 1_000).isGreaterThanOrEqualTo(waitsSeconds);
  }

  @Test
  void failureThatEndsWhileTheMemberIsUnready_drainsNobody() {
    third.applies = false;
    assertThat(secondsUntil(third, Step.UNREADY)).isLessThan(10);
    passSecond();
    passSecond();
    third.applies = true;
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThan(30);
    assertThat(third.actions).isEmpty();
  }

  @Test
  void relapses_lengthenTheRecovery() {
    var seconds = new ArrayList<Integer>();
    for (int i = 0; i < 6; i++) {
      third.outOfRoom = true;
      secondsUntil(third, Step.DRAIN);
      third.outOfRoom = false;
      seconds.add(secondsUntil(third, Step.HEALTHY));
    }
    assertThat(seconds).containsExactly(3, 6, 12, 24, 48, 48);
  }

  @Test
  void confirmation_countsOnlyForAMemberThatIsCutOff_andNotForLong() {
    passSecond();
    third.health.quorumConfirmed();
    running.retainAll(List.of(third));
    assertStaysHealthy(third);
    assertThat(third.healthState.needsConfirmation()).isTrue();
    third.health.quorumConfirmed();
    assertThat(secondsUntil(third, Step.DRAIN)).as("its probes have waited").isEqualTo(3);
    assertThat(secondsUntil(third, Step.HEALTHY)).isEqualTo(7);
  }

  @Test
  void slowElection_needsNoConfirmation() {
    passSecond();
    running.remove(leader);
    for (int i = 0; i < 10; i++) {
      passSecond();
      assertThat(third.healthState).isEqualTo(HealthState.HEALTHY);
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
    assertThat(third.healthState).isEqualTo(HealthState.HEALTHY);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 15})
  void reportsThatWaitedDuringAPause_areNoSignOfAPartition(int seconds) {
    passSecond();
    passSecond();
    pause(third, seconds);
    assertStaysHealthy(third);
  }

  @Test
  void memberThatNobodyHears_isPartitioned_alsoIfItKeepsPausing() {
    passSecond();
    passSecond();
    third.isHeard = false;
    for (int i = 0; i < 3; i++) {
      pause(third, 2);
      passSecond();
    }
    assertThat(third.healthState.partitioned()).isTrue();
  }

  @Test
  void pauses_doNotMakeAFailingMemberStuck() {
    hang(third);
    for (int i = 0; i < 120; i++) {
      now += 1_000;
      running.forEach(this::tick);
    }
    assertThat(third.healthState.step()).isEqualTo(Step.DRAIN);
    assertThat(third.healthState.stuck()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stuckMember_renewsAgainWhenTheOthersNeedIt(boolean losesQuorum) {
    hang(third);
    assertStaysHealthy(second);
    assertThat(third.healthState.stuck()).isTrue();
    second.applies = false;
    running.removeIf(member -> losesQuorum && member != third);
    assertThat(secondsUntil(third, Step.HEALTHY)).isLessThan(12);
    assertThat(third.healthState.stuck()).isFalse();
  }

  @Test
  void slowMember_endsNoCallsWhenTheQuorumIsLost() {
    degrade(third);
    loseWrites(third);
    running.retainAll(List.of(third));
    assertThat(secondsUntil(third, Step.DRAIN)).isEqualTo(1_000);
    assertThat(third.actions).isEmpty();
  }

  private void degrade(Member member) {
    member.syncMillis = 300;
    assertThat(secondsUntil(member, Step.UNREADY)).isLessThan(15);
  }

  private void hang(Member member) {
    member.applies = false;
    assertThat(secondsUntil(member, Step.DRAIN)).isLessThan(15);
  }

  private void pause(Member member, int seconds) {
    member.isPaused = true;
    for (int i = 0; i < seconds; i++) {
      passSecond();
    }
    member.isPaused = false;
    member.unread.forEach(Runnable::run);
    member.unread.clear();
    tick(member);
  }

  private static void block(Member member) {
    member.applies = false;
    member.obstacle = "it is blocked";
  }

  private static void loseWrites(Member member) {
    member.writeMillis = 1_000;
    member.writeBytes = 2_000;
    member.probeMillis = Long.MAX_VALUE;
  }

  private void assertStaysHealthy(Member member) {
    for (int i = 0; i < 120; i++) {
      passSecond();
      assertThat(member.healthState.step()).isEqualTo(Step.HEALTHY);
    }
  }

  private int secondsUntil(Member member, Step step) {
    int seconds = 0;
    for (; seconds < 1_000 && member.healthState.step() != step; seconds++) {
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
    if (member.isPaused) {
      return;
    }
    member.applied = member.applies ? now : member.applied;
    if (member.probeBegan >= 0 && now - member.probeBegan >= Math.min(member.probeMillis, 7_000)) {
      member.probeBegan = -1;
      member.health.probeEnded(member.applies && member.probeMillis < 7_000);
    }
    Health.Outcome outcome =
        member.health.tick(
            new Readings(
                now,
                member.lateMillis,
                member.syncMillis,
                member.inputMillis,
                member.outOfRoom,
                member.shortage,
                member.obstacle),
            new Health.Situation(
                membership,
                leader.id,
                member.started,
                running.contains(leader),
                now,
                member.applied,
                member.writeMillis,
                member.writeBytes));
    member.healthState = outcome.healthState();
    member.handsOver = outcome.degraded().contains(member.id);
    member.actions.addAll(outcome.actions());
    if (outcome.probeBytes().isPresent()) {
      member.probes.add(outcome.probeBytes().getAsInt());
      member.probeBegan = now;
    }
    for (Member peer : running) {
      Report report = outcome.reports().get(peer.id);
      if (report != null && member.isHeard) {
        Runnable read = () -> peer.health.receive(member.id, report, now);
        if (peer.isPaused) {
          peer.unread.add(read);
        } else {
          read.run();
        }
      }
    }
  }
}
