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
                  + 4 * parts.applyBytes())
          .isLessThan(heap);
      assertThat(parts.clientBytes()).isGreaterThanOrEqualTo(4 * request);
      assertThat(parts.raftBytes()).isGreaterThanOrEqualTo(request);
    }
  }

  /// A member with a limit of 256Mi has a heap of 72 MiB.
  @Test
  void allHolders_fitAtOnce_inEverySupportedHeap() {
    for (long heap = 72 << 20; heap < 1L << 40; heap += heap / 50) {
      assertThat(new HeapBudget(heap).shortfallBytes(new RequestLimit(heap).replicatedBytes()))
          .as("in %d MiB", heap >> 20)
          .isZero();
    }
  }

  @Test
  void smallerHeap_fallsShort() {
    assertThat(new HeapBudget(48 << 20).shortfallBytes(RequestLimit.MIN_BYTES)).isPositive();
  }

  /// The figures of `docs/design/jvm.md`.
  @Test
  void defaultMember_hasTheDocumentedRows() {
    var budget = new HeapBudget(337 << 20);

    assertThat(HeapBudget.Holder.values())
        .extracting(holder -> budget.bytesOf(holder, RequestLimit.MIN_BYTES) >> 20)
        .containsExactly(12L, 48L, 42L, 42L, 24L, 33L, 4L, 16L, 44L, 5L, 42L);
  }
}
