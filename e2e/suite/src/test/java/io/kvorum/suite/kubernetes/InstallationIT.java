package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.api.parallel.ResourceLock;

/// Installing, upgrading and uninstalling, by kustomize and by Helm.
@ResourceLock(Chart.HELM)
@Tag("kubernetes")
final class InstallationIT {

  private static final Duration BOUND = TrialCluster.SETTLES;
  private static final String MANIFESTS = ProjectRoot.find().resolve("manifests").toString();
  private static final String SYSTEM = "--namespace=kvorum-system";

  /// Roles alone, and no Secrets.
  private static final String LEAST =
      "watchNamespaces: [default]\nrbac: {secrets: {access: None}}\n";

  private static final String PLAINTEXT = "spec: {replicas: 1, tls: {peer: {source: None}}}";

  @Test
  void manifestsAndExamples_areTaken_andUnchangedTheSecondTime(@TempDir Path folder)
      throws IOException {
    try (var kubernetes = new LocalKubernetes(folder.resolve("state"), false)) {
      kubernetes.kubectl("apply", "-k", MANIFESTS);
      assertUnchanged(kubernetes.kubectl("apply", "-k", MANIFESTS));

      // No Pod shall start: this is about what Kubernetes says to the objects.
      kubernetes.kubectl("cordon", "--selector=kubernetes.io/hostname");
      kubernetes.kubectl("delete", "deployment/kvorum-operator", SYSTEM);
      kubernetes.apply(Chart.openDefinition("monitoring.coreos.com", "PodMonitor"));
      kubernetes.apply(Chart.openDefinition("monitoring.coreos.com", "PrometheusRule"));
      for (Chart chart : Chart.values()) {
        for (Path values : chart.examples()) {
          String rendered = chart.render(Files.readString(values));
          kubernetes.apply(rendered);
          assertUnchanged(kubernetes.tryKubectl(rendered, "apply", "-f", "-").output());
        }
      }
    }
  }

  private static void assertUnchanged(String applied) {
    assertThat(applied.lines()).isNotEmpty().allMatch(line -> line.endsWith(" unchanged"));
  }

  @Test
  void helm_withTheLeastRights_keepsTheDataThroughAnUninstall(@TempDir Path folder)
      throws IOException {
    Path kubeconfig = folder.resolve("state/kubeconfig");
    try (var kubernetes = new LocalKubernetes(folder.resolve("state"), false)) {
      kubernetes.kubectl("delete", "-k", MANIFESTS, "--ignore-not-found");
      kubernetes.kubectl("create", "namespace", "kvorum-system");
      assertCannotStart(kubeconfig, "these CRDs are not installed: storeclusters.kvorum.io, ");

      assertThat(Chart.OPERATOR.install(kubeconfig, LEAST)).contains("no permission to read Nodes");
      Chart.CLUSTER.install(kubeconfig, "spec: {replicas: 1}");
      kubernetes.awaitCondition("demo", "Stalled", "grant the operator this permission");
      Chart.CLUSTER.install(kubeconfig, PLAINTEXT);
      try (StoreClient client = whenReady(kubernetes)) {
        client.put("kept", "yes");
      }
      assertThat(
              LocalKubernetes.condition(kubernetes.storeCluster("demo"), "SurvivesZoneLoss")
                  .toString())
          .contains("the operator has no permission to read Nodes");
      assertCannotStart(
          ofOperator(kubernetes, kubeconfig),
          "the operator's service account cannot list storeclusters, ");

      forbidItsImage(kubernetes, kubeconfig);

      Chart.CLUSTER.uninstall(kubeconfig);
      Chart.OPERATOR.uninstall(kubeconfig);
      LocalKubernetes.await(
          "the member ends", BOUND, () -> kubernetes.pod("demo-1").isMissingNode());
      Chart.OPERATOR.install(kubeconfig, LEAST);
      Chart.CLUSTER.install(kubeconfig, PLAINTEXT);
      try (StoreClient client = whenReady(kubernetes)) {
        assertThat(client.get("kept", false).getKvsCount()).isOne();
      }
    }
  }

  /// An upgrade brings a limit that the running member does not meet. It runs on, and comes back.
  private static void forbidItsImage(LocalKubernetes kubernetes, Path kubeconfig)
      throws IOException {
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
  private static Path ofOperator(LocalKubernetes kubernetes, Path kubeconfig) throws IOException {
    String admin =
        Chart.objects(Files.readString(kubeconfig)).getFirst().findValue("token").asText();
    // Debian's kubectl has no `create token` yet.
    String path = "/api/v1/namespaces/kvorum-system/serviceaccounts/kvorum-operator/token";
    String request =
        "{\"apiVersion\":\"authentication.k8s.io/v1\",\"kind\":\"TokenRequest\",\"spec\":{}}";
    String answer =
        Kubernetes.mustSucceed(kubernetes.launch("create", "--raw", path, "-f", "-"), request);
    String token = Chart.objects(answer).getFirst().at("/status/token").asText();
    return Files.writeString(
        Files.createTempFile(kubeconfig.getParent(), "operator", ".kubeconfig"),
        Files.readString(kubeconfig).replace(admin, token));
  }

  @Test
  void operator_withoutKubernetes_saysSoInOneLine(@TempDir Path folder) throws IOException {
    String nowhere =
        """
        clusters: [{name: none, cluster: {server: "http://127.0.0.1:1"}}]
        contexts: [{name: none, context: {cluster: none}}]
        current-context: none
        """;
    assertCannotStart(
        Files.writeString(folder.resolve("kubeconfig"), nowhere),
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
