package io.kvorum.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.LibraryLogging;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The load on real etcd. Only counts are checked, never times.
@Tag("tools")
class KubernetesTrialIT {

  private static final int NODES = 130;
  private static final long TIMEOUT_SECONDS = 120;
  private static final ObjectPopulation population = new ObjectPopulation();

  @TempDir private static Path sharedDirectory;
  @AutoClose private static BenchCluster cluster;

  @BeforeAll
  static void start() {
    Program.needs("etcd");
    LibraryLogging.quiet();
    cluster =
        new BenchCluster(
            SystemUnderTest.parse("etcd=" + Program.tools().resolve("etcd")), 1, sharedDirectory);
    try (Connections connections = cluster.connectToLeader(1)) {
      population.add(NODES, connections);
    }
  }

  private static TrialResult trial() {
    var plan =
        new TrialPlan(NODES, Duration.ofSeconds(1), Duration.ofSeconds(TIMEOUT_SECONDS), true);
    try (Connections connections = cluster.connectToLeader(1)) {
      return new KubernetesTrial(plan, connections, population).run();
    }
  }

  @Test
  void listGetsEveryPodOnce_andTrialsMakeTheModelsWritesAndOneCompactionEach() throws Exception {
    try (Connections connections = cluster.connectToLeader(1)) {
      var pods =
          new ApiServerClient(connections, 0)
              .list(RegistryResource.PODS, RegistryResource.PODS.namespacePrefix(1), 3);
      // 780 Pods in 100 namespaces.
      assertThat(pods.get(TIMEOUT_SECONDS, TimeUnit.SECONDS).objects()).isEqualTo(8);
    }
    for (int round = 0; round < 2; round++) {
      // A stale revision costs another attempt, not a failure.
      population.lease(0).storedAt(1);
      long before = cluster.compact(0);

      TrialResult result = trial();

      // 13 renewals, a node status, six writes of Pods and five events.
      assertThat(result.writes().due()).isEqualTo(25);
      assertThat(result.writes().answered()).isEqualTo(25);
      // The compactor of the second trial loses its first claim.
      assertThat(cluster.compact(0) - before).isEqualTo(25 + 2 - round);
      assertThat(result.compactions()).isOne();
      assertThat(result.restartSeconds()).isPositive();
      assertThat(result.failures()).isEmpty();
      assertThat(result.faults()).isEmpty();
    }
  }

  @Test
  void anHourOfEventsIsStored_andExpiresLeaseByLease() throws Exception {
    try (Connections connections = cluster.connectToLeader(1)) {
      long before = BenchCluster.countKeys(connections.channel(0));
      // Five events a second. A lease has those of one API server and one minute.
      assertThat(before).isGreaterThan(5 * 3_600 + 8 * NODES);
      for (int i = 0; i < 100; i++) {
        population
            .eventLeases
            .expireEvent(connections.channel(0))
            .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
      assertThat(BenchCluster.countKeys(connections.channel(0))).isEqualTo(before - 100);
    }
  }

  @Test
  void storeWithKeysIsRejected() {
    var run =
        new KubernetesRun(
            NODES, false, Duration.ZERO, Duration.ofSeconds(1), Duration.ofSeconds(1));
    assertThatThrownBy(() -> run.onEndpoints(cluster.clientEndpoints(), cluster.security()))
        .hasMessageContaining("needs an empty store");
  }

  @Test
  void runStartsThreeMembersAndReportsTheirTrial(@TempDir Path directory) {
    var run =
        new KubernetesRun(10, false, Duration.ZERO, Duration.ofMillis(200), Duration.ofSeconds(1));

    KubernetesTable table =
        run.onSystems(
            List.of(SystemUnderTest.parse("etcd=" + Program.tools().resolve("etcd"))),
            3,
            directory);

    assertThat(table.json().at("/systems/0/trials/0/residentMegabytes").asDouble())
        .as(table.text())
        .isPositive();
    assertThat(directory).isEmptyDirectory();
  }
}
