package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.soak.Journal;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// A year of routine work and faults in two hours. No person has to act, no write is lost, and
/// nothing leaks. docs/develop/soak.md describes it.
///
/// It runs alone, because the steady cluster's applications must see no harm at all.
@AnyKubernetes
@Isolated
@Tag("kubernetes")
final class YearIT {
  private static final int MINUTES =
      Integer.getInteger("suite.year.minutes", Effort.choose(1, 120));

  /// The operator's chart: an archive of a release, or the checkout's directory.
  private static final String CHART =
      System.getProperty("suite.chart", Chart.OPERATOR.directory().toString());

  private static final String OPERATOR_VALUES =
      """
      image: {registry: %s, repository: operator, storeRepository: store}
      nodeSelector: {%s: %s}
      """
          .formatted(RealKubernetes.IMAGES, SoakCluster.POOL, Year.STEADY);

  /// The pool and the zone of each node. The last one is the spare, which replaces a lost node.
  private static final List<List<String>> NODES =
      List.of(
          List.of(Year.STEADY, "a"),
          List.of(Year.STEADY, "b"),
          List.of(Year.STEADY, "c"),
          List.of(Year.PRODUCTION, "a"),
          List.of(Year.PRODUCTION, "b"),
          List.of(Year.PRODUCTION, "c"),
          List.of(Year.PRODUCTION, "c"));

  @Test
  void year_needsNoPerson_losesNoWrite_andLeaksNothing(@TempDir Path directory) throws Exception {
    Program.needs("openssl", "goclient", "pyclient", "nodeclient");
    Path results = ProjectRoot.find().resolve("target/soak");
    try (Kubernetes kubernetes = open(directory.resolve("state"));
        var closer = Closer.create()) {
      labelNodes(kubernetes);
      installOperator(kubernetes);
      var journal = new Journal(results);
      new Year(kubernetes, journal, directory, closer).live(MINUTES);
      assertThat(journal.findings()).as("the findings; see " + results).isEmpty();
    }
  }

  private static Kubernetes open(Path state) {
    return Boolean.getBoolean("suite.kubernetes")
        ? new RealKubernetes()
        : LocalKubernetes.start(
            state, up -> up.with("--no-operator", "--nodes=" + NODES.size()).asShipped());
  }

  private static void labelNodes(Kubernetes kubernetes) {
    // A new node has a taint at first.
    Kubernetes.await(
        NODES.size() + " nodes are schedulable",
        Kubernetes.COMMAND_BOUND,
        () -> schedulableNodes(kubernetes).size() >= NODES.size());
    List<String> nodes = schedulableNodes(kubernetes);
    for (int i = 0; i < NODES.size(); i++) {
      kubernetes.kubectl(
          "label",
          "--overwrite",
          "node/" + nodes.get(i),
          SoakCluster.POOL + "=" + NODES.get(i).getFirst(),
          Year.ZONE + "=" + NODES.get(i).getLast());
    }
  }

  private static List<String> schedulableNodes(Kubernetes kubernetes) {
    return kubernetes
        .get("/api/v1/nodes")
        .path("items")
        .valueStream()
        .filter(node -> !node.at("/spec/taints").findValuesAsText("effect").contains("NoSchedule"))
        .map(node -> node.at("/metadata/name").asText())
        .toList();
  }

  /// It takes over the operator that other tests have left.
  private static void installOperator(Kubernetes kubernetes) {
    Kubernetes.mustSucceed(
        kubernetes
            .helm("upgrade", "kvorum", CHART, "--install", "--values=-", "--wait")
            .with("--namespace=" + Kubernetes.OPERATOR_NAMESPACE, "--create-namespace")
            .with("--take-ownership", "--force-conflicts"),
        OPERATOR_VALUES);
  }
}
