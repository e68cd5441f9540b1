package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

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
