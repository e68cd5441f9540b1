package io.kvorum.suite.monitoring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.Yaml;

/// One rule of the chart's alerts.
public record Alert(String name, String severity, String expression, JsonNode annotations) {

  public static final Path FILE =
      ProjectRoot.find().resolve("manifests/charts/kvorum/files/alerts.yaml");

  private static final Pattern METRIC = Pattern.compile("\\b(kvorum|etcd|grpc_server)_\\w+");

  public static List<Alert> all() throws IOException {
    Object groups = new Yaml().load(Files.readString(FILE));
    JsonNode file = new ObjectMapper().valueToTree(groups);
    return file.findParents("alert").stream()
        .map(rule ->
            new Alert(
                rule.path("alert").asText(),
                rule.at("/labels/severity").asText(),
                rule.path("expr").asText(),
                rule.path("annotations")))
        .toList();
  }

  /// The metrics of operator and members that it reads.
  public List<String> metrics() {
    return METRIC.matcher(expression).results().map(MatchResult::group).toList();
  }
}
