package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.DeleteOptions.Propagation;
import io.kvorum.localkube.api.Disruptions;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Handles Pods on unreachable or deleted nodes, as Kubernetes does. They are evicted when their
/// tolerations expire, and stay Terminating until the node returns. They are removed some time
/// after the node is deleted. Until then they keep their last status.
final class NodeLifecycleController implements Controller {

  private static final String UNREACHABLE = "node.kubernetes.io/unreachable";

  /// How long Kubernetes waits for a deleted node to register again.
  private static final Duration QUARANTINE = Duration.ofSeconds(40);

  private final ControllerClient objects;
  private final InstantSource clock;
  private final Map<String, Instant> missingSince = new HashMap<>();

  NodeLifecycleController(ControllerClient objects, InstantSource clock) {
    this.clock = clock;
    this.objects = objects;
  }

  @Override
  public Duration reconcile() {
    List<ObjectNode> nodes = objects.all("nodes");
    List<ObjectNode> pods = objects.all("pods");
    Set<String> names = new HashSet<>();
    Duration next = NO_HURRY;
    for (ObjectNode node : nodes) {
      names.add(ControllerClient.name(node));
      boolean lost = !Json.condition(node, "Ready");
      taint(node, lost);
      if (lost) {
        for (ObjectNode pod : on(node, pods)) {
          next = Controller.shorter(next, evict(pod, node));
        }
      }
    }
    missingSince.keySet().removeAll(names);
    for (ObjectNode pod : pods) {
      String node = Json.text(pod, "spec", "nodeName");
      if (!node.isEmpty() && !names.contains(node)) {
        next =
            Controller.shorter(
                next, collect(pod, missingSince.computeIfAbsent(node, _ -> clock.instant())));
      }
    }
    return next;
  }

  /// Removes a Pod of a deleted node after the quarantine. Returns the time left.
  private Duration collect(ObjectNode pod, Instant since) {
    Duration left = Duration.between(clock.instant(), since.plus(QUARANTINE));
    if (left.isPositive()) {
      return left.plusMillis(10);
    }
    objects.change("pods", pod, NodeLifecycleController::failed);
    objects.delete(objects.api().type("pods"), pod, DeleteOptions.now(ControllerClient.uid(pod)));
    return NO_HURRY;
  }

  /// No kubelet will report the end of a Pod whose node is gone, and its Job may wait for it.
  private static ObjectNode failed(ObjectNode pod) {
    if (!PodJson.isOver(pod)) {
      Disruptions.mark(pod, "DeletionByPodGC", "PodGC: node no longer exists");
      Json.with(pod, "status").put("phase", "Failed");
    }
    return pod;
  }

  private static List<ObjectNode> on(ObjectNode node, List<ObjectNode> pods) {
    return pods.stream()
        .filter(pod -> Json.text(pod, "spec", "nodeName").equals(ControllerClient.name(node)))
        .toList();
  }

  private void taint(ObjectNode node, boolean lost) {
    boolean tainted =
        Json.items(node, "spec", "taints").stream()
            .anyMatch(each -> Json.text(each, "key").equals(UNREACHABLE));
    if (tainted == lost) {
      return;
    }
    objects.change(
        "nodes",
        node,
        now -> {
          var taints = Json.array();
          for (JsonNode each : Json.items(now, "spec", "taints")) {
            if (!Json.text(each, "key").equals(UNREACHABLE)) {
              taints.add(each);
            }
          }
          if (lost) {
            for (String effect : List.of("NoSchedule", "NoExecute")) {
              taints
                  .addObject()
                  .put("key", UNREACHABLE)
                  .put("effect", effect)
                  .put("timeAdded", ControllerClient.now());
            }
          }
          Json.with(now, "spec").set("taints", taints);
          return now;
        });
  }

  /// Deletes the Pod when its toleration expires. Returns the time left.
  private Duration evict(ObjectNode pod, ObjectNode node) {
    if (ControllerClient.ending(pod)) {
      return NO_HURRY;
    }
    Instant since =
        Json.items(node, "spec", "taints").stream()
            .filter(each -> Json.text(each, "key").equals(UNREACHABLE))
            .map(each -> Json.text(each, "timeAdded"))
            .filter(time -> !time.isEmpty())
            .map(Instant::parse)
            .findFirst()
            .orElse(clock.instant());
    long tolerated = tolerated(pod);
    if (tolerated < 0) {
      return NO_HURRY;
    }
    Duration left = Duration.between(clock.instant(), since.plusSeconds(tolerated));
    if (left.isNegative() || left.isZero()) {
      objects.change(
          "pods",
          pod,
          now ->
              Disruptions.mark(
                  now, "DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint"));
      objects.delete(objects.api().type("pods"), pod, Propagation.BACKGROUND);
      return NO_HURRY;
    }
    return left.plusMillis(10);
  }

  /// Seconds that the Pod tolerates a lost node; negative means forever.
  private static long tolerated(ObjectNode pod) {
    for (JsonNode each : Json.items(pod, "spec", "tolerations")) {
      String key = Json.text(each, "key");
      String effect = Json.text(each, "effect");
      boolean meant = key.isEmpty() || key.equals(UNREACHABLE);
      if (meant && (effect.isEmpty() || effect.equals("NoExecute"))) {
        return Json.number(each, -1, "tolerationSeconds");
      }
    }
    return 0;
  }
}
