package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.Selector;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Assigns each Pod to a ready node that matches its node selector, required affinity and volumes,
/// preferring the node with the fewest Pods that have the same labels. Taints, resources and
/// anti-affinity are ignored.
final class Scheduler {

  private static final String REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution";

  /// A node for a Pod, or why there is none.
  sealed interface Choice {}

  record Node(String name) implements Choice {}

  record Unschedulable(String why) implements Choice {}

  private Scheduler() {}

  /// @param claims the Pod's existing claims
  static Choice choose(
      ObjectNode pod,
      List<ObjectNode> nodes,
      List<ObjectNode> pods,
      List<ObjectNode> claims,
      List<ObjectNode> volumes) {
    List<ObjectNode> placed =
        pods.stream()
            .filter(each -> !Json.text(each, "spec", "nodeName").isEmpty() && !PodJson.isOver(each))
            .toList();
    for (JsonNode volume : Json.items(pod, "spec", "volumes")) {
      String obstacle = obstacle(pod, volume, claims, placed);
      if (!obstacle.isEmpty()) {
        return new Unschedulable(obstacle);
      }
    }
    List<String> pinned =
        claims.stream()
            .map(claim -> Provisioner.nodeOfClaim(claim, volumes))
            .filter(node -> !node.isEmpty())
            .toList();
    return nodes.stream()
        .filter(Scheduler::accepts)
        .filter(node -> fits(pod, node) && meetsNodeAffinity(pod, node))
        .filter(node -> meetsPodAffinity(pod, node, nodes, placed))
        .map(node -> Json.text(node, "metadata", "name"))
        .filter(node -> pinned.stream().allMatch(node::equals))
        .min(
            Comparator.<String>comparingLong(node -> similar(pod, placed, node))
                .thenComparing(Comparator.naturalOrder()))
        .<Choice>map(Node::new)
        .orElseGet(() ->
            new Unschedulable(
                "0/"
                    + nodes.size()
                    + " nodes are available: no ready node matches the Pod's node selector and volumes"));
  }

  /// Why no node can give the Pod this volume, or "".
  private static String obstacle(
      ObjectNode pod, JsonNode volume, List<ObjectNode> claims, List<ObjectNode> placed) {
    String name = PodJson.claimName(pod, volume);
    if (name.isEmpty()) {
      return "";
    }
    String subject = "persistentvolumeclaim \"" + name + "\"";
    ObjectNode claim =
        claims.stream()
            .filter(each -> Json.text(each, "metadata", "name").equals(name))
            .findFirst()
            .orElse(null);
    if (claim == null) {
      return volume.has("ephemeral")
          ? "waiting for ephemeral volume controller to create the " + subject
          : subject + " not found";
    }
    if (Json.has(claim, "metadata", "deletionTimestamp")) {
      return subject + " is being deleted";
    }
    boolean owned =
        Json.items(claim, "metadata", "ownerReferences").stream()
            .anyMatch(owner -> Json.text(owner, "uid").equals(Json.text(pod, "metadata", "uid")));
    if (volume.has("ephemeral") && !owned) {
      return subject + " was not created for this Pod";
    }
    boolean taken =
        Json.texts(claim, "spec", "accessModes").contains("ReadWriteOncePod")
            && placed.stream().anyMatch(other -> PodJson.uses(other, claim));
    return taken ? subject + " has the access mode ReadWriteOncePod, and another Pod uses it" : "";
  }

  /// One of the terms must match. The only field that a term can select is the node's name.
  private static boolean meetsNodeAffinity(ObjectNode pod, ObjectNode node) {
    ObjectNode fields = Json.object();
    Json.with(fields, "metadata", "labels")
        .put("metadata.name", Json.text(node, "metadata", "name"));
    List<JsonNode> terms =
        Json.items(pod, "spec", "affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms");
    for (JsonNode term : terms) {
      ObjectNode byField = Json.object();
      byField.set("matchExpressions", term.path("matchFields"));
      if (Selector.ofObject(term).selects(node) && Selector.ofObject(byField).selects(fields)) {
        return true;
      }
    }
    return terms.isEmpty();
  }

  /// Each term must select a Pod of the same namespace in the node's topology domain. The first Pod
  /// of a group that selects itself may go anywhere.
  private static boolean meetsPodAffinity(
      ObjectNode pod, ObjectNode node, List<ObjectNode> nodes, List<ObjectNode> placed) {
    for (JsonNode term : Json.items(pod, "spec", "affinity", "podAffinity", REQUIRED)) {
      Selector selector = Selector.ofObject(term.path("labelSelector"));
      List<String> hosts =
          placed.stream()
              .filter(other ->
                  Json.text(other, "metadata", "namespace")
                      .equals(Json.text(pod, "metadata", "namespace")))
              .filter(selector::selects)
              .map(other -> Json.text(other, "spec", "nodeName"))
              .toList();
      String key = Json.text(term, "topologyKey");
      String domain = Json.text(node, "metadata", "labels", key);
      boolean near =
          nodes.stream()
              .filter(each -> hosts.contains(Json.text(each, "metadata", "name")))
              .anyMatch(each -> Json.text(each, "metadata", "labels", key).equals(domain));
      if (domain.isEmpty() || !(near || (hosts.isEmpty() && selector.selects(pod)))) {
        return false;
      }
    }
    return true;
  }

  private static boolean accepts(ObjectNode node) {
    return !Json.flag(node, "spec", "unschedulable") && Nodes.isReady(node);
  }

  private static boolean fits(ObjectNode pod, ObjectNode node) {
    return Json.fields(pod, "spec", "nodeSelector").stream()
        .allMatch(wanted ->
            Json.text(node, "metadata", "labels", wanted.getKey())
                .equals(wanted.getValue().asText()));
  }

  private static long similar(ObjectNode pod, List<ObjectNode> pods, String node) {
    JsonNode labels = Json.at(pod, "metadata", "labels");
    return pods.stream()
        .filter(each -> Json.text(each, "spec", "nodeName").equals(node))
        .mapToLong(each -> alike(labels, Json.at(each, "metadata", "labels")) ? 100 : 1)
        .sum();
  }

  private static boolean alike(@Nullable JsonNode a, @Nullable JsonNode b) {
    return Json.fields(a).stream()
        .anyMatch(label ->
            label.getKey().endsWith("/cluster")
                && Json.text(b, label.getKey()).equals(label.getValue().asText()));
  }
}
