package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Validates a Job's `podFailurePolicy`.
final class FailurePolicyRules {

  private FailurePolicyRules() {}

  static List<FieldError> check(JsonNode jobSpec) {
    var errors = new ArrayList<FieldError>();
    JsonNode pod = jobSpec.path("template").path("spec");
    if (Json.text(pod, "restartPolicy").equals("OnFailure")) {
      errors.add(
          FieldError.invalid(
              "spec.template.spec.restartPolicy",
              "OnFailure",
              "only \"Never\" is supported when podFailurePolicy is specified"));
    }
    if (!Json.text(jobSpec, "podReplacementPolicy").equals("Failed")) {
      errors.add(
          FieldError.unsupported(
              "spec.podReplacementPolicy",
              jobSpec.path("podReplacementPolicy"),
              Json.strings(List.of("Failed"))));
    }
    List<JsonNode> rules = Json.items(jobSpec, "podFailurePolicy", "rules");
    for (int i = 0; i < rules.size(); i++) {
      JsonNode rule = rules.get(i);
      String path = "spec.podFailurePolicy.rules[" + i + "]";
      JsonNode codes = Json.at(rule, "onExitCodes");
      if ((codes == null) == Json.items(rule, "onPodConditions").isEmpty()) {
        errors.add(
            FieldError.invalid(
                path, rule, "exactly one of onExitCodes and onPodConditions is required"));
      } else if (codes != null) {
        checkContainerName(codes, pod, path + ".onExitCodes.containerName", errors);
        checkValues(codes, path + ".onExitCodes.values", errors);
      }
    }
    return errors;
  }

  private static void checkContainerName(
      JsonNode codes, JsonNode pod, String path, List<FieldError> errors) {
    String name = Json.text(codes, "containerName");
    boolean known =
        Stream.of("containers", "initContainers")
            .flatMap(list -> Json.items(pod, list).stream())
            .anyMatch(container -> Json.text(container, "name").equals(name));
    if (codes.has("containerName") && !known) {
      errors.add(
          FieldError.invalid(
              path,
              name,
              "must be one of the container or initContainer names in the pod template"));
    }
  }

  private static void checkValues(JsonNode codes, String path, List<FieldError> errors) {
    List<Integer> values = Json.items(codes, "values").stream().map(JsonNode::asInt).toList();
    JsonNode shown = codes.path("values");
    if (values.isEmpty()) {
      errors.add(FieldError.invalid(path, shown, "at least one value is required"));
    }
    if (values.contains(0) && Json.text(codes, "operator").equals("In")) {
      errors.add(FieldError.invalid(path, shown, "must not be 0 for the In operator"));
    }
    if (!values.equals(values.stream().sorted().toList())) {
      errors.add(FieldError.invalid(path, shown, "must be ordered"));
    }
  }
}
