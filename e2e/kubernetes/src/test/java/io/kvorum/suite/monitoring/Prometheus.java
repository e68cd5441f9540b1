package io.kvorum.suite.monitoring;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/// The installed Prometheus, running with the chart's alerts.
public final class Prometheus implements AutoCloseable {

  private static final int PORT = 9090;
  private static final ObjectMapper JSON = new ObjectMapper();

  /// Addresses to scrape, and the labels that a PodMonitor gives their series.
  public record Target(List<String> targets, Map<String, String> labels) {}

  private final Path directory;
  private final String address = Loopback.next(PORT) + ":" + PORT;
  private final long startSecond = Instant.now().getEpochSecond();
  private final Program program;

  /// Starts it with one target, whose own labels it honours.
  public Prometheus(Path directory, Target operator) throws IOException {
    this.directory = directory;
    Files.writeString(
        directory.resolve("prometheus.yaml"),
        """
        global: {scrape_interval: 2s, evaluation_interval: 2s}
        rule_files: ['%s']
        scrape_configs:
          - job_name: operator
            honor_labels: true
            file_sd_configs: [{files: [operator.json], refresh_interval: 1s}]
          - job_name: members
            file_sd_configs: [{files: [members.json], refresh_interval: 1s}]
        """
            .formatted(Alert.FILE));
    write("operator.json", List.of(operator));
    program =
        Program.command("prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=data")
            .with("--web.listen-address=" + address)
            .in(directory)
            .start();
    Http.awaitOk(program, "http://" + address + "/-/ready", Duration.ofMinutes(2));
  }

  public void scrapeMembers(List<Target> members) throws IOException {
    write("members.json", members);
  }

  private void write(String file, List<Target> targets) throws IOException {
    Path draft = Files.write(directory.resolve("draft"), JSON.writeValueAsBytes(targets));
    Files.move(draft, directory.resolve(file), StandardCopyOption.ATOMIC_MOVE);
  }

  /// The series of the present, as `{label=value} number`.
  public List<String> now(String expression) throws IOException {
    return series(get("query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8)));
  }

  /// The series since its start, each with its highest number.
  public List<String> sinceStart(String expression) throws IOException {
    return series(
        get(
            "query_range?step=1&start=%s&end=%s&query=%s"
                .formatted(
                    startSecond,
                    Instant.now().getEpochSecond(),
                    URLEncoder.encode(expression, StandardCharsets.UTF_8))));
  }

  /// `ok`, `unknown` or the error of each rule.
  public List<String> healthOfRules() throws IOException {
    return get("rules").findParents("health").stream()
        .map(rule -> rule.path("lastError").asText(rule.path("health").asText()))
        .toList();
  }

  private JsonNode get(String path) throws IOException {
    Http.Answer answer = Http.get("http://" + address + "/api/v1/" + path);
    if (answer.status() != 200) {
      throw new AssertionError(path + ": " + answer.body());
    }
    return JSON.readTree(answer.body()).path("data");
  }

  /// A series without a finite number draws nothing, and is left out.
  private static List<String> series(JsonNode data) {
    var found = new ArrayList<String>();
    for (JsonNode series : data.path("result")) {
      List<JsonNode> samples =
          series.has("value")
              ? List.of(series.path("value"))
              : series.path("values").valueStream().toList();
      String labels =
          series
              .path("metric")
              .propertyStream()
              .map(label -> label.getKey() + "=" + label.getValue().asText())
              .collect(Collectors.joining(", "));
      samples.stream()
          .mapToDouble(sample -> sample.path(1).asDouble(Double.NaN))
          .filter(Double::isFinite)
          .max()
          .ifPresent(number -> found.add(String.format(Locale.ROOT, "{%s} %.4g", labels, number)));
    }
    return found;
  }

  @Override
  public void close() {
    program.close();
  }
}
