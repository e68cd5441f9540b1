package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.members.StoreContents;
import io.kvorum.testkit.ControlGroup;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// The operator, the members and the Jobs each get a tenth of a CPU, as from a LimitRange. They are
/// slow, but nothing is given up or restarted.
@Tag("kubernetes")
@Isolated // Beside other classes, its Pods would not even get their tenth.
final class CpuLimitIT {

  private static final List<String> CLUSTERS = List.of("plain", "secure");
  private static final String LIMITS = "resources: {limits: {cpu: 100m, memory: 1Gi}}";

  private final long beganNanos = System.nanoTime();

  @Test
  @Timeout(2_400)
  void clusters_form_restart_andAreBackedUp(@TempDir Path directory) throws Exception {
    try (var kubernetes = start(directory)) {
      installOperator(kubernetes);
      CLUSTERS.forEach(name -> kubernetes.apply(manifest(name)));
      new BackupFixture(kubernetes)
          .await(
              "storeclusters/secure",
              "it names the limit",
              cluster -> cluster.at("/status/warnings").toString().contains("(100m)"));
      awaitSettled(kubernetes, "has formed");
      try (var plain = new ClusterFixture(kubernetes, "plain", 3, manifest("plain"))) {
        CLUSTERS.forEach(
            name -> kubernetes.patch(name, "{\"config\":{\"quotaBackendBytes\":\"256Mi\"}}"));
        awaitSettled(kubernetes, "has restarted");
        plain.act("back up", 3, () -> backUp(kubernetes, "plain"));
        plain.act("back up the other", 3, () -> backUp(kubernetes, "secure"));
        plain.checkHistory();
      }
    }
  }

  @Test
  @Timeout(2_400)
  void etcd_isImported_backedUp_andRestored(@TempDir Path directory) throws Exception {
    Program.needs("etcd");
    try (var kubernetes = start(directory);
        var etcd = new EtcdServer(directory);
        var source = new StoreContents(etcd.endpoint())) {
      installOperator(kubernetes);
      var trial = new BackupFixture(kubernetes);
      long last = source.fill().getLast();
      var written = source.keys(last);

      trial.applyCluster(
          "new",
          LIMITS,
          "bootstrap: {importFrom: {endpoints: ['http://%s']}}".formatted(etcd.endpoint()));
      trial.await(
          "storeclusters/new",
          "it has caught up",
          cluster -> Kubernetes.condition(cluster, "Ready").path("status").asText().equals("True"));
      tell("the standby has caught up");
      String end =
          trial.operate(
              "move",
              "clusterRef: {name: new}, type: CutOver, cutOver: {accept: [SingleNode], fence: Alarm}");
      tell(end);
      assertThat(end).startsWith("Succeeded");

      backUp(kubernetes, "new");
      tell("it is backed up");
      trial.applyCluster(
          "copy", LIMITS, "bootstrap: {restore: {backupRef: {name: new}, bumpRevision: 0}}");
      try (var copy = new StoreContents(trial.awaitEndpoint("copy"))) {
        tell("it is restored");
        assertThat(copy.keys(last)).isEqualTo(written);
      }
      assertThat(kubernetes.get("/api/v1/pods").findValuesAsText("restartCount")).containsOnly("0");
    }
  }

  private static LocalKubernetes start(Path directory) throws Exception {
    ControlGroup.needsLimits();
    return LocalKubernetes.start(
        directory.resolve("state"), up -> up.with("--no-operator").asShipped());
  }

  private void installOperator(LocalKubernetes kubernetes) throws Exception {
    tell("Kubernetes runs");
    Chart.OPERATOR.install(kubernetes.kubeconfig(), "resources: {limits: {cpu: 100m}}", "--wait");
    String lease = "lease/kvorum-operator";
    String namespace = "--namespace=" + Kubernetes.OPERATOR_NAMESPACE;
    kubernetes.kubectl("wait", "--for=create", lease, namespace, "--timeout=2m");
    assertThat(kubernetes.kubectl("get", lease, namespace, "-ojsonpath={..leaseDurationSeconds}"))
        .as("the Lease outlasts a stall")
        .isEqualTo("150");
    tell("the operator runs");
  }

  private static String manifest(String name) {
    return """
    apiVersion: kvorum.io/v1beta1
    kind: StoreCluster
    metadata: {name: %s}
    spec:
      replicas: 3
      storage: {size: 1Gi}
      %s
      %s
    """
        .formatted(
            name,
            LIMITS,
            name.equals("plain")
                ? "tls: {peer: {source: None}, client: {source: None}}"
                : "tls: {client: {source: Operator}}\n  auth: {}");
  }

  private void awaitSettled(Kubernetes kubernetes, String what) {
    for (String name : CLUSTERS) {
      kubernetes.awaitSettled(name, 3, BackupFixture.BOUND);
      tell(name + " " + what);
      assertThat(kubernetes.members(name)).containsExactly(name + "-1", name + "-2", name + "-3");
      assertThat(kubernetes.kubectl("logs", name + "-1")).doesNotContain("ended the warm-up");
    }
    assertThat(kubernetes.get("/api/v1/pods").findValuesAsText("restartCount")).containsOnly("0");
  }

  private static void backUp(Kubernetes kubernetes, String name) {
    String destination = BackupFixture.claim(kubernetes, "archive-" + name);
    kubernetes.apply(
        "StoreBackup", name, "clusterRef: {name: %s}, %s".formatted(name, destination));
    new BackupFixture(kubernetes)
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
