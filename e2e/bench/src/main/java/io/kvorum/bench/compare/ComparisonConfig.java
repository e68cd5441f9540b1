package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.LoadKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/// The options of `bench compare`, which apply to all systems.
///
/// @param kinds which cases
/// @param clientsPerConnection how many logical clients share a connection
/// @param within the time budget for rounds after the first
/// @param settle how long puts and reads run on every fresh cluster before its first case
/// @param pause the delay between puts and reads at rest, because etcd commits in the background
/// @param trials the number of starts, failovers and returns per round
/// @param memory the length of the memory case
/// @param loadedKeys the key counts of the large stores
public record ComparisonConfig(
    List<SystemUnderTest> contenders,
    List<Integer> members,
    Set<Kind> kinds,
    List<Integer> clients,
    int clientsPerConnection,
    int rounds,
    Duration within,
    Duration settle,
    Duration warmUp,
    Duration duration,
    Duration pause,
    int trials,
    Duration memory,
    int keySize,
    int valueSize,
    long keySpace,
    List<Long> loadedKeys,
    int watchers,
    int returningClients,
    long quotaBytes,
    Path folder) {

  /// The kinds of cases, as named on the command line.
  public enum Kind {
    PUT,
    RANGE,
    TXN,
    MIXED,
    LEASE,
    WATCH,
    LOADED,
    CATCH_UP,
    FAILOVER,
    START,
    RETURN,
    MEMORY;

    /// The default: all except the long-running memory case.
    public static final Set<Kind> USUAL = EnumSet.complementOf(EnumSet.of(MEMORY));
  }

  boolean has(Kind kind) {
    return kinds.contains(kind);
  }

  public LoadKeys keys() {
    return new LoadKeys(keySize, keySpace, false);
  }
}
