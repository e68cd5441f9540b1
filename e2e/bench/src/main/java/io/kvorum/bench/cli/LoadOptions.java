package io.kvorum.bench.cli;

import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadReport;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.ProgressLine;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.bench.load.UnaryWorkload;
import java.time.Duration;
import java.util.List;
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

  @Option(
      names = "--progress",
      negatable = true,
      description = "Show progress on stderr. Default: only on a terminal.")
  @Nullable Boolean progress;

  private static final long DEFAULT_TOTAL = 10_000;

  LoadKeys keys() {
    return new LoadKeys(keySize, keySpaceSize, sequentialKeys);
  }

  LoadPlan plan() {
    Duration duration = LoadPlan.seconds(durationSeconds);
    long most = total != null ? total : duration.isZero() ? DEFAULT_TOTAL : 0;
    return new LoadPlan(clients, most, duration, rate);
  }

  int run(RequestTemplate requests) {
    return run(connections -> new UnaryWorkload(connections, requests));
  }

  int runMixed(RequestTemplate reads, RequestTemplate writes, double readRatio) {
    if (!(readRatio >= 0 && readRatio <= 1)) {
      throw new IllegalArgumentException(
          "--read-ratio is %s; it must be between 0 and 1".formatted(readRatio));
    }
    return run(open -> UnaryWorkload.mixed(open, reads, writes, readRatio));
  }

  /// Runs the load and prints what it measured.
  ///
  /// @return the exit code: 1 when a request failed
  int run(BenchWorkload.Factory workload) {
    LoadPlan plan = plan();
    try (Connections open = connect(endpoints)) {
      var load = new Load(open.loop(), plan, workload.on(open));
      LoadResult outcome;
      try (var _ = ProgressLine.show(showsProgress(), load::answered, "requests", plan)) {
        outcome = load.run();
      }
      output.print(() -> LoadReport.text(outcome), () -> LoadReport.json(outcome));
      return outcome.errors().isEmpty() ? 0 : 1;
    }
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

  boolean showsProgress() {
    return progress != null ? progress : ProgressLine.onTerminal();
  }
}
