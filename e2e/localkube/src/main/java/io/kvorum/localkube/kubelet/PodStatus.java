package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/// A Pod's status from the state of its containers.
final class PodStatus {

  private PodStatus() {}

  /// The containers of a Pod.
  ///
  /// @param initDone whether all init containers have succeeded
  /// @param stopped whether the Pod is being deleted and its processes have ended
  record Runs(
      List<ContainerRun> init, List<ContainerRun> main, boolean initDone, boolean stopped) {}

  /// Brings the Pod's status up to date.
  static void fill(ObjectNode pod, Runs runs, String address) {
    ObjectNode status = Json.with(pod, "status");
    String phase = phase(pod, runs);
    status.put("phase", phase);
    status.put("hostIP", "127.0.0.1");
    status.put("podIP", address);
    status.putArray("podIPs").addObject().put("ip", address);
    if (!status.has("startTime")) {
      status.put("startTime", now());
    }
    boolean ready = runs.initDone() && runs.main().stream().allMatch(ContainerRun::isReady);
    condition(status, "PodScheduled", "True", "");
    condition(status, "Initialized", truth(runs.initDone()), "ContainersNotInitialized");
    String unready =
        switch (phase) {
          case "Succeeded" -> "PodCompleted";
          case "Failed" -> "PodFailed";
          default -> "ContainersNotReady";
        };
    condition(status, "ContainersReady", truth(ready), unready);
    condition(status, "Ready", truth(ready), unready);
    ArrayNode main = status.putArray("containerStatuses");
    runs.main().forEach(run -> main.add(run.status()));
    if (!runs.init().isEmpty()) {
      ArrayNode init = status.putArray("initContainerStatuses");
      runs.init().forEach(run -> init.add(run.status()));
    }
  }

  private static String phase(ObjectNode pod, Runs runs) {
    String policy = Json.text(pod, "spec", "restartPolicy");
    boolean always = policy.isEmpty() || policy.equals("Always");
    boolean anyEndedBadly = false;
    boolean allEnded = true;
    boolean anyStarted = false;
    for (ContainerRun run : runs.main()) {
      allEnded &= run.state() instanceof ContainerRun.Ended;
      anyStarted |= !(run.state() instanceof ContainerRun.Waiting) || run.restarts() > 0;
      anyEndedBadly |= run.state() instanceof ContainerRun.Ended ended && ended.exitCode() != 0;
    }
    boolean initFailed =
        policy.equals("Never")
            && runs.init().stream()
                .anyMatch(run ->
                    run.state() instanceof ContainerRun.Ended ended && ended.exitCode() != 0);
    if (initFailed) {
      return "Failed";
    }
    if (allEnded && !always && !(anyEndedBadly && policy.equals("OnFailure"))) {
      return anyEndedBadly ? "Failed" : "Succeeded";
    }
    if (runs.stopped()) {
      return allEnded && !anyEndedBadly ? "Succeeded" : "Failed";
    }
    return anyStarted ? "Running" : "Pending";
  }

  private static String truth(boolean holds) {
    return holds ? "True" : "False";
  }

  /// Sets a condition; its time changes only with its status.
  static void condition(ObjectNode status, String type, String value, String reasonIfNot) {
    boolean holds = value.equals("True");
    ArrayNode conditions = Json.withArray(status, "conditions");
    for (JsonNode each : conditions) {
      if (Json.text(each, "type").equals(type)) {
        set((ObjectNode) each, value, holds ? "" : reasonIfNot);
        return;
      }
    }
    set(conditions.addObject().put("type", type), value, holds ? "" : reasonIfNot);
  }

  private static void set(ObjectNode condition, String value, String reason) {
    if (!Json.text(condition, "status").equals(value)) {
      condition.put("status", value);
      condition.put("lastTransitionTime", now());
    }
    condition.remove("reason");
    if (!reason.isEmpty()) {
      condition.put("reason", reason);
    }
  }

  static String now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
