package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;

/// Restores a backup into a Kvorum or etcd member, with that product's own tool.
public final class Backup {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private Backup() {}

  /// Starts one member from a backup.
  public static MemberCluster serve(Product product, Path directory, Path backup) {
    var cluster = new MemberCluster(product, directory, 1);
    try {
      restore(cluster.member(0), product, cluster.initialCluster(), backup);
      return cluster.start();
    } catch (AssertionError | RuntimeException failure) {
      cluster.close();
      throw failure;
    }
  }

  static void restore(
      MemberProcess member, Product product, String cluster, Path backup, String... more) {
    Program.Result result = restoring(member, product, cluster, backup, more);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  static Program.Result restoring(
      MemberProcess member, Product product, String cluster, Path backup, String... more) {
    Program.Launch launch =
        switch (product) {
          case ETCD -> Program.command("etcdutl", "snapshot", "restore");
          case OLD_ETCD -> Program.command("old-etcdctl", "snapshot", "restore");
          case KVORUM -> Product.ctl().with("snapshot", "restore");
        };
    return launch
        .with(
            backup.toString(),
            "--name=" + member.name(),
            "--data-dir=" + member.dataDirectory(),
            "--initial-cluster=" + cluster,
            "--initial-cluster-token=suite",
            "--initial-advertise-peer-urls=" + member.peerUrl())
        .with(more)
        .run(BOUND);
  }
}
