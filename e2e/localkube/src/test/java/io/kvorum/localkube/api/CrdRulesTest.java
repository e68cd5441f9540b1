package io.kvorum.localkube.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import io.kvorum.testkit.Golden;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Which custom resource definitions are refused, and why.
final class CrdRulesTest {

  private static final Path SHIPPED =
      Path.of(System.getProperty("kvorum.root"), "manifests/charts/kvorum/files/crds");

  private static final YAMLMapper YAML = new YAMLMapper();

  private static final String WIDGETS =
      """
      metadata: {name: widgets.example.io}
      spec:
        group: example.io
        scope: Namespaced
        names: {plural: widgets, kind: Widget}
        versions:
        - name: v1
          served: true
          storage: true
          schema: {openAPIV3Schema: {type: object, properties: {}}}
      """;

  @Test
  void refusals_areThoseOfARealApiServer() throws Exception {
    Golden.script(Path.of("src/test/resources/definitions/refused.txt"), CrdRulesTest::refusals);
  }

  private static String refusals(Golden.Case command) throws IOException {
    var definition = (ObjectNode) YAML.readTree(WIDGETS);
    var place =
        JsonPointer.compile(
            command.name().equals("schema")
                ? "/spec/versions/0/schema/openAPIV3Schema/properties/spec"
                : command.args().getFirst());
    ((ObjectNode) definition.at(place.head()))
        .set(place.last().getMatchingProperty(), YAML.readTree(command.input()));
    return new CrdRules()
        .check(definition).stream().map(FieldError::sentence).collect(Collectors.joining("\n"));
  }

  @Test
  void everyDefaultOfOurDefinitions_isJudgedAndAccepted() throws IOException {
    int defaults = 0;
    for (ObjectNode definition : shipped()) {
      assertThat(new CrdRules().check(definition)).isEmpty();
      for (JsonNode field : definition.findParents("default")) {
        defaults++;
        JsonNode right = ((ObjectNode) field).replace("default", Json.array());
        assertThat(new CrdRules().check(definition))
            .as("with a list as default of %s", field)
            .extracting(FieldError::path)
            .anyMatch(path -> path.endsWith(".default"));
        ((ObjectNode) field).set("default", right);
      }
    }
    assertThat(defaults).isPositive();
  }

  private static List<ObjectNode> shipped() throws IOException {
    try (Stream<Path> files = Files.list(SHIPPED)) {
      List<Path> sorted = files.sorted().toList();
      assertThat(sorted).hasSize(5);
      var definitions = new ArrayList<ObjectNode>();
      for (Path file : sorted) {
        definitions.add((ObjectNode) YAML.readTree(file.toFile()));
      }
      return definitions;
    }
  }
}
