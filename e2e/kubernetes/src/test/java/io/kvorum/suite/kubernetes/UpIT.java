package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `./kvorum up` and `down`: only one instance runs per directory, no process is left behind
/// however it exits, and the data survives a restart. Helm can adopt what `up` has installed.
@Tag("kubernetes")
final class UpIT {

  private static final Duration BOUND = Duration.ofMinutes(4);

  /// What a program ends with that SIGINT has stopped.
  private static final int INTERRUPTED = 130;

  private static final int API_PORT = 16_443;

  @Test
  void up_survivesKill_andLeavesNothingRunning(@TempDir Path directory) throws IOException {
    Path state = directory.resolve("state");
    try (var kubernetes = LocalKubernetes.start(state)) {
      put(kubernetes);
      // The guides do this, which rewrites the kubeconfig as YAML.
      kubernetes.kubectl("config", "set-context", "--current", "--namespace=default");
      kubernetes.powerOn("node-1");
      Chart.OPERATOR.install(kubernetes.kubeconfig(), "clusterDomain: cluster.local", "--wait");
      Chart.CLUSTER.install(kubernetes.kubeconfig(), "{}", "--wait");
      Program.Result second = kubernetes.up().run(BOUND);
      assertThat(second.exitCode()).isEqualTo(1);
      assertThat(second.errors()).contains(" is in use by process " + kubernetes.pid() + ";");

      List<Long> before = kubernetes.processes();
      assertThat(before)
          .as("up, the control plane, its store, the operator and three members")
          .hasSizeGreaterThanOrEqualTo(9);
      Program.command("kill", "-9", "" + kubernetes.pid()).run(BOUND);
      interrupted(kubernetes, before);
      assertThat(state.resolve("volumes").toFile().list()).as("the members' data").hasSize(3);
      assertThat(Files.getPosixFilePermissions(state.resolve("logs/up.log")))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      Path ofLocal = Files.createDirectories(state.resolve("local/infra1"));
      assertThat(kubernetes.down("--purge").exitCode()).isZero();
      assertThat(state.toFile().list()).containsExactly("local");
      for (Path left : List.of(ofLocal, state.resolve("local"), state)) {
        Files.delete(left);
      }
    }
  }

  /// The other program accepts connections, but never answers.
  @Test
  void up_failsAtOnce_ifTheApiServersPortIsTaken(@TempDir Path directory) throws IOException {
    KubernetesTools.directory();
    Path state = directory.resolve("state");
    try (Program up = Program.kvorum("up", "--state-dir=" + state, "--no-operator").start()) {
      Path addresses = state.resolve("server/addresses");
      up.awaitWhileAlive("it has an address", BOUND, () -> Files.exists(addresses));
      String address = Files.readString(addresses).split(" ", 2)[0];
      try (var _ = new ServerSocket(API_PORT, 0, InetAddress.ofLiteral(address))) {
        Path log = state.resolve("logs/kube-apiserver.log");
        Await.until("the API server has spoken", BOUND, () -> log.toFile().length() > 0);
        assertThat(up.awaitExit(Duration.ofSeconds(30))).isEqualTo(1);
      }
      assertThat(up.errors())
          .startsWith("kvorum: kube-apiserver exited with code 1.")
          .contains(address + ":" + API_PORT, "address already in use");
    }
  }

  @Test
  void up_endsQuietly_ifItIsInterruptedHalfWay(@TempDir Path directory) {
    KubernetesTools.directory();
    try (Program up = Program.kvorum("up", "--state-dir=" + directory.resolve("state")).start()) {
      up.awaitLine("operator is starting", BOUND);
      up.signal("INT");
      assertThat(up.awaitExit(BOUND)).isEqualTo(INTERRUPTED);
      assertThat(up.errors()).doesNotContain("kvorum:", "Exception");
    }
  }

  /// A start in the foreground replaces what the killed one left and goes on with its data; Ctrl-C
  /// ends all of it.
  private static void interrupted(LocalKubernetes kubernetes, List<Long> left) throws IOException {
    try (Program up = kubernetes.up().start()) {
      up.awaitLine("Press Ctrl-C to stop", BOUND);
      assertThat(up.output())
          .containsPattern("The console is at http://127.0.0.1:\\d+/\\S+/#token=");
      assertThat(kubernetes.processes()).doesNotContainAnyElementsOf(left);
      assertIsThere(kubernetes);
      assertThat(kubernetes.kubectl("get", "deploy", "--all-namespaces", "-o", "yaml"))
          .as("what Helm has set")
          .contains("--cluster-domain=cluster.local");
      up.signal("INT");
      assertThat(up.awaitExit(BOUND)).isEqualTo(INTERRUPTED);
    }
    kubernetes.awaitNothingRuns();
  }

  /// Writes as the tour does.
  private static void put(LocalKubernetes kubernetes) {
    Kubernetes.mustSucceed(kubernetes.plugin("ctl").with("--", "put", "kept", "value"));
  }

  private static void assertIsThere(LocalKubernetes kubernetes) throws IOException {
    for (String endpoint : kubernetes.awaitEndpoints("demo", 3)) {
      try (var client = UserClient.ofApplication(kubernetes, "demo", endpoint)) {
        assertThat(client.get("kept")).isEqualTo("value");
      }
    }
  }
}
