package io.kvorum.operator.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.objects.ClusterSettings;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Kubernetes is asked about the next Pod before an older one makes room for it.
@EnableKubernetesMockClient(https = false, kubernetesClientBuilderCustomizer = SharedJson.class)
final class PodDryRunTest {

  private static final String PATH =
      "/api/v1/namespaces/default/pods?fieldValidation=Strict&dryRun=All";

  private static final String QUOTA =
      "the Pod is forbidden: exceeded quota: team, requested: cpu=500m,pods=1,"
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
    return Demo.settings("resources: {requests: {cpu: '%s'}}".formatted(cpu));
  }

  private void answer(int code, String message) {
    answer(new StatusBuilder().withCode(code).withMessage(message).build());
  }

  private void answer(Status status) {
    server.expect().post().withPath(PATH).andReturn(status.getCode(), status).once();
  }

  /// What is said when members run with one CPU and shall have this much.
  private Optional<String> rejection(String cpu) {
    return new PodDryRun(client)
        .rejection(settings(cpu), List.of(Demo.pod(settings("1"))), Instant.EPOCH)
        .map(Finding::message);
  }

  @Test
  void nobodyIsAsked_whileEveryPodIsAsWanted() {
    assertThat(rejection("1")).isEmpty();
    assertThat(server.getRequestCount()).isZero();
  }

  @Test
  void desiredPod_hasWhatAdmissionAdds() {
    Pod admitted = Demo.pod(settings("2"));
    admitted
        .getSpec()
        .setTolerations(List.of(new Toleration(null, "sandbox", "Exists", null, null)));
    server.expect().post().withPath(PATH).andReturn(201, admitted).once();
    var dryRun = new PodDryRun(client);

    assertThat(dryRun.rejection(settings("2"), List.of(), Instant.EPOCH)).isEmpty();

    assertThat(dryRun.admitted(settings("2"), null, List.of()).getTolerations()).hasSize(1);
    assertThat(dryRun.admitted(settings("3"), null, List.of()).getTolerations()).isEmpty();
  }

  @Test
  void withoutADryRun_theRunningPodsShowWhatAdmissionAdds() {
    ClusterSettings before = Demo.settings("podTemplate: {spec: {tolerations: [{key: own}]}}");
    List<Pod> pods = List.of(tolerating("own", "added"), tolerating("own", "added", "canary"));

    assertThat(tolerated(settings("2"), before, pods)).containsExactly("added");
    assertThat(tolerated(before, before, pods)).containsExactly("own", "added");
    assertThat(tolerated(Demo.settings("podTemplate: {spec: {runtimeClassName: b}}"), before, pods))
        .isEmpty();
    assertThat(before.podSpec().getTolerations()).as("the spec's own").hasSize(1);
  }

  private static Pod tolerating(String... keys) {
    Pod pod = Demo.pod(settings("1"));
    pod.getSpec()
        .setTolerations(
            Stream.of(keys).map(key -> new Toleration(null, key, null, null, null)).toList());
    return pod;
  }

  private List<String> tolerated(ClusterSettings wanted, ClusterSettings proven, List<Pod> pods) {
    return new PodDryRun(client)
        .admitted(wanted, proven.desired().podSettings(), pods).getTolerations().stream()
            .map(Toleration::getKey)
            .toList();
  }

  @Test
  void rejectedPod_isToldInKubernetesWords() {
    answer(422, "Pod \"demo-0\" is invalid");
    assertThat(rejection("2")).hasValue("the Pod is invalid");
  }

  @Test
  void podThatGetsNoAnswer_isRejected() throws IOException {
    try (var silent = new ServerSocket(0)) {
      client
          .getConfiguration()
          .setMasterUrl("http://localhost:%d/".formatted(silent.getLocalPort()));
      client.getConfiguration().setRequestTimeout(100);
      assertThat(rejection("2")).get().asString().startsWith("the dry run");
    }
  }

  @Test
  void fullQuota_stopsAPodThatAsksForMore_andNoOther() {
    answer(403, QUOTA);
    assertThat(rejection("2")).hasValue(QUOTA);
    answer(403, QUOTA);
    assertThat(rejection("500m")).isEmpty();
  }

  @Test
  void webhookThatCannotBeAsked_stopsNothing() {
    answer(400, "admission webhook \"a.b\" does not support dry run");
    assertThat(rejection("2")).isEmpty();
  }

  @Test
  void quotaThatIsBelowWhatIsUsed_stopsEveryPod() {
    for (String limits : List.of("cpu=2,pods=3", "cpu=3,pods=2")) {
      String words = QUOTA.replace("limited: cpu=3,pods=3", "limited: " + limits);
      answer(403, words);
      assertThat(rejection("500m")).hasValue(words);
    }
  }

  @Test
  void podOfSomebodyElseWithTheDryRunsName_stopsNothing() {
    answer(new StatusBuilder().withCode(409).withReason("AlreadyExists").build());
    assertThat(rejection("2")).isEmpty();
  }

  @Test
  void clusterWithoutPods_asksToo() {
    answer(422, "invalid");

    assertThat(new PodDryRun(client).rejection(settings("1"), List.of(), Instant.EPOCH))
        .hasValue(new Finding(Reason.INVALID_SPEC, "invalid"));
  }

  /// No schema checks the resources in `spec.podTemplate`.
  @Test
  void mistypedQuantity_isARejectionLikeAnyOther() {
    answer(400, "it is no quantity");
    assertThat(rejection("2GB")).hasValue("it is no quantity");
  }
}
