package io.kvorum.bench.cli;

import io.kvorum.bench.workloads.Ranking;
import io.kvorum.bench.workloads.Workload;
import io.kvorum.bench.workloads.WorkloadComparison;
import io.kvorum.bench.workloads.WorkloadDraw;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `bench workloads`.
@Command(
    name = "workloads",
    description = {
      "Draws workloads from a seed, and ranks where Kvorum does worse than etcd.",
      "",
      "docs/develop/workloads.md describes the workloads and the figures.",
      "",
      "  bench workloads --seed 1 --count 300 --systems etcd,before=../old,kvorum",
      "  bench workloads --seed 1 17 queue 'put,list keys=1k value=30k reads=5'"
    })
public final class WorkloadsCommand implements Callable<Integer> {

  @Mixin SystemsOptions systems = new SystemsOptions();

  @Parameters(
      paramLabel = "WORKLOAD",
      description = "Run only these: a draw's number, a name, or steps and dimensions.")
  List<String> chosen = List.of();

  @Option(names = "--seed", description = "Seed of the draws.")
  long seed = 1;

  @Option(names = "--count", description = "Number of draws.")
  int count = 30;

  @Option(names = "--memory", description = "Memory limit of each member; 0 for none.")
  String memory = "1Gi";

  @Option(
      names = "--warm-up",
      paramLabel = "N",
      description = "Workloads that warm each new Kvorum member.")
  int warmUpWorkloads = 60;

  @Option(
      names = "--attempts",
      description = "Most runs of a workload that costs over twice etcd's.")
  int attempts = 2;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Gets a line for each workload. Default: workloads.jsonl in --dir.")
  @Nullable Path json;

  @Override
  public Integer call() throws IOException {
    LoadOptions.checkPositive("--count", count);
    List<Workload> workloads =
        chosen.isEmpty()
            ? IntStream.rangeClosed(1, count)
                .mapToObj(number -> WorkloadDraw.draw(seed, number))
                .toList()
            : chosen.stream().map(this::workload).toList();
    Path directory = Files.createDirectories(systems.dataDirectory());
    var settings =
        new WorkloadComparison.Settings(
            Workload.quantity(memory), warmUpWorkloads, attempts, directory);
    try (Writer lines =
        Files.newBufferedWriter(json != null ? json : directory.resolve("workloads.jsonl"))) {
      Ranking ranking = new WorkloadComparison(systems.parse(), settings, lines).run(workloads);
      System.out.print(
          ranking.text("./kvorum bench workloads --memory %s --seed %d".formatted(memory, seed)));
      return ranking.lastSystemServedAll() ? 0 : 1;
    }
  }

  private Workload workload(String text) {
    return text.matches("\\d+")
        ? WorkloadDraw.draw(seed, Integer.parseInt(text))
        : Workload.parse(text);
  }
}
