package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.bench.results.BenchMetric;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Makes the rows of the tables in `operator-speed.md` from the output of `bench operator -w json`.
final class OperatorSpeedPageTest {
  private static final Path DOCS = ProjectRoot.find().resolve("docs/develop");

  /// A comment that names the load, the table's two first lines, and its rows.
  private static final Pattern TABLE =
      Pattern.compile("(<!-- (?<load>[a-z0-9 ]+) -->\n.*\n.*\n)(?:\\|.*\n)*");

  private static final List<BenchMetric> COLUMNS =
      List.of(BenchMetric.SECONDS, BenchMetric.P99, BenchMetric.FAILED);

  @Test
  void tables_showTheResults() throws IOException {
    JsonNode run = new ObjectMapper().readTree(DOCS.resolve("operator-speed.json").toFile());
    assertThat(run.required("systems")).map(JsonNode::asText).containsExactly("etcd", "kvorum");
    assertThat(run.required("failures")).isEmpty();
    Path page = DOCS.resolve("operator-speed.md");
    String text = Files.readString(page);
    assertThat(TABLE.matcher(text).results()).hasSize(2);

    Golden.file(
        page,
        TABLE
            .matcher(text)
            .replaceAll(table ->
                Matcher.quoteReplacement(table.group(1) + rows(run, table.group("load") + ": "))));
  }

  private static String rows(JsonNode run, String load) {
    return run.required("cases")
        .propertyStream()
        .filter(result -> result.getKey().startsWith(load))
        .map(result ->
            "| %s | %s |\n"
                .formatted(result.getKey().substring(load.length()), cells(result.getValue())))
        .collect(Collectors.joining());
  }

  private static String cells(JsonNode result) {
    return COLUMNS.stream()
        .flatMap(metric ->
            result
                .path(metric.text())
                .valueStream()
                .map(Rounds::of)
                .map(rounds -> rounds.text(metric == BenchMetric.SECONDS ? "%.1f" : "%,.0f", 1)))
        .collect(Collectors.joining(" | "));
  }
}
