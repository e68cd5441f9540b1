package io.kvorum.suite.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The alerts fire when they should, and each leads to a runbook.
@Tag("kubernetes")
final class AlertsIT {

  private static final Path CASES =
      ProjectRoot.find().resolve("e2e/suite/src/test/resources/monitoring/alert-cases.yaml");
  private static final String RUNBOOKS = "docs/run/runbooks.md";

  @Test
  void promtool_passesEveryCase() {
    Program.Result result =
        Program.command("promtool", "test", "rules", CASES.toString()).run(Duration.ofMinutes(5));

    assertThat(result.exitCode()).as("%s%s", result.output(), result.errors()).isZero();
  }

  @Test
  void everyAlert_firesInACase() throws IOException {
    assertThat(Files.readString(CASES))
        .contains(
            Alert.all().stream()
                .map(each ->
                    "alertname=\"%s\", severity=\"%s\"".formatted(each.name(), each.severity()))
                .toList());
  }

  @Test
  void criticalAlertOfACluster_sparesOneThatIsNotInService() throws IOException {
    assertThat(Alert.all())
        .filteredOn(each -> each.severity().equals("critical"))
        .filteredOn(each ->
            !each.expression()
                .contains("unless on (namespace, name) kvorum_cluster_in_service == 0"))
        .map(Alert::name)
        .containsExactly("KvorumOperatorDown");
  }

  @Test
  void everyAlert_saysWhatIsWrong_andLeadsToItsRunbook() throws IOException {
    for (Alert alert : Alert.all()) {
      assertThat(alert.annotations().path("summary").asText()).as(alert.name()).isNotBlank();
      assertThat(alert.annotations().path("description").asText()).as(alert.name()).isNotBlank();
      assertThat(alert.annotations().path("runbook_url").asText())
          .endsWith("/" + RUNBOOKS + "#" + alert.name().toLowerCase(Locale.ROOT));
    }
    assertThat(Files.readAllLines(ProjectRoot.find().resolve(RUNBOOKS)))
        .filteredOn(line -> line.startsWith("### "))
        .containsExactlyElementsOf(
            Alert.all().stream().map(each -> "### " + each.name()).distinct().toList());
  }
}
