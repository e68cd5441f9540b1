package io.kvorum.suite.members;

import static io.kvorum.suite.members.PackagedCluster.BOUND;
import static io.kvorum.suite.members.PackagedCluster.metric;
import static io.kvorum.testkit.Releases.NEXT_LEVEL;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.suite.members.PackagedCluster.Version;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Checkout;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The manual's upgrade without Kubernetes, from the package of the last release to today's and
/// back, under clients that lose nothing that was acknowledged.
///
/// Today's members support one more feature level than they ship with. So the test also shows that
/// the level waits for the last member and for `--max-feature-level`, and then closes the way back.
@Tag("store")
@Timeout(1200)
final class UpgradeIT {

  private static final int EXIT_TOO_OLD = 68;
  private static final int CLIENTS = 2;
  private static final int WRITES_PER_STEP = 20;
  private static final Duration PAUSE = Duration.ofMillis(25);
  private static final String LEVEL = "kvorum_feature_level";
  private static final ObjectMapper JSON = new ObjectMapper();

  /// More than a segment of the log holds. The log is released only in whole segments.
  private static final int FILLER_MEGABYTES = 70;

  @TempDir private Path directory;

  @Test
  void upgradeUnderLoad_canBeTakenBack_untilTheFeatureLevelRises() throws Exception {
    Version old = Version.of(Releases.last(), directory.resolve("old"));
    Version today = Version.of(Checkout.today(), directory.resolve("today")).withNextLevel();
    try (var cluster = new PackagedCluster(directory)) {
      cluster.form(old);
      var upgrade = new Upgrade(cluster, old, today, directory.resolve("backups").toString());
      try {
        upgrade.goHalfway();
        upgrade.addMembers();
        upgrade.goAllTheWay();
        upgrade.goBack();
        upgrade.raiseTheLevel();
      } finally {
        upgrade.load.stop();
      }
      upgrade.assertOldVersionStops();
      upgrade.assertNothingIsLost();
    }
  }

  /// The steps of an upgrade. Clients write between any two of them.
  private static final class Upgrade {

    private final PackagedCluster cluster;
    private final Version old;
    private final Version today;
    private final String backups;
    private final MemberProcess first;
    private final MemberProcess second;
    private final MemberProcess third;
    private final List<String> endpoints;
    private final long oldLevel;
    private final Workload load;
    private final List<String> v2Keys = new ArrayList<>();

    Upgrade(PackagedCluster cluster, Version old, Version today, String backups)
        throws IOException {
      this.cluster = cluster;
      this.old = old;
      this.today = today;
      this.backups = backups;
      first = cluster.members().get(0);
      second = cluster.members().get(1);
      third = cluster.members().get(2);
      endpoints = cluster.members().stream().map(MemberProcess::endpoint).toList();
      oldLevel = metric(first, LEVEL);
      load = Workload.startAll(CLIENTS, "upgrade/", PAUSE, () -> endpoints, StoreClient::new);
    }

    /// The first member comes back so late that the old leader sends it a snapshot.
    void goHalfway() throws IOException {
      awaitWrites(first);
      cluster.ctl(old, "backup", backups);
      for (MemberProcess member : cluster.members()) {
        cluster.configure(member, "ETCD_MAX_FEATURE_LEVEL=\"" + oldLevel + '"');
      }
      cluster.lead(third);
      cluster.stop(first);
      catchUpBySnapshot(first, today);
    }

    /// A member of each version joins under a leader of the other.
    void addMembers() throws IOException {
      cluster.lead(third);
      addAndRemove("added-new", today);
      cluster.lead(first);
      addAndRemove("added-old", old);
    }

    private void addAndRemove(String name, Version version) throws IOException {
      MemberProcess added = cluster.add(name, version);
      awaitWrites(added);
      assertEqualData(version);
      cluster.remove(added);
    }

    void goAllTheWay() throws IOException {
      upgrade(second);
      upgrade(third);
      cluster.ctl(today, "backup", backups, "--delta");
      assertLevel(oldLevel);
    }

    /// Today's members are killed, so the old ones have to read the log that those wrote.
    void goBack() throws IOException {
      cluster.lead(first);
      third.program().kill();
      catchUpBySnapshot(third, old);
      for (MemberProcess member : List.of(second, first)) {
        member.program().kill();
        start(member, old);
      }
      assertEqualData(old);
      cluster.ctl(old, "backup", "verify", backups);
    }

    void raiseTheLevel() throws IOException {
      for (MemberProcess member : cluster.members()) {
        assertLevel(oldLevel);
        cluster.configure(member, "ETCD_MAX_FEATURE_LEVEL=\"\"");
        upgrade(member);
      }
      for (MemberProcess member : cluster.members()) {
        Await.until(
            member.name() + " has level " + NEXT_LEVEL,
            BOUND,
            () -> metric(member, LEVEL) == NEXT_LEVEL);
      }
      awaitWrites(first);
    }

    /// It says why it stops, and leaves the data as the new version needs it.
    void assertOldVersionStops() throws IOException {
      cluster.stop(first);

      cluster.start(first, old);

      assertThat(first.program().awaitExit(BOUND)).isEqualTo(EXIT_TOO_OLD);
      assertThat(first.program().errors()).contains("the cluster has feature level " + NEXT_LEVEL);
      cluster.start(first, today);
      first.awaitHealthy();
    }

    void assertNothingIsLost() throws Exception {
      assertThat(load.violations(endpoints)).as(load.summary()).isEmpty();
      assertEqualData(today);
    }

    private void upgrade(MemberProcess member) throws IOException {
      cluster.stop(member);
      start(member, today);
    }

    private void start(MemberProcess member, Version version) throws IOException {
      cluster.start(member, version);
      member.awaitHealthy();
      cluster.ctl(version, "endpoint", "health", "--cluster");
      awaitWrites(member);
    }

    /// Starts a stopped member when the logs of the others no longer reach back to its own.
    private void catchUpBySnapshot(MemberProcess late, Version version) throws IOException {
      List<MemberProcess> others =
          cluster.members().stream().filter(member -> !member.equals(late)).toList();
      try (var client = new StoreClient(others.getFirst().endpoint(), BOUND)) {
        String megabyte = " ".repeat(1 << 20);
        for (int i = 0; i < FILLER_MEGABYTES; i++) {
          Await.until("a filler is written", BOUND, () -> client.put("filler", megabyte) > 0);
        }
      }
      awaitWrites(others.getFirst());
      // A defragmentation makes the state durable, and only then is the log released.
      others.forEach(member -> succeed("etcdctl", "--endpoints=" + member.endpoint(), "defrag"));
      start(late, version);
      assertThat(metric(late, "etcd_network_snapshot_receive_success"))
          .as("snapshots that %s has received", late.name())
          .isPositive();
    }

    /// Waits for the clients, and writes a key of API v2, which the package turns on.
    private void awaitWrites(MemberProcess through) {
      long wanted = load.acknowledged() + WRITES_PER_STEP;
      Await.until(wanted + " writes", BOUND, () -> load.acknowledged() >= wanted);
      String key = "/step-" + v2Keys.size();
      String url = through.clientUrl() + "/v2/keys" + key;
      succeed("curl", "-fsS", "--noproxy", "*", "--retry", "10", "-XPUT", "-dvalue=kept", url);
      v2Keys.add(key);
    }

    private void assertLevel(long level) throws IOException {
      for (MemberProcess member : cluster.members()) {
        assertThat(metric(member, LEVEL)).as("level at %s", member.name()).isEqualTo(level);
      }
    }

    private void assertEqualData(Version version) throws IOException {
      long revision = metric(first, "etcd_debugging_mvcc_current_revision");
      for (MemberProcess member : cluster.members()) {
        // The read also makes sure that the member has applied that revision.
        JsonNode keys = JSON.readTree(Http.get(member.clientUrl() + "/v2/keys?quorum=true").body());
        assertThat(keys.findValuesAsText("key"))
            .as("keys of API v2 at %s", member.name())
            .containsExactlyInAnyOrderElementsOf(v2Keys);
      }
      List<String> hashes =
          JSON.readTree(
                  cluster.ctl(version, "endpoint", "hashkv", "--rev=" + revision, "-w", "json"))
              .findValuesAsText("hash");
      assertThat(hashes).hasSameSizeAs(cluster.members()).containsOnly(hashes.getFirst());
    }

    private static void succeed(String... command) {
      Program.Result result = Program.command(command).withLongTimeouts().run(BOUND);
      assertThat(result.exitCode()).as("%s: %s", List.of(command), result.errors()).isZero();
    }
  }
}
