package io.kvorum.suite.breaks;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Manual;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Changelog;
import io.kvorum.testkit.Checkout;
import io.kvorum.testkit.Facts;
import io.kvorum.testkit.MetricShape;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Today's programs keep the commands, flags, metrics and outputs of the last release, except for
/// those that the changelog names.
///
/// Each test also asserts a few facts of the last release. Otherwise a text in a new layout would
/// yield no facts, and nothing could break.
@Tag("store")
@Timeout(900)
final class ProgramBreaksIT {

  /// The types of the words that the operator writes into a status, an Event or a label.
  private static final List<String> WORDS =
      List.of(
          "ConditionType", "Reason", "Health", "ChangeType", "Action", "MemberPhase", "RunPhase");

  /// What the plugin's commands print with `-o json`. The others print an object of the API.
  private static final Map<String, String> PLUGIN_VIEWS =
      Map.of(
          "status", "StatusView",
          "members", "MembersCommand$Item",
          "plan", "PlanView",
          "recover", "RecoveryView",
          "audit", "KeyHistory$View");

  private final BuiltPrograms old;
  private final BuiltPrograms today;

  ProgramBreaksIT(@TempDir Path directory) throws IOException {
    old = new BuiltPrograms(Releases.last(), Files.createDirectory(directory.resolve("old")));
    today = new BuiltPrograms(Checkout.today(), Files.createDirectory(directory.resolve("today")));
  }

  private void assertNoBreaks(Facts before, Facts now) throws IOException {
    before.assertKeptBy(now, Changelog.since(old.release()));
  }

  @Test
  void commandsFlagsAndVariables_stay_withTheirDefaults() throws Exception {
    Facts before = CommandLines.of(old);

    assertNoBreaks(before, CommandLines.of(today));
    Map.of(
            "node", "--election-timeout",
            "grpc-proxy start", "--listen-addr",
            "gateway start", "--retry-delay",
            "operator", "--health-address",
            "ctl", "--dial-timeout",
            "ctl snapshot restore", "--name",
            "etcdutl snapshot restore", "--name",
            "ETCDCTL_API=2 ctl", "--endpoints",
            "kubectl kvorum restore", "--timeout")
        .forEach((command, flag) ->
            assertThat(before.about(CommandLines.COMMANDS, command, flag))
                .as("%s %s", command, flag)
                .anyMatch(fact -> fact.contains("default")));
    assertThat(
            List.of("WATCH_NAMESPACES", "KVORUM_JAVA_OPTS", "AZURE_STORAGE_KEY", "ETCD_DATA_DIR"))
        .noneMatch(name -> before.about(CommandLines.VARIABLES, name).isEmpty());
  }

  @Test
  void outputsOfCtl_andScrapedMetrics_keepTheirShape() throws Exception {
    LiveOutputs before = LiveOutputs.of(old);
    assertThat(before.failures()).isEmpty();

    assertNoBreaks(before.facts(), LiveOutputs.of(today).facts());
    assertThat(before.facts().about("-w table", "ctl member list", "ID"))
        .containsExactly("column 1");
    assertThat(before.facts().about("-w json", "ctl get", "kvs.key")).containsExactly("string");
    assertThat(before.facts().about("-w fields", "ctl get", "Key")).isNotEmpty();
    assertThat(before.facts().about("the member's metrics", "grpc_server_handling_seconds"))
        .isNotEmpty();
    assertThat(before.facts().about("the proxy's metrics", "etcd_grpc_proxy_cache_hits_total"))
        .isNotEmpty();
  }

  /// The manual also has the metrics of the operator, and those that take peers or faults. Other
  /// tests compare it with the programs.
  @Test
  void metricsOfTheManual_stay_withTheirLabels() throws IOException {
    var before = new Facts();
    var now = new Facts();
    LiveOutputs.addMetrics(before, "metrics.md", MetricShape.inManual(old.release().directory()));
    LiveOutputs.addMetrics(now, "metrics.md", MetricShape.inManual(today.release().directory()));

    assertNoBreaks(before, now);
    assertThat(before.about("metrics.md", "kvorum_cluster_voters"))
        .containsExactly("a gauge by [name, namespace, state]");
  }

  /// Other tests compare the manual with the programs. It may drop an example, which breaks
  /// nothing.
  @Test
  void tablesThatTheManualShows_keepTheirColumns() throws IOException {
    var before = new Facts();
    var now = new Facts();
    Map<String, List<String>> shownToday = tables(today);
    tables(old)
        .forEach((command, columns) -> {
          Outputs.addColumns(before, "the manual", command, columns);
          Outputs.addColumns(now, "the manual", command, shownToday.getOrDefault(command, columns));
        });

    assertNoBreaks(before, now);
    assertThat(before.about("the manual", "kubectl kvorum status", "ROLE")).isNotEmpty();
    assertThat(shownToday).containsKeys("kubectl kvorum status", "kubectl kvorum plan");
  }

  /// The columns of the first table that the manual shows for each command of the plugin.
  private static Map<String, List<String>> tables(BuiltPrograms version) throws IOException {
    var tables = new TreeMap<String, List<String>>();
    for (Page.Block block : Manual.blocks(version.release().directory())) {
      for (String example : block.text().split("(?m)^\\$ ", -1)) {
        List<String> columns = Outputs.columns(example);
        if (example.startsWith("kubectl kvorum ") && !columns.isEmpty()) {
          tables.putIfAbsent(example.replaceFirst("(?s)(kubectl kvorum \\S+).*", "$1"), columns);
        }
      }
    }
    return tables;
  }

  @Test
  void conditionsReasonsAndJsonFieldsOfThePlugin_stay() throws Exception {
    Facts before = wordsAndFields(old);

    assertNoBreaks(before, wordsAndFields(today));
    assertThat(before.about("Reason", "NoQuorum")).isNotEmpty();
    assertThat(before.about("-o json", "kubectl kvorum status", "members.role")).isNotEmpty();
  }

  private static Facts wordsAndFields(BuiltPrograms version)
      throws IOException, ReflectiveOperationException {
    var facts = new Facts();
    try (URLClassLoader classes = version.classes("kubectl")) {
      for (String name : WORDS) {
        Class<?> type = classes.loadClass("io.kvorum.crds." + name);
        for (Object word : type.getEnumConstants()) {
          facts.add("there", name, (String) type.getMethod("text").invoke(word));
        }
      }
      for (var view : PLUGIN_VIEWS.entrySet()) {
        Class<?> type = classes.loadClass("io.kvorum.plugin." + view.getValue());
        addFields(facts, "kubectl kvorum " + view.getKey(), "", type);
      }
    }
    return facts;
  }

  private static void addFields(Facts facts, String command, String prefix, Type type) {
    if (type instanceof ParameterizedType list) {
      addFields(facts, command, prefix, list.getActualTypeArguments()[0]);
    } else if (type instanceof Class<?> view && view.isRecord()) {
      for (RecordComponent field : view.getRecordComponents()) {
        facts.add("a field", "-o json", command, prefix + field.getName());
        addFields(facts, command, prefix + field.getName() + ".", field.getGenericType());
      }
    }
  }
}
