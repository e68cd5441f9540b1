package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/// Who waits too long goes on all the same, and nobody else with him.
final class StateWaitersTest {

  private static final long TIMEOUT_NANOS = 10;

  private long now;

  @Test
  void callThatWaitsForAnIndex_isDroppedWhenItsClientLeaves() {
    var waiters = new StateWaiters(0, () -> 0, () -> 0);
    var resumed = new ArrayList<String>();
    waiters.until(9, () -> resumed.add("open"));
    try (var call = Context.current().withCancellation()) {
      call.run(() -> waiters.until(9, () -> resumed.add("cancelled")));
    }
    waiters.sweep();

    assertThat(resumed).containsExactly("open");
  }

  @Test
  void sweep_letsGoOfThoseWhoAreLate_once() {
    var waits = new StateWaiters(TIMEOUT_NANOS, () -> now, () -> 0);
    var gone = new ArrayList<Integer>();
    for (int i = 0; i < 100; i++) {
      int number = i;
      now = i % 2;
      waits.until(1 + i % 7, () -> gone.add(number));
    }
    now = TIMEOUT_NANOS;
    waits.sweep();
    assertThat(gone).hasSize(50).allMatch(number -> number % 2 == 0);
    now = 1 + TIMEOUT_NANOS;
    waits.sweep();
    assertThat(gone).hasSize(100).doesNotHaveDuplicates();
  }
}
