package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.put;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import io.kvorum.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members that have become different find out who is wrong.
@Tag("slow")
final class ComparisonTest {

  private static final int KEYS = 20;
  private static final String NEVER = "--feature-gates=CompactHashCheck=false";

  @TempDir Path directory;

  @Test
  void oneAlteredRow_endsItsMember_andTheOthersGoOn() throws Exception {
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node wrong = resumeAltered(cluster);
      assertEnds(wrong);

      LocalCluster.Node right = cluster.leader();
      assertThat(alarms(right))
          .containsExactly(
              AlarmMember.newBuilder().setMemberID(wrong.id()).setAlarm(AlarmType.CORRUPT).build());
      put(right, "k1", "new");
      assertThat(get(cluster.follower(), "k1")).isEqualTo("new");

      // Once accused, it lets no client in before it has compared.
      wrong.resume("--ignore-damage");
      assertEnds(wrong);
      assertThat(wrong.hasOpened()).isFalse();

      var _ =
          right.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(wrong.id()).build());
      Await.until(
          "the alarm goes with its member", LocalCluster.BOUND, () -> alarms(right).isEmpty());
    }
  }

  /// `--corrupt-check-time`, without the comparisons that members make by themselves.
  @Test
  void timeOfComparisons_isKept() throws Exception {

    try (var cluster = LocalCluster.of(directory, 3).with(NEVER, "--corrupt-check-time=300ms")) {
      cluster.start();
      assertEnds(resumeAltered(cluster));
    }
  }

  /// All that the others have, it has too, so their hashes agree.
  @Test
  void memberThatIsAhead_isFound() throws Exception {

    try (var cluster =
        LocalCluster.of(directory, 3).with(NEVER, "--corrupt-check-time=300ms").start()) {
      putUntilDone(cluster.leader(), "k", "value");
      LocalCluster.Node ahead = cluster.follower();
      assertThat(get(ahead, "k")).isEqualTo("value");
      ahead.stop();
      alter(
          ahead,
          (store, batch) -> {
            AppliedState state = AppliedState.read(store.latest());
            state.atRevision(state.revision() + 10).write(batch);
          });
      ahead.resume();
      assertEnds(ahead);
    }
  }

  /// The gate InitialCorruptCheck.
  @Test
  void comparisonBeforeServing_letsNobodySeeWhatIsWrong() throws Exception {

    try (var cluster = LocalCluster.of(directory, 3).with(NEVER + ",InitialCorruptCheck=true")) {
      cluster.start();
      LocalCluster.Node wrong = resumeAltered(cluster);
      assertEnds(wrong);
      assertThat(wrong.hasOpened()).isFalse();
    }
  }

  /// Only one member compares by itself, and its next full comparison is due after the test's end.
  @Test
  void alteredOldRow_isFoundAfterACompaction_byAPartialComparison() throws Exception {

    try (var cluster = LocalCluster.of(directory, 3).with(NEVER)) {
      cluster.start();
      LocalCluster.Node comparing = cluster.nodes().getFirst();
      putUntilDone(comparing, "k", "value");
      for (int i = 0; i < KEYS; i++) {
        putUntilDone(comparing, "large" + i, "v".repeat(1_000_000));
      }
      comparing.stop();
      comparing.resume("--feature-gates=CompactHashCheck=true,InitialCorruptCheck=true");
      comparing.awaitOpen();

      LocalCluster.Node wrong = cluster.nodes().getLast();
      resumeAltered(wrong);
      wrong.awaitOpen();
      var _ = comparing.kv().compact(CompactionRequest.newBuilder().setRevision(KEYS).build());
      cluster.skip(Duration.ofSeconds(5));
      assertEnds(wrong);
    }
  }

  /// Fills the cluster, and alters a row of a follower while that does not run.
  private LocalCluster.Node resumeAltered(LocalCluster cluster) throws IOException {
    cluster.leader().awaitOpen();
    for (int i = 0; i < KEYS; i++) {
      putUntilDone(cluster.leader(), "k" + i, "value");
    }
    LocalCluster.Node wrong = cluster.follower();
    resumeAltered(wrong);
    return wrong;
  }

  private void resumeAltered(LocalCluster.Node wrong) throws IOException {
    wrong.stop();
    alterRow(wrong);
    wrong.resume();
  }

  private static void assertEnds(LocalCluster.Node wrong) throws Exception {
    assertThat(wrong.stopped().get(LocalCluster.BOUND.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(StopReason.Damaged.class);
    wrong.kill();
  }

  private static List<AlarmMember> alarms(LocalCluster.Node node) {
    return node.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList();
  }

  /// Changes the last byte of the first live key's value.
  private static void alterRow(LocalCluster.Node member) throws IOException {
    alter(
        member,
        (store, batch) -> {
          try (KvStore.Cursor cursor = store.latest().cursor(Space.LIVE, new byte[0], null)) {
            assertThat(cursor.next()).isTrue();
            byte[] row = cursor.value();
            row[row.length - 1] ^= 1;
            batch.put(Space.LIVE, cursor.key(), row);
          }
        });
  }

  private static void alter(LocalCluster.Node member, BiConsumer<KvStore, KvStore.Batch> change)
      throws IOException {
    Path generation;
    try (Stream<Path> generations = Files.list(member.stateDirectory())) {
      generation = generations.sorted().toList().getLast();
    }
    RocksStore store = RocksStore.open(generation, StoreSettings.DEFAULT, _ -> {});
    KvStore.Batch batch = store.newBatch();
    change.accept(store, batch);
    store.write(batch);
    store.flush();
    store.close();
  }
}
