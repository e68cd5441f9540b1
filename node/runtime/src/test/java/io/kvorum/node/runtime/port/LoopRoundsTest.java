package io.kvorum.node.runtime.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LoopRoundsTest {

  private final EmbeddedChannel loop = new EmbeddedChannel();
  private final LoopRounds rounds = new LoopRounds(loop.eventLoop());
  private final List<Integer> ran = new ArrayList<>();

  /// Events of a v2 watch rely on this order.
  @Test
  void turns_runInTheOrderInWhichTheyWereTaken() {
    var random = new SplittableRandom(1);
    int turns = 10_000;
    int queued = 0;
    for (int i = 0; i < turns; i++) {
      int turn = i;
      long nanos = random.nextLong(LoopRounds.ROUND_NANOS / 2);
      rounds.take(() -> {
        ran.add(turn);
        rounds.charge(nanos);
      });
      queued += ran.size() <= turn ? 1 : 0;
      if (random.nextInt(3) == 0) {
        loop.runScheduledPendingTasks();
      }
    }
    for (int i = 0; i < turns; i++) {
      loop.runScheduledPendingTasks();
    }
    assertThat(queued).isPositive();
    assertThat(ran).isEqualTo(IntStream.range(0, turns).boxed().toList());
  }
}
