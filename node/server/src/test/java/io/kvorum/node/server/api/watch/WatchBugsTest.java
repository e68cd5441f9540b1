package io.kvorum.node.server.api.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.StandbyRows;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Bugs that etcd's watches had, each shown not to be here, step by step.
final class WatchBugsTest {

  private static final int SEEDS = 100;

  private final WatchHubFixture hub = new WatchHubFixture();

  private static List<Long> revisions(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  /// The answer to a request for progress went past events that were already on their way. Here it
  /// promises what it says, whatever falls behind meanwhile.
  @Test
  void issue15220_progressNeverOvertakesEvents() {
    Seeds.forEach(SEEDS, random -> progressIsTrue(new WatchHubFixture(), random));
  }

  /// Without watchers a member does not follow the state, so it would owe the answers for ever.
  @Test
  void progressThatConcernsNoWatcher_isNotOwed() {
    var hub = new WatchHubFixture();
    WatchHubFixture.Client idle = hub.new Client();
    hub.put("k");
    idle.askForProgress();
    hub.settle();
    assertThat(hub.hub.pendingProgressRequests()).isZero();
    WatchHubFixture.Client leaving = hub.new Client();
    leaving.watch("k", "l", 0);
    hub.put("k");
    leaving.askForProgress();
    hub.hub.closed(leaving.stream);
    hub.settle();
    assertThat(hub.hub.pendingProgressRequests()).isZero();
    assertThat(idle.responses).isEmpty();
  }

  /// A client of the lost source may wait at the standby for a revision that never comes.
  @Test
  void promotion_cancelsOpenWatches() {
    MemoryStore store = hub.checkpoint();
    KvStore.Batch batch = store.newBatch();
    StandbyRows.write(batch, new Standby(0, Standby.Mode.CLOSED, Bytes.EMPTY));
    store.write(batch);
    hub.restore(store);
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 0);
    client.watch("k", "l", 50);
    hub.settle();

    hub.apply(
        new StandbyCommand(0, new StandbyCommand.Replace(Standby.Mode.OPEN, Bytes.EMPTY, 100)));
    hub.put("k");
    client.watch("k", "l", 60);
    hub.settle();

    assertThat(client.revisions()).isEmpty();
    assertThat(client.responses).filteredOn(each -> each.getCompactRevision() == 100).hasSize(3);
  }

  private static void progressIsTrue(WatchHubFixture hub, RandomGenerator random) {
    var clients = new ArrayList<WatchHubFixture.Client>();
    for (int i = 0; i < 3; i++) {
      WatchHubFixture.Client client = hub.new Client();
      client.watch("k", "l", random.nextInt(3));
      clients.add(client);
    }
    for (int step = 0; step < 200; step++) {
      WatchHubFixture.Client client = clients.get(random.nextInt(clients.size()));
      switch (random.nextInt(5)) {
        case 0 -> client.askForProgress();
        case 1 -> client.reads(random.nextBoolean());
        case 2 -> hub.settle();
        case 3 -> hub.hub.notifyProgress();
        default -> hub.put("k");
      }
    }
    clients.forEach(client -> client.reads(true));
    hub.settle();
    for (WatchHubFixture.Client client : clients) {
      long seen = 1;
      boolean created = false;
      for (WatchResponse response : client.responses) {
        if (response.getEventsCount() > 0) {
          seen = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        } else if (response.getCreated()) {
          assertThat(created).isFalse();
          created = true;
          seen = Math.max(seen, client.revisions().stream().findFirst().orElse(2L) - 1);
        } else {
          assertThat(response.getHeader().getRevision()).isLessThanOrEqualTo(seen);
        }
      }
      assertThat(client.revisions()).isSorted().doesNotHaveDuplicates();
      assertThat(client.revisions().getLast()).isEqualTo(hub.revision());
    }
  }

  /// Watchers without an event of theirs did not count as up to date, and were told nothing.
  @Test
  void issue17507_watcherWithoutEvents_isToldTheRevision() {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("never", "", 0);
    hub.put("elsewhere");
    client.askForProgress();
    hub.settle();
    assertThat(client.responses).hasSize(2);
    assertThat(client.responses.getLast().getHeader().getRevision()).isEqualTo(2);
    hub.put("elsewhere");
    hub.settle();
    hub.hub.notifyProgress();
    hub.settle();
    assertThat(client.responses).hasSize(3);
    assertThat(client.responses.getLast().getHeader().getRevision()).isEqualTo(3);
  }

  @Test
  void beforeStreamsEnd_onlyWatchersThatCouldNotResumeAreToldTheRevision() {
    WatchHubFixture.Client idle = hub.new Client();
    WatchHubFixture.Client busy = hub.new Client();
    busy.watch("k", "", 0);
    for (int i = 0; i < 3; i++) {
      hub.settle();
      hub.put("k");
    }
    idle.watch("never", "", 1);
    hub.settle();
    hub.compact(3);
    hub.hub.prepareResumption();
    hub.hub.prepareResumption();
    hub.settle();
    assertThat(idle.responses).hasSize(2);
    assertThat(idle.responses.getLast().getHeader().getRevision()).isEqualTo(4);
    assertThat(busy.responses.getLast().getEventsList()).isNotEmpty();
  }

  @Test
  void notificationBeforeAStreamEnds_skipsNoEvent() {
    Seeds.forEach(200, WatchBugsTest::resumptionIsSafe);
  }

  private static void resumptionIsSafe(RandomGenerator random) {
    var hub = new WatchHubFixture();
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "", 1);
    hub.settle();
    var missing = new ArrayList<Long>();
    for (int step = 0; step < 100; step++) {
      switch (random.nextInt(10)) {
        case 0 -> client.reads(random.nextBoolean());
        case 1 -> hub.settle();
        case 2 -> hub.settleWithoutReads();
        case 3 -> hub.hub.prepareResumption();
        case 4 -> hub.compact(hub.revision());
        case 5 -> {
          hub.put("k");
          missing.add(hub.revision());
        }
        default -> hub.put("other");
      }
    }
    for (WatchResponse response : client.responses) {
      response.getEventsList().forEach(event -> missing.remove(event.getKv().getModRevision()));
      if (response.getEventsCount() == 0 && !response.getCanceled()) {
        assertThat(missing).allMatch(revision -> revision > response.getHeader().getRevision());
      }
    }
  }

  /// Behind a snapshot from the leader, watchers saw old revisions again.
  @Test
  void issue15271_snapshot_bringsNothingTwiceAndLosesNothing() {
    WatchHubFixture.Client synced = hub.new Client();
    synced.watch("k", "l", 0);
    WatchHubFixture.Client stalled = hub.new Client();
    stalled.watch("k", "l", 0);
    hub.settle();
    stalled.reads(false);
    hub.put("k");
    hub.put("k");
    hub.settle();
    MemoryStore leaders = hub.checkpoint();
    var leader = new WatchHubFixture();
    leader.restore(leaders);
    for (int i = 0; i < 10; i++) {
      leader.put("k");
    }
    hub.restore(leader.checkpoint());
    hub.settle();
    stalled.reads(true);
    hub.put("k");
    hub.settle();
    assertThat(synced.revisions()).isEqualTo(revisions(2, 14));
    assertThat(stalled.revisions()).isEqualTo(revisions(2, 14));
  }

  /// A watch from a revision to come was given what came before it, when a snapshot skipped ahead.
  @Test
  void futureRevision_hearsNothingEarlier_alsoBehindASnapshot() {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 10);
    hub.settle();
    hub.put("k");
    hub.settle();
    var leader = new WatchHubFixture();
    leader.restore(hub.checkpoint());
    for (int i = 0; i < 5; i++) {
      leader.put("k");
    }
    hub.restore(leader.checkpoint());
    hub.settle();
    assertThat(client.revisions()).isEmpty();
    for (int i = 0; i < 6; i++) {
      hub.put("k");
    }
    hub.settle();
    assertThat(client.revisions()).isEqualTo(revisions(10, 13));
  }

  /// A client resumes after a notification's revision, and would get events a second time.
  @Test
  void watcherAheadOfItsMember_isToldNoEarlierRevision() {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 4);
    for (int i = 0; i < 2; i++) {
      hub.put("other");
      hub.hub.notifyProgress();
      hub.settle();
    }
    assertThat(client.responses)
        .filteredOn(response -> !response.getCreated())
        .extracting(response -> response.getHeader().getRevision())
        .containsExactly(3L);
  }

  /// A stream that was not read while history was compacted lost events in silence.
  @Test
  void issue17529_starvedWatcher_getsAllEventsOrIsToldOfTheCompaction() {
    for (long compacted = 2; compacted <= 10; compacted++) {
      starve(new WatchHubFixture(), compacted);
    }
  }

  private static void starve(WatchHubFixture hub, long compacted) {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 0);
    hub.settle();
    hub.put("k");
    hub.put("k");
    hub.settle();
    client.reads(false);
    for (int i = 0; i < 7; i++) {
      hub.put("k");
    }
    hub.settle();
    hub.compact(compacted);
    hub.settle();
    client.reads(true);
    hub.settle();
    if (compacted <= 4) {
      assertThat(client.revisions()).isEqualTo(revisions(2, 10));
    } else {
      assertThat(client.revisions()).isEqualTo(revisions(2, 3));
      assertThat(client.responses.getLast().getCanceled()).isTrue();
      assertThat(client.responses.getLast().getCompactRevision()).isEqualTo(compacted);
    }
  }

  /// Events of a transaction came twice.
  @Test
  void issue17247_eventsOfATransaction_comeOnce() {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 0);
    WatchHubFixture.Client late = hub.new Client();
    hub.settle();
    hub.apply(
        new Command.Txn(
            List.of(),
            List.of(
                Command.Put.of(Bytes.utf8("k1"), Bytes.EMPTY),
                Command.Put.of(Bytes.utf8("k2"), Bytes.EMPTY)),
            List.of()));
    late.watch("k", "l", 2);
    hub.settle();
    assertThat(client.revisions()).isEqualTo(List.of(2L, 2L));
    assertThat(late.revisions()).isEqualTo(List.of(2L, 2L));
    assertThat(client.responses).hasSize(2);
  }

  /// etcd keeps all that a slow client has not read. Here it keeps nothing for one client.
  @Test
  void unreadStream_isHandedNothing_andReadsOnLater() {
    WatchHubFixture.Client slow = hub.new Client();
    slow.watch("k", "l", 0);
    hub.settle();
    slow.reads(false);
    Bytes value = Bytes.wrap(new byte[10_000]);
    for (int i = 0; i < 500; i++) {
      hub.put("k", value);
      hub.settle();
      hub.hub.notifyProgress();
    }
    assertThat(slow.responses).as("the one that says it is created").hasSize(1);
    slow.reads(true);
    hub.settle();
    assertThat(slow.revisions()).isEqualTo(revisions(2, 501));
  }

  /// However far the hub's thread lags behind the writers, what waits for it is bounded: tiny
  /// events count what they take.
  @Test
  void laggingHub_dropsWhatItCanReadAgain() {
    WatchHubFixture.Client client = hub.new Client();
    client.watch("k", "l", 0);
    hub.settle();
    Bytes value = Bytes.wrap(new byte[1 << 20]);
    for (int i = 0; i < 100; i++) {
      hub.put("k", value);
    }
    int before = hub.reads;
    hub.settle();
    assertThat(hub.reads).as("reads of the store").isGreaterThan(before);
    assertThat(client.revisions()).isEqualTo(revisions(2, 101));
  }

  /// What is held all the time outlives young collections, and dies where garbage is expensive.
  @Test
  void eventsAreHeld_onlyWhileAWatcherMayNeedThem() {
    WatchHubFixture.Client synced = hub.new Client();
    synced.watch("k", "l", 0);
    hub.settle();
    hub.put("k");
    hub.settle();
    assertThat(hub.hub.eventsHeld()).isZero();
    WatchHubFixture.Client late = hub.new Client();
    late.watch("k", "l", 2);
    hub.hub.run();
    hub.read();
    hub.put("k");
    hub.put("k");
    hub.settle();
    assertThat(hub.hub.eventsHeld()).isZero();
    assertThat(late.revisions()).isEqualTo(revisions(2, 4)).isEqualTo(synced.revisions());
  }

  @Test
  @Tag("slow")
  void watchersWithoutEnd_leaveMemoryForOtherStreams_andGiveItBack() {
    var full = new WatchHubFixture();
    String key = "k".repeat(1 << 20);
    for (int round = 0; round < 3; round++) {
      var greedy = full.new Client();
      for (int i = 0; i < 70; i++) {
        greedy.watch(key, "", 0);
      }
      var other = full.new Client();
      other.watch(key, "", 0);
      full.settle();

      assertThat(greedy.stream.watchers()).hasSize(60);
      assertThat(greedy.responses.getLast().getCancelReason())
          .isEqualTo(CancelReason.NO_MEMORY.text().value);
      assertThat(other.stream.watchers()).hasSize(1);
      full.hub.closed(greedy.stream);
      full.hub.closed(other.stream);
      full.settle();
    }
  }
}
