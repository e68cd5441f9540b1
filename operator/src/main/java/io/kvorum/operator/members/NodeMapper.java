package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Taint;
import io.fabric8.kubernetes.api.model.Toleration;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Converts Nodes to the planner's [NodeView]. It only guesses where a Pod may go, and the
/// scheduler has the last word.
public final class NodeMapper {
  /// A node that has just become ready may not stay so.
  private static final Duration SETTLED = Duration.ofMinutes(1);

  private NodeMapper() {}

  /// The nodes by name, as places for a Pod with this spec.
  public static Map<String, NodeView> views(List<Node> nodes, PodSpec pod, Instant now) {
    return nodes.stream()
        .collect(
            Collectors.toMap(node -> node.getMetadata().getName(), node -> view(node, pod, now)));
  }

  private static NodeView view(Node node, PodSpec pod, Instant now) {
    boolean ready = PodMapper.isReady(node);
    boolean cordoned =
        node.getSpec() != null && Boolean.TRUE.equals(node.getSpec().getUnschedulable());
    return new NodeView(
        PodMapper.label(node, PodTemplate.ZONE),
        ready,
        cordoned,
        ready
            && !cordoned
            && isSettled(node, now)
            && isSelected(node, pod)
            && isTolerated(node, pod));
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
        && Optional.ofNullable(pod.getAffinity())
            .map(Affinity::getNodeAffinity)
            .map(NodeAffinity::getRequiredDuringSchedulingIgnoredDuringExecution)
            .map(required ->
                required.getNodeSelectorTerms().stream()
                    .anyMatch(term ->
                        term.getMatchExpressions().stream()
                                .allMatch(each -> matches(each, labels.get(each.getKey())))
                            && term.getMatchFields().stream()
                                .allMatch(each -> matches(each, node.getMetadata().getName()))))
            .orElse(true);
  }

  private static boolean matches(NodeSelectorRequirement requirement, @Nullable String value) {
    return switch (Objects.requireNonNullElse(requirement.getOperator(), "")) {
      case "In" -> requirement.getValues().contains(value);
      case "NotIn" -> !requirement.getValues().contains(value);
      case "DoesNotExist" -> value == null;
      default -> value != null;
    };
  }

  private static boolean isTolerated(Node node, PodSpec pod) {
    return node.getSpec() == null
        || node.getSpec().getTaints().stream()
            .allMatch(taint ->
                "PreferNoSchedule".equals(taint.getEffect())
                    || pod.getTolerations().stream().anyMatch(each -> tolerates(each, taint)));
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
}
