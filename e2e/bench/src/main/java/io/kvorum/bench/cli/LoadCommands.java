package io.kvorum.bench.cli;

import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.KeepAliveWorkload;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadReport;
import io.kvorum.bench.load.ProgressLine;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.WatchLoad;
import io.kvorum.bench.load.WatchLoadResult;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The subcommands that generate one kind of load against a running cluster.
public final class LoadCommands {

  enum Consistency {
    L,
    S
  }

  enum TxnKind {
    PUT,
    COMPARE,
    MIXED
  }

  private static final String VALUE_SIZE = "Value size in bytes.";
  private static final String CONSISTENCY =
      "Read consistency: l (linearizable) or s (serializable).";
  private static final String KEYS_MUST_EXIST =
      "The keys must exist. Write them first: bench put --sequential-keys "
          + "--key-space-size=N --total=N";

  private LoadCommands() {}

  /// `bench put`.
  @Command(name = "put", description = "Writes keys.")
  public static final class Put implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--val-size", description = VALUE_SIZE)
    int valueSize = 8;

    @Override
    public Integer call() {
      return load.run(RequestTemplate.put(load.keys(), valueSize));
    }
  }

  /// `bench range`.
  @Command(
      name = "range",
      description = {"Reads keys.", KEYS_MUST_EXIST})
  public static final class Range implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--consistency", description = CONSISTENCY)
    Consistency consistency = Consistency.L;

    @Override
    public Integer call() {
      return load.run(RequestTemplate.range(load.keys(), consistency == Consistency.S));
    }
  }

  /// `bench txn`.
  @Command(
      name = "txn",
      description = {
        "Runs transactions.",
        "put writes --ops keys. compare checks the same keys first. mixed runs both"
            + " reading and writing transactions, and the keys must exist (see bench "
            + "range --help)."
      })
  public static final class Txn implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--kind", description = "put, compare or mixed.")
    TxnKind kind = TxnKind.PUT;

    @Option(names = "--ops", description = "Keys per transaction.")
    int operations = 1;

    @Option(names = "--read-ratio", description = "Share of reads with --kind mixed.")
    double readRatio = 0.5;

    @Option(names = "--val-size", description = VALUE_SIZE)
    int valueSize = 8;

    @Override
    public Integer call() {
      LoadOptions.checkPositive("--ops", operations);
      LoadKeys keys = load.keys();
      return switch (kind) {
        case PUT -> load.run(RequestTemplate.putTxn(keys, operations, valueSize));
        case COMPARE -> load.run(RequestTemplate.compareTxn(keys, operations, valueSize));
        case MIXED ->
            load.runMixed(
                RequestTemplate.rangeTxn(keys, operations, false),
                RequestTemplate.putTxn(keys, operations, valueSize),
                readRatio);
      };
    }
  }

  /// `bench mixed`.
  @Command(
      name = "mixed",
      description = {"Reads and writes keys, and measures each separately.", KEYS_MUST_EXIST})
  public static final class Mixed implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--read-ratio", description = "Share of reads among all requests.")
    double readRatio = 0.8;

    @Option(names = "--consistency", description = CONSISTENCY)
    Consistency consistency = Consistency.L;

    @Option(names = "--val-size", description = VALUE_SIZE)
    int valueSize = 8;

    @Override
    public Integer call() {
      var reads = RequestTemplate.range(load.keys(), consistency == Consistency.S);
      return load.runMixed(reads, RequestTemplate.put(load.keys(), valueSize), readRatio);
    }
  }

  /// `bench watch`.
  @Command(
      name = "watch",
      description = {
        "Watches keys, writes them, and measures event latency and throughput.",
        "Watchers are spread evenly over the key space. --total, --duration, --rate"
            + " and --clients control the puts. The run ends when every watcher has "
            + "received all its events.",
        "",
        "  bench watch --watchers 1000 --rate 100 --total 1000     latency",
        "  bench watch --watchers 1000 --clients 10 --total 2000   throughput",
        "  bench watch --watchers 1000 --key-space-size 1000       one key per watcher"
      })
  public static final class Watch implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--watchers", description = "Total number of watchers.")
    int watchers = 100;

    @Option(names = "--streams", description = "Watch streams, shared by the watchers.")
    int streams = 10;

    @Option(
        names = "--put-endpoints",
        split = ",",
        paramLabel = "HOST:PORT",
        description = "Members to write to, instead of --endpoints.")
    @Nullable List<String> putEndpoints;

    @Option(names = "--val-size", description = "Value size in bytes, at least 8.")
    int valueSize = 256;

    @Override
    public Integer call() {
      LoadPlan plan = load.plan();
      try (Connections watching = load.connect(load.endpoints);
          Connections putting = load.connect(putEndpoints == null ? load.endpoints : putEndpoints);
          var watches = new WatchLoad(watching, watchers, streams, load.keys())) {
        WatchLoadResult outcome;
        LoadPlan events = plan.times(watchers / Math.min(load.keySpaceSize, watchers));
        try (var _ =
            ProgressLine.show(load.showsProgress(), watches::delivered, "events", events)) {
          outcome = watches.run(putting, plan, valueSize);
        }
        load.output.print(() -> LoadReport.text(outcome), () -> LoadReport.json(outcome));
        return outcome.faults().isEmpty() && outcome.puts().errors().isEmpty() ? 0 : 1;
      }
    }
  }

  /// `bench lease-keepalive`.
  @Command(
      name = "lease-keepalive",
      description = {
        "Renews leases.",
        "Each client has one lease and one stream. The leases expire after the run."
      })
  public static final class KeepAlive implements Callable<Integer> {
    @Mixin LoadOptions load = new LoadOptions();

    @Option(names = "--ttl", paramLabel = "SECONDS", description = "TTL of the leases.")
    long ttlSeconds = 60;

    @Override
    public Integer call() {
      return load.run(open -> new KeepAliveWorkload(open, load.clients, ttlSeconds));
    }
  }
}
