package io.kvorum.localkube.up;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Prints one line for each change during start-up, with the elapsed time.
public final class StartupProgress {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

  private final PrintWriter out;
  private final long start = System.nanoTime();
  private final Set<String> reported = new LinkedHashSet<>();

  public StartupProgress(PrintWriter out) {
    this.out = out;
  }

  public void say(String what) {
    double seconds = (System.nanoTime() - start) / 1e9;
    out.printf(Locale.ROOT, "%7.1f s  %s%n", seconds, what);
    out.flush();
  }

  /// Waits for a condition and prints changes in the meantime. Returns false on timeout.
  public boolean await(Installation installation, Duration bound, BooleanSupplier condition)
      throws InterruptedException {
    long end = System.nanoTime() + bound.toNanos();
    while (true) {
      boolean holds = condition.getAsBoolean();
      report(installation);
      if (holds || System.nanoTime() >= end) {
        return holds;
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private void report(Installation installation) {
    for (ObjectNode pod : installation.operatorPods()) {
      reportPod("operator", pod);
    }
    for (ObjectNode cluster : installation.clusters()) {
      for (ObjectNode pod : installation.members(cluster)) {
        reportPod(Json.name(pod), pod);
      }
      if (installation.settled(cluster)) {
        once(
            Json.name(cluster)
                + " is available with "
                + Json.text(cluster, "spec", "replicas")
                + " members");
      }
    }
  }

  private void reportPod(String name, ObjectNode pod) {
    String uid = Json.uid(pod);
    if (Json.condition(pod, "Ready")) {
      once(name + " is ready", uid);
    }
    for (JsonNode each : Json.items(pod, "status", "containerStatuses")) {
      String reason = Json.text(each, "state", "waiting", "reason");
      if (!reason.isEmpty() && !reason.equals("ContainerCreating")) {
        once(name + ": " + reason + ": " + Json.text(each, "state", "waiting", "message"), uid);
      } else if (Json.has(each, "state", "running")) {
        once(name + " is starting at " + Json.text(pod, "status", "podIP"), uid);
      }
    }
  }

  private void once(String what, String... about) {
    if (reported.add(what + List.of(about))) {
      say(what);
    }
  }
}
