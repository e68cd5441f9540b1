package io.kvorum.crds;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/// Writes the manual's page of all fields from the CRDs.
final class ReferencePage {

  private static final String HEAD =
      """
      # Every field of the resources

      This page is generated from the CRDs: edit the descriptions in `crds/`, then run
      `./kvorum test CrdYamlTest -- -Dgolden=rewrite`. `kubectl explain kvc.spec` shows the same text.

      Fields of Kubernetes' own types, such as `resources`, are not listed one by one. They mean what they mean in a Pod.
      """;

  private ReferencePage() {}

  static String of(Collection<String> crds) {
    var page = new StringBuilder(HEAD);
    for (String yaml : crds) {
      JsonNode spec = Serialization.unmarshal(yaml, JsonNode.class).path("spec");
      JsonNode names = spec.path("names");
      String kind = names.path("kind").asText();
      for (JsonNode version : spec.path("versions")) {
        if (!names.has("categories")) {
          page.append(
              "\n## %s\n\n%s\n"
                  .formatted(kind, version.at("/schema/openAPIV3Schema/description").asText()));
          continue;
        }
        page.append(
            "\n## %s\n\n`apiVersion: %s/%s`. List them with `kubectl get %s`.\n"
                .formatted(
                    kind,
                    spec.path("group").asText(),
                    version.path("name").asText(),
                    names.at("/shortNames/0").asText(names.path("plural").asText())));
        for (String part : List.of("spec", "status")) {
          page.append("\n### %s %s\n\n".formatted(kind, part));
          page.append("| field | type | meaning |\n|---|---|---|\n");
          addRows(page, "", version.at("/schema/openAPIV3Schema/properties/" + part));
        }
      }
    }
    return page.toString();
  }

  private static void addRows(StringBuilder page, String prefix, JsonNode object) {
    for (var property : object.path("properties").properties()) {
      String name = prefix + property.getKey();
      JsonNode field = property.getValue();
      if (!field.has("description")) {
        throw new AssertionError("the field " + name + " needs a @JsonPropertyDescription");
      }
      boolean required =
          object.path("required").valueStream().anyMatch(n -> n.asText().equals(property.getKey()));
      page.append("| `%s` | %s | %s |\n".formatted(name, type(field, required), meaning(field)));
      JsonNode inner = field.has("items") ? field.path("items") : field;
      if (isOurs(inner) && !field.path("description").asText().startsWith("As spec.")) {
        addRows(page, name + (field.has("items") ? "[]." : "."), inner);
      }
    }
  }

  /// Kubernetes' own types come without descriptions.
  private static boolean isOurs(JsonNode object) {
    return object.path("properties").valueStream().anyMatch(field -> field.has("description"));
  }

  private static String type(JsonNode field, boolean required) {
    var words = new ArrayList<String>();
    if (field.has("items")) {
      words.add("list of " + scalar(field.path("items")));
    } else {
      words.add(scalar(field));
    }
    if (field.has("minimum") && field.has("type")) {
      words.add("at least " + field.path("minimum").asLong());
    }
    if (field.has("maximum")) {
      words.add("at most " + field.path("maximum").asLong());
    }
    if (required) {
      words.add("required");
    }
    return String.join(", ", words);
  }

  private static String meaning(JsonNode field) {
    JsonNode fallback = field.path("default");
    String text = field.path("description").asText().replace("|", "\\|");
    boolean repeatsItsFields =
        field.path("properties").valueStream().anyMatch(each -> each.has("default"));
    return fallback.isMissingNode() || repeatsItsFields
        ? text
        : text
            + " Default: `"
            + fallback.toString().replace("\"", "").replaceAll("([:,])", "$1 ")
            + "`.";
  }

  private static String scalar(JsonNode field) {
    if (field.has("enum")) {
      return field
          .path("enum")
          .valueStream()
          .map(each -> "`" + each.asText() + "`")
          .collect(Collectors.joining(" / "));
    }
    if (field.has("x-kubernetes-int-or-string")) {
      return "quantity";
    }
    String type = field.path("type").asText("object");
    return field.has("additionalProperties")
        ? "map"
        : type.equals("string") ? field.path("format").asText(type) : type;
  }
}
