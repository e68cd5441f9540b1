package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An operator that may not read CRDs meets a missing one, and then outdated ones. One process
/// serves throughout.
@Tag("kubernetes")
final class OutdatedCrdsIT {
  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final String CRDS = "manifests/charts/kvorum/files/crds";
  private static final String COMMAND = "run kubectl apply -f " + CRDS + " ";
  private static final String VALUES = "{watchNamespaces: [default], crds: {enabled: false}}";

  @Test
  void operator_saysWhatToApply_andGoesOnByItself(@TempDir Path directory) throws IOException {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-operator")) {
      applyCrds(kubernetes);
      kubernetes.kubectl("delete", "crd/storeusers.kvorum.io");
      kubernetes.applyCluster("demo", "replicas: 2");
      Chart.OPERATOR.install(kubernetes.kubeconfig(), VALUES);
      kubernetes.awaitCause("demo", "the CRD storeusers.kvorum.io is not installed; " + COMMAND);
      applyCrds(kubernetes);
      kubernetes.awaitSettled("demo", 2, BOUND);

      scaleDownWithOutdatedCrds(kubernetes);

      applyCrds(kubernetes);
      kubernetes.awaitSettled("demo", 1, BOUND);
      Kubernetes.await(
          "the volume is deleted, as the recorded cause of the removal says",
          BOUND,
          () -> kubernetes.kubectl("get", "pvc", "--output=name").lines().count() == 1);
      assertThat(warnings(kubernetes)).doesNotContain("OutdatedCRD");
      assertThat(
              kubernetes.podOfOperator().at("/status/containerStatuses/0/restartCount").asInt(-1))
          .isZero();
      assertThat(kubernetes.kubectl("logs", "deployment/kvorum-operator", "-n", "kvorum-system"))
          .contains("storeusers.kvorum.io is not installed", "lacks spec.observed.removalCause")
          .doesNotContain("webhook");
    }
  }

  private static void scaleDownWithOutdatedCrds(LocalKubernetes kubernetes) throws IOException {
    removeField(kubernetes, "storeclusters", "status.leader");
    removeField(kubernetes, "storeoperations", "spec.rollout");
    removeField(kubernetes, "storemembers", "spec.observed.removalCause");
    String gap = "the CRD storemembers.kvorum.io lacks spec.observed.removalCause";
    Kubernetes.await("the status warns", BOUND, () -> warnings(kubernetes).contains(gap));
    assertThat(Kubernetes.mustSucceed(kubernetes.plugin("status"))).contains(gap, COMMAND);
    assertThat(kubernetes.plugin("rollout").run(BOUND).errors())
        .contains(
            "storeoperations.kvorum.io is outdated (unknown field \"spec.rollout\")", COMMAND);

    kubernetes.kubectl("delete", "pod/demo-2");
    kubernetes.awaitEndpoints("demo", 2);
    kubernetes.patch("demo", "{\"replicas\": 1}");
    kubernetes.awaitCause("demo", "(unknown field \"spec.observed.removalCause\"); " + COMMAND);
    assertThat(kubernetes.podsOf("demo")).hasSize(2);
    try (Stream<String> requests = Files.lines(kubernetes.auditLog())) {
      assertThat(requests.filter(line -> line.matches(".*/storemembers/.*\"code\":400.*")))
          .hasSizeBetween(1, 5);
    }
  }

  private static void applyCrds(LocalKubernetes kubernetes) {
    kubernetes.kubectl("apply", "-f", ProjectRoot.find().resolve(CRDS).toString());
    kubernetes.kubectl("wait", "--for=condition=Established", "crd", "--all");
  }

  /// The rules of its parent go too, because they may name it.
  private static void removeField(LocalKubernetes kubernetes, String plural, String path) {
    String field = ("/spec/versions/0/schema/openAPIV3Schema." + path).replace(".", "/properties/");
    kubernetes.kubectl(
        "patch",
        "crd/" + plural + ".kvorum.io",
        "--type=json",
        "--patch=[{op: add, path: %s, value: []}, {op: remove, path: %s}]"
            .formatted(field.replaceFirst("properties/\\w+$", "x-kubernetes-validations"), field));
  }

  private static String warnings(LocalKubernetes kubernetes) {
    return kubernetes.storeCluster("demo").at("/status/warnings").toString();
  }
}
