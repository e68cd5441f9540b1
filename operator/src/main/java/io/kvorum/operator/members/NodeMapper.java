package io.kvorum.operator.members;

import com.google.common.primitives.Longs;
import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.Toleration;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.objects.PodTemplate;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts Nodes to the planner's [NodeView]. It only guesses where a Pod may go, and the
/// scheduler has the last word.
public final class NodeMapper {
  /// A node that has just become ready may not stay so.
  private static final Duration SETTLED = Duration.ofMinutes(1);

  /// A cordon means nothing to a Pod that tolerates this.
  private static final Taint CORDON =
      new Taint("NoSchedule", "node.kubernetes.io/unschedulable", null, null);

  /// Autoscalers set these taints instead of a cordon, before they drain a node.
  private static final Set<String> OF_DRAIN =
      Set.of("karpenter.sh/disrupted", "karpenter.sh/rebooting", "ToBeDeletedByClusterAutoscaler");

  /// Kubernetes sets the taints with this prefix while a node has some condition.
  private static final String OF_CONDITION = "node.kubernetes.io/";

  private NodeMapper() {}

  /// The nodes by name, as places for a Pod with this spec.
  public static Map<String, NodeView> views(List<Node> nodes, PodSpec pod, Instant now) {
    return nodes.stream()
        .collect(
            Collectors.toMap(node -> node.getMetadata().getName(), node -> view(node, pod, now)));
  }

  private static NodeView view(Node node, PodSpec pod, Instant now) {
    boolean ready = PodMapper.isReady(node);
    List<String> taints = untoleratedTaints(node, pod);
    boolean cordoned =
        taints.stream().anyMatch(OF_DRAIN::contains)
            || (node.getSpec() != null
                && Boolean.TRUE.equals(node.getSpec().getUnschedulable())
                && !isTolerated(CORDON, pod));
    boolean closed = cordoned || taints.stream().anyMatch(key -> key.startsWith(OF_CONDITION));
    boolean fits =
        isSelected(node, pod)
            && taints.stream()
                .allMatch(key -> key.startsWith(OF_CONDITION) || OF_DRAIN.contains(key))
            && isLargeEnough(node, pod);
    return new NodeView(
        PodMapper.label(node, PodTemplate.ZONE),
        ready,
        cordoned,
        closed,
        fits,
        ready && !closed && fits && isSettled(node, now));
  }

  /// Whether the rules of the next Pod may exclude a node that those of the running one admit. It
  /// stands in for the Nodes where they cannot be read. Larger requests do not count, or each such
  /// edit would replace all members.
  static boolean narrows(PodSpec next, PodSpec running) {
    return !running.getNodeSelector().entrySet().containsAll(next.getNodeSelector().entrySet())
        || terms(running).stream()
            .anyMatch(old -> terms(next).stream().noneMatch(term -> implies(old, term)))
        || running.getTolerations().stream()
            // Kubernetes gives these to every Pod.
            .filter(each -> each.getTolerationSeconds() == null)
            .anyMatch(each -> !next.getTolerations().contains(each));
  }

  /// Whether a container of the next Pod requests more than it has in the running one. Sums would
  /// not do, because the running Pod may have containers that admission has added.
  static boolean enlarges(PodSpec next, PodSpec running) {
    Map<String, Map<String, BigDecimal>> before =
        containers(running).collect(Collectors.toMap(Container::getName, PodRequests::of));
    return containers(next)
        .anyMatch(
            each -> exceeds(PodRequests.of(each), before.getOrDefault(each.getName(), Map.of())));
  }

  private static boolean exceeds(Map<String, BigDecimal> wanted, Map<String, BigDecimal> had) {
    return wanted.entrySet().stream()
        .anyMatch(each ->
            each.getValue().compareTo(had.getOrDefault(each.getKey(), BigDecimal.ZERO)) > 0);
  }

  private static boolean implies(NodeSelectorTerm narrow, NodeSelectorTerm wide) {
    return narrow.getMatchExpressions().containsAll(wide.getMatchExpressions())
        && narrow.getMatchFields().containsAll(wide.getMatchFields());
  }

  /// The terms of the required node affinity. Any one of them admits a node.
  private static List<NodeSelectorTerm> terms(PodSpec pod) {
    return Optional.ofNullable(pod.getAffinity())
        .map(Affinity::getNodeAffinity)
        .map(NodeAffinity::getRequiredDuringSchedulingIgnoredDuringExecution)
        .map(NodeSelector::getNodeSelectorTerms)
        .orElseGet(() -> List.of(new NodeSelectorTerm()));
  }

  private static boolean isSettled(Node node, Instant now) {
    return node.getStatus().getConditions().stream()
        .noneMatch(each ->
            "Ready".equals(each.getType())
                && each.getLastTransitionTime() != null
                && now.isBefore(Instant.parse(each.getLastTransitionTime()).plus(SETTLED)));
  }

  private static boolean isSelected(Node node, PodSpec pod) {
    Map<String, String> labels = node.getMetadata().getLabels();
    return labels.entrySet().containsAll(pod.getNodeSelector().entrySet())
        && terms(pod).stream()
            .anyMatch(term ->
                term.getMatchExpressions().stream()
                        .allMatch(each -> matches(each, labels.get(each.getKey())))
                    && term.getMatchFields().stream()
                        .allMatch(each -> matches(each, node.getMetadata().getName())));
  }

  private static boolean matches(NodeSelectorRequirement requirement, @Nullable String value) {
    return switch (Objects.requireNonNullElse(requirement.getOperator(), "")) {
      case "In" -> requirement.getValues().contains(value);
      case "NotIn" -> !requirement.getValues().contains(value);
      case "DoesNotExist" -> value == null;
      case "Gt" -> compare(value, requirement) > 0;
      case "Lt" -> compare(value, requirement) < 0;
      default -> value != null;
    };
  }

  /// Compares a label with the requirement's bound; 0 unless both are numbers.
  private static int compare(@Nullable String value, NodeSelectorRequirement requirement) {
    Long number = Longs.tryParse(Objects.toString(value, ""));
    Long bound = Longs.tryParse(String.join(",", requirement.getValues()));
    return number == null || bound == null ? 0 : number.compareTo(bound);
  }

  /// The keys of the taints that keep the Pod away, apart from a cordon.
  private static List<String> untoleratedTaints(Node node, PodSpec pod) {
    return Stream.ofNullable(node.getSpec())
        .flatMap(spec -> spec.getTaints().stream())
        .filter(taint -> !CORDON.getKey().equals(taint.getKey()) && !isTolerated(taint, pod))
        .map(Taint::getKey)
        .toList();
  }

  private static boolean isTolerated(Taint taint, PodSpec pod) {
    return "PreferNoSchedule".equals(taint.getEffect())
        || pod.getTolerations().stream().anyMatch(each -> tolerates(each, taint));
  }

  private static boolean tolerates(Toleration toleration, Taint taint) {
    return isEmptyOr(toleration.getKey(), taint.getKey())
        && isEmptyOr(toleration.getEffect(), taint.getEffect())
        && ("Exists".equals(toleration.getOperator())
            || Objects.toString(toleration.getValue(), "")
                .equals(Objects.toString(taint.getValue(), "")));
  }

  private static boolean isEmptyOr(@Nullable String wanted, String actual) {
    return wanted == null || wanted.isEmpty() || wanted.equals(actual);
  }

  /// Whether the Pod would fit if it had the node to itself. The operator sees no other Pods. A
  /// node has none of a resource that it does not list, unless it has not listed any yet.
  private static boolean isLargeEnough(Node node, PodSpec pod) {
    Map<String, Quantity> has =
        node.getStatus() == null ? Map.of() : node.getStatus().getAllocatable();
    return has.isEmpty() || !exceeds(PodRequests.of(pod), PodRequests.amounts(has));
  }

  /// The containers that keep running.
  private static Stream<Container> containers(PodSpec pod) {
    return Stream.concat(
        pod.getContainers().stream(),
        pod.getInitContainers().stream().filter(each -> each.getRestartPolicy() != null));
  }
}
