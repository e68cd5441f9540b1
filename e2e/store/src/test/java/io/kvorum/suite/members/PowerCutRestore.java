package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.EtcdServer;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// An etcd with data of every kind, and the ways to make a member's directory from it.
final class PowerCutRestore implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(2);

  enum Way {
    /// From a backup file.
    RESTORE,
    /// From the running store, as a standby.
    IMPORT,
    /// By a member that starts on what etcdutl has restored.
    TAKEOVER
  }

  private final Way way;
  private final Path directory;
  private final Path backup;
  private final EtcdServer etcd;
  private final List<Long> revisions;
  private final StoreContents.Read expected;

  PowerCutRestore(Way way, Path parent) throws IOException {
    this.way = way;
    directory = Files.createTempDirectory(parent, "source");
    backup = directory.resolve("backup.db");
    etcd = new EtcdServer(directory);
    try (var contents = new StoreContents(source())) {
      revisions = contents.fill();
      expected = contents.read(revisions);
    }
    Program.Result saved =
        Program.command("etcdctl", "--endpoints=" + source(), "snapshot", "save", backup.toString())
            .withLongTimeouts()
            .run(BOUND);
    assertThat(saved.exitCode()).as(saved.errors()).isZero();
  }

  String source() {
    return etcd.endpoint();
  }

  /// Starts it, or starts it again, as a Job or a Pod does.
  void begin(PowerCutHost host) throws IOException {
    switch (way) {
      case RESTORE -> restore(host, backup.toString());
      case IMPORT -> restore(host, source(), "--from-store");
      case TAKEOVER -> {
        if (Files.notExists(host.member().dataDirectory())) {
          Backup.restore(host.member(), Product.ETCD, host.peer(), backup);
          host.disk().sync();
        }
        host.startMember(host.peer());
      }
    }
  }

  private void restore(PowerCutHost host, String... source) throws IOException {
    MemberProcess member = host.member();
    host.start(
        Product.ctl()
            .withLongTimeouts()
            .with("restore")
            .with(source)
            .with(
                "--bump-revision=0",
                "--if-missing",
                "--work-dir=" + directory,
                "--data-dir=" + member.dataDirectory(),
                "--name=" + member.name(),
                "--initial-cluster=" + host.peer(),
                "--initial-cluster-token=suite",
                "--initial-advertise-peer-urls=" + member.peerUrl()));
  }

  /// Whether the last run has reported its success.
  boolean hasSucceeded(PowerCutHost host) {
    Program program = host.member().program();
    return way == Way.TAKEOVER
        ? program.errors().contains("took over the data")
        : program.output().contains("Restored revision");
  }

  /// Runs it to its end, cuts the power, and starts the member. Returns the number of its syncs.
  int complete(PowerCutHost host) throws IOException {
    begin(host);
    if (way == Way.TAKEOVER) {
      host.member().awaitHealthy();
    } else {
      Program program = host.member().program();
      assertThat(program.awaitExit(BOUND)).as(program::errors).isZero();
      assertThat(hasSucceeded(host)).as(program::output).isTrue();
    }
    PowerCutHost.cut(List.of(host), false);
    // A takeover ends where the member begins to use the directory.
    String afterwards = host.member().dataDirectory() + "/member/";
    long syncs =
        host.syncs().stream()
            .takeWhile(sync -> way != Way.TAKEOVER || !sync.contains(afterwards))
            .count();
    assertServesEverything(host);
    return (int) syncs;
  }

  /// The directory has all the data, or none, or no member starts on it.
  void assertAllOrNothing(PowerCutHost host) throws IOException {
    if (!host.files("member/IDENTITY").isEmpty()) {
      assertServesEverything(host);
      host.member().close();
    } else if (!host.files("member/(RESTORING|state/.+|log/.+)").isEmpty()) {
      host.startMember(host.peer());
      assertThat(host.member().program().awaitExit(BOUND)).isNotZero();
      assertThat(host.member().program().errors()).contains("holds an unfinished restore");
    }
  }

  private void assertServesEverything(PowerCutHost host) throws IOException {
    host.startMember(host.peer());
    host.member().awaitHealthy();
    try (var contents = new StoreContents(host.member().endpoint())) {
      assertThat(contents.revision()).as("the restored revision").isEqualTo(revisions.getLast());
      assertThat(contents.read(revisions).equals(expected))
          .as("keys, hashes and leases equal the source's")
          .isTrue();
    }
  }

  @Override
  public void close() {
    etcd.close();
  }
}
