package io.kvorum.suite.monitoring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The Prometheus query of a dashboard's panel, variable or annotation.
///
/// @param instant whether it is an instant query instead of a range query
public record Query(String dashboard, String place, String expression, boolean instant) {

  /// Those of all dashboards of the chart.
  public static List<Query> all() throws IOException {
    var queries = new ArrayList<Query>();
    try (Stream<Path> files = Files.list(Alert.FILE.resolveSibling("dashboards"))) {
      for (Path file : files.sorted().toList()) {
        queries.addAll(of(new ObjectMapper().readTree(file.toFile())));
      }
    }
    return queries;
  }

  private static List<Query> of(JsonNode dashboard) {
    String title = dashboard.path("title").asText();
    var queries = new ArrayList<Query>();
    for (JsonNode variable : dashboard.at("/templating/list")) {
      if (variable.path("type").asText().equals("query")) {
        // The values of a label are the groups by that label.
        String groups =
            variable
                .path("query")
                .asText()
                .replaceFirst("^label_values\\((.*), (\\w+)\\)$", "group by ($2) ($1)");
        queries.add(new Query(title, "variable " + variable.path("name").asText(), groups, true));
      }
    }
    for (JsonNode annotation : dashboard.at("/annotations/list")) {
      queries.add(of(title, "annotation " + annotation.path("name").asText(), annotation));
    }
    for (JsonNode panel : dashboard.findParents("targets")) {
      for (JsonNode target : panel.path("targets")) {
        queries.add(of(title, panel.path("title").asText(), target));
      }
    }
    return queries;
  }

  private static Query of(String dashboard, String place, JsonNode target) {
    return new Query(
        dashboard, place, target.path("expr").asText(), target.path("instant").asBoolean());
  }

  /// The expression as Grafana sends it for this cluster.
  public String about(String namespace, String cluster) {
    String filled = expression;
    for (Map.Entry<String, String> variable :
        Map.of(
                "$namespace", namespace,
                "$cluster", cluster,
                "$__rate_interval", "1m",
                "$__interval", "2m",
                "$__range", "1h")
            .entrySet()) {
      filled = filled.replace(variable.getKey(), variable.getValue());
    }
    return filled;
  }
}
