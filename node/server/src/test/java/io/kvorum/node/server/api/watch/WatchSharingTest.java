package io.kvorum.node.server.api.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.testkit.Seeds;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Watchers share the work for an event, and none of them waits for another's history.
final class WatchSharingTest {
  private final WatchHubFixture hand = new WatchHubFixture();

  private static List<Long> revisions(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  private WatchHubFixture.Client watching(String key, String end, long startRevision) {
    var client = hand.new Client();
    client.watch(key, end, startRevision);
    return client;
  }

  private void putTimes(int times) {
    var put = Command.Put.of(Bytes.utf8("k"), Bytes.utf8("v"));
    hand.apply(Collections.nCopies(times, put).toArray(Command[]::new));
  }

  @Test
  void event_isEncodedOnce_alsoForAWatcherThatStalled() {
    var clients = List.of(watching("k", "", 0), watching("k", "l", 0), watching("a", "z", 0));
    hand.settle();
    clients.getLast().reads(false);
    hand.put("k");
    clients.getLast().reads(true);
    hand.settle();

    EncodedEvent first = clients.getFirst().messages.getLast().events().getFirst();
    for (WatchHubFixture.Client client : clients) {
      assertThat(client.messages.getLast().events()).singleElement().isSameAs(first);
    }
  }

  @Test
  void smallBatch_needsNoThread_butOvertakesNothing() {
    var client = watching("k", "", 0);
    hand.settle();
    hand.put("k");
    hand.settle();

    hand.put("k");
    assertThat(client.revisions()).isEqualTo(revisions(2, 3));

    hand.put("k", Bytes.wrap(new byte[1 << 20]));
    hand.put("k");
    assertThat(client.revisions()).isEqualTo(revisions(2, 3));
    hand.settle();
    assertThat(client.revisions()).isEqualTo(revisions(2, 5));
  }

  @Test
  void withoutWatchers_theHubGetsNoWork_alsoAfterARejection() {
    var rejected = watching("k".repeat(65 << 20), "", 0);
    hand.settle();
    assertThat(rejected.responses.getLast().getCancelReason())
        .isEqualTo(CancelReason.NO_MEMORY.text().value);

    hand.put("k", Bytes.wrap(new byte[1 << 20]));

    assertThat(hand.hub.run()).isFalse();
  }

  @Test
  void whileAReadOfHistoryIsBlocked_othersGetEventsAndProgress() {
    putTimes(10);
    var late = watching("k", "", 2);
    hand.settleWithoutReads();
    var live = watching("k", "", 0);
    var stalling = watching("k", "", 0);
    hand.settleWithoutReads();

    stalling.reads(false);
    putTimes(5);
    hand.settleWithoutReads();
    assertThat(live.revisions()).isEqualTo(revisions(12, 16));
    assertThat(stalling.revisions()).isEmpty();
    stalling.reads(true);
    hand.settleWithoutReads();
    stalling.askForProgress();
    hand.settleWithoutReads();

    assertThat(stalling.revisions()).isEqualTo(revisions(12, 16));
    assertThat(stalling.responses.getLast().getWatchId()).isEqualTo(WatchResponses.NO_WATCHER);
    assertThat(late.revisions()).isEmpty();
    hand.settle();
    assertThat(late.revisions()).isEqualTo(revisions(2, 16));
  }

  @Test
  void shortCatchUp_doesNotWaitForTheEndOfALongOne() {
    putTimes(5_000);
    var far = watching("k", "", 2);
    var close = watching("k", "", 5_000);

    for (int read = 0; read < 2; read++) {
      hand.settleWithoutReads();
      hand.read();
    }
    hand.settleWithoutReads();

    assertThat(close.revisions()).isEqualTo(revisions(5_000, 5_001));
    assertThat(far.revisions()).isEqualTo(revisions(2, 1_001));
  }

  @Test
  void liveEvents_areWrittenBeforeOthersHistory_butAfterTheirOwn() {
    var first = hand.new Client();
    var second = hand.new Client();
    var live = hand.new Client();
    var loop = new EmbeddedChannel();
    loop.freezeTime();

    new Delivery(loop.eventLoop(), _ -> {})
        .send(
            List.of(
                batch(first, 1 << 20, true),
                batch(second, 1 << 20, true),
                batch(second, 100, false),
                batch(live, 100, false)));
    var afterOneTurn =
        loop.eventLoop()
            .submit(() ->
                List.of(first.responses.size(), second.responses.size(), live.responses.size()));
    loop.runPendingTasks();

    assertThat(afterOneTurn.getNow()).containsExactly(1, 0, 1);
  }

  private static WatchStream.Batch batch(WatchHubFixture.Client to, long bytes, boolean history) {
    var message = new WatchMessage(WatchResponse.getDefaultInstance(), List.of());
    return new WatchStream.Batch(to.stream, List.of(message), bytes, List.of(), history, null);
  }

  @Test
  void clientThatNeverReads_holdsEventsOnlyUntilTheyOverflow() {
    var client = watching("k", "", 0);
    hand.settle();
    client.reads(false);
    hand.put("k");
    hand.settle();
    assertThat(hand.hub.eventsHeld()).isEqualTo(1);

    Bytes large = Bytes.wrap(new byte[1 << 20]);
    for (int i = 0; i < 20; i++) {
      hand.put("k", large);
      hand.settle();
    }
    assertThat(hand.hub.eventsHeld()).isZero();

    client.reads(true);
    hand.settle();
    assertThat(client.revisions()).isEqualTo(revisions(2, 22));
  }

  @Test
  void recentEvents_takeLessOfASmallHeap() {
    var value = new KeyValue(Bytes.utf8("k"), 2, 2, 1, 0, Bytes.wrap(new byte[1 << 20]));
    var recent = new RecentEvents(1, 16 << 20);
    for (int revision = 2; revision < 12; revision++) {
      recent.add(SharedEvent.allOf(List.of(new Event(Event.Kind.PUT, value, null))), revision);
    }
    assertThat(recent.size()).isEqualTo(3);
  }

  @Test
  void everyEventComesOnce_fromBatchesMemoryOrTheStore() {
    Seeds.forEach(100, WatchSharingTest::comesOnce);
  }

  private static void comesOnce(RandomGenerator random) {
    var hub = new WatchHubFixture();
    var clients = new ArrayList<WatchHubFixture.Client>();
    var starts = new ArrayList<Long>();
    var puts = new ArrayList<Long>();
    for (int step = 0; step < 300; step++) {
      if (step % 50 == 0) {
        starts.add(Math.max(1, hub.revision() + 3 - random.nextInt(12)));
        clients.add(hub.new Client());
        clients.getLast().watch("k", random.nextBoolean() ? "" : "l", starts.getLast());
      }
      switch (random.nextInt(8)) {
        case 0, 1 -> clients.get(random.nextInt(clients.size())).reads(random.nextBoolean());
        case 2, 3 -> hub.hub.run();
        case 4 -> hub.read();
        case 5 -> hub.put("elsewhere");
        default -> {
          hub.put("k");
          puts.add(hub.revision());
        }
      }
    }
    clients.forEach(client -> client.reads(true));
    hub.settle();
    for (int i = 0; i < clients.size(); i++) {
      long start = starts.get(i);
      assertThat(clients.get(i).revisions())
          .isEqualTo(puts.stream().filter(revision -> revision >= start).toList());
    }
    assertThat(hub.hub.eventsHeld()).isZero();
  }
}
