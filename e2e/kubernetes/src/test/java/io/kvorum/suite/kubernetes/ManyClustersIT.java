package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Clusters come and go, and the operator keeps nothing of them. `-Dclusters=N` sets how many.
///
/// It is [Disruptive] because no other test may use the operator meanwhile.
@Disruptive
@Tag("kubernetes")
final class ManyClustersIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;
  private static final int AT_ONCE = Effort.choose(4, 10);
  private static final int CLUSTERS = Integer.getInteger("clusters", Effort.choose(4, 200));

  /// For buffers, caches of fixed size and classes that are loaded late.
  private static final long SPARE_BYTES = 2 << 20;

  /// For the pools of the JDK and of the HTTP client.
  private static final int SPARE_THREADS = 8;

  private static final int SPARE_SOCKETS = 2;

  /// What the operator holds after a garbage collection.
  ///
  /// @param objects those of Kubernetes, in caches or elsewhere
  private record Usage(
      long heapBytes, long clusters, long channels, long objects, long threads, long sockets) {

    boolean isWithin(Usage before) {
      return heapBytes <= before.heapBytes + SPARE_BYTES
          && clusters <= before.clusters
          && channels <= before.channels
          && objects <= before.objects
          && threads <= before.threads + SPARE_THREADS
          && sockets <= before.sockets + SPARE_SOCKETS;
    }
  }

  private final LocalKubernetes kubernetes;
  private final String pid;

  ManyClustersIT(LocalKubernetes kubernetes) {
    this.kubernetes = kubernetes;
    this.pid = Kubernetes.Container.of(kubernetes.podOfOperator()).id();
  }

  @Test
  void operator_isAsBefore() throws IOException {
    // The first clusters load classes and fill thread pools.
    create(0);
    Usage busy = usage();
    assertThat(busy.clusters).isGreaterThanOrEqualTo(AT_ONCE);
    assertThat(busy.channels).isPositive();
    deleteAll();
    Usage before = usage();

    for (int first = AT_ONCE; first <= CLUSTERS; first += AT_ONCE) {
      create(first);
      deleteAll();
    }

    var after = new AtomicReference<>(before);
    try {
      Await.until(
          "the operator is as before",
          Kubernetes.COMMAND_BOUND,
          Duration.ofSeconds(2),
          () -> {
            after.set(usage());
            return after.get().isWithin(before);
          });
    } finally {
      System.out.printf(
          "with %d clusters: %s%nbefore: %s%nafter %d more: %s%n",
          AT_ONCE, busy, before, CLUSTERS, after);
    }
  }

  /// Only the first has a member that runs. The Pods of the others fit on no node.
  private void create(int first) {
    kubernetes.apply(
        IntStream.range(first, first + AT_ONCE)
            .mapToObj(i ->
                """
                apiVersion: kvorum.io/v1beta1
                kind: StoreCluster
                metadata: {name: c%d}
                spec:
                  replicas: 1
                  tls: {client: {source: Operator}}
                  storage: {retention: {whenDeleted: %s}}
                  podTemplate: {spec: {nodeSelector: {%s}}}
                """
                    .formatted(i, i % 2 == 0 ? "Delete" : "Retain", i == first ? "" : "node: none"))
            .collect(Collectors.joining("---\n")));
    Kubernetes.await("each has a Pod", BOUND, () -> count("pods") == AT_ONCE);
    kubernetes.awaitCondition("c" + first, "Ready", "");
  }

  private void deleteAll() {
    kubernetes.kubectl("delete", "kvc", "--all");
    kubernetes.kubectl("delete", "pvc", "--all", "--wait=false");
    Kubernetes.await(
        "nothing is left of the clusters",
        BOUND,
        () ->
            Stream.of("pods", "persistentvolumeclaims", "services", "secrets")
                    .allMatch(kind -> count(kind) == 0)
                && kubernetes
                    .kubectl(
                        "get",
                        "kvm,storestates,pdb,configmaps",
                        "-l",
                        "kvorum.io/cluster",
                        "-o",
                        "name")
                    .isEmpty());
  }

  private int count(String kind) {
    return kubernetes
        .get("/api/v1/namespaces/%s/%s".formatted(kubernetes.namespace(), kind))
        .path("items")
        .size();
  }

  private Usage usage() throws IOException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    String histogram = Kubernetes.mustSucceed(Program.command(jcmd, pid, "GC.class_histogram"));
    return new Usage(
        number(histogram, "Total +\\d+ +(\\d+)"),
        instances(histogram, "io.kvorum.operator.cluster.ManagedCluster"),
        instances(histogram, "io.grpc.internal.ManagedChannelImpl"),
        instances(histogram, "io.fabric8.kubernetes.api.model.ObjectMeta"),
        files("task").size(),
        sockets());
  }

  private static long instances(String histogram, String type) {
    return number(histogram, "(\\d+) +\\d+ +" + Pattern.quote(type) + "\\s");
  }

  private static long number(String text, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(text);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }

  private long sockets() throws IOException {
    long sockets = 0;
    for (Path file : files("fd")) {
      try {
        sockets += Files.readSymbolicLink(file).toString().startsWith("socket:") ? 1 : 0;
      } catch (NoSuchFileException _) {
        // It was closed in the meantime.
      }
    }
    return sockets;
  }

  private List<Path> files(String directory) throws IOException {
    try (Stream<Path> files = Files.list(Path.of("/proc", pid, directory))) {
      return files.toList();
    }
  }
}
