package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Installing, upgrading and uninstalling, by kustomize and by Helm.
@Tag("kubernetes")
final class InstallationIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String MANIFESTS = ProjectRoot.find().resolve("manifests").toString();
  private static final String SYSTEM = "--namespace=kvorum-system";

  /// Roles alone, and no Secrets.
  private static final String LEAST =
      "watchNamespaces: [default]\nrbac: {secrets: {access: None}}\n";

  private static final String PLAINTEXT =
      "spec: {replicas: 1, tls: {peer: {source: None}, client: {source: None}}}";

  @Test
  void helm_keepsTheDataThroughAnUninstall_andKustomizeAndTheExamplesAreTaken(
      @TempDir Path directory) throws IOException {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-operator")) {
      installWithLeastPrivilege(kubernetes);
      reinstall(kubernetes);
      applyTwice(kubernetes);
    }
  }

  private static void installWithLeastPrivilege(LocalKubernetes kubernetes) throws IOException {
    Path kubeconfig = kubernetes.kubeconfig();
    assertThat(Chart.OPERATOR.install(kubeconfig, LEAST, "--wait"))
        .contains("no permission to read Nodes");
    Chart.CLUSTER.install(kubeconfig, "spec: {replicas: 1}");
    kubernetes.awaitObstacle("demo", "grant it (see the chart's rbac values)");
    Chart.CLUSTER.install(kubeconfig, PLAINTEXT, "--wait");
    try (StoreClient client = whenReady(kubernetes)) {
      client.put("kept", "yes");
    }
    assertThat(kubernetes.kubectl("logs", "deployment/kvorum-operator", SYSTEM))
        .contains("no permission to watch Nodes");
    assertCannotStart(
        ofOperator(kubernetes), "the operator's service account cannot list storeclusters, ");
    forbidItsImage(kubernetes, kubeconfig);
  }

  private static void reinstall(LocalKubernetes kubernetes) {
    Path kubeconfig = kubernetes.kubeconfig();
    Chart.CLUSTER.uninstall(kubeconfig);
    Chart.OPERATOR.uninstall(kubeconfig);
    Kubernetes.await("the member ends", BOUND, () -> kubernetes.pod("demo-1").isMissingNode());
    Chart.OPERATOR.install(kubeconfig, LEAST);
    Chart.CLUSTER.install(kubeconfig, PLAINTEXT);
    try (StoreClient client = whenReady(kubernetes)) {
      assertThat(client.get("kept", false).getKvsCount()).isOne();
    }
    Chart.CLUSTER.uninstall(kubeconfig);
    Chart.OPERATOR.uninstall(kubeconfig);
  }

  /// No Pod starts: this is about what Kubernetes says to the objects.
  private static void applyTwice(LocalKubernetes kubernetes) throws IOException {
    kubernetes.kubectl("cordon", "--selector=kubernetes.io/hostname");
    kubernetes.kubectl("apply", "-k", MANIFESTS);
    assertUnchanged(kubernetes.kubectl("apply", "-k", MANIFESTS));
    kubernetes.kubectl("delete", "deployment/kvorum-operator", SYSTEM);
    kubernetes.apply(Chart.openDefinition("monitoring.coreos.com", "PodMonitor"));
    kubernetes.apply(Chart.openDefinition("monitoring.coreos.com", "PrometheusRule"));
    kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all");
    for (Chart chart : Chart.values()) {
      for (Path values : chart.examples()) {
        String rendered = chart.render(Files.readString(values));
        Chart.objects(rendered).stream()
            .map(object -> object.at("/metadata/namespace").asText("default"))
            .distinct()
            .filter(name -> kubernetes.get("/api/v1/namespaces/" + name).isMissingNode())
            .forEach(name -> kubernetes.kubectl("create", "namespace", name));
        kubernetes.apply(rendered);
        assertUnchanged(kubernetes.tryKubectl(rendered, "apply", "-f", "-").output());
      }
    }
  }

  private static void assertUnchanged(String applied) {
    assertThat(applied.lines()).isNotEmpty().allMatch(line -> line.endsWith(" unchanged"));
  }

  /// An upgrade brings a limit that the running member does not meet. It runs on, and comes back.
  private static void forbidItsImage(LocalKubernetes kubernetes, Path kubeconfig) {
    String before = uid(kubernetes);
    Chart.OPERATOR.install(kubeconfig, LEAST + "limits: {allowedImages: [example.com/*]}");
    kubernetes.awaitCondition("demo", "Stalled", "is not among the operator's --allowed-images");
    assertThat(uid(kubernetes)).isEqualTo(before);

    kubernetes.kubectl("delete", "pod", "demo-1");
    LocalKubernetes.await(
        "the member is back",
        BOUND,
        () -> !kubernetes.endpoints("demo").isEmpty() && !uid(kubernetes).equals(before));
  }

  private static String uid(LocalKubernetes kubernetes) {
    return kubernetes.pod("demo-1").at("/metadata/uid").asText();
  }

  private static StoreClient whenReady(LocalKubernetes kubernetes) {
    kubernetes.awaitCondition("demo", "Ready", "");
    LocalKubernetes.await("its Pod is ready", BOUND, () -> !kubernetes.endpoints("demo").isEmpty());
    return new StoreClient(kubernetes.endpoints("demo").getFirst());
  }

  /// A copy of the kubeconfig with a token of the operator's account.
  private static Path ofOperator(LocalKubernetes kubernetes) throws IOException {
    String token = kubernetes.kubectl("create", "token", "kvorum-operator", SYSTEM).strip();
    JsonNode config = Chart.objects(Files.readString(kubernetes.kubeconfig())).getFirst();
    config.withObject("/users/0/user").removeAll().put("token", token);
    return Files.writeString(kubernetes.kubeconfig().resolveSibling("operator"), config.toString());
  }

  @Test
  void operator_withoutKubernetes_saysSoInOneLine(@TempDir Path directory) throws IOException {
    String nowhere =
        """
        clusters: [{name: none, cluster: {server: "http://127.0.0.1:1"}}]
        contexts: [{name: none, context: {cluster: none}}]
        current-context: none
        """;
    assertCannotStart(
        Files.writeString(directory.resolve("kubeconfig"), nowhere),
        "the Kubernetes API at http://127.0.0.1:1/ is unreachable");
  }

  private static void assertCannotStart(Path kubeconfig, String words) {
    Program.Result result =
        Program.kvorum("operator", "--health-address=127.0.0.1:0")
            .environment("KUBECONFIG", kubeconfig.toString())
            .run(BOUND);
    assertThat(result.errors().lines())
        .singleElement()
        .asString()
        .startsWith("kvorum operator: cannot start: " + words);
    assertThat(result.exitCode()).isOne();
  }
}
