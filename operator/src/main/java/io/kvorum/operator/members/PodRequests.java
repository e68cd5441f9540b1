package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/// What a Pod asks of its node, by resource, as the scheduler counts it.
final class PodRequests {

  private PodRequests() {}

  /// An init container runs beside the sidecars before it. The Pod's own request takes the place of
  /// its containers', and its own limit is the default only if they request nothing.
  static Map<String, BigDecimal> of(PodSpec pod) {
    Map<String, BigDecimal> running = Map.of();
    Map<String, BigDecimal> starting = Map.of();
    for (Container each : pod.getInitContainers()) {
      Map<String, BigDecimal> together = merge(running, of(each), BigDecimal::add);
      starting = merge(starting, together, BigDecimal::max);
      running = each.getRestartPolicy() == null ? running : together;
    }
    for (Container each : pod.getContainers()) {
      running = merge(running, of(each), BigDecimal::add);
    }
    Map<String, BigDecimal> total = merge(running, starting, BigDecimal::max);
    if (pod.getResources() != null) {
      amounts(pod.getResources().getLimits()).forEach(total::putIfAbsent);
      total.putAll(amounts(pod.getResources().getRequests()));
    }
    return merge(total, amounts(pod.getOverhead()), BigDecimal::add);
  }

  /// A limit is the default of a request.
  static Map<String, BigDecimal> of(Container container) {
    return container.getResources() == null
        ? Map.of()
        : merge(
            amounts(container.getResources().getLimits()),
            amounts(container.getResources().getRequests()),
            (_, request) -> request);
  }

  static Map<String, BigDecimal> amounts(Map<String, Quantity> quantities) {
    var amounts = new HashMap<String, BigDecimal>();
    quantities.forEach((name, quantity) -> amounts.put(name, amount(quantity)));
    return amounts;
  }

  private static Map<String, BigDecimal> merge(
      Map<String, BigDecimal> first,
      Map<String, BigDecimal> second,
      BinaryOperator<BigDecimal> both) {
    var merged = new HashMap<>(first);
    second.forEach((name, amount) -> merged.merge(name, amount, both));
    return merged;
  }

  private static BigDecimal amount(@Nullable Quantity quantity) {
    try {
      return quantity == null ? BigDecimal.ZERO : quantity.getNumericalAmount();
    } catch (IllegalArgumentException | ArithmeticException _) {
      // It is not a quantity, which the dry run of the Pod reports.
      return BigDecimal.ZERO;
    }
  }
}
