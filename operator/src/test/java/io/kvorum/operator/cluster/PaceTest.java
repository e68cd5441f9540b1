package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.crds.Health;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// How much work a cluster causes, and how soon its loop reacts, under a simulated clock.
final class PaceTest {
  private static final Duration TEN_MINUTES = Duration.ofMinutes(10);
  private static final String ETCD = "engine: Etcd, version: v3.6.5, image: {repository: etcd}";

  @AutoClose private final PacedCluster cluster = new PacedCluster();

  @Test
  void idleCluster_getsOnePassAMinute_whileClientsWrite() {
    cluster.form("");
    cluster.forgetWork();

    for (int minute = 0; minute < TEN_MINUTES.toMinutes(); minute++) {
      cluster.members.revision = 1_000L * (minute + 1);
      cluster.runFor(Duration.ofMinutes(1));
    }

    // A few more passes read the Secrets again.
    assertThat(cluster.passes).isBetween(10, 13);
    assertThat(cluster.passes + cluster.checks).isBetween(119, 123);
    assertThat(cluster.requests).hasSize(10).allMatch(line -> line.matches("PUT .*/status"));
  }

  @Test
  void checkOfThreeMembers_makesThreeCalls() {
    cluster.form("");
    int passes = cluster.passes;
    cluster.members.calls.set(0);

    cluster.runFor(Pace.POLL_INTERVAL);

    assertThat(cluster.passes).isEqualTo(passes);
    assertThat(cluster.members.calls).hasValue(3);
  }

  @ParameterizedTest
  @CsvSource({
    "Kvorum, SILENT",
    "Kvorum, CUT_OFF",
    "Kvorum, DEGRADED",
    "Kvorum, CLOSED",
    "Kvorum, ALARM",
    "Kvorum, FULL_DISK",
    "Kvorum, NEAR_QUOTA",
    "Etcd, NO_QUORUM",
    "Etcd, ADDED_BY_HAND"
  })
  void fault_getsAPassWithinFiveSeconds(String engine, CheckedMembers.Fault fault) {
    cluster.form(engine.equals("Etcd") ? ETCD : "");
    cluster.runFor(Duration.ofSeconds(71));
    cluster.forgetWork();
    cluster.runFor(Duration.ofSeconds(10));
    assertThat(cluster.passes).isZero();

    cluster.members.fault = fault;
    cluster.runFor(Duration.ofSeconds(5));

    assertThat(cluster.passes).isPositive();
  }

  @Test
  void memberWithoutALeader_isToldOfTheQuorumBeforeItForgets() {
    cluster.form("");
    cluster.members.fault = CheckedMembers.Fault.CUT_OFF;
    cluster.runFor(Duration.ofMinutes(3));

    for (int i = 0; i < 6; i++) {
      cluster.forgetWork();
      cluster.runFor(Duration.ofSeconds(5));
      assertThat(cluster.passes).isPositive();
    }
  }

  /// A running member counts as failed only when its Pod has been unready for ten minutes.
  @ParameterizedTest
  @CsvSource({"5m, PT10M", "11m7s, PT11M7S"})
  void failureTimeout_firesOnTime_afterTheWaitHasBackedOff(String replaceAfter, Duration due) {
    cluster.form("failurePolicy: {replaceAfter: %s}".formatted(replaceAfter));
    cluster.members.fault = CheckedMembers.Fault.SILENT;
    Instant failed = cluster.now;
    cluster.api.patch(
        Pod.class,
        "demo-3",
        """
        status:
          conditions: [{type: Ready, status: 'False', lastTransitionTime: '%s'}]
          containerStatuses: [{name: store, restartCount: 0, state: {running: {startedAt: '%1$s'}}}]
        """
            .formatted(failed));
    cluster.runFor(Duration.ofMinutes(8));
    cluster.forgetWork();

    cluster.runUntil(() -> cluster.record().change() != null);

    assertThat(Duration.between(failed, cluster.now)).isBetween(due, due.plusMillis(500));
    // The backoff begins again when the Pod's state changes.
    assertThat(cluster.passes).isLessThan(40);
  }

  @Test
  void maintenanceWindow_opensOnTime() {
    cluster.form("maintenanceWindows: [{start: '00:05', duration: 1h}]");
    cluster.edit("podTemplate: {metadata: {labels: {team: a}}}");
    cluster.runFor(Duration.ofMinutes(4));
    cluster.forgetWork();

    cluster.runUntil(() -> cluster.record().change() != null);

    Instant opens = Instant.parse("2030-01-01T00:05:00Z");
    assertThat(cluster.now).isBetween(opens, opens.plusMillis(500));
    assertThat(cluster.passes).isLessThan(10);
  }

  @Test
  void revisionThatOnlyACheckHasSeen_isRecordedWhenTheQuorumIsLost() {
    cluster.form("");
    cluster.members.revision = 5_000;
    cluster.runFor(Duration.ofSeconds(5));

    cluster.members.fault = CheckedMembers.Fault.ALL_SILENT;
    cluster.runFor(Duration.ofSeconds(6));

    assertThat(cluster.record().lastSeen().highestRevision()).isEqualTo(5_000);
  }

  @Test
  void unschedulableCluster_backsOff_andListsOnlyEvents_onceAMinute() {
    cluster.hasNodes = false;
    cluster.create("");
    cluster.runFor(Duration.ofMinutes(2));
    cluster.forgetWork();

    cluster.runFor(Duration.ofMinutes(5));

    assertThat(cluster.status().conditions()).map(Condition::getReason).contains("Unschedulable");
    assertThat(cluster.passes).isBetween(15, 22);
    List<String> lists = cluster.requests.stream().filter(line -> line.endsWith(" LIST")).toList();
    assertThat(lists).hasSizeBetween(1, 5).allMatch(line -> line.contains("/events"));
  }

  @Test
  void waitThatTellsItsProgress_backsOffToo() {
    var pace = new Pace();
    var lengths = new ArrayList<Duration>();

    for (int percent = 0; percent < 3; percent++) {
      ObservedState observed =
          Demo.observed(CertificateState.NONE).withNow(Instant.ofEpochSecond(20L * percent));
      var s = new Situation(Demo.settings("").desired(), observed);
      lengths.add(pace.atRest(s, new Step.Wait(percent + "%"), TEN_MINUTES, _ -> "").length());
    }

    assertThat(lengths).map(Duration::toMillis).containsExactly(1_000L, 5_000L, 10_000L);
  }

  @Test
  void memberThatStartsLate_isSeenWithinAFiftiethOfItsWait() {
    cluster.members.fault = CheckedMembers.Fault.ALL_SILENT;
    cluster.create("");
    cluster.runFor(Duration.ofSeconds(10));
    assertThat(cluster.passes).isLessThan(30);
    Instant started = cluster.now;

    cluster.members.fault = null;
    cluster.runUntil(() -> cluster.record().bootstrapped());

    assertThat(Duration.between(started, cluster.now)).isLessThan(Duration.ofMillis(210));
  }

  @Test
  void servingVoters_areAskedOnceASecond_whileAnotherIsAwaited() {
    cluster.form("");
    cluster.members.fault = CheckedMembers.Fault.SILENT;
    int idlePasses = cluster.passes;
    cluster.runUntil(() -> cluster.passes > idlePasses);
    cluster.forgetWork();
    cluster.runUntil(() -> cluster.checks > 0);
    cluster.forgetWork();
    cluster.members.calls.set(0);

    cluster.runFor(Duration.ofMillis(500));

    assertThat(cluster.passes).isZero();
    assertThat(cluster.members.calls.get()).isEqualTo(cluster.checks).isPositive();
  }

  @Test
  void forming_waitsForNoPoll_andBrieflyForALearnerThatLags() {
    cluster.members.refusedPromotions.set(2);
    Instant began = cluster.now;

    cluster.form("");

    assertThat(cluster.status().health()).isEqualTo(Health.HEALTHY);
    assertThat(cluster.members.refusedPromotions.get()).isNegative();
    assertThat(Duration.between(began, cluster.now)).isLessThan(Duration.ofMillis(200));
  }

  /// The seed is created only after a confirmation.
  @Test
  void confirmation_listsEachKindOnce() {
    cluster.create("");
    cluster.runUntil(() -> cluster.passes == 1);

    assertThat(cluster.requests)
        .filteredOn(line -> line.matches(".*/(pods|storemembers) LIST"))
        .hasSize(2);
  }
}
