package io.kvorum.suite.members;

import static io.kvorum.testkit.Releases.NEXT_LEVEL;
import static io.kvorum.testkit.Releases.NEXT_LEVEL_OPTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.history.Workload;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An upgrade and a rollback under load. Old and new members serve together, the feature level
/// rises last, and clients lose nothing that was acknowledged.
///
/// The new members are the current program with one more feature level. `-Dsuite.old=FILE` names
/// the `kvorum` program of an older release. Without it the old members are the current program.
@Tag("store")
@Tag("nightly")
final class UpgradeIT {

  private static final @Nullable String OLD_PROGRAM = System.getProperty("suite.old");

  private static final int EXIT_TOO_OLD = 68;
  private static final int CLIENTS = 4;
  private static final int WRITES_PER_STEP = 30;
  private static final Duration PAUSE = Duration.ofMillis(25);
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final String METRIC = "kvorum_feature_level ";

  @TempDir private Path directory;

  @Test
  void upgradeUnderLoad_canBeTakenBack_untilTheFeatureLevelRises() throws Exception {
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false)) {
      List<MemberProcess> members = cluster.members();
      members.forEach(member -> member.start(withFlags(old(), cluster, member)));
      members.forEach(MemberProcess::awaitHealthy);
      List<String> endpoints = members.stream().map(MemberProcess::endpoint).toList();
      Workload load =
          Workload.startAll(CLIENTS, "upgrade/", PAUSE, () -> endpoints, StoreClient::new);
      int oldLevel;
      try {
        var upgrade = new Upgrade(cluster, load);
        oldLevel = upgrade.goHalfwayAndBack();
        upgrade.goAllTheWayAndBack(oldLevel);
        upgrade.finish(oldLevel);
      } finally {
        load.stop();
      }
      assertOldProgramStops(cluster);
      assertThat(load.violations(endpoints)).as(load.summary()).isEmpty();
      System.out.printf("feature level %d to %d: %s%n", oldLevel, NEXT_LEVEL, load.summary());
    }
  }

  /// The steps of an upgrade. Clients write between any two of them.
  private record Upgrade(MemberCluster cluster, Workload load) {

    /// Two of three members are upgraded and taken back. Returns the old version's level.
    int goHalfwayAndBack() throws IOException {
      List<MemberProcess> two = cluster.members().subList(0, 2);
      upgrade(two.getFirst());
      int oldLevel = level(two.getFirst());
      assertThat(oldLevel).as("feature level with one new member").isLessThan(NEXT_LEVEL);
      upgrade(two.getLast());
      assertLevel(two, oldLevel);
      two.forEach(this::takeBack);
      return oldLevel;
    }

    void goAllTheWayAndBack(int oldLevel) throws IOException {
      cluster.members().forEach(member -> upgrade(member, "--max-feature-level=" + oldLevel));
      assertLevel(cluster.members(), oldLevel);
      cluster.members().forEach(this::takeBack);
    }

    void finish(int oldLevel) throws IOException {
      List<MemberProcess> two = cluster.members().subList(0, 2);
      two.forEach(this::upgrade);
      assertLevel(two, oldLevel);
      upgrade(cluster.member(2));
      for (MemberProcess member : cluster.members()) {
        Await.until(
            member.name() + " has level " + NEXT_LEVEL, BOUND, () -> level(member) == NEXT_LEVEL);
      }
      awaitWrites();
    }

    private void upgrade(MemberProcess member, String... flags) {
      member.program().terminate();
      assertThat(member.program().awaitExit(BOUND)).isZero();
      member.start(withFlags(next(), cluster, member).with(flags));
      member.awaitHealthy();
      awaitWrites();
    }

    /// The new version is killed, so the old one has to read the log that it wrote.
    private void takeBack(MemberProcess member) {
      member.program().kill();
      member.start(withFlags(old(), cluster, member));
      member.awaitHealthy();
      awaitWrites();
    }

    private void awaitWrites() {
      long wanted = load.acknowledged() + WRITES_PER_STEP;
      Await.until(wanted + " writes", BOUND, () -> load.acknowledged() >= wanted);
    }
  }

  /// It says why it stops, and leaves the data as the new version needs it.
  private static void assertOldProgramStops(MemberCluster cluster) {
    MemberProcess member = cluster.member(0);
    member.program().terminate();
    assertThat(member.program().awaitExit(BOUND)).isZero();

    member.start(withFlags(old(), cluster, member));

    assertThat(member.program().awaitExit(BOUND)).isEqualTo(EXIT_TOO_OLD);
    assertThat(member.program().errors()).contains("the cluster has feature level " + NEXT_LEVEL);
    member.start(withFlags(next(), cluster, member));
    member.awaitHealthy();
  }

  private static Program.Launch old() {
    return OLD_PROGRAM == null ? Program.kvorum("node") : Program.command(OLD_PROGRAM, "node");
  }

  private static Program.Launch next() {
    return Program.kvorum("node").environment("JAVA_TOOL_OPTIONS", NEXT_LEVEL_OPTION);
  }

  private static Program.Launch withFlags(
      Program.Launch program, MemberCluster cluster, MemberProcess member) {
    return program.with(
        member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new));
  }

  private static void assertLevel(List<MemberProcess> members, int level) throws IOException {
    for (MemberProcess member : members) {
      assertThat(level(member)).as("feature level at %s", member.name()).isEqualTo(level);
    }
  }

  private static int level(MemberProcess member) throws IOException {
    return Http.get(member.clientUrl() + "/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(METRIC))
        .mapToInt(line -> (int) Double.parseDouble(line.substring(METRIC.length())))
        .findFirst()
        .orElseThrow();
  }
}
