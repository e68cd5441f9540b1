package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Passes that work are limited, and passes that wait are not.
final class PassLimitTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  private final PassLimit limit = new PassLimit();

  @Test
  void workingPasses_holdUpTheNext_untilOneEnds() {
    List<PassLimit.Permit> working = acquire(PassLimit.MAX_PASSES, false);
    working.getFirst().maybeRelease(PassLimit.LONG_PASS.dividedBy(2), Duration.ZERO);
    Thread next = queued(false);

    working.getFirst().release();

    awaitBegun(next);
  }

  @Test
  void anyNumberOfWaitingPasses_holdUpNoOther() {
    for (int i = 0; i < 100; i++) {
      limit.acquire(false).maybeRelease(PassLimit.SILENCE, PassLimit.SILENCE);
      limit.acquire(true).maybeRelease(PassLimit.LONG_PASS, Duration.ZERO);
    }

    assertThat(acquire(PassLimit.MAX_PASSES, false)).hasSize(PassLimit.MAX_PASSES);
  }

  @Test
  void passThatWaitedAndEnds_makesRoomOnce() {
    PassLimit.Permit waiting = limit.acquire(false);
    waiting.maybeRelease(PassLimit.SILENCE, PassLimit.SILENCE);
    waiting.release();
    List<PassLimit.Permit> working = acquire(PassLimit.MAX_PASSES, false);

    Thread next = queued(false);

    working.getFirst().release();
    awaitBegun(next);
  }

  @Test
  void slowHandshakes_holdUpOnlyFirstPasses() {
    List<PassLimit.Permit> first = acquire(PassLimit.MAX_FIRST_PASSES, true);
    first.forEach(each -> each.maybeRelease(PassLimit.SILENCE, PassLimit.SILENCE));
    Thread next = queued(true);

    acquire(PassLimit.MAX_PASSES, false).forEach(PassLimit.Permit::release);

    first.getFirst().release();
    awaitBegun(next);
  }

  @Test
  void passThatBypassesTheQueue_neitherWaitsNorMakesRoom() {
    List<PassLimit.Permit> working = acquire(PassLimit.MAX_PASSES, false);

    awaitBegun(Thread.startVirtualThread(() -> limit.bypass().release()));

    Thread next = queued(false);
    working.getFirst().release();
    awaitBegun(next);
  }

  private List<PassLimit.Permit> acquire(int count, boolean isFirst) {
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
