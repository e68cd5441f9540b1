package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.util.List;

/// Computes PodDisruptionBudgets, and rejects evictions that would violate one.
public final class Disruptions {

  /// The current numbers of a PodDisruptionBudget.
  public record Budget(long expected, long desired, long healthy, long allowed) {}

  private final ResourceApi api;

  public Disruptions(ResourceApi api) {
    this.api = api;
  }

  /// Throws when evicting this Pod would break a budget.
  public void checkEviction(ObjectNode pod) {
    if (PodJson.isOver(pod)) {
      return;
    }
    String namespace = Json.text(pod, "metadata", "namespace");
    for (ObjectNode each : api.all(api.type("poddisruptionbudgets.policy"), namespace)) {
      boolean covers = Selector.ofObject(each.path("spec").path("selector")).selects(pod);
      if (covers
          && !(tolerates(each) && !Json.condition(pod, "Ready"))
          && budget(each).allowed() <= 0) {
        throw ApiException.tooManyRequests(
            "Cannot evict pod as it would violate the pod's disruption budget "
                + Json.text(each, "metadata", "name")
                + ".");
      }
    }
  }

  /// Gives an unfinished Pod the condition DisruptionTarget, which a Job's failure policy can
  /// match.
  public static ObjectNode mark(ObjectNode pod, String reason, String message) {
    if (!PodJson.isOver(pod) && !Json.condition(pod, "DisruptionTarget")) {
      Json.withArray(Json.with(pod, "status"), "conditions")
          .addObject()
          .put("type", "DisruptionTarget")
          .put("status", "True")
          .put("lastTransitionTime", Metadata.now())
          .put("reason", reason)
          .put("message", message);
    }
    return pod;
  }

  private static boolean tolerates(ObjectNode budget) {
    return Json.text(budget, "spec", "unhealthyPodEvictionPolicy").equals("AlwaysAllow");
  }

  public Budget budget(ObjectNode budget) {
    Selector selector = Selector.ofObject(budget.path("spec").path("selector"));
    List<ObjectNode> pods =
        api.all(api.type("pods"), Json.text(budget, "metadata", "namespace")).stream()
            .filter(selector::selects)
            .toList();
    long expected = pods.size();
    long healthy =
        pods.stream()
            .filter(pod ->
                Json.condition(pod, "Ready") && !Json.has(pod, "metadata", "deletionTimestamp"))
            .count();
    JsonNode most = Json.at(budget, "spec", "maxUnavailable");
    long desired =
        most != null
            ? Math.max(0, expected - share(most, expected))
            : share(budget.path("spec").path("minAvailable"), expected);
    return new Budget(expected, desired, healthy, Math.max(0, healthy - desired));
  }

  /// A number, or a percentage of a whole, rounded up.
  static long share(JsonNode value, long whole) {
    String text = value.asText("0");
    return text.endsWith("%")
        ? (Long.parseLong(text.substring(0, text.length() - 1)) * whole + 99) / 100
        : Long.parseLong(text);
  }
}
