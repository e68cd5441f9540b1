package io.kvorum.bench.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.bench.compare.GoLoad;
import io.kvorum.bench.load.Progress;
import io.kvorum.bench.results.BenchMetric;
import io.kvorum.bench.results.LoadResult;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Takes one cluster through all changes with kubectl, and times each until `Ready`.
///
/// @param rest the pause after each change. A load goes on in it, and meets the new members.
record Trial(LocalKubernetes kubernetes, Engine engine, Duration rest) {

  private static final String NAME = "bench";
  private static final String CLUSTER = "storecluster/" + NAME;
  private static final int KEYS = 1_000;

  /// The first members serve the load for this many rests, so that they are warm.
  private static final int FIRST_RESTS = 5;

  Map<Change, Map<BenchMetric, Double>> runIdle() {
    var figures = new EnumMap<Change, Map<BenchMetric, Double>>(Change.class);
    for (Change change : Change.values()) {
      Pacing.pause(rest);
      figures.put(change, Map.of(BenchMetric.SECONDS, time(change)));
    }
    return figures;
  }

  /// A cluster that forms has no clients yet, so that change is left out.
  Map<Change, Map<BenchMetric, Double>> runUnderLoad(int rate) throws IOException {
    double _ = time(Change.FORM);
    List<String> flags = clientFlags();
    try (var fill = new GoLoad("batch -fill -batch=100 -keys=" + KEYS, flags)) {
      fill.run().checked();
    }
    String updates = "update -conns=10 -clients=%1$d -rate=%1$d -keys=%2$d".formatted(rate, KEYS);
    try (var load = new GoLoad(updates, flags)) {
      var _ = load.runFor(rest.multipliedBy(FIRST_RESTS));
    }
    var figures = new EnumMap<Change, Map<BenchMetric, Double>>(Change.class);
    for (Change change : List.of(Change.GROW, Change.SHRINK, Change.REPLACE, Change.RESTART)) {
      try (GoLoad load = new GoLoad(updates, flags).begin()) {
        double seconds = time(change);
        Pacing.pause(rest);
        LoadResult result = load.end();
        Progress.say("  " + result);
        figures.put(
            change,
            Map.of(
                BenchMetric.SECONDS,
                seconds,
                BenchMetric.P99,
                result.p99Millis(),
                BenchMetric.FAILED,
                (double) result.failed()));
      }
    }
    return figures;
  }

  /// The clients reach the Service by its address, which the members' certificate does not name.
  private List<String> clientFlags() throws IOException {
    String address = kubernetes.get("service/" + NAME + "-client").at("/spec/clusterIP").asText();
    JsonNode secret = kubernetes.get("secret/" + NAME + "-client-app").path("data");
    var flags = new ArrayList<>(List.of("--endpoints=" + address + ":2379", "--skip-verify"));
    for (var file : Map.of("cacert", "ca.crt", "cert", "tls.crt", "key", "tls.key").entrySet()) {
      byte[] content = Base64.getDecoder().decode(secret.path(file.getValue()).asText());
      flags.add("--%s=%s".formatted(file.getKey(), kubernetes.write(file.getValue(), content)));
    }
    return flags;
  }

  private double time(Change change) {
    List<String> before = pods();
    Runnable timed = prepare(change);
    Instant at = Instant.now();
    long begun = System.nanoTime();
    timed.run();
    kubernetes.await(CLUSTER, "condition=Ready");
    double seconds = (System.nanoTime() - begun) / 1e9;
    Progress.say(
        "  %s at %s: %s s".formatted(change.text(), at, BenchMetric.SECONDS.format(seconds)));
    check(change, before);
    return seconds;
  }

  /// Does what must not be timed, and returns the remainder.
  private Runnable prepare(Change change) {
    return switch (change) {
      case FORM -> {
        String manifest =
            "{apiVersion: kvorum.io/v1beta1, kind: StoreCluster, metadata: {name: %s}, spec: %s}"
                .formatted(NAME, engine.spec());
        yield () -> kubernetes.apply("---\n" + manifest);
      }
      case GROW, SHRINK ->
          () -> kubernetes.patch(CLUSTER, "{\"replicas\":%d}".formatted(change.members()));
      case REPLACE -> {
        String victim = follower();
        kubernetes.loseVolume(victim);
        // No edit tells an outdated Ready from a new one.
        yield () -> kubernetes.await("storemember/" + victim, "delete");
      }
      case RESTART -> () -> kubernetes.patch(CLUSTER, "{\"config\":{\"maxTxnOps\":256}}");
    };
  }

  private String follower() {
    JsonNode status = kubernetes.get(CLUSTER).path("status");
    return status
        .path("members")
        .valueStream()
        .map(member -> member.path("name").asText())
        .filter(name -> !name.equals(status.path("leader").asText()))
        .findFirst()
        .orElseThrow();
  }

  /// A time counts only if the cluster was ready because the change had been made.
  private void check(Change change, List<String> podsBefore) {
    int voters = kubernetes.get(CLUSTER).at("/status/votingReplicas").asInt();
    long newPods = pods().stream().filter(pod -> !podsBefore.contains(pod)).count();
    if (voters != change.members() || newPods != change.newPods()) {
      throw new IllegalStateException(
          "after '%s' the cluster is ready with %d voters and %d new Pods"
              .formatted(change.text(), voters, newPods));
    }
  }

  private List<String> pods() {
    return kubernetes
        .get("pods")
        .path("items")
        .valueStream()
        .map(pod -> pod.at("/metadata/uid").asText())
        .toList();
  }
}
