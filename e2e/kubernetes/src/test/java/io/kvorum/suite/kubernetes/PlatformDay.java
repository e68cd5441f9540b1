package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.kubernetes.Cloud.Node;
import io.kvorum.suite.soak.Journal;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.function.Executable;

/// The course of [PlatformDayIT]: what the platform and the clusters' owners do, one step at a
/// time. Nobody helps the operator. Each cluster has its own pool, and all take a step side by
/// side.
final class PlatformDay implements AutoCloseable {

  /// The pool of the operator's first node.
  private static final String SYSTEM = "system";

  /// The promise for a blue-green upgrade of three small members, from the order of the new nodes.
  private static final Duration BLUE_GREEN_BOUND = Duration.ofMinutes(15);

  /// A repair may wait ten minutes for the one before it, and then for a node.
  private static final Duration REPAIR_BOUND = Duration.ofMinutes(15);

  /// The notice of a spot node on Google Cloud and on Azure.
  private static final Duration SPOT_NOTICE = Duration.ofSeconds(30);

  /// Longer than a restart may take, so it shows if a member is stopped that cannot return.
  private static final Duration WEBHOOK_OUTAGE = Duration.ofSeconds(90);

  /// docs/develop/platform-day.md describes them.
  enum Step {
    INSTALL,
    SCALE_TO_1,
    SCALE_TO_3,
    SCALE_TO_5,
    SURGE_UPGRADE,
    BLUE_GREEN_UPGRADE,
    EMPTY_POOL,
    NEW_POOL,
    SPOT_NODE,
    LOST_ZONE,
    WEBHOOK_OUTAGE,
    OPERATOR_UPGRADE
  }

  static final List<Step> WHOLE_DAY =
      List.of(
          Step.INSTALL,
          Step.SURGE_UPGRADE,
          Step.SCALE_TO_5,
          Step.OPERATOR_UPGRADE,
          Step.SPOT_NODE,
          Step.SCALE_TO_3,
          Step.BLUE_GREEN_UPGRADE,
          Step.WEBHOOK_OUTAGE,
          Step.SCALE_TO_1,
          Step.SCALE_TO_3,
          Step.EMPTY_POOL,
          Step.NEW_POOL,
          Step.LOST_ZONE);

  private final LocalKubernetes kubernetes;
  private final Journal journal;
  private final Cloud cloud;
  private final Autoscaler autoscaler;
  private final List<ClusterRelease> clusters;
  private final StatusWatch statuses;
  private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
  private int operatorUpgrades;

  /// Starts the platform, and installs the operator. There will be a cluster for each StorageClass.
  PlatformDay(
      LocalKubernetes kubernetes,
      Journal journal,
      AutoscalerRules rules,
      List<String> storageClasses) {
    this.kubernetes = kubernetes;
    this.journal = journal;
    cloud = new Cloud(kubernetes, rules, line -> journal.progress("  " + line));
    autoscaler = new Autoscaler(kubernetes, cloud, rules, journal);
    var disks = new ZonalDisks(kubernetes, cloud);
    cloud.provide(SYSTEM);
    Chart.OPERATOR.install(kubernetes.kubeconfig(), "{}", "--wait");
    clusters =
        storageClasses.stream().map(each -> new ClusterRelease(kubernetes, journal, each)).toList();
    statuses = new StatusWatch(kubernetes, "kvc");
    repeat("the start of a node", cloud::registerStartedNodes);
    repeat("the autoscaler", autoscaler::scaleUp);
    repeat("the provisioner", disks::provision);
    repeat("the watch", this::readStatuses);
  }

  /// Takes the steps. Without `INSTALL` the clusters are first installed on nodes that are there.
  /// It ends early if a step fails, because the next would meet a cluster that is not healthy.
  void live(List<Step> steps) {
    boolean healthy =
        steps.getFirst() == Step.INSTALL || journal.attempt("the setup", this::installAtOnce);
    for (int i = 0; healthy && i < steps.size(); i++) {
      Step step = steps.get(i);
      journal.progress(step + " begins");
      double start = journal.minutes();
      healthy = journal.attempt(step.name(), () -> takeAndRecover(step));
      journal.progress("%s took %.0f s".formatted(step, (journal.minutes() - start) * 60));
    }
    clusters.forEach(
        cluster -> journal.attempt("the writes to " + cluster.name, cluster::checkWrites));
    readStatuses();
    journal.progress("findings: " + journal.findings().size());
  }

  private void installAtOnce() {
    inEachCluster(cluster -> {
      cloud.provide(cluster.pool());
      cluster.install();
      cluster.awaitHealthy(cloud, REPAIR_BOUND);
    });
  }

  /// Afterwards no node is spare, so the next step has to wait for the autoscaler too.
  private void takeAndRecover(Step step) {
    take(step);
    inEachCluster(cluster -> {
      cluster.awaitSpread(cloud, REPAIR_BOUND);
      cluster.awaitHealthy(cloud, REPAIR_BOUND);
      autoscaler.scaleDown(cluster.pool());
    });
  }

  private void take(Step step) {
    switch (step) {
      case INSTALL -> inEachCluster(ClusterRelease::install);
      case SCALE_TO_1 -> inEachCluster(cluster -> cluster.scale(1));
      case SCALE_TO_3 -> inEachCluster(cluster -> cluster.scale(3));
      case SCALE_TO_5 -> inEachCluster(cluster -> cluster.scale(5));
      case SURGE_UPGRADE -> inEachCluster(this::upgradeBySurge);
      case BLUE_GREEN_UPGRADE -> inEachCluster(this::upgradeBlueGreen);
      case EMPTY_POOL -> inEachCluster(this::moveToEmptyPool);
      case NEW_POOL -> inEachCluster(this::moveToNewPool);
      case SPOT_NODE -> inEachCluster(this::reclaimNodeOfLeader);
      case LOST_ZONE -> loseZoneOfOperator();
      case WEBHOOK_OUTAGE -> editDuringWebhookOutage();
      case OPERATOR_UPGRADE -> upgradeOperator();
    }
  }

  /// The platform waits for nothing but the PodDisruptionBudget.
  private void upgradeBySurge(ClusterRelease cluster) {
    for (Node old : cloud.nodes(cluster.pool())) {
      cloud.add(old.pool(), List.of(old.zone()));
      cloud.drain(old, REPAIR_BOUND);
      cloud.delete(old);
    }
    cluster.awaitHealthy(cloud, REPAIR_BOUND);
  }

  private void upgradeBlueGreen(ClusterRelease cluster) {
    long start = System.nanoTime();
    Supplier<Duration> left = () -> BLUE_GREEN_BOUND.minusNanos(System.nanoTime() - start);
    List<Node> blue = cloud.nodes(cluster.pool());
    cloud.add(cluster.pool(), blue.stream().map(Node::zone).toList());
    blue.forEach(cloud::close);
    blue.forEach(node -> cloud.drain(node, left.get()));
    blue.forEach(cloud::delete);
    cluster.awaitHealthy(cloud, left.get());
    assertThat(left.get()).as("what is left of " + BLUE_GREEN_BOUND).isPositive();
  }

  /// The old pool is deleted without a drain as soon as Helm reports success.
  private void moveToNewPool(ClusterRelease cluster) {
    List<Node> old = cloud.nodes(cluster.pool());
    String pool = cluster.pool() + "-next";
    cloud.add(pool, old.stream().map(Node::zone).toList());
    cluster.moveTo(pool);
    assertThat(cluster.containers()).allMatch(each -> cloud.node(each.node()).pool().equals(pool));
    old.forEach(cloud::delete);
  }

  /// The first node of the pool could take all members, so each must ask for its own.
  private void moveToEmptyPool(ClusterRelease cluster) {
    List<Node> old = cloud.nodes(cluster.pool());
    String pool = cluster.pool() + "-large";
    cloud.useLargeNodes(pool);
    cluster.moveTo(pool);
    assertThat(cluster.containers().stream().map(Kubernetes.Container::node))
        .as("the members' nodes")
        .doesNotHaveDuplicates();
    old.forEach(cloud::delete);
  }

  private void reclaimNodeOfLeader(ClusterRelease cluster) {
    List<String> before = cluster.members();
    cloud.reclaim(cloud.node(cluster.nodeOfLeader()), SPOT_NOTICE);
    cluster.awaitHealthy(cloud, REPAIR_BOUND);
    if (cluster.name.equals(ZonalDisks.STORAGE_CLASS)) {
      assertThat(cluster.members()).as("the members, whose volumes follow").isEqualTo(before);
    }
  }

  /// The zone stays away until the clusters are whole without it.
  private void loseZoneOfOperator() {
    String zone = cloud.node(kubernetes.nodeOfOperator()).zone();
    cloud.loseZone(zone);
    inEachCluster(cluster -> cluster.awaitHealthy(cloud, REPAIR_BOUND));
    cloud.returnZone(zone);
  }

  /// To its callers, a webhook that is down is one at a port where nothing listens.
  private void editDuringWebhookOutage() {
    kubernetes.apply(
        """
        apiVersion: admissionregistration.k8s.io/v1
        kind: MutatingWebhookConfiguration
        metadata: {name: injector}
        webhooks:
          - name: injector.cloud.example
            clientConfig: {url: "https://127.0.0.1:1/inject"}
            rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
            namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %s}}
            failurePolicy: Fail
            sideEffects: None
            admissionReviewVersions: [v1]
        """
            .formatted(kubernetes.namespace()));
    Kubernetes.await(
        "the webhook is called",
        Kubernetes.COMMAND_BOUND,
        () ->
            kubernetes
                .tryKubectl("", "run", "probe", "--image=busybox", "--dry-run=server")
                .errors()
                .contains("failed calling webhook"));
    CompletableFuture<Void> outage =
        inBackground(() -> {
          Pacing.pause(WEBHOOK_OUTAGE);
          kubernetes.kubectl("delete", "mutatingwebhookconfiguration", "injector");
          journal.progress("  the webhook's outage is over");
        });
    inEachCluster(ClusterRelease::reconfigure);
    outage.join();
  }

  /// Every tag stands for the same program here. The new Pod must take the Lease from the old one.
  private void upgradeOperator() {
    List<?> before = clusters.stream().map(ClusterRelease::containers).toList();
    String old = leaseHolder();
    operatorUpgrades++;
    Chart.OPERATOR.install(
        kubernetes.kubeconfig(), "image: {tag: next-%d}".formatted(operatorUpgrades), "--wait");
    Kubernetes.await(
        "the new operator leads",
        ClusterFixture.SETTLES,
        () -> !List.of("", old).contains(leaseHolder()));
    inEachCluster(ClusterRelease::relabel);
    assertThat(clusters.stream().map(ClusterRelease::containers).toList())
        .as("the members' processes")
        .isEqualTo(before);
  }

  private String leaseHolder() {
    return kubernetes
        .get(
            "/apis/coordination.k8s.io/v1/namespaces/%s/leases/kvorum-operator"
                .formatted(Kubernetes.OPERATOR_NAMESPACE))
        .at("/spec/holderIdentity")
        .asText("");
  }

  /// Waits for all clusters, and fails if one has failed.
  private void inEachCluster(Consumer<ClusterRelease> work) {
    List<CompletableFuture<Void>> all =
        clusters.stream().map(cluster -> inBackground(() -> explained(cluster, work))).toList();
    CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)).join();
  }

  private void explained(ClusterRelease cluster, Consumer<ClusterRelease> work) {
    try {
      work.accept(cluster);
    } catch (RuntimeException | AssertionError e) {
      journal.finding(cluster.name + ": " + e.getMessage() + "\n" + cluster.describe());
      throw e;
    }
  }

  private static CompletableFuture<Void> inBackground(Runnable work) {
    return CompletableFuture.runAsync(work, Thread::startVirtualThread);
  }

  private void readStatuses() {
    for (StatusWatch.State state : statuses.take()) {
      if (state.stalled()) {
        journal.finding("%s is Stalled: %s".formatted(state.name(), state.why()));
      }
    }
  }

  private void repeat(String what, Executable task) {
    var _ =
        timers.scheduleWithFixedDelay(() -> journal.attempt(what, task), 0, 1, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    timers.close();
    statuses.close();
    clusters.forEach(ClusterRelease::close);
  }
}
