package io.kvorum.node.net.limits;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HeapBudgetTest {
  @Test
  void everyHeap_hasRoomForAllParts_andForItsLargestRequest() {
    for (long heap = 64 << 20; heap < 1L << 40; heap += heap / 50) {
      var parts = new HeapBudget(heap);
      long request = new RequestLimit(heap).replicatedBytes();
      assertThat(
              HeapBudget.withOverrun(parts.clientBytes())
                  + parts.accountBytes()
                  + parts.raftBytes()
                  + 5 * parts.applyBytes())
          .isLessThan(heap);
      assertThat(parts.clientBytes()).isGreaterThanOrEqualTo(4 * request);
      assertThat(parts.raftBytes()).isGreaterThanOrEqualTo(request);
    }
  }
}
