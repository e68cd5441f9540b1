package io.kvorum.node.server.http.v2;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.model.V2Node;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class V2InboxTest {

  private static final long LOST = -1;
  private static final String MEGABYTE = "v".repeat(1 << 20);

  private final ArrayDeque<Runnable> slices = new ArrayDeque<>();
  private final List<Long> got = new ArrayList<>();
  private final V2Inbox inbox =
      new V2Inbox(slices::add, event -> got.add(event.index()), () -> got.add(LOST));

  private static V2Event set(long index, String value) {
    var node = new V2Node("/k", value, false, 0, 0, List.of(), index, index);
    return new V2Event(V2Event.Action.SET, node, null, false);
  }

  private void runSlices(int most) {
    for (int i = 0; i < most && !slices.isEmpty(); i++) {
      assertThat(slices).hasSize(1);
      int before = got.size();
      slices.remove().run();
      assertThat(got).hasSize(before + 1);
    }
  }

  private static List<Long> eventsThenLost(long count) {
    return LongStream.concat(LongStream.range(0, count), LongStream.of(LOST)).boxed().toList();
  }

  @Test
  void events_comeInOrder_oneForEachSlice_andBeforeTheLoss() {
    var random = new SplittableRandom(1);
    int count = 1_000;
    for (int i = 0; i < count; i++) {
      inbox.seen(set(i, i % 10 == 0 ? MEGABYTE : "v"));
      runSlices(random.nextInt(3));
    }
    inbox.lost();
    runSlices(Integer.MAX_VALUE);
    assertThat(got).isEqualTo(eventsThenLost(count));
  }

  @Test
  void largeBacklog_losesTheWatch_withoutAGap() {
    for (int i = 0; i < 100; i++) {
      inbox.seen(set(i, MEGABYTE));
    }
    runSlices(5);
    inbox.seen(set(100, "after the gap"));
    runSlices(Integer.MAX_VALUE);
    assertThat(got).isEqualTo(eventsThenLost(V2Inbox.MAX_BYTES / MEGABYTE.length()));
  }
}
