package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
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
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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
    try (var stores = new AdminClient(new SeenRevisions())) {
      return new StepExecutor(
              client, stores, _ -> {}, new AppliedObjects(), new CertificateObserver(client))
          .perform(settings, NOTHING_SEEN, step);
    }
  }

  private static Status failure(int code, String message) {
    return new StatusBuilder().withStatus("Failure").withCode(code).withMessage(message).build();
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
            "op", "u", OperationType.MOVE_LEADER, "", OperationRequest.Progress.NONE, null, "");
    assertThat(
            perform(
                new Step.UpdateOperationStatus(
                    seen, seen.progress().to(OperationRequest.Phase.RUNNING, Reason.RUNNING, ""))))
        .isEqualTo(new StepOutcome.NotMade("StoreOperation op has changed"));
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
        .isEqualTo(new StepOutcome.NotMade("PersistentVolumeClaim demo-1 is being deleted"));
    assertThat(server.getRequestCount()).isEqualTo(1);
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
        .isEqualTo(new StepOutcome.NotMade("the StoreState changed in the meantime"));
    assertThat(server.getRequestCount()).isEqualTo(1);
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

    assertThat(perform(new Step.CreateVolume("demo-2", 100, Scheme.HTTP, "it is new")))
        .isEqualTo(new StepOutcome.NotMade("the StoreState changed in the meantime"));
  }

  @Test
  void memberWhoseRecordIsGone_isNotAnnounced() {
    assertThat(perform(new Step.AddLearner("demo-2", "http://demo-2:2380", "2 are wanted")))
        .isEqualTo(new StepOutcome.NotMade("StoreMember demo-2 no longer exists"));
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
    StoreMemberRecord seen = StoreMemberRecord.announced("http://demo-2:2380");
    assertThat(perform(new Step.UpdateMemberState("demo-2", seen, seen, "it has a volume")))
        .isEqualTo(new StepOutcome.NotMade("StoreMember demo-2 changed in the meantime"));
    assertThat(server.getRequestCount()).isEqualTo(1);
  }

  @Test
  void podThatWasMadeAnewMeanwhile_isLeftAlone() {

    server
        .expect()
        .get()
        .withPath(CORE + "pods/demo-1")
        .andReturn(200, new PodBuilder().withNewMetadata().withUid("next").endMetadata().build())
        .always();
    assertThat(perform(new Step.DeletePod("demo-1", "u", true, "it left the cluster")))
        .isEqualTo(new StepOutcome.NotMade("demo-1 was deleted or recreated in the meantime"));
  }

  @Test
  void whatKubernetesRefuses_isToldInItsWords() {
    for (int code : new int[] {400, 403, 422, 500}) {
      server.expect().post().withPath(CORE + "pods").andReturn(code, failure(code, "no")).once();
      assertThat(perform(CREATE_POD)).isEqualTo(new StepOutcome.Refused("no"));
    }
  }

  @Test
  void serverThatCannotAnswerNow_isNoRefusal() {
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
            new StepOutcome.Refused(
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
            new StepOutcome.Refused(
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
    assertThat(perform(new Step.ApplyClientService(""))).isEqualTo(new StepOutcome.Made());
    assertThat(server.getLastRequest().getBody().readUtf8()).contains("\"uid\":\"seen\"");
  }
}
