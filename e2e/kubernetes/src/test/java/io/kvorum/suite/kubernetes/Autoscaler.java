package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.kvorum.suite.kubernetes.Cloud.Node;
import io.kvorum.suite.soak.Journal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Sizes the pools of a [Cloud] by some [AutoscalerRules]. It orders a node for a member's Pod that
/// cannot be scheduled, but only if it thinks that a new node would help, and keeps the zones even.
final class Autoscaler {
  private static final String REQUIRED_NODES =
      "/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution";

  /// Karpenter repeats its Event about a Pod no more often than this.
  private static final Duration NOMINATION_INTERVAL = Duration.ofMinutes(2);

  private final Kubernetes kubernetes;
  private final Cloud cloud;
  private final AutoscalerRules rules;
  private final Journal journal;

  // Both hold the UIDs of Pods.
  private final Set<String> ignored = new HashSet<>();
  private final Map<String, Long> nominatedAtNanos = new HashMap<>();

  Autoscaler(Kubernetes kubernetes, Cloud cloud, AutoscalerRules rules, Journal journal) {
    this.kubernetes = kubernetes;
    this.cloud = cloud;
    this.rules = rules;
    this.journal = journal;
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
        findNode(pod, empty);
      }
    }
  }

  private void findNode(JsonNode pod, List<Node> empty) {
    if (rules.ignores(pod.at(REQUIRED_NODES))) {
      if (ignored.add(uid(pod))) {
        journal.finding("%s ignores %s: %s".formatted(rules, name(pod), pod.at(REQUIRED_NODES)));
      }
      return;
    }
    JsonNode found = volumeOf(pod);
    JsonNode volume = rules.locates(found) ? found : MissingNode.getInstance();
    Optional<Node> spare = empty.stream().filter(node -> fits(pod, volume, node)).findFirst();
    spare.ifPresent(empty::remove);
    Optional<Node> chosen = spare.or(() -> maybeOrder(pod, volume));
    if (rules == AutoscalerRules.KARPENTER) {
      chosen.ifPresent(node -> nominate(pod, node));
    } else if (spare.isEmpty()) {
      chosen.ifPresent(node -> report(pod, "TriggeredScaleUp", "pool " + node.pool() + " grows"));
    }
  }

  private Optional<Node> maybeOrder(JsonNode pod, JsonNode volume) {
    String pool = pod.at("/spec/nodeSelector").path(Cloud.POOL).asText();
    List<String> taken =
        cloud.openNodes().stream()
            .filter(node -> node.pool().equals(pool))
            .map(Node::zone)
            .toList();
    Optional<Node> ordered =
        Cloud.ZONES.stream()
            .filter(zone -> cloud.works(zone) && fits(pod, volume, new Node("new", pool, zone)))
            .min(Comparator.comparingLong(zone -> taken.stream().filter(zone::equals).count()))
            .map(zone -> cloud.order(pool, zone));
    ordered.ifPresent(
        node -> journal.progress("  %s is ordered for %s".formatted(node.name(), name(pod))));
    return ordered;
  }

  /// Karpenter's Event names the Node once that exists.
  private void nominate(JsonNode pod, Node node) {
    Long last = nominatedAtNanos.get(uid(pod));
    if (last == null || System.nanoTime() - last >= NOMINATION_INTERVAL.toNanos()) {
      nominatedAtNanos.put(uid(pod), System.nanoTime());
      String registered = cloud.isStarting(node) ? "" : ", node/" + node.name();
      report(pod, "Nominated", "Pod should schedule on: nodeclaim/" + node.name() + registered);
    }
  }

  private void report(JsonNode pod, String reason, String message) {
    kubernetes.apply(
        """
        apiVersion: v1
        kind: Event
        metadata: {name: %1$s.%2$s, namespace: %3$s}
        involvedObject: {apiVersion: v1, kind: Pod, namespace: %3$s, name: %1$s, uid: %4$s}
        type: Normal
        reason: %5$s
        message: "%6$s"
        """
            .formatted(
                name(pod), UUID.randomUUID(), kubernetes.namespace(), uid(pod), reason, message));
  }

  private static String name(JsonNode pod) {
    return pod.at("/metadata/name").asText();
  }

  private static String uid(JsonNode pod) {
    return pod.at("/metadata/uid").asText();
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
