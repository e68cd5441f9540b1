package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Spread;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What a member's Pod tells the scheduler, so that members do not fail together.
public final class PodScheduling {
  private PodScheduling() {}

  /// Spreads members over zones as a soft constraint: a member in a crowded zone is better than
  /// none.
  static List<TopologySpreadConstraint> overZones(Naming naming) {
    return List.of(
        new TopologySpreadConstraintBuilder()
            .withTopologyKey(PodTemplate.ZONE)
            .withMaxSkew(1)
            .withWhenUnsatisfiable("ScheduleAnyway")
            .withNewLabelSelector()
            .addToMatchLabels(Labels.CLUSTER, naming.cluster())
            .endLabelSelector()
            .build());
  }

  /// Prefers a separate node for each member, because members on one node fail together.
  static Affinity antiAffinity(Naming naming) {
    return new AffinityBuilder()
        .withNewPodAntiAffinity()
        .addNewPreferredDuringSchedulingIgnoredDuringExecution()
        .withWeight(100)
        .withNewPodAffinityTerm()
        .withTopologyKey("kubernetes.io/hostname")
        .withNewLabelSelector()
        .addToMatchLabels(Labels.CLUSTER, naming.cluster())
        .endLabelSelector()
        .endPodAffinityTerm()
        .endPreferredDuringSchedulingIgnoredDuringExecution()
        .endPodAntiAffinity()
        .build();
  }

  /// Leaves a departing member out of the rules for spreading, so that its successor can have its
  /// place. A required anti-affinity stays, because that of the departing Pod would still apply.
  static void ignore(PodSpec pod, String member) {
    Stream.concat(
            pod.getTopologySpreadConstraints().stream()
                .map(TopologySpreadConstraint::getLabelSelector),
            Optional.ofNullable(pod.getAffinity()).map(Affinity::getPodAntiAffinity).stream()
                .flatMap(anti -> anti.getPreferredDuringSchedulingIgnoredDuringExecution().stream())
                .map(term -> term.getPodAffinityTerm().getLabelSelector()))
        .filter(Objects::nonNull)
        .forEach(selector ->
            selector.setMatchExpressions(
                Stream.concat(
                        selector.getMatchExpressions().stream(),
                        Stream.of(
                            new LabelSelectorRequirement(Labels.MEMBER, "NotIn", List.of(member))))
                    .toList()));
  }

  /// Removes the rules that relate a Pod to other Pods, and keeps what they demand of its node. A
  /// required spread constraint admits only nodes that have its topology label.
  public static void keepOnlyNodeRules(PodSpec pod) {
    List<NodeSelectorRequirement> labelled =
        pod.getTopologySpreadConstraints().stream()
            .filter(spread -> "DoNotSchedule".equals(spread.getWhenUnsatisfiable()))
            .map(
                spread -> new NodeSelectorRequirement(spread.getTopologyKey(), "Exists", List.of()))
            .toList();
    pod.setTopologySpreadConstraints(List.of());
    NodeAffinity nodes = pod.getAffinity() == null ? null : pod.getAffinity().getNodeAffinity();
    pod.setAffinity(nodes == null ? null : new AffinityBuilder().withNodeAffinity(nodes).build());
    if (!labelled.isEmpty()) {
      require(pod, List.of(), labelled);
    }
  }

  /// Adds the requirements to each term of the node affinity, because any one term admits a node.
  private static void require(
      PodSpec pod, List<NodeSelectorRequirement> fields, List<NodeSelectorRequirement> labels) {
    Affinity affinity = Objects.requireNonNullElseGet(pod.getAffinity(), Affinity::new);
    NodeAffinity nodes =
        Objects.requireNonNullElseGet(affinity.getNodeAffinity(), NodeAffinity::new);
    NodeSelector required = nodes.getRequiredDuringSchedulingIgnoredDuringExecution();
    List<NodeSelectorTerm> terms =
        required == null ? List.of(new NodeSelectorTerm()) : required.getNodeSelectorTerms();
    nodes.setRequiredDuringSchedulingIgnoredDuringExecution(
        new NodeSelector(
            terms.stream()
                .map(term ->
                    term.edit()
                        .addAllToMatchFields(fields)
                        .addAllToMatchExpressions(labels)
                        .build())
                .toList()));
    affinity.setNodeAffinity(nodes);
    pod.setAffinity(affinity);
  }

  static void avoid(Pod pod, Spread.Avoided avoided) {
    require(
        pod.getSpec(),
        notIn("metadata.name", avoided.nodes()),
        notIn(PodTemplate.ZONE, avoided.zones()));
    pod.getMetadata()
        .getAnnotations()
        .put(
            Labels.AVOIDED_TOPOLOGY,
            Stream.concat(avoided.nodes().stream(), avoided.zones().stream())
                .collect(Collectors.joining(",")));
  }

  /// A requirement on a field may have only one value.
  private static List<NodeSelectorRequirement> notIn(String key, List<String> values) {
    return values.stream()
        .map(value -> new NodeSelectorRequirement(key, "NotIn", List.of(value)))
        .toList();
  }
}
