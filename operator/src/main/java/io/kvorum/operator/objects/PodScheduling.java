package io.kvorum.operator.objects;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorRequirement;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodAffinityTerm;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraintBuilder;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a member's Pod tells the scheduler, so that members do not fail together.
public final class PodScheduling {
  private static final String HOSTNAME = "kubernetes.io/hostname";
  private static final String REQUIRED = "DoNotSchedule";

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
        .withTopologyKey(HOSTNAME)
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
                Stream.concat(selector.getMatchExpressions().stream(), Stream.of(except(member)))
                    .toList()));
  }

  private static LabelSelectorRequirement except(String member) {
    return new LabelSelectorRequirement(Labels.MEMBER, "NotIn", List.of(member));
  }

  /// Replaces all that tells the scheduler where a Pod may go with a copy of the members' rules.
  public static void copyRules(ClusterSettings settings, PodSpec pod) {
    PodSpec member = settings.podSpec().edit().build();
    pod.setNodeName(member.getNodeName());
    pod.setNodeSelector(member.getNodeSelector());
    pod.setTolerations(member.getTolerations());
    pod.setAffinity(member.getAffinity());
    pod.setTopologySpreadConstraints(member.getTopologySpreadConstraints());
    pod.setSchedulerName(member.getSchedulerName());
    pod.setRuntimeClassName(member.getRuntimeClassName());
  }

  /// Makes the members' rules those of the first member of a new cluster, which starts when the old
  /// ones are gone. The rules still count all other Pods. An affinity that selects the members
  /// themselves does not bind the first of them.
  public static void ignoreMembers(PodSpec pod, ClusterSettings settings) {
    Affinity affinity = Objects.requireNonNullElseGet(pod.getAffinity(), Affinity::new);
    if (affinity.getPodAffinity() != null) {
      Map<String, String> labels =
          ClusterObjects.pod(settings, PodTemplate.placeholderPod(Scheme.HTTPS))
              .getMetadata()
              .getLabels();
      affinity
          .getPodAffinity()
          .getRequiredDuringSchedulingIgnoredDuringExecution()
          .removeIf(term -> selects(term.getLabelSelector(), labels));
    }
    if (affinity.getPodAntiAffinity() != null) {
      List<PodAffinityTerm> terms =
          affinity.getPodAntiAffinity().getRequiredDuringSchedulingIgnoredDuringExecution();
      terms.removeIf(term -> isWithinCluster(term.getMatchLabelKeys()));
      for (PodAffinityTerm term : terms) {
        term.getMismatchLabelKeys().remove(Labels.CLUSTER);
        exclude(term.getLabelSelector(), settings.naming());
      }
    }
    for (TopologySpreadConstraint spread : pod.getTopologySpreadConstraints()) {
      if (isWithinCluster(spread.getMatchLabelKeys())) {
        // It then counts no Pod, and still admits only nodes that have its topology label.
        spread.setMatchLabelKeys(List.of());
        spread.setLabelSelector(null);
      }
      exclude(spread.getLabelSelector(), settings.naming());
    }
  }

  /// Removes the labels by which a member's required anti-affinity would repel a Pod.
  public static void removeRepelled(Map<String, String> labels, PodSpec member) {
    Optional.ofNullable(member.getAffinity()).map(Affinity::getPodAntiAffinity).stream()
        .flatMap(anti -> anti.getRequiredDuringSchedulingIgnoredDuringExecution().stream())
        .map(PodAffinityTerm::getLabelSelector)
        .filter(selector -> selects(selector, labels))
        .toList()
        .forEach(selector -> {
          selector.getMatchLabels().keySet().forEach(labels::remove);
          selector.getMatchExpressions().forEach(each -> labels.remove(each.getKey()));
        });
  }

  private static boolean isWithinCluster(List<String> matchLabelKeys) {
    return Stream.of(Labels.CLUSTER, Labels.CLUSTER_UID, Labels.INSTANCE)
        .anyMatch(matchLabelKeys::contains);
  }

  private static void exclude(@Nullable LabelSelector selector, Naming naming) {
    if (selector != null) {
      selector
          .getMatchExpressions()
          .add(new LabelSelectorRequirement(Labels.CLUSTER, "NotIn", List.of(naming.cluster())));
    }
  }

  private static boolean selects(@Nullable LabelSelector selector, Map<String, String> labels) {
    return selector != null
        && labels.entrySet().containsAll(selector.getMatchLabels().entrySet())
        && selector.getMatchExpressions().stream()
            .allMatch(each ->
                switch (String.valueOf(each.getOperator())) {
                  case "In" -> each.getValues().contains(labels.get(each.getKey()));
                  case "NotIn" -> !each.getValues().contains(labels.get(each.getKey()));
                  case "Exists" -> labels.containsKey(each.getKey());
                  default -> !labels.containsKey(each.getKey());
                });
  }

  /// Admits only these of the nodes, so no autoscaler adds one for the Pod. A requirement on a
  /// field may have only one value.
  public static void requireOneOf(PodSpec pod, List<String> nodes) {
    var terms = new ArrayList<NodeSelectorTerm>();
    for (String node : nodes) {
      PodSpec copy = pod.edit().build();
      require(
          copy,
          List.of(new NodeSelectorRequirement("metadata.name", "In", List.of(node))),
          List.of());
      terms.addAll(required(copy).getNodeSelectorTerms());
    }
    require(pod, List.of(), List.of());
    required(pod).setNodeSelectorTerms(terms);
  }

  private static NodeSelector required(PodSpec pod) {
    return pod.getAffinity().getNodeAffinity().getRequiredDuringSchedulingIgnoredDuringExecution();
  }

  /// Removes the rules that relate a Pod to other Pods, and keeps what they demand of its node. A
  /// required spread constraint admits only nodes that have its topology label. Every node has a
  /// hostname, and Karpenter ignores a Pod that asks for one.
  public static void keepOnlyNodeRules(PodSpec pod) {
    List<NodeSelectorRequirement> labelled =
        pod.getTopologySpreadConstraints().stream()
            .filter(spread -> isRequired(spread) && !HOSTNAME.equals(spread.getTopologyKey()))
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

  /// Keeps a member's new Pod out of the avoided zones, and away from the members on the avoided
  /// nodes. It names no node, because Karpenter would then add none for the Pod.
  public static void avoid(Pod pod, Spread.Avoided avoided, List<ObservedMember> members) {
    if (avoided.equals(Spread.Avoided.NOTHING)) {
      return;
    }
    List<String> others =
        members.stream()
            .filter(member -> avoided.nodes().contains(member.node()))
            .map(ObservedMember::name)
            .toList();
    if (!others.isEmpty()) {
      keepApart(pod, others);
    }
    if (!avoided.zones().isEmpty()) {
      require(
          pod.getSpec(),
          List.of(),
          List.of(new NodeSelectorRequirement(PodTemplate.ZONE, "NotIn", avoided.zones())));
    }
    pod.getMetadata()
        .getAnnotations()
        .put(
            Labels.AVOIDED_TOPOLOGY,
            Stream.concat(avoided.nodes().stream(), avoided.zones().stream())
                .collect(Collectors.joining(",")));
  }

  /// Admits no node that runs one of these members. A required anti-affinity would also bind their
  /// next Pods for as long as this one runs, but a spread constraint binds only its own Pod.
  ///
  /// With fewer nodes than `minDomains`, the scheduler takes the emptiest node to have no Pod. The
  /// new Pod counts too, so a skew of one leaves room for no other.
  ///
  /// A Pod may have only one required constraint on nodes. So the user's own is tightened.
  private static void keepApart(Pod pod, List<String> others) {
    var spreads = new ArrayList<>(pod.getSpec().getTopologySpreadConstraints());
    TopologySpreadConstraint overNodes =
        spreads.stream()
            .filter(spread -> isRequired(spread) && HOSTNAME.equals(spread.getTopologyKey()))
            .findFirst()
            .orElse(null);
    if (overNodes == null) {
      overNodes = overNodes(pod.getMetadata().getName(), others);
      spreads.add(overNodes);
    } else if (overNodes.getLabelSelector() != null) {
      // A predecessor whose node is avoided must count, although it is ignored elsewhere.
      LabelSelector selector = overNodes.getLabelSelector();
      selector.setMatchExpressions(
          selector.getMatchExpressions().stream()
              .filter(each -> others.stream().map(PodScheduling::except).noneMatch(each::equals))
              .toList());
    }
    overNodes.setMaxSkew(1);
    overNodes.setMinDomains(Integer.MAX_VALUE);
    pod.getSpec().setTopologySpreadConstraints(spreads);
  }

  private static TopologySpreadConstraint overNodes(String member, List<String> others) {
    List<String> all = Stream.concat(Stream.of(member), others.stream()).toList();
    return new TopologySpreadConstraintBuilder()
        .withTopologyKey(HOSTNAME)
        .withWhenUnsatisfiable(REQUIRED)
        .withNewLabelSelector()
        .withMatchExpressions(new LabelSelectorRequirement(Labels.MEMBER, "In", all))
        .endLabelSelector()
        .build();
  }

  private static boolean isRequired(TopologySpreadConstraint spread) {
    return REQUIRED.equals(spread.getWhenUnsatisfiable());
  }
}
