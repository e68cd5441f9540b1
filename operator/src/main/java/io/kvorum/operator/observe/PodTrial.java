package io.kvorum.operator.observe;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.FieldValidateable.Validation;
import io.kvorum.operator.plan.Desired;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.PodTemplate;
import io.kvorum.operator.pods.Refusal;
import io.kvorum.operator.pods.Settings;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Whether Kubernetes would take the Pod that members shall have by now. It is asked by a dry run
/// before any Pod makes room for it: one that is refused afterwards leaves a member down.
final class PodTrial {

  private static final Duration GOOD_FOR = Duration.ofSeconds(30);

  /// Serials begin with 1, so no member ever has this name.
  private static final int NOBODY = 0;

  /// What an admission webhook is said to do that cannot be asked without consequences.
  private static final String NO_DRY_RUN = "does not support dry run";

  private record Answer(String template, String refusal, Instant at) {}

  private final KubernetesClient client;
  private final Map<String, Answer> answers = new ConcurrentHashMap<>();

  PodTrial(KubernetesClient client) {
    this.client = client;
  }

  /// Why it is refused; empty when it is taken, or when every Pod is like it already.
  String refusal(Settings settings, Desired desired, Collection<Pod> pods, Instant now) {
    String fault = PodTemplate.fault(settings);
    if (!fault.isEmpty()) {
      return fault;
    }
    String template = desired.templates().of(desired.peerScheme());
    Pod older =
        pods.stream()
            .filter(pod -> !template.equals(PodTemplate.identity(settings, pod)))
            .findFirst()
            .orElse(null);
    // Kubernetes drops a misspelt field of a Pod unless it is asked as here.
    boolean firstWithPatch =
        pods.isEmpty() && desired.replicas() > 0 && settings.podTemplate().spec() != null;
    if (older == null && !firstWithPatch) {
      answers.remove(settings.uid());
      return "";
    }
    Answer known = answers.get(settings.uid());
    if (known == null
        || !known.template().equals(template)
        || Duration.between(known.at(), now).abs().compareTo(GOOD_FOR) >= 0) {

      known = new Answer(template, ask(settings, desired, older), now);
      answers.put(settings.uid(), known);
    }
    return known.refusal();
  }

  private String ask(Settings settings, Desired desired, @Nullable Pod older) {
    Pod wanted =
        ClusterObjects.pod(
            settings,
            new Step.CreatePod(
                settings.naming().member(NOBODY),
                Step.StartsAs.EXISTING,
                List.of(),
                desired.peerScheme(),
                PodState.Role.VOTER,
                ""));
    try {
      client.resource(wanted).dryRun(true).fieldValidation(Validation.STRICT).create();
      return "";
    } catch (KubernetesClientException e) {
      String words = Refusal.words(e).orElse("it cannot be asked: " + e.getMessage());
      boolean roomComesBack =
          words.contains("exceeded quota") && older != null && !asksForMore(older, wanted);
      return roomComesBack || words.contains(NO_DRY_RUN) ? "" : words;
    }
  }

  /// A full quota refuses one Pod more and takes one that replaces another, unless it is larger.
  private static boolean asksForMore(Pod older, Pod wanted) {
    Map<String, BigDecimal> before = resources(older);
    return resources(wanted).entrySet().stream()
        .anyMatch(each ->
            each.getValue().compareTo(before.getOrDefault(each.getKey(), BigDecimal.ZERO)) > 0);
  }

  /// Requests and limits of all containers together.
  private static Map<String, BigDecimal> resources(Pod pod) {
    var sums = new HashMap<String, BigDecimal>();
    Stream.concat(
            pod.getSpec().getContainers().stream(), pod.getSpec().getInitContainers().stream())
        .map(Container::getResources)
        .filter(Objects::nonNull)
        .forEach(asked -> {
          add(sums, "requests.", asked.getRequests());
          add(sums, "limits.", asked.getLimits());
        });
    return sums;
  }

  private static void add(
      Map<String, BigDecimal> sums, String kind, @Nullable Map<String, Quantity> amounts) {
    if (amounts != null) {
      amounts.forEach(
          (name, amount) -> sums.merge(kind + name, amount.getNumericalAmount(), BigDecimal::add));
    }
  }
}
