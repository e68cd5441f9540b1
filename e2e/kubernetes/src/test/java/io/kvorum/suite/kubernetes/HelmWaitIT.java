package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.StatusRuntimeException;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Program;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// `helm --wait` returns when the values are carried out, and fails if they cannot be. So nothing
/// here waits after Helm.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class HelmWaitIT {

  /// No Pod can have this, so it stalls at once. A missing image would be waited for.
  private static final String INVALID = "podTemplate: {spec: {nodeSelector: {team: 'not valid!'}}}";

  private final LocalKubernetes kubernetes;

  HelmWaitIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @Test
  void goodValues_returnWhenTheyAreCarriedOut() {
    deploy("good", "replicas: 1");
    try (var client = new StoreClient(kubernetes.service("good"))) {
      client.put("kept", "yes");
    }

    deploy("good", "replicas: 1, config: {maxTxnOps: 77}");
    assertThat(kubernetes.pod("good-1").at("/spec/containers/0/args").toString()).contains("=77");
    assertThat(plan("good", "replicas: 1"))
        .as("the plan for values that drop a field")
        .contains("spec.config.maxTxnOps: 77 -> ", "Restarted: good-1");
    assertServes();

    deploy("good", "replicas: 1, config: {maxTxnOps: 77}, service: {metadata: {labels: {a: b}}}");
    assertThat(kubernetes.kubectl("get", "services", "-l", "a=b")).contains("good-client");

    deploy("good", "replicas: 0");
    assertThat(kubernetes.pod("good-1").isMissingNode()).as("the member has stopped").isTrue();

    deploy("good", "replicas: 2");
    assertThat(kubernetes.endpoints("good")).hasSize(2);
    assertServes();

    assertFails("good", "replicas: 2, " + INVALID);
  }

  @Test
  void badValues_failWithTheCause() {
    assertFails("bad", "replicas: 1, " + INVALID);
  }

  /// Each rollback goes to a release without `tls` and `auth`.
  @Test
  void rollback_bringsTheStoreBack_andNeverOpensIt() {
    deploy("back", "replicas: 1");
    upgradeWithoutWaiting("replicas: 1");
    kubernetes.awaitSettled("back", 1, ClusterFixture.SETTLES);

    upgradeWithoutWaiting(
        "replicas: 1, auth: {enabled: true}, tls: {client: {source: Operator}}, image: {repository: example.org/typo}");
    Kubernetes.await(
        "the only member is down",
        ClusterFixture.SETTLES,
        () -> kubernetes.pod("back-1").at("/spec/containers/0/image").asText().contains("typo"));
    assertThat(rollBack().at("/access/clientTLS/source").asText()).isEqualTo("None");

    deploy("back", "replicas: 1, auth: {enabled: true}");
    JsonNode status = rollBack();
    assertThat(status.path("warnings").toString()).contains("add auth: {enabled: true}");
    assertThat(kubernetes.kubectl("get", "secrets")).contains("back-root");
    try (var client = new StoreClient(kubernetes.service("back"))) {
      assertThatThrownBy(() -> client.put("open", "yes"))
          .isInstanceOf(StatusRuntimeException.class)
          .hasMessageContaining("user name is empty");
    }
  }

  private void upgradeWithoutWaiting(String spec) {
    Kubernetes.mustSucceed(
        kubernetes
            .helm("upgrade", "back", Chart.CLUSTER.directory().toString(), "--values=-")
            .with("--namespace=" + kubernetes.namespace()),
        "spec: {%s}".formatted(spec));
  }

  /// Returns the cluster's status.
  private JsonNode rollBack() {
    Program.Result result =
        kubernetes
            .helm("rollback", "back", "2", "--wait", "--namespace=" + kubernetes.namespace())
            .with("--timeout=" + ClusterFixture.SETTLES.toSeconds() + "s")
            .run(ClusterFixture.SETTLES.plus(Kubernetes.COMMAND_BOUND));
    assertThat(result.exitCode()).as(result.errors()).isZero();
    JsonNode cluster = kubernetes.storeCluster("back");
    assertThat(cluster.path("spec").has("auth")).isFalse();
    assertThat(kubernetes.isSettled("back", 1)).as("%s", cluster).isTrue();
    return cluster.path("status");
  }

  private void assertServes() {
    try (var client = new StoreClient(kubernetes.service("good"))) {
      assertThat(client.get("kept", false).getKvsCount()).isOne();
    }
  }

  private static String values(String spec) {
    return "spec: {tls: {client: {source: None}}, %s}".formatted(spec);
  }

  private String plan(String name, String spec) {
    String manifest =
        Kubernetes.mustSucceed(
            KubernetesTools.helm("template", name, Chart.CLUSTER.directory().toString())
                .with("--namespace=" + kubernetes.namespace(), "--values=-"),
            values(spec));
    return Kubernetes.mustSucceed(kubernetes.plugin("plan", "-f", "-"), manifest);
  }

  private void deploy(String name, String spec) {
    Program.Result result = helm(name, spec);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  private void assertFails(String name, String spec) {
    Program.Result result = helm(name, spec);
    assertThat(result.exitCode()).as(result.output()).isOne();
    assertThat(result.errors()).contains("status: Failed", "a valid label must be");
  }

  private Program.Result helm(String name, String spec) {
    return KubernetesTools.helm("upgrade", name, Chart.CLUSTER.directory().toString(), "--install")
        .with("--kubeconfig=" + kubernetes.kubeconfig(), "--namespace=" + kubernetes.namespace())
        .with("--values=-", "--wait", "--timeout=" + ClusterFixture.SETTLES.toSeconds() + "s")
        .run(
            values(spec).getBytes(StandardCharsets.UTF_8),
            ClusterFixture.SETTLES.plus(Kubernetes.COMMAND_BOUND));
  }
}
