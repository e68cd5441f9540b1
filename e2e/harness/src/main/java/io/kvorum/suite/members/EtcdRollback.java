package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.docs.Page;
import io.kvorum.testkit.Program;
import java.time.Duration;

/// What the tests of the way back to etcd share.
public final class EtcdRollback {
  public static final Duration BOUND = Duration.ofMinutes(10);

  private EtcdRollback() {}

  /// The commands under a heading of the guide.
  public static String commands(String heading) {
    return Page.read("docs/run/migration-rollback.md").blockUnder(heading).script();
  }

  /// Waits until `goclient steady` writes to this cluster, counted from 1.
  public static void awaitCluster(Program client, int number) {
    client.awaitLine("writing to cluster " + number, BOUND);
  }

  /// Ends `goclient steady`, which must have all its writes, all its events and its lock.
  public static void assertNothingLost(Program client) {
    client.signal("INT");
    int exitCode = client.awaitExit(BOUND);
    System.out.println(client.output());
    assertThat(exitCode)
        .as("%s%s", client.output(), client.errors().lines().reduce("", (_, last) -> last))
        .isZero();
  }
}
