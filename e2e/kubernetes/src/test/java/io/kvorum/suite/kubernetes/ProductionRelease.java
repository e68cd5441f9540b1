package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.TextStyle;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The Helm release of docs/run/production.md in [UpgradeStoryIT], and what its owner does with it.
/// Its file is always that of the release that installed it.
final class ProductionRelease {
  static final String NAME = "orders";
  static final String CHART = "manifests/charts/kvorum-cluster";

  private static final int MEMBERS = 3;
  private static final String SAMPLES = "manifests/samples/";

  /// A restore runs a Job and then starts three members, one after another.
  private static final Duration BOUND = Duration.ofMinutes(6);

  /// How long the owner leaves a warning of outdated CRDs alone. Most work needs no new field.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final Pattern VERSION = Pattern.compile("(?m)^kvorum_version\\{version=\"(.+)\"");
  private static final Pattern SNAPSHOT =
      Pattern.compile("(?m)^etcd_network_snapshot_receive_success\\S* [1-9]");

  private final Kubernetes kubernetes;
  private final Release first;
  private final Runnable applyCrds;
  private int requests;

  /// @param applyCrds what the owner does when the cluster's status asks for newer CRDs
  ProductionRelease(Kubernetes kubernetes, Release first, Runnable applyCrds) {
    this.kubernetes = kubernetes;
    this.first = first;
    this.applyCrds = applyCrds;
  }

  /// Returns when the members serve and the schedule has a backup.
  void install() {
    new BackupFixture(kubernetes).applyCredentials("any");
    helm("install", first, List.of(file()));
    awaitMembersOf(first);
    await("the schedule has a backup", () -> schedule().path("status").has("lastBackup"));
  }

  /// Changes only the chart. `--reuse-values` hides its new defaults from its templates.
  void upgradeChart(Release chart) {
    helm("upgrade", chart, List.of("--reuse-values"));
  }

  /// Applies the file with these flags of Helm.
  void edit(Release chart, List<String> edits) {
    var flags = new ArrayList<>(edits);
    flags.add(file());
    helm("upgrade", chart, flags);
  }

  /// The same with a maintenance window that is closed, so that no member restarts.
  void editOutsideWindow(Release chart, List<String> edits) {
    String day =
        LocalDate.now(ZoneOffset.UTC)
            .plusDays(3)
            .getDayOfWeek()
            .getDisplayName(TextStyle.SHORT, Locale.ENGLISH);
    var flags = new ArrayList<>(edits);
    flags.add(
        "--set-json=spec.maintenanceWindows=[{\"days\":[\"%s\"],\"start\":\"02:00\",\"duration\":\"1h\"}]"
            .formatted(day));
    edit(chart, flags);
    await("the edit waits", () -> reason(cluster(), "Ready").equals("AwaitingMaintenanceWindow"));
  }

  private String file() {
    return "--values=" + first.directory().resolve(SAMPLES + "production-values.yaml");
  }

  private void helm(String command, Release chart, List<String> flags) {
    Kubernetes.mustSucceed(
        kubernetes
            .helm(command, NAME, chart.directory().resolve(CHART).toString())
            .with("--namespace=" + kubernetes.namespace())
            .with(flags.toArray(String[]::new)));
  }

  /// Makes a StoreBackup in the schedule's destination, and returns its revision.
  long backUp(String type) {
    String spec = "type: %s, destination: %s".formatted(type, schedule().at("/spec/destination"));
    return request("StoreBackup", spec).at("/status/revision").asLong();
  }

  void restore(long revision) {
    request(
        "StoreOperation",
        "type: Restore, restore: {confirmClusterID: %s, at: {revision: %d}}"
            .formatted(cluster().at("/status/clusterID"), revision));
  }

  /// Returns the new member, which must have this version, and must have got a snapshot.
  String replaceFollower(Release expected) {
    List<String> before = kubernetes.members(NAME);
    String leader = leader();
    String follower =
        before.stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
    request(
        "StoreOperation", "type: ReplaceMember, replaceMember: {member: %s}".formatted(follower));
    await("%s is gone".formatted(follower), () -> !containers().containsKey(follower) && serves());
    String added =
        containers().keySet().stream()
            .filter(name -> !before.contains(name))
            .findFirst()
            .orElseThrow();
    assertThat(version(kubernetes.pod(added))).as(added).isEqualTo(expected.version());
    assertThat(SNAPSHOT.matcher(metrics(kubernetes.pod(added))).find())
        .as("%s has received a snapshot", added)
        .isTrue();
    return added;
  }

  void moveLeader(String to) {
    request("StoreOperation", "type: MoveLeader, moveLeader: {to: %s}".formatted(to));
  }

  /// Creates an object for this cluster, and returns it when it has succeeded.
  private JsonNode request(String kind, String spec) {
    String name = "request-" + ++requests;
    String path = kind.toLowerCase(Locale.ROOT) + "s/" + name;
    kubernetes.apply(kind, name, "clusterRef: {name: %s}, %s".formatted(NAME, spec));
    await(
        "%s {%s} succeeds".formatted(kind, spec),
        () -> {
          JsonNode object = kubernetes.custom(path);
          String phase = object.at("/status/phase").asText();
          assertThat(phase).as("%s: %s", path, object.path("status")).isNotEqualTo("Failed");
          return phase.equals("Succeeded");
        });
    return kubernetes.custom(path);
  }

  /// Waits until the spec is carried out. All members must then say that they have this version.
  void awaitMembersOf(Release release) {
    await(
        "the cluster is ready",
        () -> {
          JsonNode ready = Kubernetes.condition(cluster(), "Ready");
          return ready.path("status").asText().equals("True")
              && ready.path("observedGeneration").equals(cluster().at("/metadata/generation"))
              && serves();
        });
    assertThat(versions()).as("the members' versions").containsOnly(release.version());
  }

  /// Unlike [Kubernetes#isSettled], it also holds while an edit waits for a window.
  private boolean serves() {
    List<JsonNode> pods = kubernetes.podsOf(NAME);
    JsonNode status = cluster().path("status");
    return status.path("readyReplicas").asInt() == MEMBERS
        && status.path("members").size() == MEMBERS
        && pods.size() == MEMBERS
        && pods.stream().allMatch(Kubernetes::serves);
  }

  /// Fails at once if the cluster says that it needs a person, unless it asks for newer CRDs.
  private void await(String what, Callable<Boolean> condition) {
    long begin = System.nanoTime();
    Kubernetes.await(
        what,
        BOUND,
        () -> {
          JsonNode cluster = cluster();
          if (!asksForCrds(cluster)) {
            JsonNode stalled = Kubernetes.condition(cluster, "Stalled");
            assertThat(stalled.path("status").asText()).as("%s", stalled).isNotEqualTo("True");
          } else if (System.nanoTime() - begin > PATIENCE.toNanos()) {
            applyCrds.run();
          }
          return condition.call();
        });
  }

  /// During a rollback, the newer operator may see the old CRDs before it ends. Its warning stays
  /// until the older one has written the status.
  void awaitEndOfCrdWarning() {
    Kubernetes.await("the status asks for no newer CRDs", BOUND, () -> !asksForCrds(cluster()));
  }

  private static boolean asksForCrds(JsonNode cluster) {
    return cluster.at("/status/warnings").findValuesAsText("reason").contains("OutdatedCRD");
  }

  /// Leaves nothing but the bucket, in an empty namespace of the same name.
  void loseNamespace() {
    String namespace = kubernetes.namespace();
    kubernetes.kubectl("delete", "namespace", namespace, "--wait=false");
    Kubernetes.await(
        "the namespace is gone",
        BOUND,
        () -> kubernetes.get("/api/v1/namespaces/" + namespace).isMissingNode());
    kubernetes.kubectl("create", "namespace", namespace);
  }

  /// The API checks a new object by rules from which an unchanged one is exempt.
  void assertPlainManifestsCanBeCreated() {
    String file = first.directory().resolve(SAMPLES + "production.yaml").toString();
    kubernetes.kubectl("create", "--dry-run=server", "--filename=" + file);
  }

  int featureLevel() {
    return cluster().at("/status/featureLevel").asInt();
  }

  /// The client address of each member, once all serve.
  List<String> endpoints() {
    await("all members serve", this::serves);
    return kubernetes.endpoints(NAME);
  }

  /// The process of each member, by name.
  Map<String, Kubernetes.Container> containers() {
    var containers = new TreeMap<String, Kubernetes.Container>();
    for (JsonNode pod : kubernetes.podsOf(NAME)) {
      containers.put(pod.at("/metadata/name").asText(), Kubernetes.Container.of(pod));
    }
    return containers;
  }

  /// The version of each member, as its own program tells it.
  List<String> versions() {
    return kubernetes.podsOf(NAME).stream().map(ProductionRelease::version).toList();
  }

  private static String version(JsonNode pod) {
    Matcher found = VERSION.matcher(metrics(pod));
    assertThat(found.find()).as("the metrics name a version").isTrue();
    return found.group(1);
  }

  private static String metrics(JsonNode pod) {
    String url = "http://%s:2381/metrics".formatted(pod.at("/status/podIP").asText());
    try {
      return Http.get(url).body();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot get " + url, e);
    }
  }

  private String leader() {
    return cluster().at("/status/leader").asText();
  }

  private static String reason(JsonNode object, String condition) {
    return Kubernetes.condition(object, condition).path("reason").asText();
  }

  private JsonNode cluster() {
    return kubernetes.storeCluster(NAME);
  }

  private JsonNode schedule() {
    return kubernetes.custom("storebackupschedules/" + NAME);
  }

  /// What a person would look at after a failure.
  String describe() {
    String operator = "--namespace=" + Kubernetes.OPERATOR_NAMESPACE;
    return String.join(
        "\n",
        cluster().at("/status/conditions").toString(),
        output("get", "kvc,kvm,kvbs,kvb,kvo,pods", "--output=wide"),
        output("logs", "deployment/kvorum-operator", operator, "--tail=25"),
        output("logs", "--selector=kvorum.io/job-of", "--prefix", "--tail=5"),
        output("logs", "--selector=kvorum.io/cluster", "--prefix", "--tail=5"));
  }

  private String output(String... arguments) {
    return kubernetes.tryKubectl("", arguments).output();
  }
}
