package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.suite.history.FreshKeyWriters;
import io.kvorum.suite.history.StockGoClient;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Real programs on file systems that lose what was not synced.
///
/// The seed chooses where each cut aims, but the timing is the machine's. A cut that misses its
/// activity is checked like the others, and does not count.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("store")
final class PowerCutIT {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Duration WRITE_PAUSE = Duration.ofMillis(100);
  private static final int MAX_CUTS_PER_HIT = 15;

  /// How many of a restore's syncs each seed hits. A large number means all of them.
  private static final int RESTORE_CUTS = Integer.getInteger("suite.cuts", 3);

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  void cluster_keepsEveryAcknowledgedWrite(PowerCutCluster.Activity activity) {
    Seeds.forEach(
        1,
        random -> {
          try (var cluster = new PowerCutCluster(random)) {
            cluster.create(directory);
            try (var client = new StockGoClient(cluster.endpoints());
                var writers = FreshKeyWriters.start(client, "fresh/", WRITE_PAUSE)) {
              writers.awaitWrites(100);
              for (var victims : activity.victims()) {
                untilHit(
                    activity + " of " + victims,
                    () -> {
                      boolean hit = cluster.cutDuring(activity, victims);
                      writers.awaitWrites(100);
                      cluster.assertEqualHashes();
                      return hit;
                    });
              }
              assertNothingLost(cluster, writers);
            }
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void restore_isCompleteOrAbsent_andCanBeRepeated(PowerCutRestore.Way way) {
    Seeds.forEach(
        1,
        random -> {
          try (var restore = new PowerCutRestore(way, directory)) {
            var syncs = new ArrayList<Integer>();
            try (var host = new PowerCutHost(directory, "whole")) {
              IntStream.rangeClosed(1, restore.complete(host)).forEach(syncs::add);
            }
            Collections.shuffle(syncs, random);
            assertThat(syncs).isNotEmpty();
            for (int sync : syncs.stream().limit(RESTORE_CUTS).toList()) {
              boolean commitJournal = random.nextBoolean();
              untilHit(
                  "%s at sync %d of %d".formatted(way, sync, syncs.size()),
                  () -> cutRestore(restore, sync, commitJournal));
            }
          }
        });
  }

  /// A hit: the restore has begun to write, and has not reported its success.
  private boolean cutRestore(PowerCutRestore restore, int sync, boolean commitJournal)
      throws Exception {
    try (var host = new PowerCutHost(directory, "interrupted")) {
      restore.begin(host);
      host.awaitSyncs(syncs -> syncs.size() >= sync);
      PowerCutHost.cut(List.of(host), commitJournal);
      boolean hit = !restore.hasSucceeded(host);
      restore.assertAllOrNothing(host);
      restore.complete(host);
      return hit;
    }
  }

  @Test
  void standby_keepsWhatItHasImported_andCatchesUp() {
    Seeds.forEach(
        1,
        random -> {
          try (var restore = new PowerCutRestore(PowerCutRestore.Way.IMPORT, directory);
              var host = new PowerCutHost(directory, "standby");
              var client = new StockGoClient(List.of(restore.source()));
              var source = new StoreContents(restore.source());
              var standby = new StoreContents(host.member().endpoint())) {
            restore.complete(host);
            Program.Launch agent =
                Product.ctl()
                    .withLongTimeouts()
                    .with(
                        "migrate",
                        "follow",
                        restore.source(),
                        "--endpoints=" + host.member().endpoint(),
                        "--node=a",
                        "--work-dir=" + directory);
            long restored = standby.revision();
            try (var writers = FreshKeyWriters.start(client, "fresh/", WRITE_PAUSE)) {
              long imported;
              try (Program following = agent.start()) {
                long wanted = restored + random.nextInt(100, 2_000);
                following.awaitWhileAlive(
                    "the standby follows", BOUND, () -> standby.revision() >= wanted);
                imported = standby.revision();
                PowerCutHost.cut(List.of(host), random.nextBoolean());
              }
              // No agent runs, because it would hide a loss.
              host.startMember(host.peer());
              host.member().awaitHealthy();
              assertThat(standby.revision()).isGreaterThanOrEqualTo(imported);
              var _ = writers.finish(restore.source());
            }
            long last = source.revision();
            try (Program following = agent.start()) {
              following.awaitWhileAlive(
                  "the standby catches up", BOUND, () -> standby.revision() == last);
            }
            assertThat(standby.hash(last)).isEqualTo(source.hash(last));
          }
        });
  }

  @Test
  void withoutSyncs_acknowledgedWritesAreLost() throws Exception {
    try (var cluster = new PowerCutCluster(new SplittableRandom(1))) {
      cluster.create(directory);
      cluster.hosts().forEach(PowerCutHost::omitSyncs);
      cluster.start(cluster.hosts());
      // Only the writes are at stake, so that the members can start again.
      cluster.hosts().forEach(host -> host.disk().sync());
      try (var client = new StockGoClient(cluster.endpoints());
          var writers = FreshKeyWriters.start(client, "fresh/", WRITE_PAUSE)) {
        writers.awaitWrites(100);
        PowerCutHost.cut(cluster.hosts(), false);
        cluster.start(cluster.hosts());
        assertThatThrownBy(() -> assertNothingLost(cluster, writers))
            .hasMessageFindingMatch(" [1-9]\\d* lost");
      }
    }
  }

  @Test
  void withoutSyncs_aFinishedRestoreIsLost() throws IOException {
    try (var restore = new PowerCutRestore(PowerCutRestore.Way.RESTORE, directory);
        var host = new PowerCutHost(directory, "unsynced")) {
      host.omitSyncs();
      assertThatThrownBy(() -> restore.complete(host))
          .hasMessageContaining("the restored revision");
    }
  }

  /// The disk lies on another, which is all that a broken check could shut down.
  @Test
  void diskThatIsNotMounted_isNotShutDown() throws IOException {
    try (var outer = new LoopDisk(directory)) {
      var inner = new LoopDisk(outer.root());
      inner.close();
      assertThatThrownBy(inner::shutDown).rootCause().hasMessageContaining(" is not on ");
      Files.writeString(outer.root().resolve("still"), "writable");
    }
  }

  /// Other tests start Pods and members in mount namespaces, and each of those keeps every disk
  /// that was mounted at its start.
  @Test
  void diskThatAnotherNamespaceKeeps_comesBackWithWhatWasSynced() throws IOException {
    try (var disk = new LoopDisk(directory);
        Program other =
            Program.command("unshare", "--mount", "sh", "-c", "echo unshared; exec sleep infinity")
                .start()) {
      other.awaitLine("unshared", BOUND);
      Path synced = Files.writeString(disk.root().resolve("synced"), "kept");
      disk.sync();
      Path unsynced = Files.writeString(disk.root().resolve("unsynced"), "lost");
      disk.shutDown();
      disk.remount();
      assertThat(synced).hasContent("kept");
      assertThat(unsynced).doesNotExist();
      Files.writeString(unsynced, "writable");
    }
  }

  private static void untilHit(String what, Callable<Boolean> cut) throws Exception {
    for (int cuts = 0; cuts < MAX_CUTS_PER_HIT; cuts++) {
      System.out.println("power cut: " + what);
      if (cut.call()) {
        return;
      }
    }
    throw new AssertionError("no cut has hit " + what);
  }

  private static void assertNothingLost(PowerCutCluster cluster, FreshKeyWriters writers)
      throws InterruptedException {
    for (String endpoint : cluster.endpoints()) {
      assertThat(writers.finish(endpoint)).matches(FreshKeyWriters.Tally::isSafe);
    }
  }
}
