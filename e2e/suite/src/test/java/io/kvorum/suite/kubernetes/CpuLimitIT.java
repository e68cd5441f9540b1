package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The operator, the members and the Jobs each get a tenth of a CPU, as from a LimitRange. They are
/// slow, but nothing is given up or restarted.
@Tag("kubernetes")
@Tag("nightly")
final class CpuLimitIT {

  private static final List<String> CLUSTERS = List.of("plain", "secure");

  private final long beganNanos = System.nanoTime();

  @Test
  @Timeout(2_400)
  void clusters_form_restart_andAreBackedUp(@TempDir Path directory) throws Exception {
    if (!"root".equals(System.getProperty("user.name"))) {
      Program.skipTest("creating a cgroup needs root");
    }
    try (var kubernetes =
        LocalKubernetes.start(
            directory.resolve("state"), up -> up.with("--no-operator", "--warm-up").asShipped())) {
      tell("Kubernetes runs");
      Chart.OPERATOR.install(kubernetes.kubeconfig(), "resources: {limits: {cpu: 100m}}", "--wait");
      tell("the operator runs");
      CLUSTERS.forEach(name -> kubernetes.apply(manifest(name)));
      new BackupTrial(kubernetes)
          .await(
              "storeclusters/secure",
              "it names the limit",
              cluster -> cluster.at("/status/warnings").toString().contains("(100m)"));
      awaitSettled(kubernetes, "has formed");
      try (var plain = new TrialCluster(kubernetes, "plain", 3, manifest("plain"))) {
        CLUSTERS.forEach(
            name -> kubernetes.patch(name, "{\"config\":{\"quotaBackendBytes\":\"256Mi\"}}"));
        awaitSettled(kubernetes, "has restarted");
        plain.act("back up", 3, () -> backUp(kubernetes, "plain"));
        plain.act("back up the other", 3, () -> backUp(kubernetes, "secure"));
        plain.judge();
      }
    }
  }

  private static String manifest(String name) {
    return """
    apiVersion: kvorum.io/v1beta1
    kind: StoreCluster
    metadata: {name: %s}
    spec:
      replicas: 3
      storage: {size: 1Gi}
      resources: {limits: {cpu: 100m, memory: 1Gi}}
      %s
    """
        .formatted(
            name,
            name.equals("plain")
                ? "tls: {peer: {source: None}}"
                : "tls: {client: {source: Operator}}\n  auth: {}");
  }

  private void awaitSettled(Kubernetes kubernetes, String what) {
    for (String name : CLUSTERS) {
      kubernetes.awaitSettled(name, 3, BackupTrial.BOUND);
      tell(name + " " + what);
      assertThat(kubernetes.members(name)).containsExactly(name + "-1", name + "-2", name + "-3");
      assertThat(kubernetes.kubectl("logs", name + "-1")).doesNotContain("ended the warm-up");
    }
    assertThat(kubernetes.get("/api/v1/pods").findValuesAsText("restartCount")).containsOnly("0");
  }

  private static void backUp(Kubernetes kubernetes, String name) {
    String destination = BackupTrial.claim(kubernetes, "archive-" + name);
    kubernetes.apply(
        "StoreBackup", name, "clusterRef: {name: %s}, %s".formatted(name, destination));
    new BackupTrial(kubernetes)
        .await(
            "storebackups/" + name,
            "it has succeeded",
            backup -> backup.at("/status/phase").asText().equals("Succeeded"));
  }

  private void tell(String what) {
    System.out.println(
        Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds() + " s: " + what);
  }
}
