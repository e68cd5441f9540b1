package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.kubernetes.Cloud.Node;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sizes the pools of a [Cloud] as the Cluster Autoscaler does. It orders a node for a member's Pod
/// that cannot be scheduled, but only if a new node would help, and keeps the zones even.
final class Autoscaler {
  private static final String REQUIRED_NODES =
      "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution";

  private final Kubernetes kubernetes;
  private final Cloud cloud;
  private final Consumer<String> log;

  Autoscaler(Kubernetes kubernetes, Cloud cloud, Consumer<String> log) {
    this.kubernetes = kubernetes;
    this.cloud = cloud;
    this.log = log;
  }

  /// Orders a node for each waiting Pod that no empty or starting node would take.
  void scaleUp() {
    List<JsonNode> pods = pods();
    var empty = new ArrayList<>(emptyNodes(pods));
    for (JsonNode pod : pods) {
      if (Kubernetes.condition(pod, "PodScheduled")
          .path("reason")
          .asText()
          .equals("Unschedulable")) {
        JsonNode volume = volumeOf(pod);
        empty.stream()
            .filter(node -> fits(pod, volume, node))
            .findFirst()
            .ifPresentOrElse(empty::remove, () -> maybeOrder(pod, volume));
      }
    }
  }

  private void maybeOrder(JsonNode pod, JsonNode volume) {
    String pool = pod.at("/spec/nodeSelector").path(Cloud.POOL).asText();
    List<String> taken =
        cloud.openNodes().stream()
            .filter(node -> node.pool().equals(pool))
            .map(Node::zone)
            .toList();
    Optional<String> best =
        Cloud.ZONES.stream()
            .filter(zone -> cloud.works(zone) && fits(pod, volume, new Node("new", pool, zone)))
            .min(Comparator.comparingLong(zone -> taken.stream().filter(zone::equals).count()));
    best.ifPresent(zone ->
        log.accept(
            cloud.order(pool, zone).name()
                + " is ordered for "
                + pod.at("/metadata/name").asText()));
  }

  /// Removes the pool's nodes that have no member.
  void scaleDown(String pool) {
    emptyNodes(pods()).stream().filter(node -> node.pool().equals(pool)).forEach(cloud::delete);
  }

  private List<JsonNode> pods() {
    return kubernetes
        .get("/api/v1/namespaces/%s/pods".formatted(kubernetes.namespace()))
        .path("items")
        .valueStream()
        .toList();
  }

  private List<Node> emptyNodes(List<JsonNode> pods) {
    List<String> used = pods.stream().map(pod -> pod.at("/spec/nodeName").asText()).toList();
    return cloud.openNodes().stream().filter(node -> !used.contains(node.name())).toList();
  }

  /// The Pod's PersistentVolume; a missing node while it has none.
  private JsonNode volumeOf(JsonNode pod) {
    JsonNode name =
        kubernetes
            .get(
                "/api/v1/namespaces/%s/persistentvolumeclaims/%s"
                    .formatted(kubernetes.namespace(), pod.findValue("claimName").asText()))
            .at("/spec/volumeName");
    return name.isMissingNode()
        ? name
        : kubernetes.get("/api/v1/persistentvolumes/" + name.asText());
  }

  private static boolean fits(JsonNode pod, JsonNode volume, Node node) {
    return pod.at("/spec/nodeSelector").path(Cloud.POOL).asText().equals(node.pool())
        && selects(pod.at(REQUIRED_NODES), node)
        && selects(volume.at("/spec/nodeAffinity/required"), node);
  }

  private static boolean selects(JsonNode selector, Node node) {
    return selector.isMissingNode()
        || selector
            .path("nodeSelectorTerms")
            .valueStream()
            .anyMatch(term ->
                allHold(term.path("matchExpressions"), node.labels())
                    && allHold(term.path("matchFields"), Map.of("metadata.name", node.name())));
  }

  private static boolean allHold(JsonNode requirements, Map<String, String> values) {
    return requirements
        .valueStream()
        .allMatch(each -> holds(each, values.get(each.path("key").asText())));
  }

  private static boolean holds(JsonNode requirement, @Nullable String value) {
    boolean isListed =
        requirement.path("values").valueStream().anyMatch(each -> each.asText().equals(value));
    return switch (requirement.path("operator").asText()) {
      case "In" -> isListed;
      case "NotIn" -> !isListed;
      case "Exists" -> value != null;
      case "DoesNotExist" -> value == null;
      default -> throw new IllegalArgumentException("cannot evaluate " + requirement);
    };
  }
}
