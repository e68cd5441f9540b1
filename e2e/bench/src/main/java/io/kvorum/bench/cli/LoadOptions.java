package io.kvorum.bench.cli;

import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.bench.results.BenchMetric;
import io.kvorum.bench.results.LoadResult;
import io.kvorum.bench.results.ResultTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options that all load commands share, and running a load with them.
final class LoadOptions {

  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:2379",
      description = "Members to connect to, round-robin.")
  List<String> endpoints = List.of();

  @Mixin SecurityOptions security = new SecurityOptions();

  @Option(names = "--clients", description = "Clients, each with one request in flight.")
  int clients = 1;

  @Option(names = "--conns", description = "Connections, shared by the clients.")
  int connections = 1;

  @Option(
      names = "--total",
      description = "Requests to send. Default: 10000, or unlimited with --duration.")
  @Nullable Long total;

  @Option(
      names = "--duration",
      paramLabel = "SECONDS",
      description = "Run time; 0 runs until --total.")
  double durationSeconds = 0;

  @Option(names = "--key-size", description = "Key size in bytes.")
  int keySize = 8;

  @Option(
      names = "--key-space-size",
      description = "Number of distinct keys. Keys are zero-padded decimal numbers from 0.")
  long keySpaceSize = 1;

  @Option(names = "--sequential-keys", description = "Use the keys in order instead of at random.")
  boolean sequentialKeys;

  @Option(
      names = "--rate",
      description =
          "Total requests per second; 0 is unlimited. With a rate, latency is "
              + "measured from when a request was due.")
  double rate = 0;

  @Mixin WriteOutOption output = new WriteOutOption();

  private static final long DEFAULT_TOTAL = 10_000;

  LoadKeys keys() {
    return new LoadKeys(keySize, keySpaceSize, sequentialKeys);
  }

  LoadPlan plan() {
    Duration duration = LoadPlan.seconds(durationSeconds);
    long most = total != null ? total : duration.isZero() ? DEFAULT_TOTAL : 0;
    return new LoadPlan(clients, most, duration, rate);
  }

  int run(Load.Requests requests) {
    LoadPlan plan = plan();
    try (Connections open = connect(endpoints)) {
      return print("requests", Load.run(open, plan, requests));
    }
  }

  /// Returns the exit code: 1 if a request has failed.
  int print(String unit, LoadResult result) {
    var table = new ResultTable(List.of("store"), List.of(String.join(",", endpoints)));
    table.add(unit, 0, result.figures());
    table.add(unit, 0, Map.of(BenchMetric.SECONDS, result.seconds()));
    result.errors().forEach((error, count) -> table.addFailure(count + " × " + error));
    return output.print(table);
  }

  /// Opens `--conns` connections to the members.
  Connections connect(List<String> members) {
    checkPositive("--conns", connections);
    return new Connections(
            members.stream().map(Connections::endpoint).toList(), connections, security)
        .open();
  }

  static void checkPositive(String option, int value) {
    if (value < 1) {
      throw new IllegalArgumentException("%s is %d; it must be 1 or more".formatted(option, value));
    }
  }
}
