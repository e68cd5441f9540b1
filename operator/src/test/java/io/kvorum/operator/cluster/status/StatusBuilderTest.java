package io.kvorum.operator.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.Demo;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.MemberDetails;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.PodState.Problem;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The status of a cluster with one healthy voter and one learner.
final class StatusBuilderTest {

  private static final ClusterSettings SETTINGS = Demo.settings("replicas: 2");

  @Test
  void degraded_staysFalse_whileLearnerTakesItsTime() {
    assertThat(degraded(0, Problem.NONE)).isEqualTo("False AsExpected no member has a problem");
  }

  @Test
  void degraded_names_learnerWhoseContainerEndsAgainAndAgain() {
    assertThat(degraded(2, Problem.NONE))
        .isEqualTo(
            "True Restarting demo-2 on n: its container has exited; see kubectl logs --previous demo-2 -n default");
  }

  @Test
  void degraded_names_learnerWithoutImage() {
    assertThat(degraded(0, Problem.IMAGE)).startsWith("True CannotStart demo-2 on n: ");
  }

  @Test
  void voters_onOneNode_tolerateNoFailure() {
    PodState pod = pod(0, Problem.NONE);

    StoreClusterStatus status =
        ofVoters(ClusterRecord.NONE.formed("c1").withLastSerial(2), List.of(pod, pod, pod));

    assertThat(status.failuresTolerated()).isZero();
    assertThat(condition(ConditionType.SPREAD, status))
        .startsWith("False SharedNode node n has 3 of 3 voters, and the store stops if it fails;");
  }

  @Test
  void rollingRestart_countsTheMembersThatAreReadyWithTheNewPod() {
    String template = SETTINGS.desired().templates().of(SETTINGS.desired().peerScheme());
    List<PodState> pods =
        List.of(
            pod(0, Problem.NONE),
            pod(1, Problem.NONE, false, template),
            pod(0, Problem.NONE, false, template));
    ClusterRecord record =
        ClusterRecord.NONE.formed("c1").begin(new Change.Restart("demo-2"), Instant.EPOCH, "");

    StoreClusterStatus status = ofVoters(record, pods);

    assertThat(condition(ConditionType.RECONCILING, status))
        .isEqualTo(
            "True Progressing restarting the members for the new settings: 1 of 3 done; a wait");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          source: Secret, secretRef: {name: own} | 3  | true
          source: Secret, secretRef: {name: own} | 14 | false
          source: Operator                       | 3  | false
          """)
  void certificateThatNothingRenews_isAWarning_inItsLast14Days(
      String tls, int days, boolean warns) {
    Instant end = Instant.EPOCH.plus(Duration.ofDays(days));
    var certificates =
        new CertificateState(
            List.of(), null, true, "", Map.of(Plane.CLIENT, end, Plane.PEER, end.plusSeconds(1)));

    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(""),
            Demo.settings("tls: {client: {" + tls + "}}"),
            Demo.observed(certificates),
            Map.of(),
            withoutEffect(new Step.Wait("a wait")));

    assertThat(status.certificateExpirationTime()).isEqualTo(end);
    assertThat(StatusBuilder.news(null, status))
        .filteredOn(news -> news.reason() == Reason.CERTIFICATE_EXPIRING)
        .hasSize(warns ? 1 : 0)
        .allMatch(news -> news.message().endsWith(end + "; put a renewed one into Secret own"));
  }

  @Test
  void bookkeeping_isNotShown() {
    var confirm = new Step.ConfirmVolume("demo-2", "v", "u", "its volume holds this store");

    StoreClusterStatus status = growing(Duration.ZERO, confirm, new StepOutcome.Applied());

    assertThat(condition(ConditionType.READY, status))
        .isEqualTo("False Progressing adding members: 1 of 2 have joined");
    assertThat(condition(ConditionType.RECONCILING, status))
        .isEqualTo("True Progressing adding members: 1 of 2 have joined");
  }

  @Test
  void rejectionByTheStore_isShownOnlyIfItLasts() {
    var promote = new Step.Promote("demo-2", "2", "");
    var rejected = new StepOutcome.NotApplied("not in sync");

    assertThat(condition(ConditionType.READY, growing(Duration.ofSeconds(59), promote, rejected)))
        .endsWith("have joined");
    assertThat(condition(ConditionType.READY, growing(Duration.ofSeconds(60), promote, rejected)))
        .endsWith("; the step Promote for demo-2 has failed and is tried again: not in sync");
  }

  /// The status while the learner is being added, in a change of this age.
  private static StoreClusterStatus growing(Duration age, Step step, StepOutcome outcome) {
    var voter = new MemberHealth.Up("1", "1", false);
    var learner = new MemberHealth.Up("2", "1", true);
    ObservedState observed =
        Demo.observed(
            ClusterRecord.NONE
                .formed("c1")
                .begin(new Change.Grow("demo-2"), Instant.EPOCH.minus(age), ""),
            List.of(voter(voter), member(2, MemberPhase.LEARNER, pod(0, Problem.NONE), learner)),
            new ReadResult.Known<>(
                List.of(
                    new MemberListEntry("1", "demo-1", url(1), false, voter),
                    new MemberListEntry("2", "demo-2", url(2), true, learner))),
            CertificateState.NONE);
    return StatusBuilder.of(
        Demo.cluster(""),
        SETTINGS,
        observed,
        Map.of(),
        new StepResult(new Decision(step, List.of()), outcome, null, null, List.of()));
  }

  @ParameterizedTest
  @CsvSource({"VOTER, true, 1", "VOTER, false, 0", "LEARNER, true, 0"})
  void readyPodThatIsSilent_isAWarning_onlyIfItsMemberVotes(
      MemberPhase phase, boolean isListed, int warnings) {
    var up = new MemberHealth.Up("1", "1", false);
    var silent = new MemberHealth.Silent("refused");
    List<MemberListEntry> entries =
        List.of(
            new MemberListEntry("1", "demo-1", url(1), false, up),
            new MemberListEntry("2", "demo-2", url(2), !phase.votes(), silent));

    StoreClusterStatus status =
        status(
            List.of(voter(up), member(2, phase, pod(0, Problem.NONE), silent)),
            new ReadResult.Known<>(entries.subList(0, isListed ? 2 : 1)),
            Map.of(),
            null);

    assertThat(status.warnings())
        .filteredOn(each -> each.reason() == Reason.UNREACHABLE)
        .hasSize(warnings);
  }

  @Test
  void readyPodThatIsSilent_isAWarning_whileThePodsRunSeveralStores() {
    var up = new MemberHealth.Up("1", "1", false);
    var otherLeader = new MemberHealth.Up("2", "2", false);
    var silent = new MemberHealth.Silent("refused");

    StoreClusterStatus status =
        status(
            List.of(
                voter(up),
                member(2, MemberPhase.VOTER, pod(0, Problem.NONE), otherLeader),
                member(3, MemberPhase.VOTER, pod(0, Problem.NONE), silent)),
            new ReadResult.Known<>(List.of(new MemberListEntry("1", "demo-1", url(1), false, up))),
            Map.of(),
            null);

    assertThat(status.warnings()).extracting(Finding::reason).contains(Reason.UNREACHABLE);
  }

  @Test
  void warning_namesTheLimitOfAThrottledMember() {
    var members = List.of(voter(new MemberHealth.Silent("rejected")));
    var slow = new MemberDetails(null, null, 0, 100, Long.MAX_VALUE, 0, null, false, Instant.EPOCH);

    assertThat(
            status(members, new ReadResult.Unknown<>(""), Map.of("demo-1", slow), null).warnings())
        .anyMatch(each -> each.message().startsWith("the CPU limit slows down demo-1 (100m);"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          config: {maxRequestBytes: 10000000}   | 512  | true  | 1Gi, so it rejects requests above 4613734 bytes
          replicas: 3                           | 512  | true  | 512Mi although the spec asks for 1Gi; find
          resources: {requests: {memory: 64Mi}} | 128  | true  | none, so the kernel may kill it
          resources: {requests: {memory: 64Mi}} | 512  | true  |
          replicas: 3                           | 1024 | true  |
          replicas: 3                           | 512  | false |
          """)
  void warning_namesAPodWithLessMemoryThanItsSpec(
      String spec, long mebibytes, boolean isCurrent, @Nullable String words) {
    ClusterSettings settings = Demo.settings(spec);
    String template = isCurrent ? settings.desired().templates().https() : "earlier";
    var up = new MemberHealth.Up("1", "1", false);
    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(spec),
            settings,
            Demo.observed(
                ClusterRecord.NONE.formed("c1"),
                List.of(member(1, MemberPhase.VOTER, pod(0, Problem.NONE, false, template), up)),
                new ReadResult.Known<>(
                    List.of(new MemberListEntry("1", "demo-1", url(1), false, up))),
                CertificateState.NONE),
            Map.of(
                "demo-1",
                new MemberDetails(
                    null, null, 0, 0, mebibytes << 20, 0, null, false, Instant.EPOCH)),
            withoutEffect(new Step.Done("")));

    if (words == null) {
      assertThat(status.warnings()).isNull();
    } else {
      assertThat(status.warnings())
          .isSubsetOf(StatusBuilder.news(null, status))
          .singleElement()
          .returns(Reason.MEMORY_LOWERED, Finding::reason)
          .satisfies(each -> assertThat(each.message()).contains(words));
    }
  }

  @ParameterizedTest
  @CsvSource({"Writes, COPYING, 1", "None, COPYING, 0", "Writes, STARTING, 0"})
  void restore_warnsOfTheAuditLines_whileTheyCanBeSaved(
      String level, RecoveryRecord.Stage stage, int events) {
    String spec = "config: {auditLevel: %s}".formatted(level);
    var shortfall = new RecoveryRecord.Shortfall(0, List.of());
    var restore =
        new RecoveryRecord(
            "u", "demo-1", "c1", "demo-2", url(2), shortfall, stage, null, 0, null, true);
    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(spec),
            Demo.settings(spec),
            Demo.observed(
                ClusterRecord.NONE.formed("c1").recovering(restore),
                List.of(),
                new ReadResult.Unknown<>("no member"),
                CertificateState.NONE),
            Map.of(),
            withoutEffect(new Step.Wait("")));

    assertThat(StatusBuilder.news(null, status))
        .filteredOn(each -> each.reason() == Reason.AUDIT_LOG_ENDS)
        .hasSize(events);
  }

  /// The reason is the key of the list, so the API server rejects a status that repeats one.
  @Test
  void warnings_withOneReason_shareAnEntry() {
    String spec = "suspendedMembers: [demo-9], bootstrap: {restore: {backupRef: {name: old}}}";
    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(spec),
            Demo.settings(spec),
            Demo.observed(
                ClusterRecord.NONE.formed("c1"),
                List.of(),
                new ReadResult.Unknown<>("no member"),
                CertificateState.NONE),
            Map.of(),
            withoutEffect(new Step.Wait("")));

    assertThat(status.warnings())
        .singleElement()
        .satisfies(
            each -> assertThat(each.message()).contains("spec.bootstrap", "spec.suspendedMembers"));
  }

  @Test
  void whatTurnsBad_isNewsOnce() {
    StoreClusterStatus well = status(0, Problem.NONE);
    StoreClusterStatus bad = status(0, Problem.IMAGE);
    assertThat(StatusBuilder.news(well, bad))
        .containsExactly(
            ConditionList.finding(bad.conditions(), ConditionType.DEGRADED).orElseThrow());
    assertThat(StatusBuilder.news(bad, bad)).isEmpty();
    assertThat(StatusBuilder.news(bad, well)).isEmpty();
  }

  @Test
  void problemThatHasNotStalledYet_isNewsOnce() {
    StoreClusterStatus waiting =
        ofNewCluster(new CertificateState(List.of(), "no Secret", false, "", Map.of()));

    assertThat(condition(ConditionType.STALLED, waiting)).startsWith("False");
    assertThat(StatusBuilder.news(null, waiting))
        .containsExactly(new Finding(Reason.INVALID_CERTIFICATES, "no Secret"));
    assertThat(StatusBuilder.news(waiting, waiting)).isEmpty();
  }

  @Test
  void certificateThatIsBeingIssued_isNamed_butIsNoNews() {
    var peers =
        new CertificateState.OfPlane(Plane.PEER, CertificateState.Source.BEING_ISSUED, null);

    StoreClusterStatus waiting =
        ofNewCluster(new CertificateState(List.of(peers), null, false, "", Map.of()));

    assertThat(StatusBuilder.news(null, waiting)).isEmpty();
    assertThat(condition(ConditionType.WAITING, waiting))
        .endsWith("describe certificates.cert-manager.io demo-peer-cert-manager -n default");
  }

  private static StoreClusterStatus ofNewCluster(CertificateState certificates) {
    return StatusBuilder.of(
        Demo.cluster(""),
        Demo.settings(""),
        Demo.observed(
            ClusterRecord.NONE, List.of(), new ReadResult.Unknown<>("no member"), certificates),
        Map.of(),
        withoutEffect(new Step.Wait("")));
  }

  @Test
  void storeThatAsksTheOperatorForAUser_isStalled() {
    var rejected = new MemberHealth.Silent("INVALID_ARGUMENT: etcdserver: user name is empty");
    var members = List.of(member(1, MemberPhase.VOTER, pod(0, Problem.NONE), rejected));

    assertThat(
            condition(
                ConditionType.STALLED,
                status(
                    members,
                    new ReadResult.Unknown<>("no voter answers"),
                    Map.of(),
                    rejected.why())))
        .startsWith("True Authentication")
        .contains("spec.auth.rootPasswordSecretRef");
  }

  @Test
  void degraded_staysFalse_ifAClusterIsWokenWhileItsOldPodTerminates() {
    var silent = new MemberHealth.Silent("rejected");
    var members = List.of(member(1, MemberPhase.VOTER, pod(0, Problem.NONE, true), silent));
    var old =
        new MemberDetails(
            null, null, 0, 0, Long.MAX_VALUE, 0, null, false, Instant.EPOCH.minusSeconds(600));

    assertThat(
            condition(
                ConditionType.DEGRADED,
                status(
                    members, new ReadResult.Unknown<>("no answer"), Map.of("demo-1", old), null)))
        .startsWith("False");
  }

  @ParameterizedTest
  @CsvSource({"100, 900, False", "1073741824, 599, False", "1073741824, 600, True VolumeExpanding"})
  void expansion_stallsIfItsRequestIsNotMet(long requested, int secondsAgo, String stalled) {
    var up = new MemberHealth.Up("1", "1", false);
    ObservedMember was = voter(up);
    var member =
        new ObservedMember(
            "demo-1",
            "u",
            1,
            true,
            Instant.EPOCH,
            was.record(),
            was.pod(),
            new ReadResult.Known<>(
                new VolumeState.Present("v", false, false, requested, 100, false)),
            up);
    StoreCluster cluster = Demo.cluster("");
    cluster.setStatus(
        ErrorStatus.of(
            cluster,
            new Finding(Reason.VOLUME_EXPANDING, ""),
            Instant.EPOCH.minusSeconds(secondsAgo)));
    StoreClusterStatus status =
        StatusBuilder.of(
            cluster,
            Demo.settings("replicas: 1, storage: {size: 1Gi}"),
            Demo.observed(
                ClusterRecord.NONE.formed("c1"),
                List.of(member),
                new ReadResult.Known<>(
                    List.of(new MemberListEntry("1", "demo-1", url(1), false, up))),
                CertificateState.NONE),
            Map.of(),
            withoutEffect(new Step.Done("")));

    assertThat(condition(ConditionType.STALLED, status)).startsWith(stalled);
  }

  @Test
  void ready_saysThatTheImportHasFailed() {
    String spec = "bootstrap: {importFrom: {endpoints: ['http://etcd:2379']}}";
    var failure = new RestoreRecord.Failure("u", Reason.SOURCE_UNAVAILABLE, "", 1, Instant.EPOCH);
    ClusterRecord record =
        ClusterRecord.NONE.restoring(new RestoreRecord("demo-1", "", failure, null));
    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(spec),
            Demo.settings(spec),
            Demo.observed(
                record, List.of(), new ReadResult.Unknown<>("no member"), CertificateState.NONE),
            Map.of(),
            withoutEffect(new Step.Wait("")));

    assertThat(condition(ConditionType.READY, status)).startsWith("False RestoreFailed");
  }

  @Test
  void pausedCluster_saysThatItsStoreIsClosed() {
    String spec = "replicas: 1, paused: true";
    var up =
        new MemberHealth.Up(
            "1",
            "1",
            false,
            SpaceUsage.UNKNOWN,
            List.of(),
            new MemberHealth.Hash.Unknown(),
            "",
            "",
            true,
            "",
            List.of());
    StoreClusterStatus status =
        StatusBuilder.of(
            Demo.cluster(spec),
            Demo.settings(spec),
            Demo.observed(
                ClusterRecord.NONE.formed("c1"),
                List.of(voter(up)),
                new ReadResult.Known<>(
                    List.of(new MemberListEntry("1", "demo-1", url(1), false, up))),
                CertificateState.NONE),
            Map.of(),
            withoutEffect(new Step.Done("")));

    assertThat(List.of(ConditionType.READY, ConditionType.AVAILABLE))
        .allSatisfy(type ->
            assertThat(condition(type, status))
                .startsWith("False Paused clients are rejected by demo-1 until")
                .contains("set spec.paused to false"));
  }

  @ParameterizedTest
  @CsvSource({"1, False AsExpected", "11, True RequestRejected"})
  void betweenTwoAttempts_onlyTheRejectionMayStillStall(int minutes, String stalled) {
    var up = new MemberHealth.Up("1", "1", false);
    ObservedState observed =
        Demo.observed(
            ClusterRecord.NONE.formed("c1"),
            List.of(voter(up)),
            new ReadResult.Known<>(List.of(new MemberListEntry("1", "demo-1", url(1), false, up))),
            CertificateState.NONE);
    StoreCluster cluster = Demo.cluster("replicas: 1");
    cluster.getMetadata().setGeneration(1L);
    String since = observed.now().minusSeconds(60L * minutes).toString();
    cluster.setStatus(
        Serialization.unmarshal(
            """
            observedGeneration: 1
            conditions:
            - {type: Stalled, status: "True", reason: Damaged, message: it has ended since,
               observedGeneration: 1, lastTransitionTime: "%1$s"}
            - {type: Waiting, status: "True", reason: RequestRejected, message: a quota,
               observedGeneration: 1, lastTransitionTime: "%1$s"}
            """
                .formatted(since),
            StoreClusterStatus.class));
    var other = new Decision(new Step.LabelPod("demo-1", "", PodState.Role.VOTER, ""), List.of());

    StoreClusterStatus status =
        StatusBuilder.of(
            cluster,
            Demo.settings("replicas: 1"),
            observed,
            Map.of(),
            new StepResult(other, new StepOutcome.Applied(), null, null, List.of()));

    assertThat(condition(ConditionType.STALLED, status)).startsWith(stalled);
  }

  /// As when one of them lacks a method that Raft does not need.
  @Test
  void membersThatCannotWorkTogether_areNamed_evenIfBothHaveALeader() {
    var old = running("1", "0.1.0", List.of());
    var upgraded =
        running("2", "0.2.0", List.of(new MemberHealth.IncompatiblePeer("1", "unknown", "why")));

    StoreClusterStatus status =
        status(
            List.of(voter(old), member(2, MemberPhase.VOTER, pod(0, Problem.NONE), upgraded)),
            new ReadResult.Known<>(
                List.of(
                    new MemberListEntry("1", "demo-1", url(1), false, old),
                    new MemberListEntry("2", "demo-2", url(2), false, upgraded))),
            Map.of(),
            null);

    assertThat(condition(ConditionType.DEGRADED, status))
        .startsWith(
            "True InvalidSpec demo-1: it (version 0.1.0) cannot work with demo-2 (version 0.2.0): why; set spec.version to 0.1.0");
  }

  private static MemberHealth.Up running(
      String id, String version, List<MemberHealth.IncompatiblePeer> peers) {
    var hash = new MemberHealth.Hash.Unknown();
    return new MemberHealth.Up(
        id, "1", false, SpaceUsage.UNKNOWN, List.of(), hash, "", "", false, version, peers);
  }

  /// The status of a cluster with one voter for each pod, all of which answer.
  private static StoreClusterStatus ofVoters(ClusterRecord record, List<PodState> pods) {
    var members = new ArrayList<ObservedMember>();
    var list = new ArrayList<MemberListEntry>();
    for (int serial = 1; serial <= pods.size(); serial++) {
      var up = new MemberHealth.Up("" + serial, "1", false);
      members.add(member(serial, MemberPhase.VOTER, pods.get(serial - 1), up));
      list.add(new MemberListEntry("" + serial, "demo-" + serial, url(serial), false, up));
    }
    return StatusBuilder.of(
        Demo.cluster(""),
        SETTINGS,
        Demo.observed(record, members, new ReadResult.Known<>(list), CertificateState.NONE),
        Map.of(),
        withoutEffect(new Step.Wait("a wait")));
  }

  private static StepResult withoutEffect(Step step) {
    return new StepResult(
        new Decision(step, List.of()), new StepOutcome.Nothing(), null, null, List.of());
  }

  private static String degraded(int restarts, Problem problem) {
    return condition(ConditionType.DEGRADED, status(restarts, problem));
  }

  private static StoreClusterStatus status(int restarts, Problem problem) {
    var up = new MemberHealth.Up("1", "1", false);
    var silent = new MemberHealth.Silent("rejected");
    var members =
        List.of(
            member(1, MemberPhase.VOTER, pod(0, Problem.NONE), up),
            member(2, MemberPhase.LEARNER, pod(restarts, problem), silent));
    var list =
        List.of(
            new MemberListEntry("1", "demo-1", url(1), false, up),
            new MemberListEntry("2", "", url(2), true, silent));
    return status(members, new ReadResult.Known<>(list), Map.of(), null);
  }

  private static StoreClusterStatus status(
      List<ObservedMember> members,
      ReadResult<List<MemberListEntry>> list,
      Map<String, MemberDetails> details,
      @Nullable String accessDenied) {
    var decision = new Decision(new Step.Wait("demo-2 starts as a learner"), List.of());
    return StatusBuilder.of(
        Demo.cluster(""),
        SETTINGS,
        Demo.observed(
            ClusterRecord.NONE.formed("c1").withLastSerial(2),
            members,
            list,
            CertificateState.NONE),
        details,
        new StepResult(decision, new StepOutcome.Nothing(), accessDenied, null, List.of()));
  }

  private static String condition(ConditionType type, StoreClusterStatus status) {
    Condition found = ConditionList.find(status.conditions(), type).orElseThrow();
    return "%s %s %s".formatted(found.getStatus(), found.getReason(), found.getMessage());
  }

  static ObservedMember voter(MemberHealth health) {
    return member(1, MemberPhase.VOTER, pod(0, Problem.NONE), health);
  }

  private static ObservedMember member(
      int serial, MemberPhase phase, PodState pod, MemberHealth health) {
    return new ObservedMember(
        "demo-" + serial,
        "demo-" + serial,
        serial,
        serial == 1,
        Instant.EPOCH,
        new StoreMemberRecord(phase, url(serial), "" + serial, "v", "", null, ""),
        pod,
        new ReadResult.Known<>(new VolumeState.Present("v", false, false, 100, 100, false)),
        health);
  }

  private static PodState pod(int restarts, Problem problem) {
    return pod(restarts, problem, false);
  }

  private static PodState pod(int restarts, Problem problem, boolean terminating) {
    return pod(restarts, problem, terminating, "t");
  }

  private static PodState pod(int restarts, Problem problem, boolean terminating, String template) {
    return new PodState.Present(
        "u",
        terminating,
        PodState.Phase.RUNNING,
        restarts == 0 && problem == Problem.NONE,
        template,
        PodState.Role.VOTER,
        PodState.NodeState.READY,
        problem,
        restarts,
        OptionalInt.empty(),
        Set.of(url(1), url(2), url(3)),
        new PodState.Placement("n", "north", false, 0, false, false));
  }

  private static String url(int serial) {
    return SETTINGS.naming().peerUrl("demo-" + serial, SETTINGS.desired().peerScheme());
  }
}
