package io.kvorum.bench.cli;

import static io.kvorum.bench.cli.LoadOptions.checkPositive;

import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.compare.ComparisonConfig;
import io.kvorum.bench.compare.ComparisonResults;
import io.kvorum.bench.compare.ComparisonRun;
import io.kvorum.bench.compare.ComparisonTable;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `bench compare`.
@Command(
    name = "compare",
    description = {
      "Compares Kvorum with etcd side by side.",
      "",
      "Both run on this machine with the same flags and load. Each round starts new"
          + " clusters, which are removed afterwards, also on Ctrl-C. A full run takes "
          + "about half an hour on two cores.",
      "",
      "The table shows medians over the rounds, the ratio to the first system with "
          + "its range, and the target for that ratio. Missed targets are listed at the "
          + "end.",
      "",
      "Cases: put, range (linearizable and serializable, at rest and right after "
          + "puts), txn, mixed, lease, watch, loaded (one large member: load, memory, "
          + "paging, snapshot, restarts), catch-up (adding a fourth member), failover, "
          + "start, return (many clients reconnect after a restart), and memory (minutes of "
          + "puts).",
      "",
      "  bench compare --systems etcd,etcd    self-check: ratios should be near 1",
      "  bench compare --members 1 --cases put --clients 100 --rounds 5"
    })
public final class CompareCommand implements Callable<Integer> {

  private static final long FULL_KEYS = 10_000_000;

  @Mixin SystemsOptions systems = new SystemsOptions();

  @Option(names = "--tls", description = "Use TLS with certificates for clients and peers.")
  boolean tls;

  @Option(
      names = "--members",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,3",
      description = "Cluster sizes.")
  List<Integer> members = List.of();

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "CASE",
      showDefaultValue = Visibility.NEVER,
      description = "Run only these cases. Default: all except memory.")
  List<String> cases = List.of();

  @Option(names = "--full", description = "Also load ten million keys (up to an hour more).")
  boolean full;

  @Option(
      names = "--loaded-keys",
      paramLabel = "N",
      description = "Number of keys for the 'loaded' and 'catch-up' cases.")
  long loadedKeys = 1_000_000;

  @Option(
      names = "--watchers",
      paramLabel = "N",
      description = "Number of watchers for the 'watch' case.")
  int watchers = 1000;

  @Option(
      names = "--returning-clients",
      paramLabel = "N",
      description = "Number of clients for the 'return' case.")
  int returningClients = 2000;

  @Option(
      names = "--clients",
      split = ",",
      paramLabel = "N",
      defaultValue = "1,100,1000",
      description = "Numbers of clients.")
  List<Integer> clients = List.of();

  @Option(names = "--clients-per-conn", description = "Clients per connection.")
  int clientsPerConnection = 10;

  @Option(names = "--rounds", description = "Number of rounds.")
  int rounds = 2;

  @Option(
      names = "--within",
      paramLabel = "MINUTES",
      description =
          "Time budget. The first round always completes; later rounds skip what does not fit.")
  int withinMinutes = 25;

  @Option(
      names = "--settle",
      paramLabel = "SECONDS",
      description = "Warm-up load on each new cluster; 0 measures servers right after their start.")
  double settleSeconds = 40;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Load before each measured run.")
  double warmUpSeconds = 1;

  @Option(
      names = "--duration",
      paramLabel = "SECONDS",
      description = "Length of each measured run.")
  double durationSeconds = 3;

  @Option(
      names = "--pause",
      paramLabel = "SECONDS",
      description = "Idle time between the puts and the reads that are measured at rest.")
  double pauseSeconds = 2;

  @Option(
      names = "--trials",
      paramLabel = "N",
      description = "Starts, failovers and returns per round.")
  int trials = 3;

  @Option(
      names = "--memory-minutes",
      paramLabel = "MINUTES",
      description = "Duration of the 'memory' case.")
  double memoryMinutes = 5;

  @Option(names = "--key-size", description = "Key size in bytes.")
  int keySize = 8;

  @Option(names = "--val-size", description = "Value size in bytes.")
  int valueSize = 256;

  @Option(names = "--key-space-size", description = "Keys to write before the first run.")
  long keySpaceSize = 10_000;

  @Option(names = "--quota-backend-bytes", description = "Storage quota of every member.")
  long quotaBytes = 8_589_934_592L;

  @Mixin WriteOutOption output = new WriteOutOption();

  @Override
  public Integer call() {
    checkPositive("--members", members);
    checkPositive("--clients", clients);
    checkPositive("--rounds", List.of(rounds));
    checkPositive("--within", List.of(withinMinutes));
    checkPositive("--watchers", List.of(watchers));
    checkPositive("--returning-clients", List.of(returningClients));
    checkPositive("--trials", List.of(trials));
    checkPositive("--clients-per-conn", List.of(clientsPerConnection));
    if (durationSeconds <= 0 || warmUpSeconds <= 0 || memoryMinutes <= 0) {
      throw new IllegalArgumentException(
          "--duration, --warm-up and --memory-minutes must be more than 0");
    }
    if (settleSeconds < 0 || pauseSeconds < 0) {
      throw new IllegalArgumentException("--settle and --pause must not be negative");
    }
    List<SystemUnderTest> contenders =
        systems.parse().stream().map(each -> tls ? each.withTls() : each).toList();
    var settings =
        new ComparisonConfig(
            contenders,
            members,
            kinds(),
            clients,
            clientsPerConnection,
            rounds,
            Duration.ofMinutes(withinMinutes),
            duration(settleSeconds),
            duration(warmUpSeconds),
            duration(durationSeconds),
            duration(pauseSeconds),
            trials,
            duration(memoryMinutes * 60),
            keySize,
            valueSize,
            keySpaceSize,
            full ? List.of(loadedKeys, FULL_KEYS) : List.of(loadedKeys),
            watchers,
            returningClients,
            quotaBytes,
            systems.dataFolder());
    ComparisonResults results = new ComparisonRun(settings).run();
    output.print(() -> ComparisonTable.text(results), () -> ComparisonTable.json(results));
    return results.failures().isEmpty() ? 0 : 1;
  }

  private Set<ComparisonConfig.Kind> kinds() {
    var named = EnumSet.noneOf(ComparisonConfig.Kind.class);
    for (String name : cases) {
      named.add(kind(name));
    }
    return named.isEmpty() ? ComparisonConfig.Kind.USUAL : named;
  }

  private static ComparisonConfig.Kind kind(String name) {
    for (ComparisonConfig.Kind kind : ComparisonConfig.Kind.values()) {
      if (text(kind).equals(name)) {
        return kind;
      }
    }
    throw new IllegalArgumentException(
        "--cases: '%s' is unknown; use %s"
            .formatted(
                name,
                Arrays.stream(ComparisonConfig.Kind.values())
                    .map(CompareCommand::text)
                    .collect(Collectors.joining(", "))));
  }

  private static String text(ComparisonConfig.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Duration duration(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }
}
