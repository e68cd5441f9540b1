package io.kvorum.suite.charts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the rendered charts. `-Dgolden=rewrite` regenerates the expected output next to the
/// example values, the tables in the charts' READMEs, and `rbac.yaml` and `operator.yaml` in
/// `manifests`.
@Tag("kubernetes")
final class ChartsIT {

  private static final Path MANIFESTS = ProjectRoot.find().resolve("manifests");
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String CRD = "CustomResourceDefinition";
  private static final String SOURCE = "# Source: ";
  private static final String VALUES = "## Values\n\n";

  /// The lines that say that Helm has made an object.
  private static final String OF_HELM = "(?m)^ *(app.kubernetes.io/managed-by|helm.sh/chart): .*\n";

  @ParameterizedTest
  @EnumSource
  void lint_findsNothing(Chart chart) {
    Program.Result result =
        KubernetesTools.helm("lint", "--strict", chart.directory().toString()).run(BOUND);
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
  }

  @ParameterizedTest
  @EnumSource
  void version_isThatOfTheProject(Chart chart) throws IOException {
    JsonNode about = yaml(chart.directory().resolve("Chart.yaml"));
    assertThat(about.path("appVersion")).isEqualTo(about.path("version"));
    assertThat(Files.readString(ProjectRoot.find().resolve("pom.xml")))
        .contains("\n  <version>" + about.path("version").asText() + "</version>");
  }

  @ParameterizedTest
  @EnumSource
  void readme_listsEveryValue(Chart chart) throws IOException {
    var table = new ValuesTable(Files.readString(chart.directory().resolve("values.yaml")));
    assertThat(table.undocumented()).as("values without a '# --' comment").isEmpty();
    Path readme = chart.directory().resolve("README.md");
    String text = Files.readString(readme);
    Golden.file(readme, text.substring(0, text.indexOf(VALUES)) + VALUES + table.markdown());
  }

  @ParameterizedTest
  @EnumSource
  void examples_renderTheirGoldenTexts(Chart chart) throws IOException {
    for (Path values : chart.examples()) {
      Golden.file(
          Path.of(values.toString().replace(".yaml", ".rendered")),
          documents(chart.render(Files.readString(values)))
              .map(ChartsIT::withoutCopiedFiles)
              .collect(Collectors.joining("---\n")));
    }
  }

  private static Stream<String> documents(String rendered) {
    return Stream.of(rendered.split("(?m)^---\n", -1))
        .filter(document -> !document.isBlank())
        .map(document -> document.strip() + "\n");
  }

  /// What a template copies from `files` is compared with those files below.
  private static String withoutCopiedFiles(String document) {
    boolean copies =
        document.matches("(?s)" + SOURCE + "\\S*/(crds|prometheusrule|dashboards).yaml\n.*");
    return copies ? document.replaceFirst("(?s)\n(spec|data):\n.*", "\n$1: ...\n") : document;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{} | only clients with TLS and a certificate, such as the one in the Secret demo-client-app",
        "{} | do not turn authentication on",
        "{auth: {enabled: null}} | do not turn authentication on",
        "{spec: {tls: {client: {source: None}}}} | not encrypted",
        "{spec: {bootstrap: {importFrom: {endpoints: ['http://etcd:2379']}}}} | has no TLS for clients",
        "{auth: {enabled: false}, users: {a: {root: true}}} | permissions are not enforced",
        "{auth: {enabled: true}} | acts as root",
        "{spec: {auth: {}}} | acts as root",
        "{spec: {auth: {enabled: true}}, auth: {enabled: false}} | Authentication is off",
        "{spec: {auth: {enabled: false}}, auth: {rootPasswordSecretRef: {name: a}}} | Authentication is off"
      })
  void notes_sayWhatClientsNeed(String values, String words) {
    assertThat(Chart.CLUSTER.notes(values)).contains(words);
  }

  /// A cluster that exists keeps what it has only while its spec is silent.
  @Test
  void valuesThatAreSilent_chooseNeitherTlsNorAuthentication() {
    assertThat(specOf("{auth: {enabled: null}}").fieldNames())
        .toIterable()
        .doesNotContain("tls", "auth", "bootstrap");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          enabled: true                 | null                                      | {restore: {destination: OWN, ifEmpty: StartEmpty}}
          enabled: false                | null                                      | {restore: {destination: OWN, ifEmpty: StartEmpty}}
          enabled: true                 | {importFrom: null}                        | {restore: {destination: OWN, ifEmpty: StartEmpty}}
          enabled: true, job: {image: i} | {}                                       | {restore: {destination: OWN, ifEmpty: StartEmpty, job: {image: i}}}
          enabled: true, purpose: Drill | {restore: {ifEmpty: Fail}}                | {restore: {destination: OWN, ifEmpty: Fail}}
          enabled: true                 | {restore: null}                           | {restore: {destination: OWN, ifEmpty: StartEmpty}}
          enabled: true                 | {restore: {}}                             | {restore: {destination: OWN}}
          enabled: true                 | {restore: {at: {revision: 3}}}            | {restore: {destination: OWN, at: {revision: 3}}}
          enabled: true                 | {restore: {backupRef: {name: b}}}         | {restore: {backupRef: {name: b}}}
          enabled: true                 | {importFrom: {endpoints: ['http://e:1']}} | {importFrom: {endpoints: ['http://e:1']}}
          """)
  void clusterWithBackups_startsFromThem_unlessItsValuesSayOtherwise(
      String backups, String given, String expected) {
    String own = "{volume: {claimName: archive}}";
    String values =
        "{backups: {%s, destination: %s}, spec: {bootstrap: %s}}".formatted(backups, own, given);

    assertThat(specOf(values).path("bootstrap"))
        .isEqualTo(Chart.objects(expected.replace("OWN", own)).getFirst());
  }

  /// That is the way to old volumes while the destination is down, or has newer backups.
  @Test
  void clusterWithBackups_hasNoRestore_ifThatIsFalse() {
    String values =
        "{backups: {enabled: true, destination: {volume: {claimName: a}}}, spec: {bootstrap: {restore: false}}}";

    assertThat(specOf(values).has("bootstrap")).isFalse();
  }

  private static JsonNode specOf(String values) {
    return ofKind(Chart.objects(Chart.CLUSTER.render(values)), "StoreCluster")
        .findFirst()
        .orElseThrow()
        .path("spec");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "[{podSelector: {matchLabels: {app: a}}}]"})
  void console_admitsOnlyTheClientsOfTheMembers(String clients) {
    String values =
        "{spec: {auth: {}}, console: {enabled: true}, networkPolicy: {enabled: true, clients: %s}}"
            .formatted(clients);
    List<JsonNode> objects = Chart.objects(Chart.CLUSTER.render(values));
    JsonNode selector =
        ofKind(objects, "Deployment").findFirst().orElseThrow().at("/spec/selector");

    List<JsonNode> policies =
        ofKind(objects, "NetworkPolicy")
            .filter(policy -> policy.at("/spec/podSelector").equals(selector))
            .toList();

    assertThat(policies).hasSize(1);
    // A rule without peers would admit everybody.
    assertThat(policies.getFirst().at("/spec/ingress").valueStream().map(rule -> rule.path("from")))
        .containsExactlyElementsOf(
            Chart.objects(values).getFirst().findValues("clients").stream()
                .filter(peers -> !peers.isEmpty())
                .toList());
  }

  /// YAML would read these values as numbers, as booleans, or as more fields.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          CLUSTER  | {auth: {enabled: true}, console: {enabled: true, image: "%s"}}                   | a\\n          tty: a/b
          CLUSTER  | {auth: {enabled: true}, console: {enabled: true}, spec: {service: {name: "%s"}}} | a #b
          CLUSTER  | {auth: {enabled: true}, console: {enabled: true, tlsSecret: "%s"}, spec: {tls: {client: {source: Operator}}}} | 1234
          OPERATOR | {serviceAccount: {name: "%s"}}                                                   | 1234
          OPERATOR | {fullnameOverride: "%s", prometheusRule: {enabled: true}}                        | true
          OPERATOR | {rbac: {secrets: {access: Named, clusters: [a], users: ["%s"]}}}                 | 1234
          """)
  void values_stayText(Chart chart, String values, String text) {
    String plain = Chart.objects(chart.render(values.formatted("xyzzy"))).toString();
    String odd = Chart.objects(chart.render(values.formatted(text))).toString();
    assertThat(odd).isEqualTo(plain.replace("xyzzy", text));
  }

  @Test
  void files_arriveAsTheyAre() throws IOException {
    List<JsonNode> objects =
        Chart.objects(
            Chart.OPERATOR.render(
                "{prometheusRule: {enabled: true}, dashboards: {enabled: true}}"));
    assertThat(ofKind(objects, CRD).map(crd -> crd.path("spec")))
        .usingElementComparator(ChartsIT::compare)
        .containsExactlyInAnyOrderElementsOf(
            texts("crds").stream().map(crd -> Chart.objects(crd).getFirst().path("spec")).toList());
    assertThat(ofKind(objects, "PrometheusRule").map(rule -> rule.path("spec")))
        .containsExactly(yaml(Chart.OPERATOR.directory().resolve("files/alerts.yaml")));
    assertThat(
            ofKind(objects, "ConfigMap")
                .flatMap(map -> map.path("data").valueStream())
                .map(JsonNode::asText))
        .containsExactlyInAnyOrderElementsOf(texts("dashboards"));
  }

  private static List<String> texts(String directory) throws IOException {
    var texts = new ArrayList<String>();
    try (Stream<Path> files =
        Files.list(Chart.OPERATOR.directory().resolve("files/" + directory))) {
      for (Path file : files.toList()) {
        texts.add(Files.readString(file));
      }
    }
    return texts;
  }

  @Test
  void kustomize_rendersWhatTheChartDoes() throws IOException {
    String rendered = Chart.OPERATOR.render("{}").replaceAll(OF_HELM, "");
    for (String file : List.of("rbac.yaml", "operator.yaml")) {
      String source = SOURCE + "kvorum/templates/" + file + "\n";
      Golden.file(
          MANIFESTS.resolve(file),
          "# Made from charts/kvorum with its default values: ./kvorum test ChartsIT -- -Dgolden=rewrite\n"
              + documents(rendered)
                  .filter(document -> document.startsWith(source))
                  .map(document -> document.substring(source.length()))
                  .collect(Collectors.joining("---\n")));
    }

    Program.Result kustomized =
        KubernetesTools.kubectl("kustomize", MANIFESTS.toString()).run(BOUND);
    assertThat(kustomized.exitCode()).as(kustomized.errors()).isZero();
    // Helm makes the namespace by a flag, and marks the CRDs as its own.
    var ofChart = new ArrayList<>(Chart.objects(rendered));
    ofKind(ofChart, CRD).forEach(crd -> ((ObjectNode) crd.path("metadata")).retain("name"));
    ofChart.add(yaml(MANIFESTS.resolve("namespace.yaml")));
    assertThat(Chart.objects(kustomized.output()))
        .usingElementComparator(ChartsIT::compare)
        .containsExactlyInAnyOrderElementsOf(ofChart);
  }

  @Test
  void productionValues_areThePlainManifests_andWhatTheGuideShows() throws IOException {
    String values = Files.readString(MANIFESTS.resolve("samples/production-values.yaml"));
    List<JsonNode> rendered = Chart.objects(Chart.CLUSTER.render(values + "name: orders"));
    rendered.forEach(object -> ((ObjectNode) object.path("metadata")).retain("name"));

    assertThat(Chart.objects(Files.readString(MANIFESTS.resolve("samples/production.yaml"))))
        .usingElementComparator(ChartsIT::compare)
        .containsExactlyInAnyOrderElementsOf(rendered);
    assertThat(Page.read("docs/run/production.md").blocks().get(1).text())
        .isEqualTo(values.substring(values.indexOf("\n\n") + 2));
  }

  /// The parent chart is made of the two examples in the README.
  @Test
  void asADependency_itHasNamesOfItsOwn_andTellsTheParentItsEndpoint(@TempDir Path directory)
      throws IOException {
    List<Page.Block> examples = Page.read("manifests/charts/kvorum-cluster/README.md").blocks();
    Path parent = directory.resolve("parent");
    Files.createDirectories(parent.resolve("templates"));
    Files.createSymbolicLink(directory.resolve("kvorum-cluster"), Chart.CLUSTER.directory());
    Files.writeString(
        parent.resolve("Chart.yaml"),
        "apiVersion: v2\nname: parent\nversion: 7.0.0\n" + examples.get(1).text());
    Files.writeString(parent.resolve("values.yaml"), examples.get(2).text());
    Files.writeString(
        parent.resolve("templates/settings.yaml"),
        "{kind: ConfigMap, metadata: {name: settings}, data: {url: '{{ include \"kvorum-cluster.endpoint\" .Subcharts.etcd }}'}}");
    Program.Launch template =
        KubernetesTools.helm(
            "template", "blue", parent.toString(), "--namespace=shop", "--dependency-update");

    Program.Result result = template.run(BOUND);

    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(result.output())
        .contains(
            "https://blue-etcd.shop.svc:2379",
            "name: \"blue-etcd\"",
            "name: blue-app",
            "prefix: shop/blue",
            "ifEmpty: StartEmpty",
            "kind: StoreBackupSchedule")
        .doesNotContain("7.0.0", "{{");
    assertThat(template.with("--set=etcd.enabled=false").run(BOUND).output())
        .doesNotContain("kind: Store");
    assertThat(template.with("--set=etcd.enabled=true,etcd.spec.tls=null").run(BOUND).errors())
        .as("no guess at the URL's scheme")
        .contains("set the value `etcd.spec.tls.client.source`");
  }

  /// Helm's way to take a value back is to set it to null.
  @Test
  void sectionOfTheSpec_mayBeNull() {
    String values =
        "{requireZones: true, spec: {bootstrap: null, service: null, podTemplate: null, tls: null}}";

    assertThat(Chart.CLUSTER.render(values)).contains("DoNotSchedule").doesNotContain("null");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tls: null | --optional-certs",
        "tls: {client: null} | --optional-certs",
        "tls: {client: {source: null}} | --optional-certs",
        "tls: {client: {source: Operator, clientAuth: null}} | --cert=",
        "service: {name: null} | -client.",
        "podTemplate: {spec: null} | DoNotSchedule",
        "podTemplate: {spec: {securityContext: {runAsUser: null}}} | runAsUser: null"
      })
  void fieldThatIsNull_hasItsDefault_exceptInThePatchOfAPod(String spec, String words) {
    String values =
        "{requireZones: true, auth: {enabled: true}, console: {enabled: true}, spec: {%s}}"
            .formatted(spec);

    assertThat(Chart.CLUSTER.render(values)).contains(words);
  }

  @Test
  void namedNamespaces_needNoClusterRole() {
    assertThat(
            Chart.objects(Chart.OPERATOR.render("{watchNamespaces: [a], crds: {enabled: false}}")))
        .isNotEmpty()
        .allMatch(object -> object.path("metadata").has("namespace"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "OPERATOR | watchNamespace: [a] | watchNamespace",
        "OPERATOR | watchNamespaces: a | watchNamespaces",
        "OPERATOR | image: {digest: latest} | digest",
        "OPERATOR | rbac: {secrets: {acces: None}} | acces",
        "OPERATOR | rbac: {secrets: {access: Named}} | rbac.secrets.clusters is empty",
        "OPERATOR | rbac: {secrets: {clusters: [a]}} | set rbac.secrets.access=Named",
        "OPERATOR | serviceAccount: {create: false} | serviceAccount.name is empty",
        "OPERATOR | limits: {allowedImages: [a*]} | allowedImages",
        "CLUSTER | replicas: 5 | replicas",
        "CLUSTER | name: 1st | name",
        "CLUSTER | users: {app: {root: true}} | set auth.enabled to true",
        "CLUSTER | {users: {app: {root: true}}, auth: {enabled: null}} | set auth.enabled to true",
        "CLUSTER | backups: {enabled: true} | backups.destination is empty",
        "CLUSTER | backups: {destination: {volume: {claimName: a}}} | set backups.enabled",
        "CLUSTER | spec: {bootstrap: {restore: {ifEmpty: Fail}}} | backups.destination is empty",
        "CLUSTER | networkPolicy: {clients: [{matchLabels: {a: b}}]} | matchLabels"
      })
  void wrongValue_isRejectedByItsName(Chart chart, String values, String words) {
    assertThatThrownBy(() -> chart.render(values)).hasMessageContaining(words);
  }

  /// Zero for equal objects. Helm writes 9.0 as 9, which is the same to Kubernetes.
  private static int compare(JsonNode one, JsonNode other) {
    Comparator<JsonNode> values =
        (a, b) ->
            a.isNumber() && b.isNumber()
                ? Double.compare(a.asDouble(), b.asDouble())
                : a.toString().compareTo(b.toString());
    return one.equals(values, other) ? 0 : 1;
  }

  private static Stream<JsonNode> ofKind(List<JsonNode> objects, String kind) {
    return objects.stream().filter(object -> object.path("kind").asText().equals(kind));
  }

  private static JsonNode yaml(Path file) throws IOException {
    return Chart.objects(Files.readString(file)).getFirst();
  }
}
