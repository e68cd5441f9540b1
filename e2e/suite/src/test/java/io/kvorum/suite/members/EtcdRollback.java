package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;

/// What the tests of the way back to etcd share.
public final class EtcdRollback {
  public static final Duration BOUND = Duration.ofMinutes(10);

  private EtcdRollback() {}

  /// The commands under a heading of docs/run/migration.md.
  public static String commands(String heading) throws IOException {
    String text = Files.readString(ProjectRoot.find().resolve("docs/run/migration.md"));
    return text.substring(text.indexOf("## " + heading)).split("```(sh)?", -1)[1];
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
