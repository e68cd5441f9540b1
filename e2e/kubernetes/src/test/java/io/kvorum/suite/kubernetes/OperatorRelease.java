package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.util.List;

/// The operator's Helm release in [UpgradeStoryIT]. Each change returns when only the operator of
/// the wanted version runs.
final class OperatorRelease {
  private static final String NAMESPACE = "--namespace=" + Kubernetes.OPERATOR_NAMESPACE;
  private static final String PODS =
      "/api/v1/namespaces/%s/pods".formatted(Kubernetes.OPERATOR_NAMESPACE);
  private static final String CHART = "manifests/charts/kvorum";

  private final Kubernetes kubernetes;

  OperatorRelease(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  void install(Release release) {
    run(
        helm("install", release)
            .with("--create-namespace", "--set=image.registry=registry.example.org"));
    kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=100s");
    awaitOperatorOf(release);
  }

  /// Runs the manual's own command.
  void upgrade(Release checkout) {
    run(upgradeOfTheManual());
    awaitOperatorOf(checkout);
  }

  /// The CRDs stay as they are, as they do for a user who applies them late. `--reuse-values` hides
  /// the new chart's defaults, so its templates must do without them.
  void upgradeWithoutCrds(Release checkout) {
    run(helm("upgrade", checkout).with("--reuse-values", "--set=crds.enabled=false"));
    Kubernetes.await(
        "the new operator leads, or asks for a new kind",
        ClusterFixture.SETTLES,
        () -> leadsAlone(checkout) || lacksAKind());
    if (!leadsAlone(checkout)) {
      applyCrds();
    }
    awaitOperatorOf(checkout);
  }

  private boolean lacksAKind() throws IOException {
    for (JsonNode pod : pods()) {
      String log = kubernetes.api() + PODS + "/" + pod.at("/metadata/name").asText() + "/log";
      if (Http.get(log).body().contains(".kvorum.io is not installed")) {
        return true;
      }
    }
    return false;
  }

  /// The operator must go on without a restart.
  void applyCrds() {
    List<Kubernetes.Container> before = containers();
    run(upgradeOfTheManual().with("--set=crds.enabled=true"));
    assertThat(containers()).as("the operator's process").isNotEmpty().isSubsetOf(before);
  }

  /// Returns to the revision of [#install], with its CRDs.
  void rollBack(Release installed) {
    run(kubernetes.helm("rollback", "kvorum", "1", NAMESPACE));
    awaitOperatorOf(installed);
  }

  private Program.Launch helm(String command, Release release) {
    return kubernetes.helm(
        command, "kvorum", release.directory().resolve(CHART).toString(), NAMESPACE);
  }

  private Program.Launch upgradeOfTheManual() {
    Page.Block block = Page.read("docs/run/install.md").blockUnder("Upgrading the operator");
    String command = block.commands().getFirst().text();
    assertThat(command).startsWith("helm upgrade ");
    return kubernetes.helm(command.substring("helm ".length()).split(" +")).in(ProjectRoot.find());
  }

  private static void run(Program.Launch helm) {
    Program.Result result = helm.run(ClusterFixture.SETTLES);
    assertThat(result.exitCode()).as("%s: %s", helm.words(), result.errors()).isZero();
  }

  /// The image's tag says what should run, and the process's class path says what does.
  private void awaitOperatorOf(Release release) {
    Kubernetes.await(
        "only the operator " + release.version() + " runs, and leads",
        ClusterFixture.SETTLES,
        () -> leadsAlone(release));
    assertThat(kubernetes.inspect(containers().getFirst(), "cat /proc/$p/cmdline"))
        .contains(release.directory().resolve("target/dist").toString());
  }

  private boolean leadsAlone(Release release) {
    List<JsonNode> pods = pods();
    if (pods.size() != 1
        || !Kubernetes.serves(pods.getFirst())
        || !pods.getFirst()
            .at("/spec/containers/0/image")
            .asText()
            .endsWith(":" + release.version())) {
      return false;
    }
    try {
      String url = "http://%s:8080/metrics".formatted(pods.getFirst().at("/status/podIP").asText());
      return Http.get(url).body().contains("kvorum_operator_leader 1");
    } catch (IOException _) {
      return false;
    }
  }

  private List<Kubernetes.Container> containers() {
    return pods().stream().map(Kubernetes.Container::of).toList();
  }

  private List<JsonNode> pods() {
    return kubernetes.get(PODS).path("items").valueStream().toList();
  }
}
