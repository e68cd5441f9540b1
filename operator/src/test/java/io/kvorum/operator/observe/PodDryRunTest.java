package io.kvorum.operator.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Scheme;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Kubernetes is asked about the next Pod before an older one makes room for it.
@EnableKubernetesMockClient(https = false)
final class PodDryRunTest {

  private static final String QUOTA =
      "pods \"demo-0\" is forbidden: exceeded quota: team, requested: cpu=500m,pods=1,"
          + " used: cpu=3,pods=3, limited: cpu=3,pods=3";

  @SuppressWarnings("NullAway.Init") // The extension fills both in.
  private KubernetesMockServer server;

  @SuppressWarnings("NullAway.Init")
  private KubernetesClient client;

  @BeforeEach
  void askOnce() {
    client.getConfiguration().setRequestRetryBackoffLimit(0);
  }

  private static ClusterSettings settings(String cpu) {
    return ClusterSettings.of(
        Serialization.unmarshal(
            """
            metadata: {name: demo, namespace: default, uid: u1}
            spec: {version: "1", resources: {requests: {cpu: "%s"}}}
            """
                .formatted(cpu),
            StoreCluster.class));
  }

  private static Pod pod(ClusterSettings settings) {
    return ClusterObjects.pod(
        settings,
        new Step.CreatePod(
            "demo-1", Step.StartsAs.EXISTING, List.of(), Scheme.HTTPS, PodState.Role.VOTER, ""));
  }

  private void answer(int code, String message) {
    answer(new StatusBuilder().withCode(code).withMessage(message).build());
  }

  private void answer(Status status) {
    server
        .expect()
        .post()
        .withPath("/api/v1/namespaces/default/pods?fieldValidation=Strict&dryRun=All")
        .andReturn(status.getCode(), status)
        .once();
  }

  /// What is said when members run with one CPU and shall have this much.
  private String refusal(String cpu) {
    ClusterSettings wanted = settings(cpu);
    return new PodDryRun(client)
        .refusal(wanted, wanted.desired(), List.of(pod(settings("1"))), Instant.EPOCH);
  }

  @Test
  void nobodyIsAsked_whileEveryPodIsAsWanted() {
    assertThat(refusal("1")).isEmpty();
    assertThat(server.getRequestCount()).isZero();
  }

  @Test
  void refusedPod_isToldInKubernetesWords() {
    answer(422, "Pod \"demo-0\" is invalid");
    assertThat(refusal("2")).isEqualTo("Pod \"demo-0\" is invalid");
  }

  @Test
  void fullQuota_stopsAPodThatAsksForMore_andNoOther() {
    answer(403, QUOTA);
    assertThat(refusal("2")).isEqualTo(QUOTA);
    answer(403, QUOTA);
    assertThat(refusal("500m")).isEmpty();
  }

  @Test
  void webhookThatCannotBeAsked_stopsNothing() {
    answer(400, "admission webhook \"a.b\" does not support dry run");
    assertThat(refusal("2")).isEmpty();
  }

  @Test
  void quotaThatIsBelowWhatIsUsed_stopsEveryPod() {
    for (String limits : List.of("cpu=2,pods=3", "cpu=3,pods=2")) {
      String words = QUOTA.replace("limited: cpu=3,pods=3", "limited: " + limits);
      answer(403, words);
      assertThat(refusal("500m")).isEqualTo(words);
    }
  }

  @Test
  void podOfSomebodyElseWithTheTrialsName_stopsNothing() {
    answer(new StatusBuilder().withCode(409).withReason("AlreadyExists").build());
    assertThat(refusal("2")).isEmpty();
  }

  @Test
  void clusterWithoutPods_asksToo() {
    answer(422, "invalid");
    ClusterSettings wanted = settings("1");
    assertThat(new PodDryRun(client).refusal(wanted, wanted.desired(), List.of(), Instant.EPOCH))
        .isEqualTo("invalid");
  }
}
