package io.kvorum.suite.charts;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// `helm upgrade --reuse-values` gives the new chart the installed chart's defaults in place of its
/// own. A template cannot read `values.yaml`, so each chart fills in what is missing from a copy,
/// `files/defaults.yaml`, which `-Dgolden=rewrite` regenerates.
@Tag("kubernetes")
final class ReusedValuesIT {

  /// The copy lacks these defaults. They go to Kubernetes as they are, and null takes them away.
  private static final List<String> REMOVABLE =
      List.of(
          "/spec/replicas",
          "/spec/storage",
          "/backups/schedule",
          "/dashboards/labels/grafana_dashboard",
          "/resources",
          "/podSecurityContext",
          "/securityContext",
          "/tolerations");

  /// What the schemas require. Every release has these values, so add none.
  private static final List<String> REQUIRED =
      List.of("/spec", "/networkPolicy/clients", "/networkPolicy/scrapers");

  private static final YAMLMapper YAML =
      YAMLMapper.builder().disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER).build();

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  void copyOfTheDefaults_isComplete(Chart chart) throws IOException {
    JsonNode defaults = defaults(chart.directory());
    for (String path : REMOVABLE) {
      JsonPointer value = JsonPointer.compile(path);
      if (defaults.at(value.head()) instanceof ObjectNode parent) {
        parent.remove(value.last().getMatchingProperty());
      }
    }

    Golden.file(
        chart.directory().resolve("files/defaults.yaml"),
        "# Made from values.yaml: ./kvorum test ReusedValuesIT -- -Dgolden=rewrite\n"
            + YAML.writeValueAsString(defaults));
  }

  @ParameterizedTest
  @EnumSource
  void defaultsOfTheLastRelease_areEnough(Chart chart) throws IOException {
    Path released =
        Releases.last().directory().resolve(ProjectRoot.find().relativize(chart.directory()));
    JsonNode old = defaults(released);
    Path reusing = withDefaults(chart, old);

    // Today's chart gets them as values, so that a default which has changed is no difference.
    assertThat(chart.render(reusing, "{}")).isEqualTo(chart.render(old.toString()));
  }

  /// Any value could be the one that an older release lacks.
  @ParameterizedTest
  @EnumSource
  void noOtherDefault_isNeeded(Chart chart) throws IOException {
    JsonNode all = defaults(chart.directory());
    ObjectNode few = JsonNodeFactory.instance.objectNode();
    Stream.concat(REMOVABLE.stream(), REQUIRED.stream())
        .map(JsonPointer::compile)
        .filter(value -> !all.at(value).isMissingNode())
        .forEach(value ->
            few.withObject(value.head()).set(value.last().getMatchingProperty(), all.at(value)));
    Path reusing = withDefaults(chart, few);
    var examples = new ArrayList<>(List.of("{}"));
    for (Path example : chart.examples()) {
      examples.add(Files.readString(example));
    }

    for (String values : examples) {
      assertThat(chart.render(reusing, values)).as(values).isEqualTo(chart.render(values));
    }
  }

  @Test
  void valueThatIsTurnedOff_getsNoDefault() {
    String rendered =
        Chart.OPERATOR.render(
            """
            crds: {enabled: false}
            replicaCount: 0
            tolerations: null
            resources: {limits: null}
            podSecurityContext: {runAsNonRoot: null}
            networkPolicy: {enabled: true, scrapers: []}
            """);

    assertThat(rendered)
        .contains("replicas: 0")
        .doesNotContain(
            "CustomResourceDefinition", "tolerations", "limits", "runAsNonRoot", "monitoring");
  }

  private static JsonNode defaults(Path chart) throws IOException {
    return YAML.readTree(chart.resolve("values.yaml").toFile());
  }

  /// A copy of today's chart, as Helm changes it for `--reuse-values`.
  private Path withDefaults(Chart chart, JsonNode defaults) throws IOException {
    Path copy = chart.copyTo(directory.resolve("chart"));
    YAML.writeValue(copy.resolve("values.yaml").toFile(), defaults);
    return copy;
  }
}
