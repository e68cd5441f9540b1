package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.util.List;
import java.util.Optional;

/// What a Job's `podFailurePolicy` makes of a failed Pod.
///
/// @param action `Count`, `Ignore` or `FailJob`
/// @param message which rule matched, and why
record PodFailure(String action, String message) {

  /// The first rule that matches decides. Without one, the failure counts.
  static PodFailure of(ObjectNode job, ObjectNode pod) {
    List<JsonNode> rules = Json.items(job, "spec", "podFailurePolicy", "rules");
    for (int i = 0; i < rules.size(); i++) {
      JsonNode rule = rules.get(i);
      Optional<String> match =
          rule.has("onExitCodes") ? exitCode(rule.path("onExitCodes"), pod) : condition(rule, pod);
      if (match.isPresent()) {
        String action = Json.text(rule, "action");
        return new PodFailure(
            action, "%s matching %s rule at index %d".formatted(match.get(), action, i));
      }
    }
    return new PodFailure("Count", "");
  }

  private static Optional<String> exitCode(JsonNode codes, ObjectNode pod) {
    String only = Json.text(codes, "containerName");
    boolean listed = Json.text(codes, "operator").equals("In");
    for (JsonNode container : PodJson.containerStatuses(pod)) {
      String name = Json.text(container, "name");
      long code = Json.number(container, 0, "state", "terminated", "exitCode");
      if (code != 0
          && (only.isEmpty() || only.equals(name))
          && Json.texts(codes, "values").contains(Long.toString(code)) == listed) {
        return Optional.of(
            "Container %s for pod %s failed with exit code %d"
                .formatted(name, fullName(pod), code));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> condition(JsonNode rule, ObjectNode pod) {
    for (JsonNode pattern : Json.items(rule, "onPodConditions")) {
      for (JsonNode condition : Json.items(pod, "status", "conditions")) {
        String type = Json.text(condition, "type");
        if (type.equals(Json.text(pattern, "type"))
            && Json.text(condition, "status").equals(Json.text(pattern, "status"))) {
          return Optional.of("Pod %s has condition %s".formatted(fullName(pod), type));
        }
      }
    }
    return Optional.empty();
  }

  private static String fullName(ObjectNode pod) {
    return ControllerClient.namespace(pod) + "/" + ControllerClient.name(pod);
  }
}
