package io.kvorum.bench.results;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResultTableTest {
  @Test
  void mediansSpreadsAndRatios() {
    var table = new ResultTable(List.of("etcd", "etcd"), List.of("etcd 3.6.5", "etcd 3.6.5"));
    for (double micros : List.of(220.0, 200.0, 180.0)) {
      table.add("put", 0, Map.of(BenchMetric.CPU, micros, BenchMetric.FAILED, 0.0));
      table.add("put", 1, Map.of(BenchMetric.CPU, micros - 100, BenchMetric.FAILED, 0.0));
    }
    table.add("without a baseline", 1, Map.of(BenchMetric.SECONDS, 1.2));
    table.addFailure("etcd: start: no answer");

    Golden.file(
        Path.of("src/test/resources/golden/comparison.txt"), table.text() + table.json() + "\n");
  }
}
