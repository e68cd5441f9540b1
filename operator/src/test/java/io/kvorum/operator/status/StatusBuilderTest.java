package io.kvorum.operator.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.MemberHealth;
import io.kvorum.operator.plan.MemberListEntry;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.PodState.Trouble;
import io.kvorum.operator.plan.ReadResult;
import io.kvorum.operator.plan.RescueState;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.plan.StoreMemberRecord;
import io.kvorum.operator.plan.VolumeState;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.tls.TlsState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// The status of a cluster with one healthy voter and one learner.
final class StatusBuilderTest {

  private static final ClusterSettings SETTINGS =
      ClusterSettings.of(
          Serialization.unmarshal(
              """
              metadata: {name: demo, namespace: default, uid: 7b1e0a52-0000-4000-8000-000000000001}
              spec: {replicas: 2}
              """,
              StoreCluster.class));

  @Test
  void degraded_staysFalse_whileLearnerTakesItsTime() {
    assertThat(degraded(0, Trouble.NONE)).isEqualTo("False AllWell no member has a problem");
  }

  @Test
  void degraded_names_learnerWhoseContainerEndsAgainAndAgain() {
    assertThat(degraded(2, Trouble.NONE))
        .isEqualTo("True Restarting Pod demo-2: it has not started; see kubectl logs demo-2");
  }

  @Test
  void degraded_names_learnerWithoutImage() {
    assertThat(degraded(0, Trouble.IMAGE)).startsWith("True ImagePull Pod demo-2: ");
  }

  @Test
  void zoneThatHoldsAQuorum_isNamed() {
    assertThat(condition("SurvivesZoneLoss", 0, Trouble.NONE))
        .isEqualTo(
            "False OneZoneDecides zone north has 1 of 1 voters; the cluster loses quorum if that zone fails");
  }

  @Test
  void storeThatAsksTheOperatorForAUser_isStalled() {
    var refused = new MemberHealth.Silent("INVALID_ARGUMENT: etcdserver: user name is empty");
    var members = List.of(member(1, StoreMemberRecord.Phase.VOTER, pod(0, Trouble.NONE), refused));

    assertThat(condition("Stalled", members, new ReadResult.Unknown<>("no voter answers")))
        .startsWith("True Authentication")
        .contains("etcdctl auth disable");
  }

  @Test
  void degraded_staysFalse_ifAClusterIsWokenWhileItsOldPodTerminates() {
    var silent = new MemberHealth.Silent("refused");
    var members =
        List.of(member(1, StoreMemberRecord.Phase.VOTER, pod(0, Trouble.NONE, true), silent));
    var old = new ClusterView.Details("", "", 0, 0, List.of(), "", Instant.EPOCH.minusSeconds(600));

    assertThat(
            condition(
                "Degraded", members, new ReadResult.Unknown<>("no answer"), Map.of("demo-1", old)))
        .startsWith("False");
  }

  private static String degraded(int restarts, Trouble trouble) {
    return condition("Degraded", restarts, trouble);
  }

  private static String condition(String type, int restarts, Trouble trouble) {
    var up = new MemberHealth.Up("1", "1", false);
    var silent = new MemberHealth.Silent("refused");
    var members =
        List.of(
            member(1, StoreMemberRecord.Phase.VOTER, pod(0, Trouble.NONE), up),
            member(2, StoreMemberRecord.Phase.LEARNER, pod(restarts, trouble), silent));
    var list =
        List.of(
            new MemberListEntry("1", "demo-1", url(1), false, up),
            new MemberListEntry("2", "", url(2), true, silent));
    return condition(type, members, new ReadResult.Known<>(list));
  }

  private static String condition(
      String type, List<ObservedMember> members, ReadResult<List<MemberListEntry>> list) {
    return condition(type, members, list, Map.of());
  }

  private static String condition(
      String type,
      List<ObservedMember> members,
      ReadResult<List<MemberListEntry>> list,
      Map<String, ClusterView.Details> details) {
    var observed =
        new ObservedState(
            Instant.EPOCH,
            new ClusterRecord(true, "c1", 2, null, null, 0, DataOrigin.NONE),
            new ObservedState.Supports(
                true, true, OptionalInt.of(2), ObservedState.BootstrapState.EXISTING, false, true),
            members,
            list,
            1,
            "c1",
            ObservedState.Leftovers.NONE,
            ObservedState.Refused.NOTHING,
            List.of(),
            RescueState.NONE);
    var status =
        StatusBuilder.of(
            SETTINGS,
            new ClusterView(observed, details, Map.of(), Map.of(), TlsState.NONE),
            new StepResult(new Step.Wait("demo-2 starts as a learner"), List.of(), ""),
            1L,
            null);
    Condition found =
        Objects.requireNonNull(status.conditions()).stream()
            .filter(condition -> condition.getType().equals(type))
            .findFirst()
            .orElseThrow();
    return "%s %s %s".formatted(found.getStatus(), found.getReason(), found.getMessage());
  }

  private static ObservedMember member(
      int serial, StoreMemberRecord.Phase phase, PodState pod, MemberHealth health) {
    return new ObservedMember(
        "demo-" + serial,
        serial,
        serial == 1,
        Instant.EPOCH,
        new StoreMemberRecord(phase, url(serial), "" + serial, "v", null, ""),
        pod,
        new ReadResult.Known<>(new VolumeState.Present("v", false, false, 100, 100)),
        health);
  }

  private static PodState pod(int restarts, Trouble trouble) {
    return pod(restarts, trouble, false);
  }

  private static PodState pod(int restarts, Trouble trouble, boolean terminating) {
    return new PodState.Present(
        "u",
        terminating,
        PodState.Phase.RUNNING,
        restarts == 0 && trouble == Trouble.NONE,
        "t",
        PodState.Role.VOTER,
        PodState.NodeState.READY,
        trouble,
        restarts,
        OptionalInt.empty(),
        Set.of(url(1), url(2)),
        "north");
  }

  private static String url(int serial) {
    return SETTINGS.naming().peerUrl("demo-" + serial, SETTINGS.desired().peerScheme());
  }
}
