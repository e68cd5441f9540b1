package io.kvorum.suite.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Cpus;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.LinkCondition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs real members under seeded random faults while clients record their operations. The history
/// is linearizable, no acknowledged write is lost, the watch and lease guarantees hold, all members
/// end with the same data, and the cluster recovers from each fault.
///
/// `-Dseed=N` replays the faults of a seed. `-Dsuite.fire.minutes=30` continues with new seeds for
/// that long.
@Timeout(value = 24, unit = TimeUnit.HOURS)
@Tag("store")
@Cpus(8)
final class FaultInjectionIT {

  private static final int CLIENTS = 8;
  private static final Duration PAUSE = Duration.ofMillis(Effort.choose(25, 4));
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final int SEEDS = Effort.choose(1, 4);
  private static final int STRIKES = 3;
  private static final int LIES = 10;

  @TempDir private Path directory;

  /// Those of every run, and fresh ones for as long as was asked, or once as many in a soak.
  static LongStream seeds() {
    Long only = Long.getLong("seed");
    if (only != null) {
      return LongStream.of(only);
    }
    int minutes = Integer.getInteger("suite.faults.minutes", 0);
    var random = new SplittableRandom();
    LongStream fresh = LongStream.generate(() -> random.nextLong(1L << 40));
    if (minutes > 0) {
      long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(minutes);
      return fresh.takeWhile(_ -> System.nanoTime() < end);
    }
    LongStream fixed = LongStream.rangeClosed(1, SEEDS);
    return Effort.wanted() == Effort.SOAK ? LongStream.concat(fixed, fresh.limit(SEEDS)) : fixed;
  }

  /// How many members the cluster of a seed has.
  private static int members(long seed) {
    return seed % 3 == 0 ? 5 : 3;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void historyUnderFaults_isLinearizable(long seed) throws Exception {
    var swarm = new RandomFaults(seed, members(seed));
    try (var cluster = new FaultyCluster(Files.createDirectories(directory), members(seed))) {
      try {
        burn(seed, swarm, cluster.start());
      } catch (Exception | Error failure) {
        throw new AssertionError(
            "seed %d fails; -Dseed=%d replays its faults%n%s%n%s"
                .formatted(seed, seed, String.join("\n", swarm.timeline()), cluster.logTails()),
            failure);
      }
    }
  }

  private static void burn(long seed, RandomFaults swarm, FaultyCluster cluster) throws Exception {
    long began = System.nanoTime();
    Workload load = load(cluster);
    for (int i = 0; i < STRIKES; i++) {
      swarm.strike(cluster, load);
    }
    load.stop();
    long burnt = System.nanoTime();
    assertThat(load.violations(cluster.endpoints())).as(load.summary()).isEmpty();
    cluster.assertEqualContent();
    System.out.printf(
        "seed %d, %d members: %s; %s; %d s of faults, %d s of checking%n",
        seed,
        cluster.size(),
        load.summary(),
        swarm.done(),
        TimeUnit.NANOSECONDS.toSeconds(burnt - began),
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - burnt));
  }

  private static Workload load(FaultyCluster cluster) {
    return Workload.startAll(
        CLIENTS,
        "fire/",
        PAUSE,
        cluster::endpoints,
        endpoint -> new StoreClient(endpoint, TIMEOUT));
  }

  /// The checker must detect stale reads. A client reads serializably from a member that is cut
  /// off, and records those reads as linearizable.
  @Test
  void staleReads_ofAMemberThatIsCutOff_areRejectedByTheChecker() throws Exception {
    try (var cluster = new FaultyCluster(directory, 3).start()) {
      MemberProcess behind = cluster.follower();
      Workload load =
          Workload.start(
              CLIENTS,
              "fire/",
              PAUSE,
              () -> cluster.endpoints().stream().filter(e -> !e.equals(behind.endpoint())).toList(),
              endpoint -> new StoreClient(endpoint, TIMEOUT));
      awaitWrites(load);
      cluster.network().inbound(behind.name(), LinkCondition::hold);
      cluster.network().outbound(behind.name(), LinkCondition::hold);
      awaitWrites(load);
      load.falsify(behind.endpoint(), LIES);
      cluster.heal();
      load.stop();
      List<String> violations = load.violations(cluster.endpoints());
      assertThat(violations).hasSize(LIES).allMatch(v -> v.startsWith("stale: "));
    }
  }

  private static void awaitWrites(Workload load) {
    long wanted = load.acknowledged() + 200;
    Await.until(wanted + " writes", BOUND, () -> load.acknowledged() >= wanted);
  }
}
