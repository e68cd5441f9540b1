package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Applies random, concurrent faults and edits, and reverts each after a while. The cluster
/// recovers, loses no data, and its status matches what a client sees. A soak run takes an hour.
@Timeout(value = 2, unit = TimeUnit.HOURS)
@AnyKubernetes
@Disruptive
@Tag("kubernetes")
final class ChaosIT {
  private static final boolean SOAKS = Effort.wanted() == Effort.SOAK;
  private static final Duration BOUND = ClusterFixture.SETTLES;

  /// An operator may have to start over, and wait for the lease of the one before.
  private static final Duration STATUS_FOLLOWS = Duration.ofMinutes(2);

  private static final String MANIFEST =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata: {name: chaos}
      spec: {replicas: 3, tls: {client: {source: None}}, failurePolicy: {replaceAfter: 10s}}
      """;

  private enum Fault {
    KILL,
    PAUSE,
    DELETE_POD,
    DELETE_CLAIM,
    WIPE,
    LOSE_NODE,
    DRAIN,
    KILL_OPERATOR,
    EDIT_SERVICE,
    /// No packet reaches the member's address, while it can dial the others. It changes the
    /// machine's routes, so only a soak as root on the local Kubernetes does it.
    PARTITION
  }

  private enum Edit {
    NONE("{}"),
    GROW("{'replicas':5}"),
    LABEL("{'podTemplate':{'metadata':{'labels':{'team':'a'}}}}"),
    INVALID_LABEL("{'podTemplate':{'spec':{'nodeSelector':{'team':'not valid!'}}}}"),
    NO_NODE("{'podTemplate':{'spec':{'nodeSelector':{'disk':'none'}}}}"),
    NO_IMAGE("{'image':{'repository':'example.org/stroe'}}"),
    NO_SECRET("{'tls':{'peer':{'source':'Secret','secretRef':{'name':'none'}}}}"),
    PAUSED("{'paused':true}"),
    UNDO("{'replicas':3,'podTemplate':null,'image':null,'tls':{'peer':null},'paused':null}");

    private final String spec;

    Edit(String spec) {
      this.spec = spec.replace('\'', '"');
    }
  }

  @Test
  void cluster_underFaultsAndEdits_losesNothing_andTellsTheTruth(Kubernetes kubernetes)
      throws Exception {
    long seed = Long.getLong("seed", SOAKS ? new SplittableRandom().nextLong() : 1);
    var random = new SplittableRandom(seed);
    List<Edit> edits = List.copyOf(EnumSet.complementOf(EnumSet.of(Edit.UNDO)));
    try (var cluster = new ClusterFixture(kubernetes, "chaos", 3, MANIFEST);
        var availabilityProbe = cluster.availabilityProbe()) {
      List<Fault> faults =
          Stream.of(Fault.values()).filter(each -> offers(kubernetes, each)).toList();
      Instant end = Instant.now().plus(Duration.ofHours(1));
      for (int round = 1;
          SOAKS ? Instant.now().isBefore(end) : round <= Effort.choose(2, 6);
          round++) {
        Fault fault = faults.get(random.nextInt(faults.size()));
        Edit edit = edits.get(random.nextInt(edits.size()));
        String member = cluster.members().get(random.nextInt(3));
        Duration lasts = Duration.ofMillis(random.nextInt(Effort.choose(5_000, 25_000)));
        String what =
            "seed %d, round %d: %s of %s, edit %s, for %d s"
                .formatted(seed, round, fault, member, edit, lasts.toSeconds());
        System.out.println(what);

        cluster.act(
            what,
            3,
            () -> {
              try (AutoCloseable _ = begin(fault, kubernetes, member)) {
                kubernetes.patch("chaos", edit.spec);
                Pacing.pause(lasts);
                kubernetes.patch("chaos", Edit.UNDO.spec);
              }
              Kubernetes.await(
                  what + ": it is healthy",
                  BOUND,
                  () ->
                      kubernetes
                          .storeCluster("chaos")
                          .at("/status/health")
                          .asText()
                          .equals("Healthy"));
            });

        Duration disagreement = availabilityProbe.takeDisagreement();
        System.out.printf(
            "  longest outage %d ms, status behind for %d ms%n",
            availabilityProbe.takeOutage().toMillis(), disagreement.toMillis());
        assertThat(disagreement).as(what).isLessThan(STATUS_FOLLOWS);
      }
      cluster.act("a quorum hangs", 3, () -> hangQuorum(kubernetes, cluster.members()));
      System.out.println(availabilityProbe.looks() + " times the status was held against a write");
      cluster.checkHistory();
    }
  }

  private static boolean offers(Kubernetes kubernetes, Fault fault) {
    return switch (fault) {
      case LOSE_NODE -> kubernetes.canPowerOff();
      case PARTITION ->
          SOAKS
              && kubernetes instanceof LocalKubernetes
              && System.getProperty("user.name").equals("root");
      default -> true;
    };
  }

  /// Other faults may be over before the status has to tell of them.
  private static void hangQuorum(Kubernetes kubernetes, List<String> members) throws Exception {
    try (AutoCloseable _ = begin(Fault.PAUSE, kubernetes, members.get(0));
        AutoCloseable _ = begin(Fault.PAUSE, kubernetes, members.get(1))) {
      Kubernetes.await(
          "the status tells of it",
          BOUND,
          () ->
              kubernetes
                  .storeCluster("chaos")
                  .at("/status/conditions")
                  .valueStream()
                  .anyMatch(each ->
                      each.path("type").asText().equals("Available")
                          && !each.path("status").asText().equals("True")));
    }
  }

  /// Does the harm. Closing takes it back, or waits for the operator to do so.
  private static AutoCloseable begin(Fault fault, Kubernetes kubernetes, String member) {
    String node = kubernetes.pod(member).at("/spec/nodeName").asText();
    String address = kubernetes.pod(member).at("/status/podIP").asText();
    Kubernetes.Container container = kubernetes.container(member);
    switch (fault) {
      case KILL -> kubernetes.signal(container, "KILL");
      case PAUSE -> kubernetes.signal(container, "STOP");
      case DELETE_POD -> kubernetes.kubectl("delete", "pod", member, "--wait=false");
      case DELETE_CLAIM -> kubernetes.kubectl("delete", "pvc", member, "--wait=false");
      case WIPE -> kubernetes.wipe(member);
      case LOSE_NODE -> kubernetes.powerOff(node);
      // The budget may hold it up: a node can have two members.
      case DRAIN ->
          kubernetes.tryKubectl(
              "", "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=20s");
      case KILL_OPERATOR -> kubernetes.killOperator();
      case EDIT_SERVICE ->
          kubernetes.kubectl(
              "patch",
              "svc",
              "chaos-client",
              "-p",
              "{\"spec\":{\"selector\":{\"app\":\"other\"}}}");
      case PARTITION -> blackHole("add", address);
    }
    return () -> {
      switch (fault) {
        case KILL, DELETE_POD, KILL_OPERATOR -> {}
        case PAUSE -> kubernetes.signal(container, "CONT");
        case DELETE_CLAIM, WIPE ->
            Kubernetes.await(
                member + " is replaced",
                BOUND,
                () -> !kubernetes.members("chaos").contains(member));
        case LOSE_NODE -> kubernetes.powerOn(node);
        case DRAIN -> kubernetes.kubectl("uncordon", node);
        case EDIT_SERVICE ->
            Kubernetes.await(
                "the Service is fixed",
                BOUND,
                () ->
                    !kubernetes
                        .kubectl("get", "svc", "chaos-client", "-o", "jsonpath={.spec.selector}")
                        .contains("other"));
        case PARTITION -> blackHole("delete", address);
      }
    };
  }

  private static void blackHole(String verb, String address) {
    Program.Result result =
        Program.command("ip", "route", verb, "blackhole", address, "table", "local").run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }
}
