package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds out whether an autoscaler is starting a node for a member's Pod. There is no Node for most
/// of that time, so only the Pod's Events tell.
public final class NodeOrders {
  /// The reasons of Cluster Autoscaler and of Karpenter.
  private static final Set<String> REASONS = Set.of("TriggeredScaleUp", "Nominated");

  /// Karpenter's message names the Node once that exists.
  private static final Pattern NODE = Pattern.compile("\\bnode/([^\\s,]+)");

  /// A search for Events is costly for the API server.
  private static final Duration CACHE_TTL = Duration.ofSeconds(5);

  /// @param orders the messages of the autoscaler's Events
  private record Answer(ReadResult<List<String>> orders, Instant at) {}

  private final KubernetesClient client;

  /// By the Pods' UIDs.
  private final Map<String, Answer> answers = new HashMap<>();

  public NodeOrders(KubernetesClient client) {
    this.client = client;
  }

  /// Adds an ordered node to the Pod's state. Events are read only for a young Pod that would
  /// otherwise be replaced, or share a node. If they cannot be read, a node may be on its way.
  public PodState.Present complete(
      PodState.Present state, Pod pod, Map<String, NodeView> nodes, Instant now) {
    boolean isReplaceable =
        state.role() == PodState.Role.VOTER && state.initialPeerUrls().size() > 1;
    if (state.problem() != PodState.Problem.UNSCHEDULABLE
        || !(state.placement().restricted() || isReplaceable)
        || now.isAfter(PodMapper.created(pod).plus(PodState.Placement.ORDER_LIMIT))) {
      return state;
    }
    answers.values().removeIf(old -> Duration.between(old.at, now).abs().compareTo(CACHE_TTL) >= 0);
    boolean isOrdered =
        switch (answers.computeIfAbsent(state.uid(), _ -> new Answer(orders(pod), now)).orders) {
          case ReadResult.Known<List<String>>(List<String> orders) ->
              !orders.isEmpty() && orders.stream().noneMatch(order -> hasArrived(order, nodes));
          case ReadResult.Unknown<List<String>> _ -> true;
        };
    return isOrdered ? state.withOrderedNode() : state;
  }

  private ReadResult<List<String>> orders(Pod pod) {
    try {
      return new ReadResult.Known<>(
          Pages.list(
                  client
                      .v1()
                      .events()
                      .inNamespace(pod.getMetadata().getNamespace())
                      .withField("involvedObject.uid", pod.getMetadata().getUid()))
              .filter(event -> REASONS.contains(String.valueOf(event.getReason())))
              .map(Event::getMessage)
              .filter(Objects::nonNull)
              .toList());
    } catch (KubernetesClientException e) {
      return new ReadResult.Unknown<>(ApiRejection.message(e));
    }
  }

  /// Whether the node is there, and so does not help. Karpenter also orders one for a Pod whose
  /// local volume is elsewhere.
  private static boolean hasArrived(String order, Map<String, NodeView> nodes) {
    return NODE.matcher(order)
        .results()
        .map(name -> nodes.get(name.group(1)))
        .anyMatch(node -> node != null && node.open());
  }
}
