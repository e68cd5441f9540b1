package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// The memory of a response that is given up on the event loop and read again.
final class ResponseMemoryTest {

  private static final long MEBIBYTE = 1 << 20;

  @Test
  void secondAttempt_isChargedOnce() {
    var memory = new ResponseMemory(2 * MEBIBYTE);
    try (ResponseMemory.Share share = memory.share()) {
      assertThat(share.upTo(MEBIBYTE).maybeTake(MEBIBYTE)).isTrue();
      assertThat(share.maybeTake(1)).isFalse();
      assertThat(share.exceededLimit()).isTrue();
      share.reset();
      assertThat(memory.taken()).as("while the read waits for a slow reader").isZero();

      assertThat(share.upTo(Long.MAX_VALUE).maybeTake(2 * MEBIBYTE)).isTrue();
      assertThat(share.maybeTake(MEBIBYTE)).isFalse();
      assertThat(share.exceededLimit()).as("the member's memory is full, not the limit").isFalse();
    }
    assertThat(memory.taken()).isZero();
  }
}
