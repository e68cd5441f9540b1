package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.history.Workload;
import io.kvorum.suite.soak.Journal;
import io.kvorum.testkit.Program;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A cluster of [PlatformDay], as its owner sees it: a Helm release, and an application that writes
/// through the Service. The owner only edits values. They name the StorageClass, the node pool and
/// a label, and are otherwise the chart's defaults.
final class ClusterRelease implements AutoCloseable {

  /// The timeout that the manual gives to Helm.
  private static final Duration HELM_TIMEOUT = Duration.ofMinutes(10);

  /// A restart takes seconds. A member that waits for a node or for a webhook takes longer.
  private static final Duration LONGEST_RESTART = Duration.ofMinutes(1);

  private static final int CLIENTS = 2;
  private static final Duration BETWEEN_OPERATIONS = Duration.ofMillis(200);
  private static final int WRITES_BETWEEN_STEPS = 5;

  /// The name of the release, of its cluster, and of its StorageClass.
  final String name;

  private final Kubernetes kubernetes;
  private final Journal journal;
  private String pool;
  private int replicas = 3;
  private int restarts;
  private int relabellings;
  private @Nullable Workload application;

  ClusterRelease(Kubernetes kubernetes, Journal journal, String storageClass) {
    this.kubernetes = kubernetes;
    this.journal = journal;
    this.name = storageClass;
    this.pool = storageClass;
  }

  String pool() {
    return pool;
  }

  /// Installs the release, and starts the application.
  void install() {
    helm("install");
    List<String> service = List.of(kubernetes.service(name));
    application = Workload.start(CLIENTS, "day/", BETWEEN_OPERATIONS, () -> service);
  }

  void scale(int wanted) {
    int kept = Math.min(replicas, wanted);
    replicas = wanted;
    upgrade(kept);
  }

  void moveTo(String otherPool) {
    pool = otherPool;
    upgrade(replicas);
  }

  /// Edits a setting that restarts the members.
  void reconfigure() {
    restarts++;
    upgrade(replicas);
  }

  /// Makes an edit that restarts no member. Helm returns when the operator has carried it out.
  void relabel() {
    relabellings++;
    upgrade(replicas);
  }

  /// No edit may do worse than a rolling restart, which takes one of the `voters` away for a
  /// moment.
  private void upgrade(int voters) {
    var helm = CompletableFuture.runAsync(() -> helm("upgrade"), Thread::startVirtualThread);
    VoterProbe.Result seen = new VoterProbe(kubernetes, name).countDuring(helm, voters);
    String summary =
        "%s: the edit left at least %d voters, and fewer than %d for at most %d s"
            .formatted(name, seen.fewest(), voters, seen.longestShortage().toSeconds());
    if (seen.fewest() < voters - 1 || seen.longestShortage().compareTo(LONGEST_RESTART) > 0) {
      journal.finding(summary + ", which is worse than a rolling restart");
    } else {
      journal.progress("  " + summary);
    }
    helm.join();
  }

  private void helm(String command) {
    String values =
        """
        spec:
          replicas: %d
          tls: {client: {source: None}}
          inheritedMetadata: {labels: {edition: v%d}}
          storage: {storageClassName: %s}
          podTemplate: {spec: {nodeSelector: {%s: %s}}}
        """
                .formatted(replicas, relabellings, name, Cloud.POOL, pool)
            + (restarts == 0 ? "" : "  config: {maxTxnOps: %d}\n".formatted(200 + restarts));
    Program.Result result =
        kubernetes
            .helm(command, name, Chart.CLUSTER.directory().toString(), "--values=-")
            .with("--wait", "--rollback-on-failure", "--timeout=" + HELM_TIMEOUT.toSeconds() + "s")
            .run(values.getBytes(StandardCharsets.UTF_8), HELM_TIMEOUT.multipliedBy(3));
    if (result.exitCode() != 0) {
      throw new AssertionError("helm %s: %s".formatted(command, result.errors()));
    }
  }

  /// Waits until all members are healthy on nodes that stay, and the application writes.
  void awaitHealthy(Cloud cloud, Duration bound) {
    Kubernetes.await(
        "%s has %d healthy members".formatted(name, replicas),
        bound,
        () -> runsOn(cloud.openNodes()) && kubernetes.isSettled(name, replicas));
    Workload writes = Objects.requireNonNull(application);
    long wanted = writes.acknowledged() + WRITES_BETWEEN_STEPS;
    Kubernetes.await(
        "the application writes", ClusterFixture.SETTLES, () -> writes.acknowledged() >= wanted);
  }

  /// The status alone would not do: it may be older than the loss of a node.
  private boolean runsOn(List<Cloud.Node> nodes) {
    List<String> names =
        nodes.stream().filter(node -> node.pool().equals(pool)).map(Cloud.Node::name).toList();
    return kubernetes.podsOf(name).stream()
            .filter(
                pod -> Kubernetes.serves(pod) && names.contains(pod.at("/spec/nodeName").asText()))
            .count()
        == replicas;
  }

  /// Waits until no zone has more than its share of the members.
  void awaitSpread(Cloud cloud, Duration bound) {
    int share = Math.ceilDiv(replicas, Cloud.ZONES.size());
    Kubernetes.await(
        name + " is spread over the zones",
        bound,
        () -> {
          List<String> zones =
              containers().stream().map(each -> cloud.node(each.node()).zone()).toList();
          return zones.size() == replicas
              && zones.stream().allMatch(zone -> Collections.frequency(zones, zone) <= share);
        });
  }

  List<Kubernetes.Container> containers() {
    return kubernetes.podsOf(name).stream().map(Kubernetes.Container::of).toList();
  }

  /// The names of the members that serve.
  List<String> members() {
    return kubernetes.podsOf(name).stream()
        .filter(Kubernetes::serves)
        .map(pod -> pod.at("/metadata/name").asText())
        .sorted()
        .toList();
  }

  String nodeOfLeader() {
    JsonNode leader = kubernetes.storeCluster(name).at("/status/leader");
    return kubernetes.container(leader.asText()).node();
  }

  /// What a person would look at after a failure.
  String describe() {
    return kubernetes.tryKubectl("", "describe", "kvc", name).output()
        + kubernetes.kubectl("get", "kvm,pods,pvc,nodes", "--output=wide");
  }

  /// Stops the application, if it has started. Each member that serves must have every write that
  /// was acknowledged.
  void checkWrites() throws Exception {
    if (application != null) {
      application.stop();
      assertThat(application.violations(kubernetes.endpoints(name))).isEmpty();
      journal.progress("%s: checked %s".formatted(name, application.summary()));
    }
  }

  @Override
  public void close() {
    try {
      if (application != null) {
        application.stop();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
