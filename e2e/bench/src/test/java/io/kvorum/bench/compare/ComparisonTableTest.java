package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ComparisonTableTest {

  private static final BenchCase PUT = new BenchCase(3, "put c100");
  private static final BenchCase SMALL = new BenchCase(1, "put c100");
  private static final BenchCase START = new BenchCase(1, "fresh start to first put");
  private static final BenchCase AT_REST = new BenchCase(1, "range-l c1000");
  private static final BenchCase AFTER_PUTS = new BenchCase(1, "range-l after puts c1000");

  private static ComparisonResults results() {
    var results =
        new ComparisonResults(
            List.of(
                new ComparisonResults.Contender("etcd", "etcd 3.6.5", true),
                new ComparisonResults.Contender("kvorum", "Kvorum 0.1.0", true)));
    for (int round = 0; round < 3; round++) {
      results.add(PUT, 0, requests(8_000 + 500 * round));
      results.add(PUT, 1, requests(17_000 - 300 * round));
    }
    results.add(SMALL, 0, requests(10_000));
    results.add(SMALL, 1, requests(20_000));
    results.add(START, 0, seconds(0.5));
    results.add(START, 1, seconds(1.2));
    results.add(AFTER_PUTS, 0, requests(10_000));
    results.add(AFTER_PUTS, 1, requests(30_000));
    results.add(AT_REST, 0, requests(28_000));
    results.add(AT_REST, 1, requests(40_000));
    return results;
  }

  private static Map<BenchMetric, Double> requests(double rate) {
    return Map.of(
        BenchMetric.RATE,
        rate,
        BenchMetric.P99,
        30_000 / rate,
        BenchMetric.CPU,
        800 / rate,
        BenchMetric.RESIDENT,
        120.0,
        BenchMetric.FAILED,
        0.0);
  }

  private static Map<BenchMetric, Double> seconds(double seconds) {
    return Map.of(BenchMetric.SECONDS, seconds);
  }

  @Test
  void mediansAndRatios() {
    Golden.file(
        Path.of("src/test/resources/golden/comparison.txt"), ComparisonTable.text(results()));
  }

  @Test
  void theSameAsJson() {
    Golden.file(
        Path.of("src/test/resources/golden/comparison.json"),
        ComparisonTable.json(results()).toPrettyString() + "\n");
  }

  @Test
  void noRatioBesideABaselineThatFailed() {
    var results = new ComparisonResults(results().systems());
    results.addFailure("etcd, members: 3: requests: no answer");
    results.add(PUT, 1, requests(17_000));
    assertThat(ComparisonTable.text(results))
        .doesNotContain("×")
        .endsWith("FAILED  etcd, members: 3: requests: no answer\n");
    assertThat(ComparisonTable.json(results).toString()).doesNotContain("\"ratio\"");
  }

  @Test
  void readsAfterPutsAreHeldAgainstTheBetterState() {
    assertThat(results().base(AFTER_PUTS, BenchMetric.RATE)).isEqualTo(28_000);
    assertThat(results().base(AFTER_PUTS, BenchMetric.CPU)).isEqualTo(0.08);
  }
}
