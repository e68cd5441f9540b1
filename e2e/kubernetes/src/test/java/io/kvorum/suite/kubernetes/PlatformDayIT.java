package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.kubernetes.PlatformDay.Step;
import io.kvorum.suite.soak.Journal;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A day on a cloud whose nodes come late and leave by the pool. No person has to act, nothing is
/// `Stalled`, Helm succeeds, and no write is lost. docs/develop/platform-day.md describes it.
@Tag("kubernetes")
@Tag("nightly")
final class PlatformDayIT {
  @TempDir private Path directory;

  @Test
  void withClusterAutoscaler() throws Exception {
    liveDay(AutoscalerRules.CLUSTER_AUTOSCALER, "cluster-autoscaler");
  }

  @Test
  void withKarpenter() throws Exception {
    liveDay(AutoscalerRules.KARPENTER, "karpenter");
  }

  private void liveDay(AutoscalerRules rules, String name) throws Exception {
    List<Step> steps =
        listed("suite.platform.steps")
            .map(names -> names.stream().map(Step::valueOf).toList())
            .orElse(PlatformDay.WHOLE_DAY);
    List<String> storageClasses =
        listed("suite.platform.volumes").orElse(List.of("local", ZonalDisks.STORAGE_CLASS));
    live(rules, steps, storageClasses, directory, "platform-day/" + name);
  }

  /// Keeps the journal in the directory `name` of `target`.
  static void live(
      AutoscalerRules rules,
      List<Step> steps,
      List<String> storageClasses,
      Path directory,
      String name)
      throws Exception {
    Path results = ProjectRoot.find().resolve("target").resolve(name);
    var journal = new Journal(results);
    try (var kubernetes =
            LocalKubernetes.start(directory.resolve("state"), "--no-operator", "--nodes=1");
        var day = new PlatformDay(kubernetes, journal, rules, storageClasses)) {
      day.live(steps);
    }
    assertThat(journal.findings()).as("the findings; see " + results).isEmpty();
  }

  private static Optional<List<String>> listed(String property) {
    return Optional.ofNullable(System.getProperty(property))
        .map(value -> List.of(value.split(",", -1)));
  }
}
