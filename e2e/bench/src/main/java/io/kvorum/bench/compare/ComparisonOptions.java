package io.kvorum.bench.compare;

import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.RequestTemplate;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/// The options of `bench compare`, which apply to all systems.
public final class ComparisonOptions {

  static final int KEY_BYTES = 8;

  /// The kinds of cases, as named on the command line.
  enum Kind {
    PUT,
    RANGE,
    TXN,
    MIXED,
    LEASE,
    WATCH,
    LOADED,
    JOIN,
    FAILOVER,
    ROLL,
    START,
    RETURN,
    IDLE,
    MEMORY,
    LARGE,
    DISK
  }

  @Option(names = "--tls", description = "Use TLS with certificates for clients and peers.")
  boolean tls;

  @Option(names = "--members", split = ",", paramLabel = "N", description = "Cluster sizes.")
  List<Integer> members = List.of(1, 3);

  @Option(names = "--cases", split = ",", paramLabel = "CASE", description = "Cases to run.")
  Set<Kind> cases = EnumSet.complementOf(EnumSet.of(Kind.MEMORY, Kind.LARGE, Kind.DISK));

  @Option(names = "--clients", split = ",", paramLabel = "N", description = "Numbers of clients.")
  List<Integer> clients = List.of(1, 100, 1_000);

  @Option(names = "--loaded-keys", paramLabel = "N", description = "Keys for 'loaded' and 'join'.")
  int loadedKeys = 1_000_000;

  @Option(names = "--large-objects", paramLabel = "N", description = "Objects for 'large'.")
  int largeObjects = 2_500_000;

  @Option(names = "--compactions", paramLabel = "N", description = "Compactions for 'large'.")
  int compactions = 10;

  @Option(names = "--disk-memory", paramLabel = "N", description = "MiB of memory for 'disk'.")
  int diskMemoryMebibytes = 1_024;

  @Option(names = "--watchers", paramLabel = "N", description = "Watchers for 'watch'.")
  int watchers = 1_000;

  @Option(names = "--returning-clients", paramLabel = "N", description = "Clients for 'return'.")
  int returningClients = 2_000;

  @Option(names = "--roll-rate", paramLabel = "N", description = "Puts per second for 'roll'.")
  int rollRate = 1_000;

  @Option(names = "--rounds", paramLabel = "N", description = "Number of rounds.")
  int rounds = 1;

  @Option(names = "--trials", paramLabel = "N", description = "Starts and kills per round.")
  int trials = 3;

  @Option(names = "--settle", paramLabel = "SECONDS", description = "Warm-up of each new cluster.")
  double settleSeconds = 40;

  @Option(names = "--duration", paramLabel = "SECONDS", description = "Length of each load.")
  double durationSeconds = 3;

  @Option(names = "--memory-minutes", paramLabel = "MINUTES", description = "Length of 'memory'.")
  double memoryMinutes = 5;

  @Option(names = "--val-size", description = "Value size in bytes.")
  int valueSize = 256;

  @Option(names = "--key-space-size", description = "Keys to write before the first load.")
  int keySpaceSize = 10_000;

  void check() {
    Stream<Integer> counts =
        Stream.of(
            loadedKeys,
            largeObjects,
            compactions,
            diskMemoryMebibytes,
            watchers,
            returningClients,
            rollRate,
            rounds,
            trials);
    if (Stream.concat(counts, Stream.concat(members.stream(), clients.stream()))
        .anyMatch(count -> count < 1)) {
      throw new IllegalArgumentException("every option that takes N needs 1 or more");
    }
    if (durationSeconds <= 0 || memoryMinutes <= 0 || settleSeconds < 0) {
      throw new IllegalArgumentException(
          "--duration and --memory-minutes must be more than 0, and --settle not negative");
    }
  }

  /// The length of a measured load.
  Duration duration() {
    return LoadPlan.seconds(durationSeconds);
  }

  /// The length of the load before a measured one, and of a second after a start.
  Duration warmUp() {
    return duration().dividedBy(3);
  }

  LoadKeys keys() {
    return new LoadKeys(KEY_BYTES, keySpaceSize, false);
  }

  RequestTemplate puts() {
    return RequestTemplate.put(keys(), valueSize);
  }
}
