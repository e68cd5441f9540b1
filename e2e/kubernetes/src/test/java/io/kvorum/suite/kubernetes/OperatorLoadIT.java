package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// One operator looks after many clusters of [FakeMembers] within the chart's memory limit. The
/// test prints what that costs, and asserts no time. `-Dclusters=N` sets how many.
@Tag("kubernetes")
final class OperatorLoadIT {
  private static final int CLUSTERS = Integer.getInteger("clusters", Effort.choose(20, 200));
  private static final int UNREACHABLE = Math.ceilDiv(CLUSTERS, 10);
  private static final int UNSCHEDULABLE = Math.ceilDiv(CLUSTERS, 2);
  private static final int MEMBERS = 3;
  private static final int REPAIRS = 15;
  private static final int LARGE_CONFIG_MAPS = 300;
  private static final Duration MEASUREMENT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
  private static final Duration BOUND = ClusterFixture.SETTLES.plusSeconds(5L * CLUSTERS);

  @Test
  void operator_repairsOneCluster_whileATenthIsUnreachable(@TempDir Path directory)
      throws Exception {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-sample");
        var client = client(kubernetes);
        var members = new FakeMembers(client)) {
      long pid = operatorPid(kubernetes);
      create(kubernetes, 0, 1);
      // The first repairs run code that is not compiled yet.
      double _ = medianRepairMillis(kubernetes, members);
      double alone = medianRepairMillis(kubernetes, members);

      create(kubernetes, 1, CLUSTERS);
      System.out.printf(
          "forming %d clusters took %d s of CPU time%n", CLUSTERS, cpu(pid).toSeconds());
      for (int cluster = 1; cluster <= UNREACHABLE; cluster++) {
        for (int serial = 1; serial <= MEMBERS; serial++) {
          members.silence("c%d-%d".formatted(cluster, serial));
        }
      }
      awaitHealthy(kubernetes, CLUSTERS - UNREACHABLE);
      printUsage(kubernetes, pid);
      double among = medianRepairMillis(kubernetes, members);
      System.out.printf(
          "from a lost Pod to its successor: %.0f ms alone, %.0f ms among %d; ratio %.2f%n",
          alone, among, CLUSTERS, among / alone);

      assertThat(operatorPid(kubernetes)).isEqualTo(pid);
      assertWithinMemoryLimit(kubernetes, pid);
      restart(kubernetes, members, pid);
    }
  }

  @Test
  void operator_formsACluster_besideUnschedulableOnes(@TempDir Path directory) throws Exception {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-sample");
        var client = client(kubernetes);
        var _ = new FakeMembers(client)) {
      long pid = operatorPid(kubernetes);
      printForming(kubernetes, pid, 0, "as the first");
      printForming(kubernetes, pid, 1, "beside no unschedulable one");

      apply(
          kubernetes,
          IntStream.range(0, UNSCHEDULABLE).mapToObj(i -> "unschedulable" + i),
          "podTemplate: {spec: {nodeSelector: {pool: none}}}");
      Await.until(
          "all wait for a node",
          BOUND,
          POLL_INTERVAL,
          () ->
              kubernetes
                      .custom("storeclusters")
                      .path("items")
                      .valueStream()
                      .filter(each -> each.at("/status/conditions").toString().contains("Unsched"))
                      .count()
                  == UNSCHEDULABLE);
      printUsage(kubernetes, pid);
      printForming(kubernetes, pid, 2, "beside %d unschedulable ones".formatted(UNSCHEDULABLE));
    }
  }

  private static void printForming(Kubernetes kubernetes, long pid, int cluster, String when) {
    Duration cpu = cpu(pid);
    long begun = System.nanoTime();
    apply(kubernetes, Stream.of("c" + cluster), FakeMembers.SPEC);
    kubernetes.awaitSettled("c" + cluster, MEMBERS, ClusterFixture.SETTLES);
    System.out.printf(
        "forming a cluster %s took %d ms, in which the operator used %d ms of CPU time%n",
        when,
        Duration.ofNanos(System.nanoTime() - begun).toMillis(),
        cpu(pid).minus(cpu).toMillis());
  }

  /// The first operator gets them from its watch, and the second from its list.
  @Test
  void operator_formsClusters_besideLargeConfigMapsWithItsLabel(@TempDir Path directory)
      throws Exception {
    try (var kubernetes = LocalKubernetes.start(directory.resolve("state"), "--no-sample");
        var client = client(kubernetes);
        var _ = new FakeMembers(client)) {
      long pid = operatorPid(kubernetes);
      for (int i = 0; i < LARGE_CONFIG_MAPS; i++) {
        client
            .resource(
                new ConfigMapBuilder()
                    .withNewMetadata()
                    .withName("large-" + i)
                    .addToLabels("kvorum.io/cluster", "other")
                    .endMetadata()
                    .addToData("text", "x".repeat(1_000_000))
                    .build())
            .create();
      }
      create(kubernetes, 0, 1);
      assertThat(restartsOfOperator(kubernetes)).isZero();
      assertWithinMemoryLimit(kubernetes, pid);

      kubernetes.killOperator();
      Await.until("the operator has ended", BOUND, () -> ProcessHandle.of(pid).isEmpty());
      create(kubernetes, 1, 2);

      assertThat(restartsOfOperator(kubernetes)).isOne();
      assertWithinMemoryLimit(kubernetes, operatorPid(kubernetes));
    }
  }

  private static KubernetesClient client(LocalKubernetes kubernetes) {
    return new KubernetesClientBuilder()
        .withConfig(
            new ConfigBuilder(Config.empty())
                .withMasterUrl(kubernetes.api())
                .withHttp2Disable()
                .withNamespace(kubernetes.namespace())
                .build())
        .build();
  }

  private static int restartsOfOperator(Kubernetes kubernetes) {
    return kubernetes
        .podOfOperator()
        .requiredAt("/status/containerStatuses/0/restartCount")
        .asInt();
  }

  private static void assertWithinMemoryLimit(Kubernetes kubernetes, long pid) throws IOException {
    String limit =
        kubernetes.podOfOperator().at("/spec/containers/0/resources/limits/memory").asText();
    long peak = procValue(pid, "VmHWM") << 10;
    System.out.printf("the operator has used at most %d MiB of %s%n", peak >> 20, limit);
    assertThat(peak).isLessThan(new Quantity(limit).getNumericalAmount().longValue());
  }

  private static void restart(Kubernetes kubernetes, FakeMembers members, long pid)
      throws IOException {
    List<String> reachable =
        IntStream.range(UNREACHABLE + 1, CLUSTERS).mapToObj(i -> "c" + i).toList();
    long begun = System.nanoTime();
    List<JsonNode> states =
        kubernetes.statesDuring(
            reachable,
            () -> {
              kubernetes.killOperator();
              Await.until("the operator has ended", BOUND, () -> ProcessHandle.of(pid).isEmpty());
              long ended = System.nanoTime();
              Kubernetes.await(
                  "all are observed",
                  BOUND,
                  () -> members.clustersListedSince(ended) > reachable.size());
            });
    System.out.printf(
        "a restart took %d s, with %d wrong reports of health%n",
        Duration.ofNanos(System.nanoTime() - begun).toSeconds(),
        states.stream().filter(each -> !isHealthy(each)).count());
  }

  private static boolean isHealthy(JsonNode cluster) {
    return cluster.at("/status/health").asText().equals("Healthy")
        && cluster.at("/status/votingReplicas").asInt() == MEMBERS;
  }

  private static void create(Kubernetes kubernetes, int from, int to) {
    apply(kubernetes, IntStream.range(from, to).mapToObj(i -> "c" + i), FakeMembers.SPEC);
    awaitHealthy(kubernetes, to);
  }

  private static void apply(Kubernetes kubernetes, Stream<String> names, String spec) {
    Kubernetes.mustSucceed(
        kubernetes.launch("create", "-f", "-"),
        names
            .map(name ->
                "{apiVersion: kvorum.io/v1beta1, kind: StoreCluster, metadata: {name: %s}, spec: {%s}}"
                    .formatted(name, spec))
            .collect(Collectors.joining("\n---\n", "---\n", "\n")));
  }

  private static void awaitHealthy(Kubernetes kubernetes, int count) {
    Await.until(
        count + " clusters are healthy",
        BOUND,
        POLL_INTERVAL,
        () ->
            kubernetes
                    .custom("storeclusters")
                    .path("items")
                    .valueStream()
                    .filter(OperatorLoadIT::isHealthy)
                    .count()
                == count);
  }

  private static double medianRepairMillis(Kubernetes kubernetes, FakeMembers members)
      throws Exception {
    var nanos = new long[REPAIRS];
    for (int i = 0; i < REPAIRS; i++) {
      nanos[i] = members.nanosToReplace("c0-" + MEMBERS);
      Pacing.pause(Duration.ofSeconds(1));
      kubernetes.awaitSettled("c0", MEMBERS, ClusterFixture.SETTLES);
    }
    Arrays.sort(nanos);
    return nanos[REPAIRS / 2] / 1e6;
  }

  private static void printUsage(LocalKubernetes kubernetes, long pid) throws IOException {
    long requests = requests(kubernetes);
    Duration cpu = cpu(pid);
    long end = System.nanoTime() + MEASUREMENT.toNanos();
    while (end - System.nanoTime() > 0) {
      Pacing.pause(Duration.ofNanos(end - System.nanoTime()));
    }
    System.out.printf(
        "the operator uses %d millicores, %d MiB (at most %d), %d threads and %.1f API requests a second%n",
        cpu(pid).minus(cpu).toMillis() / MEASUREMENT.toSeconds(),
        procValue(pid, "VmRSS") >> 10,
        procValue(pid, "VmHWM") >> 10,
        procValue(pid, "Threads"),
        (double) (requests(kubernetes) - requests) / MEASUREMENT.toSeconds());
  }

  private static long operatorPid(Kubernetes kubernetes) {
    return Long.parseLong(Kubernetes.Container.of(kubernetes.podOfOperator()).id());
  }

  private static Duration cpu(long pid) {
    return ProcessHandle.of(pid).orElseThrow().info().totalCpuDuration().orElseThrow();
  }

  /// No other Pod calls the API server.
  private static long requests(LocalKubernetes kubernetes) throws IOException {
    try (Stream<String> lines = Files.lines(kubernetes.auditLog())) {
      return lines.count();
    }
  }

  private static long procValue(long pid, String name) throws IOException {
    return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
        .filter(line -> line.startsWith(name + ":"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
        .sum();
  }
}
