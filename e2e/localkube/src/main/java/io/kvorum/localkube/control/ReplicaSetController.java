package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions.Propagation;
import io.kvorum.localkube.api.Selector;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Keeps as many Pods as each ReplicaSet asks for.
final class ReplicaSetController implements Controller {

  private static final String RESOURCE = "replicasets.apps";

  private final ControllerClient objects;

  ReplicaSetController(ControllerClient objects) {
    this.objects = objects;
  }

  @Override
  public Duration reconcile() {
    for (ObjectNode set : objects.all(RESOURCE)) {
      List<ObjectNode> pods = adopt(set);
      if (!ControllerClient.ending(set)) {
        settle(set, pods);
      }
      report(set, pods);
    }
    return NO_HURRY;
  }

  /// The ReplicaSet's active Pods. Adopts orphaned Pods that match its selector.
  private List<ObjectNode> adopt(ObjectNode set) {
    Selector selector = Selector.ofObject(set.path("spec").path("selector"));
    var pods = new ArrayList<ObjectNode>();
    for (ObjectNode pod : objects.in("pods", ControllerClient.namespace(set))) {
      if (PodJson.isOver(pod) || ControllerClient.ending(pod) || !selector.selects(pod)) {
        continue;
      }
      boolean stray =
          Json.items(pod, "metadata", "ownerReferences").stream()
              .noneMatch(each -> Json.flag(each, "controller"));
      if (stray && !ControllerClient.ending(set)) {
        objects.change(
            "pods",
            pod,
            now -> {
              Json.withArray(Json.with(now, "metadata"), "ownerReferences")
                  .add(ControllerClient.controlledBy(set));
              return now;
            });
        pods.add(pod);
      } else if (ControllerClient.isControlledBy(pod, set)) {
        pods.add(pod);
      }
    }
    return pods;
  }

  private void settle(ObjectNode set, List<ObjectNode> pods) {
    long wanted = Json.number(set, 1, "spec", "replicas");
    for (long missing = wanted - pods.size(); missing > 0; missing--) {
      objects.create("pods", ControllerClient.podOf(set));
    }
    pods.stream()
        .sorted(Comparator.comparing(ReplicaSetController::scaleDownKey))
        .limit(Math.max(0, pods.size() - wanted))
        .forEach(pod -> objects.delete(objects.api().type("pods"), pod, Propagation.BACKGROUND));
  }

  /// The sort key for scaling down: unscheduled Pods first, then unready ones, then the youngest.
  private static String scaleDownKey(ObjectNode pod) {
    String placed = Json.text(pod, "spec", "nodeName").isEmpty() ? "0" : "1";
    String ready = Json.condition(pod, "Ready") ? "1" : "0";
    String age = Json.text(pod, "metadata", "creationTimestamp");
    var inverted = new StringBuilder();
    age.chars().forEach(c -> inverted.append((char) (Character.MAX_VALUE - c)));
    return placed + ready + inverted;
  }

  private void report(ObjectNode set, List<ObjectNode> pods) {
    long ready = pods.stream().filter(pod -> Json.condition(pod, "Ready")).count();
    ObjectNode status = Json.object();
    status.put("replicas", pods.size());
    if (!pods.isEmpty()) {
      status.put("fullyLabeledReplicas", pods.size());
    }
    if (ready > 0) {
      status.put("readyReplicas", ready);
      status.put("availableReplicas", ready);
    }
    status.put("observedGeneration", Json.number(set, 0, "metadata", "generation"));
    objects.status(RESOURCE, set, status);
  }
}
