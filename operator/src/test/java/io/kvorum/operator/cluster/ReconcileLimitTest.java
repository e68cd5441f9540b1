package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Passes that work are limited, and passes that wait are not.
final class ReconcileLimitTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  private final ReconcileLimit limit = new ReconcileLimit();

  @Test
  void workingPasses_holdUpTheNext_untilOneEnds() {
    List<ReconcileLimit.Permit> working = acquire(ReconcileLimit.MAX_PASSES, false);
    working.getFirst().maybeRelease(ReconcileLimit.LONG_PASS.dividedBy(2), Duration.ZERO);
    Thread next = queued(false);

    working.getFirst().release();

    awaitBegun(next);
  }

  @Test
  void anyNumberOfWaitingPasses_holdUpNoOther() {
    for (int i = 0; i < 100; i++) {
      limit.acquire(false).maybeRelease(ReconcileLimit.SILENCE, ReconcileLimit.SILENCE);
      limit.acquire(true).maybeRelease(ReconcileLimit.LONG_PASS, Duration.ZERO);
    }

    assertThat(acquire(ReconcileLimit.MAX_PASSES, false)).hasSize(ReconcileLimit.MAX_PASSES);
  }

  @Test
  void passThatWaitedAndEnds_makesRoomOnce() {
    ReconcileLimit.Permit waiting = limit.acquire(false);
    waiting.maybeRelease(ReconcileLimit.SILENCE, ReconcileLimit.SILENCE);
    waiting.release();
    List<ReconcileLimit.Permit> working = acquire(ReconcileLimit.MAX_PASSES, false);

    Thread next = queued(false);

    working.getFirst().release();
    awaitBegun(next);
  }

  @Test
  void slowHandshakes_holdUpOnlyFirstPasses() {
    List<ReconcileLimit.Permit> first = acquire(ReconcileLimit.MAX_FIRST_PASSES, true);
    first.forEach(each -> each.maybeRelease(ReconcileLimit.SILENCE, ReconcileLimit.SILENCE));
    Thread next = queued(true);

    acquire(ReconcileLimit.MAX_PASSES, false).forEach(ReconcileLimit.Permit::release);

    first.getFirst().release();
    awaitBegun(next);
  }

  @Test
  void passThatBypassesTheQueue_neitherWaitsNorMakesRoom() {
    List<ReconcileLimit.Permit> working = acquire(ReconcileLimit.MAX_PASSES, false);

    awaitBegun(Thread.startVirtualThread(() -> limit.bypass().release()));

    Thread next = queued(false);
    working.getFirst().release();
    awaitBegun(next);
  }

  private List<ReconcileLimit.Permit> acquire(int count, boolean isFirst) {
    return Stream.generate(() -> limit.acquire(isFirst)).limit(count).toList();
  }

  private Thread queued(boolean isFirst) {
    Thread pass = Thread.startVirtualThread(() -> limit.acquire(isFirst));
    Await.until(
        "the pass waits or has begun",
        BOUND,
        () -> pass.getState() == Thread.State.WAITING || !pass.isAlive());
    assertThat(pass.isAlive()).as("the pass waits").isTrue();
    return pass;
  }

  private static void awaitBegun(Thread pass) {
    Await.until("the pass has begun", BOUND, () -> !pass.isAlive());
  }
}
