package io.kvorum.node.transport.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HeapBreakerTest {
  private static final int MEBIBYTE = 1 << 20;
  private static final long HEAP = 80 * MEBIBYTE;

  private long liveBytes;
  private long nowNanos;
  private final HeapBreaker breaker = new HeapBreaker(HEAP, _ -> liveBytes, () -> nowNanos);
  private final ClientMemory memory = new ClientMemory(HEAP / 4, () -> nowNanos, _ -> {}, breaker);

  @Test
  void fullHeap_closesTheHeaviestTenant_andItsNewConnectionsForAWhile() {
    EmbeddedChannel idle = send("flood", 1);
    EmbeddedChannel busy = send("flood", 8 * MEBIBYTE);
    liveBytes = HEAP - MEBIBYTE;
    assertThat(isOpen(busy)).isTrue();

    assertThat(isOpen(send("neighbour", 2 * MEBIBYTE))).isTrue();
    assertThat(List.of(idle, busy, send("flood", 1))).noneMatch(HeapBreakerTest::isOpen);
    assertThat(isOpen(send("neighbour", 2 * MEBIBYTE))).as("without further growth").isTrue();

    nowNanos += HeapBreaker.BLOCK.toNanos();
    assertThat(isOpen(send("flood", 1))).isTrue();
  }

  @Test
  void heapThatStaysFull_admitsALightSender() {
    liveBytes = HEAP;
    assertThat(isOpen(send("root", MEBIBYTE / 2))).isTrue();
  }

  @Test
  void leakingSenders_areBlockedBeforeTheHeapEnds() {
    Seeds.forEach(
        100,
        random -> {
          liveBytes = random.nextLong(HEAP / 2);
          var fresh = new HeapBreaker(HEAP, _ -> liveBytes, () -> 0);
          int senders = random.nextInt(1, 5);
          for (int call = 0; call < 10_000; call++) {
            int sender = random.nextInt(senders);
            int bytes = random.nextInt(1, 64 << 10);
            if (!fresh.blocks(sender)) {
              liveBytes += 2L * bytes;
              var _ = fresh.received(sender, bytes);
              var _ = fresh.received("neighbour", bytes / 10);
            }
          }
          assertThat(liveBytes).isBetween(HEAP / 8 * 7, HEAP);
          assertThat(fresh.blocks("neighbour")).isFalse();
        });
  }

  private EmbeddedChannel send(String tenant, int bytes) {
    var channel = new EmbeddedChannel();
    memory.open(channel);
    var _ = ConnectionMemory.of(channel).calledBy(tenant, tenant);
    channel.writeInbound(Unpooled.wrappedBuffer(new byte[bytes]));
    return channel;
  }

  private static boolean isOpen(EmbeddedChannel channel) {
    channel.runPendingTasks();
    return channel.isOpen();
  }
}
