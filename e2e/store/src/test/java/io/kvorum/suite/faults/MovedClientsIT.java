package io.kvorum.suite.faults;

import static io.kvorum.suite.faults.FaultyCluster.BOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Go clients keep their sessions and watches when their member sends them all to another. Each has
/// its own password, and logs in again for each stream.
///
/// It runs alone: all logins must get their CPU time within the TTL of a session.
@Isolated
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("store")
final class MovedClientsIT {
  private static final int CLIENTS = Integer.getInteger("suite.clients", 120);

  @TempDir Path directory;

  private interface Move {
    /// @param members the first is a follower, and has all clients
    void make(FaultyCluster cluster, LoadBalancer balancer, List<MemberProcess> members);
  }

  /// The second stop sends the clients to the member that has just restarted.
  @Test
  void rollingRestart() throws IOException {
    assertNothingIsLost(
        10,
        (cluster, balancer, members) -> {
          for (MemberProcess member : members.subList(0, 2)) {
            balancer.remove(member);
            member.program().terminate();
            assertThat(member.program().awaitExit(BOUND)).isZero();
            cluster.heal();
            balancer.add(member);
            Await.until("it takes clients", BOUND, () -> balancer.routesTo(member));
          }
        });
  }

  @Test
  void removal() throws IOException {
    assertNothingIsLost(
        10,
        (_, _, members) -> {
          var etcdctl =
              Program.command("etcdctl", "--endpoints=" + members.getLast().endpoint())
                  .with("--user=root:root", "--command-timeout=1m", "member");
          String id =
              Program.command(etcdctl.words())
                  .with("list")
                  .run(BOUND)
                  .output()
                  .lines()
                  .filter(line -> line.contains(members.getFirst().name()))
                  .findFirst()
                  .orElseThrow()
                  .split(",", 2)[0];
          assertThat(etcdctl.with("remove", id).run(BOUND).output()).contains("removed");
        });
  }

  /// The sessions must also outlast the time in which the member notices the partition.
  @Test
  void partition() throws IOException {
    assertNothingIsLost(
        15,
        (cluster, _, members) -> {
          cluster.network().isolate(members.getFirst().name());
          members.getFirst().program().awaitLine("drains its clients", BOUND);
        });
  }

  private void assertNothingIsLost(int ttlSeconds, Move move) throws IOException {
    try (var cluster = new FaultyCluster(directory, 3)) {
      int first = cluster.indexOf(cluster.start().follower());
      var members = IntStream.range(first, first + 3).mapToObj(cluster::member).toList();
      try (var balancer = new LoadBalancer(members);
          Program clients =
              Program.command("goclient", "sessions", "-endpoints=" + balancer.endpoint())
                  .with("-count=" + CLIENTS, "-ttl=" + ttlSeconds)
                  .start()) {
        clients.awaitLine("ready", Duration.ofMinutes(10));
        move.make(cluster, balancer, members);
        clients.endInput();
        assertThat(clients.awaitExit(BOUND)).isZero();
        assertThat(clients.output())
            .as("%s%s", clients.errors(), cluster.logTails())
            .contains("lost sessions: 0, ended watches: 0");
      }
    }
  }
}
