package io.kvorum.operator.members;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Toleration;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.FieldValidateable.Validation;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodRevision;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks with a dry run that Kubernetes accepts the desired Pod. This happens before an old Pod is
/// deleted, because a rejection afterwards would leave a member down.
public final class PodDryRun {

  private static final Duration CACHE_TTL = Duration.ofSeconds(30);

  /// Serials start at 1, so this never collides with a member's name.
  private static final int PLACEHOLDER_SERIAL = 0;

  /// The error text for an admission webhook that has side effects and so rejects dry runs.
  private static final String NO_DRY_RUN = "does not support dry run";

  private static final Pattern QUOTA =
      Pattern.compile(
          "exceeded quota: \\S+, requested: (?<requested>\\S+), used: (?<used>\\S+), limited: (?<limited>\\S+)");

  private record Answer(List<Object> subject, @Nullable Finding rejection, Instant at) {}

  private final KubernetesClient client;
  private @Nullable Answer known;

  /// The last Pod that was accepted, as Kubernetes would have stored it.
  private @Nullable Pod admitted;

  public PodDryRun(KubernetesClient client) {
    this.client = client;
  }

  /// The reason why the desired Pod is rejected. Empty if it is accepted, or if all Pods already
  /// match it.
  public Optional<Finding> rejection(ClusterSettings settings, Collection<Pod> pods, Instant now) {
    DesiredState desired = settings.desired();
    String template = desired.templates().of(desired.peerScheme());
    List<Object> subject = List.of(template, settings.inheritedMetadata());
    Pod older =
        pods.stream()
            .filter(pod ->
                !template.equals(PodRevision.identity(settings, pod))
                    || !Labels.hasInherited(settings, pod))
            .findFirst()
            .orElse(null);
    boolean lacksAll = pods.isEmpty() && desired.replicas() > 0;
    if (older == null && !lacksAll) {
      known = null;
      return Optional.empty();
    }

    if (known == null
        || !known.subject().equals(subject)
        || Duration.between(known.at(), now).abs().compareTo(CACHE_TTL) >= 0) {

      known = new Answer(subject, ask(settings, desired, older), now);
    }
    return Optional.ofNullable(known.rejection());
  }

  /// The spec of the desired Pod. After a dry run it has what admission adds, such as the
  /// tolerations of a RuntimeClass or the requests of a LimitRange. Without one, it has the
  /// tolerations that admission has added to the members' Pods.
  ///
  /// @param proven the last Pod settings that worked
  public PodSpec admitted(ClusterSettings settings, @Nullable String proven, Collection<Pod> pods) {
    DesiredState desired = settings.desired();
    String template = desired.templates().of(desired.peerScheme());
    return admitted != null && template.equals(PodRevision.identity(settings, admitted))
        ? admitted.getSpec()
        : settings.podSpec().edit().addAllToTolerations(added(settings, proven, pods)).build();
  }

  /// The tolerations that all Pods have, although their settings do not name them. Another
  /// RuntimeClass would add others.
  private static List<Toleration> added(
      ClusterSettings settings, @Nullable String proven, Collection<Pod> pods) {
    List<PodSpec> running = pods.stream().map(Pod::getSpec).filter(Objects::nonNull).toList();
    if (proven == null || running.isEmpty()) {
      return List.of();
    }
    boolean isCurrent = proven.equals(settings.desired().podSettings());
    PodSpec asked = (isCurrent ? settings : settings.withPodSettings(proven)).podSpec();
    if (!Objects.equals(asked.getRuntimeClassName(), settings.podSpec().getRuntimeClassName())) {
      return List.of();
    }
    var added = new ArrayList<>(running.getFirst().getTolerations());
    running.forEach(pod -> added.retainAll(pod.getTolerations()));
    added.removeAll(asked.getTolerations());
    return List.copyOf(added);
  }

  /// Whether Kubernetes accepts the Pod of `newer` and rejects that of `older`. It tries `newer`
  /// first, so that an outage that ends in between is not blamed on `older`.
  public boolean acceptsOnly(ClusterSettings newer, ClusterSettings older) {
    return ask(newer, newer.desired(), null) == null && ask(older, older.desired(), null) != null;
  }

  private @Nullable Finding ask(
      ClusterSettings settings, DesiredState desired, @Nullable Pod older) {
    Pod wanted =
        ClusterObjects.pod(
            settings,
            new Step.CreatePod(
                settings.naming().member(PLACEHOLDER_SERIAL),
                Step.StartsAs.EXISTING,
                List.of(),
                desired.peerScheme(),
                PodState.Role.VOTER,
                ""));
    try {
      admitted = client.resource(wanted).dryRun(true).fieldValidation(Validation.STRICT).create();
      return null;
    } catch (KubernetesClientException e) {
      String words =
          ApiRejection.messageOf(e)
              .orElse("the dry run of creating the Pod failed: " + e.getMessage());
      // Only a Pod that has got as far as the quota is known to have valid quantities.
      boolean roomComesBack =
          older != null && fitsInPlaceOf(older, words) && !asksForMore(older, wanted);
      // The API server checks the name last, so a name conflict means that the Pod is valid.
      boolean nameIsTaken =
          e.getStatus() != null && "AlreadyExists".equals(e.getStatus().getReason());
      return roomComesBack || nameIsTaken || words.contains(NO_DRY_RUN)
          ? null
          : new Finding(
              ApiRejection.isInvalid(e) ? Reason.INVALID_SPEC : Reason.REQUEST_REJECTED,
              withoutPlaceholder(words, settings.naming()));
    }
  }

  /// A reader would look for a Pod with the dry run's name.
  private static String withoutPlaceholder(String words, Naming naming) {
    String name = Pattern.quote(naming.member(PLACEHOLDER_SERIAL));
    return words
        .replaceAll("(pods|Pod) \"" + name + "\"", "the Pod")
        .replaceAll("\\b" + name + "\\b", naming.cluster() + "-N");
  }

  /// Whether `words` is a quota error for an additional Pod, although the Pod would fit as a
  /// replacement for `older`. False if the quota was lowered below current usage.
  private static boolean fitsInPlaceOf(Pod older, String words) {
    Matcher quota = QUOTA.matcher(words);
    if (!quota.find()) {
      return false;
    }
    Map<String, BigDecimal> room = resources(older);
    Map<String, BigDecimal> needed = amounts(quota.group("requested"));
    amounts(quota.group("used")).forEach((name, used) -> needed.merge(name, used, BigDecimal::add));
    amounts(quota.group("limited"))
        .forEach((name, limit) -> room.merge(name, limit, BigDecimal::add));
    return !exceeds(needed, room);
  }

  /// Parses a list such as `cpu=500m,pods=1`, using the same keys as `resources`.
  private static Map<String, BigDecimal> amounts(String text) {
    var amounts = new HashMap<String, BigDecimal>();
    for (String each : text.split(",", -1)) {
      String[] pair = each.split("=", 2);
      String name = pair[0].matches(".*[./].*|pods") ? pair[0] : "requests." + pair[0];
      amounts.put(name, new Quantity(pair[1]).getNumericalAmount());
    }
    return amounts;
  }

  /// Whether `wanted` needs more of any resource than `older`. A quota may then have room to
  /// enlarge the first member but not the last.
  private static boolean asksForMore(Pod older, Pod wanted) {
    return exceeds(resources(wanted), resources(older));
  }

  private static boolean exceeds(Map<String, BigDecimal> amounts, Map<String, BigDecimal> limits) {
    return amounts.entrySet().stream()
        .anyMatch(each ->
            each.getValue().compareTo(limits.getOrDefault(each.getKey(), BigDecimal.ZERO)) > 0);
  }

  /// What a quota counts: the Pod itself, and requests and limits of all containers together.
  private static Map<String, BigDecimal> resources(Pod pod) {
    var sums = new HashMap<>(Map.of("pods", BigDecimal.ONE, "count/pods", BigDecimal.ONE));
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
