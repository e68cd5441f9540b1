package io.kvorum.bench.cli;

import io.kvorum.bench.compare.ComparisonOptions;
import io.kvorum.bench.compare.ComparisonResults;
import io.kvorum.bench.compare.ComparisonRun;
import io.kvorum.bench.compare.ComparisonTable;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `bench compare`.
@Command(
    name = "compare",
    description = {
      "Compares Kvorum with etcd side by side.",
      "",
      "Both run on this machine with the same flags and load, on new clusters. The table shows"
          + " medians over the rounds, and the ratio to the first system."
          + " docs/develop/benchmarks.md describes the cases; 'memory', 'large' and 'disk' run only on request.",
      "",
      "  bench compare --systems etcd,etcd    self-check: ratios should be near 1",
      "  bench compare --members 1 --cases put --clients 100 --rounds 5"
    })
public final class CompareCommand implements Callable<Integer> {

  @Mixin SystemsOptions systems = new SystemsOptions();

  @Mixin ComparisonOptions options = new ComparisonOptions();

  @Mixin WriteOutOption output = new WriteOutOption();

  @Override
  public Integer call() {
    ComparisonResults results =
        new ComparisonRun(systems.parse(), options, systems.dataDirectory()).run();
    output.print(() -> ComparisonTable.text(results), () -> ComparisonTable.json(results));
    return results.failures().isEmpty() ? 0 : 1;
  }
}
