package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.Demo;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Spread;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnableKubernetesMockClient(https = false)
public final class StepExecutorTest {

  private static final String CORE = "/api/v1/namespaces/default/";

  private static final ClusterSettings SETTINGS = Demo.settings("");

  private static final ClusterView NOTHING_SEEN =
      new ClusterView(
          Demo.observed(CertificateState.NONE),
          Map.of(),
          Map.of(),
          Map.of(
              "demo-2",
              Serialization.unmarshal("metadata: {resourceVersion: '1'}", StoreMember.class)),
          null);

  private static final Step.CreatePod CREATE_POD = Demo.createPod(Scheme.HTTP);

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  /// Without attempts of the client's own, which take their time.
  @BeforeEach
  void askOnce() {
    client.getConfiguration().setRequestRetryBackoffLimit(0);
  }

  private StepOutcome perform(Step step) {
    return perform(client, SETTINGS, step);
  }

  public static StepOutcome perform(KubernetesClient client, ClusterSettings settings, Step step) {
    return perform(client, settings, NOTHING_SEEN, step);
  }

  private static StepOutcome perform(
      KubernetesClient client, ClusterSettings settings, ClusterView view, Step step) {
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      return new StepExecutor(
              client,
              stores,
              _ -> {},
              new AppliedObjects(),
              new CertificateObserver(client, () -> 1),
              _ -> Optional.empty())
          .perform(settings, view, step);
    }
  }

  private static Status failure(int code, String message) {
    return new StatusBuilder().withStatus("Failure").withCode(code).withMessage(message).build();
  }

  @Test
  void claimOfAnUnfinishedRestore_isNoData_untilAnyOperatorHasConfirmedIt() {
    var claim = ClusterObjects.volume(SETTINGS, "demo-1", 1, Scheme.HTTP);
    Map<String, String> marks = claim.getMetadata().getAnnotations();

    marks.put("kvorum.io/redundant", "true");
    assertThat(Ownership.mayHoldData(claim)).isTrue();
    marks.put("kvorum.io/awaits-restore", "true");
    assertThat(Ownership.mayHoldData(claim)).isFalse();
    marks.remove("kvorum.io/redundant");
    assertThat(Ownership.mayHoldData(claim)).isTrue();
  }

  @Test
  void marks_reachOnlyTheObservedClaim() throws InterruptedException {
    String claim = CORE + "persistentvolumeclaims/demo-1";
    var volume = ClusterObjects.volume(SETTINGS, "demo-1", 1, Scheme.HTTP);
    server.expect().get().withPath(claim).andReturn(200, volume).always();
    server
        .expect()
        .patch()
        .withPath(claim + "?fieldManager=kvorum-operator")
        .andReturn(200, volume)
        .always();
    String patch = "{\"metadata\":{\"uid\":\"v\",\"annotations\":{%s}}}";

    perform(new Step.RetainVolume("demo-1", "v", ""));
    assertThat(server.getLastRequest().getUtf8Body())
        .isEqualTo(patch, "\"kvorum.io/redundant\":\"true\"");
    perform(new Step.ConfirmVolume("demo-1", "v", "m", ""));
    assertThat(server.getLastRequest().getUtf8Body())
        .isEqualTo(
            patch,
            "\"kvorum.io/created-for\":\"m\",\"kvorum.io/redundant\":null,\"kvorum.io/other-data\":null");
    perform(new Step.MarkOtherData("demo-1", "v", ""));
    assertThat(server.getLastRequest().getUtf8Body())
        .isEqualTo(patch, "\"kvorum.io/other-data\":\"true\"");
  }

  @Test
  void switch_isNotRecorded_ifADryRunIsRejected() throws InterruptedException {
    String members = "/apis/kvorum.io/v1beta1/namespaces/default/storemembers";
    String claim = CORE + "persistentvolumeclaims/demo-1";
    String patch = "?fieldManager=kvorum-operator&dryRun=All";
    StoreMember old = Demo.member(SETTINGS);
    old.getMetadata().setResourceVersion("1");
    var volume = ClusterObjects.volume(SETTINGS, "demo-1", 1, Scheme.HTTP);
    Pod pod = ClusterObjects.pod(SETTINGS, CREATE_POD);
    pod.getMetadata().setName("demo-2");
    pod.getMetadata().setUid("p");
    server.expect().get().withPath(members + "/demo-1").andReturn(200, old).always();
    server.expect().put().withPath(members + "/demo-1?dryRun=All").andReturn(200, old).once();
    server.expect().get().withPath(claim).andReturn(200, volume).always();
    server.expect().patch().withPath(claim + patch).andReturn(200, volume).once();
    server.expect().post().withPath(members + "?dryRun=All").andReturn(200, old).once();
    server.expect().get().withPath(CORE + "pods/demo-2").andReturn(200, pod).always();
    server
        .expect()
        .patch()
        .withPath(CORE + "pods/demo-2" + patch)
        .andReturn(403, failure(403, "no"))
        .once();
    var recovery =
        new RecoveryRecord(
            "u",
            "demo-1",
            "a1",
            "demo-2",
            "p",
            new RecoveryRecord.Shortfall(1, List.of()),
            RecoveryRecord.Stage.STARTING,
            null,
            0,
            null,
            true);

    StepOutcome outcome =
        perform(
            client,
            SETTINGS,
            viewOf(recovery, pod),
            new Step.UpdateClusterState(
                ClusterRecord.NONE.recovering(recovery.at(RecoveryRecord.Stage.SWITCHING)), ""));

    var writes = new ArrayList<String>();
    for (int left = server.getRequestCount(); left > 0; left--) {
      var request = server.takeRequest();
      // The API server ignores the query of a deletion that has a body.
      if (!request.getMethod().equals("GET")) {
        writes.add(
            request.getMethod().equals("DELETE") ? request.getUtf8Body() : request.getPath());
      }
    }
    assertThat(writes).hasSize(5).allMatch(write -> write.contains("dryRun"));
    assertThat(outcome).as("after %s", writes).isEqualTo(new StepOutcome.Rejected("no"));
  }

  private static ClusterView viewOf(RecoveryRecord recovery, Pod pod) {
    ObservedState none = NOTHING_SEEN.observed();
    var observed =
        new ObservedState(
            none.now(),
            ClusterRecord.NONE.recovering(recovery),
            none.supports(),
            List.of(member(1, pod)),
            none.membership(),
            "",
            none.leftovers(),
            none.rejected(),
            List.of(),
            new RecoveryState(
                new RestoreJobState.Absent(),
                member(2, pod),
                0,
                Map.of(),
                Set.of(),
                List.of(),
                List.of(),
                List.of()),
            none.certificates(),
            Map.of(),
            none.standby(),
            none.generation(),
            none.schedules());
    return new ClusterView(observed, Map.of(), Map.of(), Map.of(), null);
  }

  private static ObservedMember member(int serial, Pod pod) {
    return new ObservedMember(
        "demo-" + serial,
        "u",
        serial,
        true,
        Instant.EPOCH,
        StoreMemberRecord.joining("p"),
        PodMapper.state(SETTINGS, pod, Map.of(), Instant.EPOCH),
        new ReadResult.Unknown<>(""),
        new MemberHealth.Silent(""));
  }

  @Test
  void operationThatHasFinishedByNow_isNotStartedAgain() {
    server
        .expect()
        .get()
        .withPath("/apis/kvorum.io/v1beta1/namespaces/default/storeoperations/op")
        .andReturn(
            200,
            "{\"metadata\":{\"uid\":\"u\"},\"status\":{\"phase\":\"Failed\",\"conditions\":[{\"type\":\"Ready\",\"reason\":\"Paused\"}]}}")
        .always();
    var seen =
        new OperationRequest(
            "op", "u", OperationType.MOVE_LEADER, "", OperationRequest.Progress.NONE, null, "", 0);
    assertThat(
            perform(
                new Step.UpdateOperationStatus(
                    seen, seen.progress().to(OperationRequest.Phase.RUNNING, Reason.RUNNING, ""))))
        .isEqualTo(new StepOutcome.NotApplied("StoreOperation op has changed"));
    assertThat(server.getRequestCount()).isEqualTo(1);
  }

  @Test
  void podWhoseClaimIsBeingDeletedByNow_isLeftAlone() {
    server
        .expect()
        .get()
        .withPath(CORE + "persistentvolumeclaims/demo-1")
        .andReturn(
            200,
            new PersistentVolumeClaimBuilder()
                .withNewMetadata()
                .withName("demo-1")
                .withDeletionTimestamp("2026-01-01T00:00:00Z")
                .endMetadata()
                .build())
        .always();
    assertThat(perform(new Step.DeletePod("demo-1", "u", false, "its template has changed")))
        .isEqualTo(new StepOutcome.Conflict("PersistentVolumeClaim demo-1 is being deleted"));
    assertThat(server.getRequestCount()).as("reads of the StoreState and the claim").isEqualTo(2);
  }

  @Test
  void podThatIsBeingDeleted_isNotDeletedAgain() throws InterruptedException {
    server
        .expect()
        .get()
        .withPath(CORE + "pods/demo-1")
        .andReturn(
            200,
            "{\"metadata\": {\"uid\": \"u\", \"deletionTimestamp\": \"2026-01-01T00:00:00Z\"}}")
        .always();
    assertThat(perform(new Step.DeletePod("demo-1", "u", false, "its template has changed")))
        .isEqualTo(new StepOutcome.Nothing());
    assertThat(server.getLastRequest().getMethod()).isEqualTo("GET");
  }

  @Test
  void copyOfAClusterThatWasFormedMeanwhile_isNotTaken() {
    server
        .expect()
        .get()
        .withPath("/apis/kvorum.io/v1beta1/namespaces/default/storestates/demo")
        .andReturn(200, Demo.state(ClusterRecord.NONE.formed("c1")))
        .always();
    assertThat(perform(new Step.DeleteVolume("demo-1", "u", "it is not needed")))
        .isEqualTo(perform(new Step.DeletePod("demo-1", "u", false, "its template has changed")))
        .isEqualTo(new StepOutcome.NotApplied("the StoreState changed in the meantime"));
    assertThat(server.getRequestCount()).isEqualTo(2);
  }

  /// The member may be gone by now, and its empty volume would later be offered for adoption.
  @Test
  void volumePlannedFromAnOldState_isNotCreated() {
    server
        .expect()
        .get()
        .withPath("/apis/kvorum.io/v1beta1/namespaces/default/storestates/demo")
        .andReturn(200, Demo.state(ClusterRecord.NONE.formed("c1")))
        .always();

    assertThat(perform(new Step.CreateVolume("demo-2", 100, Scheme.HTTP, true, "it is new")))
        .isEqualTo(new StepOutcome.NotApplied("the StoreState changed in the meantime"));
  }

  @Test
  void memberWhoseRecordIsGone_isNotAdded() {
    assertThat(perform(new Step.AddLearner("demo-2", "http://demo-2:2380", "2 are wanted")))
        .isEqualTo(new StepOutcome.NotApplied("StoreMember demo-2 no longer exists"));
  }

  @Test
  void recordThatAnotherHasWrittenMeanwhile_isLeftAsItIs() {
    server
        .expect()
        .get()
        .withPath("/apis/kvorum.io/v1beta1/namespaces/default/storemembers/demo-2")
        .andReturn(
            200,
            Serialization.unmarshal(
                """
                apiVersion: kvorum.io/v1beta1
                kind: StoreMember
                metadata: {name: demo-2, namespace: default, resourceVersion: "3"}
                spec: {serial: 2, peerURL: "http://demo-2:2380"}
                """,
                StoreMember.class))
        .always();
    StoreMemberRecord seen = StoreMemberRecord.joining("http://demo-2:2380");
    assertThat(perform(new Step.UpdateMemberState("demo-2", seen, seen, "it has a volume")))
        .isEqualTo(new StepOutcome.NotApplied("StoreMember demo-2 changed in the meantime"));
    assertThat(server.getRequestCount()).isEqualTo(1);
  }

  @Test
  void podThatWasRecreatedMeanwhile_isLeftAlone() {

    server
        .expect()
        .get()
        .withPath(CORE + "pods/demo-1")
        .andReturn(200, new PodBuilder().withNewMetadata().withUid("next").endMetadata().build())
        .always();
    assertThat(perform(new Step.DeletePod("demo-1", "u", true, "it left the cluster")))
        .isEqualTo(new StepOutcome.NotApplied("demo-1 was deleted or recreated in the meantime"));
  }

  @Test
  void whatKubernetesRejects_isToldInItsWords() {
    for (int code : new int[] {400, 403, 422, 500}) {
      server.expect().post().withPath(CORE + "pods").andReturn(code, failure(code, "no")).once();
      assertThat(perform(CREATE_POD)).isEqualTo(new StepOutcome.Rejected("no"));
    }
  }

  /// A full quota, or an outage that hits all Pods, must not spread settings that may be wrong.
  @ParameterizedTest
  @CsvSource({
    "403, 201, 403, true",
    "403, 403, 403, false",
    "500, 201, 500, true",
    "500, 500, 500, false",
    "500, 201, 201, false"
  })
  void rejectedPodWithTheProvenSettings_isNotCreatedWithOthers_andSaysWhetherThatWouldHelp(
      int code, int dryRunOfNew, int dryRunOfOld, boolean dependsOnSettings)
      throws InterruptedException {
    ClusterSettings edited = Demo.settings("version: edited");
    server.expect().post().withPath(CORE + "pods").andReturn(code, failure(code, "no")).always();
    for (int reply : new int[] {dryRunOfNew, dryRunOfOld}) {
      server
          .expect()
          .post()
          .withPath(CORE + "pods?fieldValidation=Strict&dryRun=All")
          .andReturn(reply, reply == 201 ? Demo.pod(edited) : failure(reply, "no"))
          .once();
    }
    var step =
        new Step.CreatePod(
            "demo-1",
            Step.StartsAs.EXISTING,
            List.of(),
            Scheme.HTTP,
            PodState.Role.VOTER,
            "",
            Spread.Avoided.NOTHING,
            new Step.PodSettings.Proven(SETTINGS.desired().podSettings(), null),
            "");

    assertThat(perform(client, edited, step))
        .isEqualTo(new StepOutcome.Rejected("no", dependsOnSettings, false));

    var created = new ArrayList<String>();
    for (int left = server.getRequestCount(); left > 0; left--) {
      var request = server.takeRequest();
      if (request.getPath().endsWith("pods")) {
        created.add(request.getUtf8Body());
      }
    }
    assertThat(created).singleElement().asString().contains(SETTINGS.image());
  }

  @Test
  void serverThatCannotAnswerNow_isNoRejection() {
    for (int code : new int[] {429, 503}) {
      server.expect().post().withPath(CORE + "pods").andReturn(code, failure(code, "later")).once();
      assertThatThrownBy(() -> perform(CREATE_POD)).isInstanceOf(KubernetesClientException.class);
    }
  }

  @Test
  void objectThatIsThereAlready_isAConflictOrSomebodyElses() {
    server.expect().post().withPath(CORE + "pods").andReturn(409, failure(409, "there")).always();
    server
        .expect()
        .get()
        .withPath(CORE + "pods/demo-1")
        .andReturn(200, ClusterObjects.pod(SETTINGS, CREATE_POD))
        .once();
    assertThat(perform(CREATE_POD)).isEqualTo(new StepOutcome.Conflict("there"));
    server
        .expect()
        .get()
        .withPath(CORE + "pods/demo-1")
        .andReturn(200, new PodBuilder().withNewMetadata().withName("demo-1").endMetadata().build())
        .once();
    assertThat(perform(CREATE_POD))
        .isEqualTo(
            new StepOutcome.Rejected(
                "Pod demo-1 already exists and does not belong to this cluster"));
  }

  @Test
  void ownPodWithoutLabels_getsThemBack() throws InterruptedException {
    HasMetadata there = ClusterObjects.pod(SETTINGS, CREATE_POD);
    there.getMetadata().setLabels(Map.of());
    server.expect().post().withPath(CORE + "pods").andReturn(409, failure(409, "there")).always();
    server.expect().get().withPath(CORE + "pods/demo-1").andReturn(200, there).always();

    perform(CREATE_POD);

    assertThat(server.getLastRequest().getBody().readUtf8())
        .contains("{\"kvorum.io/cluster\":\"demo\",\"kvorum.io/cluster-uid\":\"" + Demo.UID);
  }

  @Test
  void serviceOfSomebodyElse_isNeverWritten() {
    server
        .expect()
        .get()
        .withPath(CORE + "services/demo-client")
        .andReturn(
            200,
            new ServiceBuilder()
                .withNewMetadata()
                .withName("demo-client")
                .addToLabels("app", "shop")
                .endMetadata()
                .build())
        .always();
    assertThat(perform(new Step.ApplyClientService("")))
        .isEqualTo(
            new StepOutcome.Rejected(
                "Service demo-client already exists and does not belong to this cluster"));
    assertThat(server.getRequestCount()).isEqualTo(1);
  }

  @Test
  void ownService_isAppliedOverTheOneThatWasSeen() throws InterruptedException {
    HasMetadata there = ClusterObjects.clientService(SETTINGS);
    there.getMetadata().setUid("seen");
    String path = CORE + "services/demo-client";
    server.expect().get().withPath(path).andReturn(200, there).always();
    server
        .expect()
        .patch()
        .withPath(path + "?fieldManager=kvorum-operator&force=true")
        .andReturn(200, there)
        .always();
    assertThat(perform(new Step.ApplyClientService(""))).isEqualTo(new StepOutcome.Applied());
    assertThat(server.getLastRequest().getBody().readUtf8()).contains("\"uid\":\"seen\"");
  }

  @Test
  void redirection_isRejectedWithoutARequest_ifOverridesAreForbidden() {
    var limited =
        ClusterSettings.of(
            Demo.cluster(""),
            new PodPolicy("store", List.of(), false, false, PodPolicy.DEFAULT_DOMAIN));

    StepOutcome outcome =
        perform(client, limited, new Step.RedirectClients("victim", List.of("etcd-0"), "etcd", ""));

    assertThat(outcome)
        .isInstanceOfSatisfying(
            StepOutcome.Rejected.class, rejected -> assertThat(rejected.isPermanent()).isTrue());
    assertThat(server.getRequestCount()).isZero();
  }
}
