package io.kvorum.suite.kubernetes;

import static java.util.Comparator.comparingInt;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.kubernetes.ShownFiles.Document;
import io.kvorum.testkit.Changelog;
import io.kvorum.testkit.Checkout;
import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Facts;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The manifests and values that the last release shows are still accepted and mean the same, and
/// its alerts and printer columns are still there, except for what the changelog names.
@Tag("kubernetes")
@Timeout(900)
final class ManifestBreaksIT {

  private static final String CLUSTER_CHART = "kvorum-cluster";
  private static final String OPERATOR_FILES = "manifests/charts/kvorum/files";
  private static final Pattern FIELD = Pattern.compile("\\bspec(\\.\\w+)+");

  /// A value at the end of a path such as `spec.storage.size`. All elements of a list have its
  /// path.
  private record Leaf(String path, String value) {}

  private final Release old = Releases.last();
  private final Release today = Checkout.today();
  private final Changelog changelog = Changelog.since(old);
  private final List<Document> shown = ShownFiles.of(old.directory());
  private final Facts before = new Facts();
  private final Facts now = new Facts();

  @TempDir private Path directory;

  ManifestBreaksIT() throws IOException {}

  @ParameterizedTest
  @ValueSource(strings = {"kvorum", CLUSTER_CHART})
  void values_stay_withTheirDefaults_andRenderTheSame(String name) throws IOException {
    var oldChart = new VersionedChart(old, name);
    var newChart = new VersionedChart(today, name);
    addDefaults(before, "", oldChart.defaults());
    addDefaults(now, "", newChart.defaults());

    ObjectNode none = JsonNodeFactory.instance.objectNode();
    Program.Result plain = oldChart.render(none);
    Set<Leaf> regardless = new LinkedHashSet<>();
    Chart.objects(plain.output()).forEach(object -> regardless.addAll(leaves(object)));
    compareRendered("no values", plain, newChart.render(none), regardless::contains);
    List<Document> examples = valuesOf(oldChart);
    for (Document example : examples) {
      ObjectNode values = withoutRemovedValues("", example.yaml());
      compareRendered(
          example.position(),
          oldChart.render(values),
          newChart.render(values),
          regardless::contains);
    }

    before.assertKeptBy(now, changelog);
    assertThat(examples).isNotEmpty();
  }

  @Test
  void asADependency_theChartRendersTheSame() throws IOException {
    JsonNode dependencies = shownWith("dependencies").yaml().path("dependencies");
    Document values = shownWith(dependencies.path(0).path("alias").asText());
    var rendered = new ArrayList<Program.Result>();
    for (Release release : List.of(old, today)) {
      rendered.add(
          new VersionedChart(release, CLUSTER_CHART)
              .renderAsDependency(
                  Files.createTempDirectory(directory, "chart"), dependencies, values.yaml()));
    }

    compareRendered(values.position(), rendered.getFirst(), rendered.getLast(), _ -> false);

    before.assertKeptBy(now, changelog);
  }

  private Document shownWith(String key) {
    return shown.stream().filter(document -> document.yaml().has(key)).findFirst().orElseThrow();
  }

  private static void addDefaults(Facts facts, String prefix, JsonNode values) {
    values.forEachEntry((name, value) -> {
      facts.add(value.isObject() ? "a section" : value.toString(), valuePath(prefix + name));
      addDefaults(facts, prefix + name + ".", value);
    });
  }

  /// The sections above a value are its parents, so that a renamed section is one break.
  private static String[] valuePath(String name) {
    var path = new ArrayList<>(List.of("values.yaml"));
    for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      path.add(name.substring(0, dot));
    }
    path.add(name);
    return path.toArray(String[]::new);
  }

  /// A value that is gone is a break already. What the rest of the file means is still compared.
  private ObjectNode withoutRemovedValues(String prefix, JsonNode values) {
    ObjectNode kept = JsonNodeFactory.instance.objectNode();
    values.forEachEntry((name, value) -> {
      String[] path = valuePath(prefix + name);
      if (before.about(path).isEmpty() || !now.about(path).isEmpty()) {
        kept.set(name, value.isObject() ? withoutRemovedValues(prefix + name + ".", value) : value);
      }
    });
    return kept;
  }

  private List<Document> valuesOf(VersionedChart chart) throws IOException {
    JsonNode defaults = chart.defaults();
    return shown.stream()
        .filter(each -> each.yaml().propertyStream().allMatch(key -> defaults.has(key.getKey())))
        .toList();
  }

  /// Each object must keep its name. Kvorum's own must keep their whole spec. The others are the
  /// chart's affair, apart from what the values have put there.
  ///
  /// @param regardless whether the chart renders a leaf without any values too
  private void compareRendered(
      String position,
      Program.Result oldResult,
      Program.Result result,
      Predicate<Leaf> regardless) {
    assertThat(oldResult.exitCode()).as("%s: %s", position, oldResult.errors()).isZero();
    if (result.exitCode() != 0) {
      addRejection(position, position.replaceAll(".*/|:.*", ""), result.errors().strip());
      return;
    }
    for (JsonNode object : Chart.objects(oldResult.output())) {
      String[] path = objectPath(position, object);
      before.add("rendered", path);
      leaves(object).stream()
          .filter(leaf -> isOurs(object) || !regardless.test(leaf))
          .forEach(leaf -> before.add(leaf.value(), path[0], path[1], leaf.path()));
    }
    for (JsonNode object : Chart.objects(result.output())) {
      String[] path = objectPath(position, object);
      now.add("rendered", path);
      boolean keepsItsSpec = isOurs(object) && !before.about(path).isEmpty();
      for (Leaf leaf : leaves(object)) {
        String[] field = {path[0], path[1], leaf.path()};
        now.add(leaf.value(), field);
        if (keepsItsSpec && leaf.path().startsWith("spec.") && before.about(field).isEmpty()) {
          before.add("not set", field);
        }
      }
    }
  }

  private static String[] objectPath(String position, JsonNode object) {
    return new String[] {
      position, object.path("kind").asText() + "/" + object.at("/metadata/name").asText()
    };
  }

  private static boolean isOurs(JsonNode object) {
    return object.path("apiVersion").asText().startsWith("kvorum.io/");
  }

  private void addRejection(String position, String name, String error) {
    before.add("accepted", position, name);
    now.add("rejected: " + error, position, name);
  }

  /// An object's leaves, with both versions written alike. The files that a chart only copies are
  /// left out: they are compared by what they mean.
  private Set<Leaf> leaves(JsonNode object) {
    var leaves = new LinkedHashSet<Leaf>();
    addLeaves(leaves, "", object);
    String kind = object.path("kind").asText();
    if (Set.of("CustomResourceDefinition", "PrometheusRule", "ConfigMap").contains(kind)) {
      leaves.removeIf(leaf -> !leaf.path().startsWith("metadata."));
    }
    return leaves;
  }

  private void addLeaves(Set<Leaf> leaves, String path, JsonNode value) {
    if (value.isArray()) {
      value.forEach(element -> addLeaves(leaves, path, element));
    } else if (value.isObject()) {
      value.forEachEntry(
          (name, field) -> addLeaves(leaves, path.isEmpty() ? name : path + "." + name, field));
    } else {
      String text =
          value.asText().replace(old.version(), "VERSION").replace(today.version(), "VERSION");
      leaves.add(new Leaf(path, text));
    }
  }

  @Test
  void manifests_areAccepted_andGetTheSameDefaults() throws IOException {
    List<Document> manifests = manifests();
    List<ObjectNode> objects = manifests.stream().map(Document::yaml).toList();
    DryRuns oldRuns;
    DryRuns runs;
    try (var store = new EtcdServer(directory);
        var server = new ApiServerProcess(directory.resolve("api"), Map.of(), store.endpoint())) {
      oldRuns = DryRuns.of(server, directory.resolve("old"), crds(old), objects);
      runs = DryRuns.of(server, directory.resolve("today"), crds(today), objects);
    }

    oldRuns
        .accepted()
        .forEach((at, object) -> {
          String[] path = objectPath(manifests.get(at).position(), object);
          JsonNode created = runs.accepted().get(at);
          if (created == null) {
            String error = runs.errors().getOrDefault(at, "");
            addRejection(
                path[0] + ", " + path[1],
                fieldIn(error).orElse(object.path("kind").asText()),
                error);
          } else {
            addSpec(before, path, object);
            addSpec(now, path, created);
          }
        });

    before.assertKeptBy(now, changelog);
    assertThat(
            before.about(
                "manifests/samples/production.yaml", "StoreCluster/orders", "spec.replicas"))
        .containsExactly("3");
  }

  /// The most exact field that an error names. A rule of the whole spec has it only in its message.
  private static Optional<String> fieldIn(String error) {
    return FIELD.matcher(error).results().map(MatchResult::group).max(comparingInt(String::length));
  }

  private void addSpec(Facts facts, String[] path, JsonNode object) {
    leaves(object).stream()
        .filter(leaf -> leaf.path().startsWith("spec."))
        .forEach(leaf -> facts.add(leaf.value(), path[0], path[1], leaf.path()));
  }

  /// The whole manifests, those that the old chart makes of values, and each part of a spec in each
  /// object of the production sample. What the old CRDs reject was not meant for that kind.
  private List<Document> manifests() throws IOException {
    var manifests = new ArrayList<>(shown.stream().filter(each -> isOurs(each.yaml())).toList());
    List<Document> production =
        manifests.stream().filter(each -> each.position().endsWith("/production.yaml")).toList();
    var chart = new VersionedChart(old, CLUSTER_CHART);
    List<Document> values = valuesOf(chart);
    for (Document example : values) {
      Chart.objects(chart.render(example.yaml()).output()).stream()
          .filter(ManifestBreaksIT::isOurs)
          .forEach(object -> manifests.add(new Document(example.position(), (ObjectNode) object)));
    }
    for (Document part : shown.stream().filter(each -> !each.yaml().has("kind")).toList()) {
      for (Document whole : production) {
        ObjectNode merged = whole.yaml().deepCopy();
        JsonNode fields =
            part.yaml().size() == 1 && part.yaml().has("spec")
                ? part.yaml().path("spec")
                : part.yaml();
        merged.withObjectProperty("spec").setAll((ObjectNode) fields);
        manifests.add(new Document(part.position(), merged));
      }
    }
    return manifests;
  }

  private static List<JsonNode> crds(Release release) throws IOException {
    var crds = new ArrayList<JsonNode>();
    try (Stream<Path> files =
        Files.list(release.directory().resolve(OPERATOR_FILES).resolve("crds"))) {
      for (Path file : files.toList()) {
        crds.addAll(Chart.objects(Files.readString(file)));
      }
    }
    return crds;
  }

  @Test
  void alerts_andWhatKubectlGetShows_stay() throws IOException {
    addAlertsAndColumns(before, old);
    addAlertsAndColumns(now, today);

    before.assertKeptBy(now, changelog);
    assertThat(before.about("alerts", "KvorumNoQuorum")).containsExactly("severity=critical");
    assertThat(before.about("kubectl get storeclusters", "HEALTH")).contains("column 1");
  }

  private static void addAlertsAndColumns(Facts facts, Release release) throws IOException {
    String alerts =
        Files.readString(release.directory().resolve(OPERATOR_FILES).resolve("alerts.yaml"));
    for (JsonNode rule : Chart.objects(alerts).getFirst().findParents("alert")) {
      rule.path("labels")
          .forEachEntry((label, value) ->
              facts.add(label + "=" + value.asText(), "alerts", rule.path("alert").asText()));
    }
    for (JsonNode crd : crds(release)) {
      String command = "kubectl get " + crd.at("/spec/names/plural").asText();
      crd.at("/spec/names/shortNames")
          .forEach(name -> facts.add("a short name", command, name.asText()));
      int narrow = 0;
      for (JsonNode column : crd.at("/spec/versions/0/additionalPrinterColumns")) {
        String name = column.path("name").asText().toUpperCase(Locale.ROOT);
        facts.add("from " + column.path("jsonPath").asText(), command, name);
        if (column.path("priority").asInt() == 0) {
          facts.add("column " + ++narrow, command, name);
        }
      }
    }
  }
}
