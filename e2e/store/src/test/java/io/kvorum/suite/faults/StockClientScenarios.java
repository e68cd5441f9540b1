package io.kvorum.suite.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.FreshKeyWriters;
import io.kvorum.suite.history.StockClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// One call has at most one effect, also through a client library that repeats calls by itself.
/// Each subclass runs these scenarios with one library.
@Timeout(value = 2, unit = TimeUnit.HOURS)
abstract class StockClientScenarios {

  private static final int REMOVALS = Integer.getInteger("suite.removals", Effort.choose(2, 4));

  /// Enough that every writer is in full flow before a fault, and has come through it afterwards.
  private static final int WRITES_AROUND = 500;

  private static final int CLIENTS = 16;
  private static final Duration PAUSE = Duration.ofMillis(Effort.choose(25, 4));
  private static final int WRITES_BETWEEN = 50;
  private static final int RANDOM_STRIKES = 3;

  abstract StockClient connect(List<String> endpoints);

  /// The client learns of new members, but keeps a member's endpoint while that is removed.
  @Test
  final void removal_underLoad_writesNothingTwiceAndFailsNoCall(@TempDir Path directory)
      throws Exception {
    var tallies = new ArrayList<FreshKeyWriters.Tally>();
    var errors = new ArrayList<String>();
    try (var cluster = new FaultyCluster(directory, 3).start();
        var client = connect(cluster.endpoints())) {
      for (int round = 1; round <= REMOVALS; round++) {
        if (round > 1) {
          var _ = cluster.grow();
          client.setEndpoints(cluster.endpoints());
        }
        try (var writers = FreshKeyWriters.start(client, "r" + round + "/", Duration.ZERO)) {
          writers.awaitWrites(WRITES_AROUND);
          boolean leader = round % 2 == 0;
          MemberProcess leaving = leader ? cluster.leader() : cluster.follower();
          List<String> told = remove(leaving, cluster, client);
          writers.awaitWrites(WRITES_AROUND);
          tallies.add(writers.finish(cluster.endpoints().getFirst()));
          errors.addAll(told);
          System.out.printf(
              "%s, removal %d, %s: %s; errors of the removal: %s%n",
              getClass().getSimpleName(),
              round,
              leader ? "the leader" : "a follower",
              tallies.getLast(),
              told);
          if (tallies.getLast().failed() > 0) {
            System.out.println(leaving.program().errors() + cluster.logTails());
          }
        }
      }
    }
    assertThat(tallies).as("one call, one effect").allMatch(FreshKeyWriters.Tally::isSafe);
    assertThat(errors).as("errors of the removals themselves").isEmpty();
    assertThat(tallies).as("a planned removal fails no call").allMatch(one -> one.failed() == 0);
  }

  /// What the operator does on purpose, and a crash. A soak or `-Dseed=N` adds random faults.
  @Test
  final void history_underPlannedWorkAndFaults_isLinearizable(@TempDir Path directory)
      throws Exception {
    try (var cluster = new FaultyCluster(directory, 3).start();
        var client = connect(cluster.endpoints())) {
      Workload load = Workload.startThrough(client, CLIENTS, "stock/", PAUSE, cluster::endpoints);
      try {
        disturb(cluster, client, load);
      } finally {
        load.stop();
      }
      assertThat(load.violations(cluster.endpoints())).as(load.summary()).isEmpty();
      cluster.assertEqualContent();
      System.out.println(getClass().getSimpleName() + ": " + load.summary());
    }
  }

  private static void disturb(FaultyCluster cluster, StockClient client, Workload load)
      throws IOException {
    awaitWrites(load);
    strike(new Fault.MoveLeader(cluster.indexOf(cluster.follower())), cluster, load);
    strike(new Fault.Stop(cluster.indexOf(cluster.leader())), cluster, load);

    // A planned replacement: the new member joins first.
    var _ = cluster.grow();
    client.setEndpoints(cluster.endpoints());
    awaitWrites(load);
    var _ = remove(cluster.leader(), cluster, client);
    awaitWrites(load);

    strike(new Fault.Kill(cluster.indexOf(cluster.leader())), cluster, load);
    if (Effort.wanted() == Effort.SOAK || Long.getLong("seed") != null) {
      strikeAtRandom(cluster, client, load);
    }
    var _ = remove(cluster.follower(), cluster, client);
    awaitWrites(load);
  }

  private static void strikeAtRandom(FaultyCluster cluster, StockClient client, Workload load)
      throws IOException {
    long seed = Long.getLong("seed", new SplittableRandom().nextLong(1L << 40));
    System.out.println("-Dseed=" + seed + " replays these faults");
    var faults = new RandomFaults(seed, cluster.size());
    for (int i = 0; i < RANDOM_STRIKES; i++) {
      faults.strike(cluster, load);
      client.setEndpoints(cluster.endpoints());
    }
  }

  private static void strike(Fault fault, FaultyCluster cluster, Workload load) throws IOException {
    fault.begin(cluster);
    cluster.heal();
    awaitWrites(load);
  }

  private static void awaitWrites(Workload load) {
    long wanted = load.acknowledged() + WRITES_BETWEEN;
    Await.until(wanted + " writes", FaultyCluster.BOUND, () -> load.acknowledged() >= wanted);
  }

  /// Removes a running member through the client, and waits until it ends by itself. Returns the
  /// errors of that call.
  private static List<String> remove(
      MemberProcess leaving, FaultyCluster cluster, StockClient client) {
    long id = cluster.id(leaving);
    var errors = new ArrayList<String>();
    Await.until(
        leaving.name() + " is removed",
        FaultyCluster.BOUND,
        () -> {
          try {
            client.removeMember(id);
            return true;
          } catch (StatusRuntimeException e) {
            String error = String.valueOf(e.getMessage());
            // A cluster rejects removals until its members have been connected for a while.
            if (error.contains("unhealthy cluster")) {
              return false;
            }
            errors.add(error);
            return error.contains("member not found");
          }
        });
    cluster.awaitLeft(leaving);
    return errors;
  }
}
