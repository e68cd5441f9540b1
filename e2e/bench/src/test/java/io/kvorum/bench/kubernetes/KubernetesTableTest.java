package io.kvorum.bench.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;

class KubernetesTableTest {

  private static final KubernetesRun SEARCH =
      new KubernetesRun(
          4_000, true, Duration.ZERO, Duration.ofSeconds(20), Duration.ofSeconds(690));

  private static SystemTrials.Trial trial(
      int nodes, long missed, double lagMillis, double generatorCores, String... faults) {
    var writes =
        new TrialResult.Writes(10_000, 10_000, missed, 8, 90, 100, 300, 80, List.of(), List.of());
    var generator = new TrialResult.Generator(generatorCores, 20);
    return new SystemTrials.Trial(
        new TrialResult(
            nodes,
            20,
            writes,
            lagMillis,
            2,
            nodes == 10_000 ? 3 : 0,
            List.of(),
            List.of(faults),
            generator),
        OptionalDouble.of(1.8 - generatorCores),
        OptionalDouble.of(900),
        generatorCores,
        OptionalDouble.of(20),
        false);
  }

  private static SystemTrials system(String name, SystemTrials.Trial... trials) {
    return new SystemTrials(name, "version 1", List.of(trials), Optional.empty());
  }

  @Test
  void eachSearchSaysWhatEndedIt() {
    var table =
        new KubernetesTable(
            SEARCH,
            List.of(
                system(
                    "slow",
                    trial(4_000, 100, 1_000, 0.2),
                    trial(6_000, 101, 5, 0.3),
                    trial(4_000, 0, 5, 0.2).confirming()),
                system(
                    "fast",
                    trial(18_000, 0, 3_000, 0.9),
                    trial(12_000, 0, 5, 0.5),
                    trial(12_000, 0, 2_000, 0.5).confirming(),
                    trial(10_000, 0, 5, 0.5).confirming()),
                system("wrong", trial(4_000, 0, 5, 0.2, WatchAudit.MISSING)),
                new SystemTrials("dead", "version 1", List.of(), Optional.of("a member exited"))),
            2);

    Golden.file(Path.of("src/test/resources/golden/kubernetes.txt"), table.text());
  }

  @Test
  void slowStoreIsSoundButOneThatSkipsEventsIsNot() {
    SystemTrials slow = system("slow", trial(4_000, 5_000, 3_000, 0.2));
    SystemTrials wrong = system("wrong", trial(4_000, 0, 5, 0.2, WatchAudit.MISSING));

    assertThat(new KubernetesTable(SEARCH, List.of(slow), 2).isSound()).isTrue();
    assertThat(new KubernetesTable(SEARCH, List.of(slow, wrong), 2).isSound()).isFalse();
  }
}
