package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.SharedJvm;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Follows docs/run/migration-rollback.md, with TLS and a password.
@Tag("tools")
@SharedJvm
final class RollbackToEtcdIT {
  @TempDir private Path directory;

  @Test
  void goClient_keepsItsWritesItsWatchAndItsLock() throws Exception {
    Program.needs("etcd", "etcdutl");
    var setup = new ClusterSetup(1, true, ClusterSetup.Root.PASSWORD, false);
    try (MemberCluster cluster = setup.start(Product.KVORUM, directory);
        Program client =
            Program.command("goclient", "steady", "--endpoints=" + cluster.endpoints())
                .with(cluster.flags().toArray(String[]::new))
                .start()) {
      EtcdRollback.awaitCluster(client, 1);
      MemberProcess member = cluster.member(0);
      String commands =
          EtcdRollback.commands("Rolling back without Kubernetes")
              .replace("NAME", member.name())
              .replace("PEERS", cluster.initialCluster())
              .replace("PEER_URL", member.peerUrl())
              .replace("MEMBER", member.clientUrl() + " " + String.join(" ", cluster.flags()))
              .replace("./kvorum", ProjectRoot.find().resolve("kvorum").toString());
      Program.Result result =
          Program.command("bash", "-ec", commands)
              .environment("KVORUM_BUILD", "skip")
              .withLongTimeouts()
              .in(directory)
              .run(EtcdRollback.BOUND);
      assertThat(result.exitCode()).as(result.errors()).isZero();

      // A client without a stream logs in again only when etcd rejects Kvorum's token.
      try (Program idle = cluster.command("txn", "--interactive").start()) {
        idle.awaitLine("compares:", EtcdRollback.BOUND);
        member.program().terminate();
        member.program().awaitExit(EtcdRollback.BOUND);
        // etcd takes the same address, as it would behind a Service.
        member.start(
            Product.ETCD
                .member()
                .with(
                    member
                        .flags("--", true, cluster.initialCluster(), "new")
                        .toArray(String[]::new))
                .with("--data-dir=NEW_DIR")
                .in(directory));
        assertThat(cluster.succeed("alarm", "list")).isEmpty();
        EtcdRollback.awaitCluster(client, 2);
        EtcdRollback.assertNothingLost(client);
        idle.write("\nput key value\n\n\n".getBytes(StandardCharsets.UTF_8));
        idle.awaitLine("SUCCESS", Duration.ofMinutes(1));
      }
    }
  }
}
