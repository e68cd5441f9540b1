package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.charts.Chart;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// No `helm upgrade` replaces a StoreCluster because its name has changed. The clusters are paused,
/// so no member starts.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class RenamedClusterIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final String PAUSED = "--set=spec.paused=true";

  private final Kubernetes kubernetes;

  @TempDir private Path directory;

  RenamedClusterIT(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  @Test
  void editedName_failsTheUpgrade_untilTheOldClusterIsDeleted() {
    Path chart = Chart.CLUSTER.directory();
    assertDeployed(upgrade("neighbour", chart, PAUSED));
    assertDeployed(upgrade("solo", chart, PAUSED));

    assertRejected(upgrade("solo", chart, PAUSED, "--set=name=other"), "`name` to solo.");
    assertThat(clusters("solo")).containsExactly("solo");
    kubernetes.kubectl("annotate", "storecluster", "solo", "helm.sh/resource-policy=keep");
    assertRejected(upgrade("solo", chart, PAUSED, "--set=name=other"), "`name` to solo.");

    kubernetes.kubectl("delete", "storecluster", "solo", "--wait=false");
    assertDeployed(upgrade("solo", chart, PAUSED, "--set=name=other"));
    assertThat(clusters("solo")).contains("other");
  }

  @Test
  void commandInTheError_clearsTheWay_alsoForAClusterWithUsers() {
    Path chart = Chart.CLUSTER.directory();
    String user = "--set=auth.enabled=true,users.app.permissions[0].prefix=/";
    String newUser = "--set=users.later.permissions[0].prefix=/";
    assertDeployed(upgrade("first", chart, PAUSED, user));
    String errors = upgrade("first", chart, PAUSED, user, newUser, "--set=name=second").errors();

    String command = errors.replaceFirst("(?s).*first run: kubectl ([^\\n]*).*", "$1");
    kubernetes.kubectl(command.split(" ", 0));

    assertDeployed(upgrade("first", chart, PAUSED, user, newUser, "--set=name=second"));
    assertThat(clusters("first")).containsExactly("second");
  }

  @Test
  void aliases_mayComeAndGo_butNoneTakesAnothersPlace() throws IOException {
    assertDeployed(upgrade("shop", parent("m")));
    assertRejected(upgrade("shop", parent("etcd")), "`etcd.name` to shop-m.");

    // Helm renders z before m, and a after it.
    assertDeployed(upgrade("shop", parent("a", "m", "z")));
    assertRejected(upgrade("shop", parent("a", "m", "y")), "`y.name` to shop-z.");
    assertRejected(upgrade("shop", parent("a", "m"), "--set=m.name=shop-z"), "`m.name` to shop-m.");
    assertRejected(
        upgrade("shop", parent("a", "m", "z", "zz"), "--set=m.name=b"), "`m.name` to shop-m.");
    assertThat(clusters("shop")).containsExactly("shop-a", "shop-m", "shop-z");

    assertDeployed(upgrade("shop", parent("m", "y"), "--set=y.name=shop-z"));
    assertThat(clusters("shop")).contains("shop-m", "shop-z");
  }

  @Test
  void cluster_mayBeAddedBesideThoseOfOtherCharts() throws IOException {
    Path outer = parent("top");
    Files.writeString(
        Files.createDirectory(outer.resolve("templates")).resolve("own.yaml"),
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreCluster
        metadata: {name: own, labels: {helm.sh/chart: %s-1.0.0, app.kubernetes.io/instance: deep}}
        spec: {paused: true}
        """
            .formatted(outer.getFileName()));
    assertDeployed(upgrade("deep", outer));
    Path inner = parent("nested");
    String innerName = inner.getFileName().toString();
    Files.move(inner, outer.resolve("charts").resolve(innerName));

    assertDeployed(upgrade("deep", outer));

    assertThat(clusters("deep")).containsExactly("deep-nested", "deep-top", "own");
    String value = innerName + ".nested.name";
    assertRejected(
        upgrade("deep", outer, "--set=" + value + "=b"), "`" + value + "` to deep-nested.");
  }

  /// A chart that has the cluster's chart as a dependency under each of these aliases.
  private Path parent(String... aliases) throws IOException {
    String name = "with-" + String.join("-", aliases);
    Path parent = Files.createDirectory(Files.createTempDirectory(directory, "").resolve(name));
    Chart.CLUSTER.copyTo(Files.createDirectory(parent.resolve("charts")).resolve("kvorum-cluster"));
    var about = new ArrayList<>(List.of("apiVersion: v2", "name: " + name, "version: 1.0.0"));
    var values = new ArrayList<String>();
    about.add("dependencies:");
    for (String alias : aliases) {
      about.add("  - {name: kvorum-cluster, version: '*', alias: '%s'}".formatted(alias));
      values.add("'%s': {spec: {paused: true}}".formatted(alias));
    }
    Files.write(parent.resolve("Chart.yaml"), about);
    Files.write(parent.resolve("values.yaml"), values);
    return parent;
  }

  private Program.Result upgrade(String release, Path chart, String... flags) {
    return kubernetes
        .helm("upgrade", "--install", release, chart.toString())
        .with("--namespace=" + kubernetes.namespace())
        .with(flags)
        .run(BOUND);
  }

  private List<String> clusters(String release) {
    return List.of(
        kubernetes
            .kubectl(
                "get",
                "storeclusters",
                "--selector=app.kubernetes.io/instance=" + release,
                "--output=jsonpath={.items[*].metadata.name}")
            .split("\\s+", 0));
  }

  private static void assertDeployed(Program.Result helm) {
    assertThat(helm.exitCode()).as(helm.errors()).isZero();
  }

  private static void assertRejected(Program.Result helm, String advice) {
    assertThat(helm.errors()).contains("set the value " + advice);
    assertThat(helm.exitCode()).isNotZero();
  }
}
