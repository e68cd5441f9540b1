package io.kvorum.node.server.api.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// What waits for the hub or for an event loop is bounded, however slow these are.
final class WatchMemoryTest {
  private final WatchHubFixture hand = new WatchHubFixture();

  @Test
  void queuedCreates_countAsWatchers_untilTheHubHasSeenThem() {
    var gone = hand.new Client();
    hand.hub.closed(gone.stream);
    String key = "k".repeat(1 << 20);
    for (int i = 0; i < 79; i++) {
      gone.watch(key, "", 0);
    }
    var client = hand.new Client();

    client.watch(key, "", 0);
    hand.settle();
    client.watch(key, "", 0);
    hand.settle();

    assertThat(client.responses)
        .extracting(WatchResponse::getCancelReason)
        .containsExactly(CancelReason.NO_MEMORY.text().value, "");
  }

  @Test
  void history_comesInPortionsThatFitASmallAccount() {
    int capacity = 2 << 20;
    var small = new WatchHubFixture(new ApplyBounds(16 << 20, 32 << 20, 1 << 20), capacity);
    for (int i = 0; i < 40; i++) {
      small.put("k", Bytes.wrap(new byte[100_000]));
    }
    var client = small.new Client();
    client.stopsAfter(2);
    client.watch("k", "", 2);
    small.settle();
    assertThat(client.messages.stream().mapToInt(WatchMessage::size).sum()).isLessThan(capacity);

    client.reads(true);
    small.settle();
    assertThat(client.revisions()).hasSize(40);
  }

  @Test
  void receipt_comesOnce_afterTheAnswers() {
    var client = hand.new Client();
    var answersAtReceipt = new ArrayList<Integer>();

    client.watch("a", "", 0);
    hand.hub.afterAnswers(client.stream, () -> answersAtReceipt.add(client.responses.size()));
    hand.settle();
    hand.put("a");
    hand.settle();

    assertThat(answersAtReceipt).containsExactly(1);
  }

  @Test
  void closedStream_keepsNoKeys_andDelaysNobody() {
    var gone = hand.new Client();
    gone.watch("a", "", 0);
    hand.hub.closed(gone.stream);
    hand.settle();
    var client = hand.new Client();
    var response = List.of(new WatchMessage(WatchResponse.getDefaultInstance(), List.of()));
    var loop = new EmbeddedChannel();
    loop.freezeTime();

    new Delivery(loop.eventLoop(), _ -> {})
        .send(
            List.of(
                new WatchStream.Batch(gone.stream, response, 1 << 30, List.of(), false, null),
                new WatchStream.Batch(client.stream, response, 0, List.of(), false, null)));
    loop.runPendingTasks();

    assertThat(gone.stream.watchers()).isEmpty();
    assertThat(client.responses).hasSize(1);
  }

  @Test
  void oneStream_holdsManyWatchers_andServesAll() {
    servesAll(20_000, 13 << 20);
  }

  /// With the memory for clients of a member that is sized for 1Gi.
  @Test
  @Tag("slow")
  void oneStream_holds300000Watchers() {
    servesAll(300_000, 142 << 20);
  }

  private static void servesAll(int count, long memoryBytes) {
    var sized = new WatchHubFixture(new ApplyBounds(16 << 20, 32 << 20, 1 << 20), memoryBytes);
    var client = sized.new Client();
    sized.put("k");
    for (int i = 0; i < count; i++) {
      client.watch("k", "", 2);
    }
    sized.settle();
    assertThat(client.revisions().size()).as("from history").isEqualTo(count);

    for (Runnable step : List.<Runnable>of(() -> sized.put("k"), sized.hub::notifyProgress)) {
      client.responses.clear();
      client.messages.clear();
      step.run();
      sized.hub.run();
      assertThat(client.responses.size()).as("at once").isLessThan(10_000);
      sized.settle();
      assertThat(client.responses.size()).isEqualTo(count);
    }
  }
}
