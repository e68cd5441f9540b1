package io.kvorum.suite.kubernetes;

import static io.kvorum.suite.kubernetes.ClusterFixture.SETTLES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.members.Readers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An installation by Helm, with none of the savings of the other tests. Both charts have their
/// default values, apart from TLS for clients. The JVMs have the shipped flags.
@Tag("kubernetes")
final class ProductionDefaultsIT {

  private static final long DEFAULT_MEMORY_BYTES = 1L << 30;
  private static final String WARMS_UP = "warming up while other members take a heavy load";

  @Test
  void cluster_warmsUpOnlyUnderLoad_replacesItsLeader_andIsBackedUp(@TempDir Path directory)
      throws Exception {
    try (var kubernetes =
        LocalKubernetes.start(
            directory.resolve("state"), up -> up.with("--no-operator").asShipped())) {
      Chart.OPERATOR.install(kubernetes.kubeconfig(), "{}", "--wait");
      String manifest = Chart.CLUSTER.render("spec: {tls: {client: {source: None}}}");
      try (var cluster = new ClusterFixture(kubernetes, "demo", 3, manifest)) {
        List<String> first = cluster.members();
        for (String member : first) {
          assertThat(awaitEndOfWarmUp(kubernetes, member)).doesNotContain(WARMS_UP);
        }
        String leader = cluster.leader();
        String busy = first.stream().filter(each -> !each.equals(leader)).findFirst().orElseThrow();
        try (var _ = new Readers(kubernetes.endpoint(kubernetes.pod(busy)))) {
          cluster.act("lose the leader", 3, () -> cluster.deletePodAndVolume(leader));
          String successor =
              cluster.members().stream()
                  .filter(each -> !first.contains(each))
                  .findFirst()
                  .orElseThrow();
          // A warm-up that fails ends too, with the error as its reason.
          assertThat(awaitEndOfWarmUp(kubernetes, successor))
              .contains(WARMS_UP)
              .containsPattern(
                  "ended the warm-up.*(the code is compiled|the time is over|no warm member)");
        }
        cluster.act("back up", 3, () -> backUp(kubernetes));
        cluster.checkHistory();
        for (String member : cluster.members()) {
          assertRunsAsShipped(kubernetes, member);
        }
      }
    }
  }

  private static void backUp(Kubernetes kubernetes) {
    String destination = BackupFixture.claim(kubernetes, "archive");
    kubernetes.apply("StoreBackup", "once", "clusterRef: {name: demo}, " + destination);
    new BackupFixture(kubernetes)
        .await(
            "storebackups/once",
            "it has succeeded",
            backup -> backup.at("/status/phase").asText().equals("Succeeded"));
  }

  /// Returns the member's log, once it has decided against a warm-up or finished it.
  private static String awaitEndOfWarmUp(Kubernetes kubernetes, String member) {
    Kubernetes.await(
        member + " has ended its warm-up",
        SETTLES,
        () -> kubernetes.kubectl("logs", member).contains("ended the warm-up"));
    return kubernetes.kubectl("logs", member);
  }

  private static void assertRunsAsShipped(Kubernetes kubernetes, String member) throws IOException {
    assertThat(kubernetes.pod(member).at("/status/containerStatuses/0/restartCount").asInt(-1))
        .as("the restarts of " + member)
        .isZero();
    Path process = Path.of("/proc", kubernetes.container(member).id());
    assertThat(Files.readString(process.resolve("cmdline")))
        .contains("-XX:MaxRAM=" + DEFAULT_MEMORY_BYTES)
        .doesNotContain("TieredStopAtLevel");
    String peakKilobytes =
        Files.readString(process.resolve("status")).replaceFirst("(?s).*VmHWM:\\s*(\\d+).*", "$1");
    assertThat(Long.parseLong(peakKilobytes) << 10)
        .as("the peak memory of " + member)
        .isLessThan(DEFAULT_MEMORY_BYTES);
  }
}
