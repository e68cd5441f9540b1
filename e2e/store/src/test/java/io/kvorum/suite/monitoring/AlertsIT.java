package io.kvorum.suite.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The alerts fire when they should, and each leads to a runbook.
@Tag("kubernetes")
final class AlertsIT {

  private static final Path CASES =
      ProjectRoot.find().resolve("e2e/store/src/test/resources/monitoring/alert-cases.yaml");
  private static final String RUNBOOKS = "docs/run/runbooks.md";
  private static final String LEADER_CHANGES = "etcd_server_leader_changes_seen_total";

  @Test
  void promtool_passesEveryCase() {
    assertPasses(CASES);
  }

  /// The samples come from real members. None of them wins four elections, but each sees four.
  @Test
  void fourLeaderChanges_ofRealMembers_fireTheAlert(@TempDir Path directory) throws IOException {
    var samples = new ArrayList<List<String>>();
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false).start()) {
      List<String> ids = scrape(cluster, "etcd_server_id\\{server_id=\"");
      samples.add(scrape(cluster, LEADER_CHANGES + " "));
      for (int change = 0; change < 4; change++) {
        int leader = scrape(cluster, "etcd_server_is_leader ").indexOf("1");
        cluster.succeed("move-leader", ids.get((leader + 1) % ids.size()));
        cluster.members().forEach(MemberProcess::awaitHealthy);
        samples.add(scrape(cluster, LEADER_CHANGES + " "));
      }
    }
    var series = new StringJoiner(", ");
    for (int member = 0; member < 3; member++) {
      var values = new StringJoiner(" ");
      for (List<String> sample : samples) {
        values.add(sample.get(member));
      }
      series.add(
          "{series: '%s{name=\"real\", pod=\"%d\"}', values: '%sx10'}"
              .formatted(LEADER_CHANGES, member, values));
    }
    String test =
        """
        rule_files: ['%s']
        tests:
          - interval: 1m
            input_series: [%s]
            promql_expr_test:
              - eval_time: 10m
                expr: count(ALERTS{alertname="KvorumFrequentLeaderChanges", alertstate="firing"})
                exp_samples: [{labels: '{}', value: 1}]
        """
            .formatted(Alert.FILE, series);
    System.out.println("leader changes: " + samples);
    assertPasses(Files.writeString(directory.resolve("case.yaml"), test));
  }

  /// Returns, for each member, the word that follows this pattern in its metrics.
  private static List<String> scrape(MemberCluster cluster, String prefix) throws IOException {
    var words = new ArrayList<String>();
    for (MemberProcess member : cluster.members()) {
      String page = Http.get("http://" + member.endpoint() + "/metrics").body();
      Matcher found = Pattern.compile("(?m)^" + prefix + "(\\w+)").matcher(page);
      assertThat(found.find()).as("%s has %s", member.name(), prefix).isTrue();
      words.add(found.group(1));
    }
    return words;
  }

  private static void assertPasses(Path cases) {
    Program.Result result =
        Program.command("promtool", "test", "rules", cases.toString()).run(Duration.ofMinutes(5));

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
