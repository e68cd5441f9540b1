package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import io.kvorum.localkube.schema.Quantity;
import io.kvorum.localkube.store.ObjectStore;
import io.kvorum.localkube.store.VersionedObject;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Enforces ResourceQuotas on object counts, CPU, memory and storage. Scopes are ignored, and a
/// quota's status is not updated.
final class Quotas {
  private static final Pattern OF_CONTAINERS =
      Pattern.compile("(?:(requests|limits)\\.)?(cpu|memory)");

  private Quotas() {}

  /// Throws if creating or updating the object would exceed a quota of its namespace.
  static void admit(ObjectStore store, ResourceType type, ObjectNode object) {
    String namespace = Json.text(object, "metadata", "namespace");
    if (!type.namespaced()) {
      return;
    }
    for (VersionedObject quota : store.list("resourcequotas", namespace).items()) {
      for (Map.Entry<String, JsonNode> limit : Json.fields(quota.object(), "spec", "hard")) {
        String refusal =
            refusal(
                quota.key().name(),
                limit,
                type,
                object,
                store.list(type.storage(), namespace).items());
        if (!refusal.isEmpty()) {
          throw ApiException.forbidden(type, Json.text(object, "metadata", "name"), refusal);
        }
      }
    }
  }

  private static String refusal(
      String quota,
      Map.Entry<String, JsonNode> limit,
      ResourceType type,
      ObjectNode object,
      List<VersionedObject> there) {
    String resource = limit.getKey();
    List<JsonNode> asked = amounts(resource, type, object);
    BigDecimal more = sum(asked);
    BigDecimal used = BigDecimal.ZERO;
    boolean isNew = true;
    for (VersionedObject other : there) {
      BigDecimal taken = sum(amounts(resource, type, other.object()));
      used = used.add(taken);
      if (other.key().name().equals(Json.text(object, "metadata", "name"))) {
        more = more.subtract(taken);
        isNew = false;
      }
    }
    if (isNew && asked.stream().anyMatch(JsonNode::isMissingNode)) {
      return "failed quota: %s: must specify %s".formatted(quota, resource);
    }
    return more.signum() > 0 && used.add(more).compareTo(sum(List.of(limit.getValue()))) > 0
        ? "exceeded quota: %1$s, requested: %2$s=%3$s, used: %2$s=%4$s, limited: %2$s=%5$s"
            .formatted(
                quota,
                resource,
                more.toPlainString(),
                used.toPlainString(),
                limit.getValue().asText())
        : "";
  }

  /// The amounts of a resource that an object uses. A container that sets none gives a missing
  /// node.
  private static List<JsonNode> amounts(String resource, ResourceType type, ObjectNode object) {
    if (type.qualified().equals("pods")
        && PodJson.isOver(object)
        && !resource.startsWith("count/")) {
      return List.of();
    }
    if (resource.equals(type.qualified()) || resource.equals("count/" + type.qualified())) {
      return List.of(IntNode.valueOf(1));
    }
    if (resource.equals("requests.storage") && type.qualified().equals("persistentvolumeclaims")) {
      return List.of(object.at("/spec/resources/requests/storage"));
    }
    Matcher name = OF_CONTAINERS.matcher(resource);
    if (!type.qualified().equals("pods") || !name.matches()) {
      return List.of();
    }
    String wanted =
        "/resources/%s/%s"
            .formatted(name.group(1) == null ? "requests" : name.group(1), name.group(2));
    // A container's request defaults to its limit.
    return Json.items(object, "spec", "containers").stream()
        .map(each ->
            each.at(
                each.at(wanted).isMissingNode() ? "/resources/limits/" + name.group(2) : wanted))
        .toList();
  }

  private static BigDecimal sum(List<JsonNode> amounts) {
    return amounts.stream()
        .flatMap(amount -> Quantity.parse(amount.asText()).stream())
        .map(Quantity::value)
        .reduce(BigDecimal.ZERO, BigDecimal::add);
  }
}
