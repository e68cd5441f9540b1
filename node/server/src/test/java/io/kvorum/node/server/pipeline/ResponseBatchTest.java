package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.transport.port.LoopRounds;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ResponseBatchTest {
  private static final int CALLS = 1_000;

  private final EventLoop loop =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory()).next();
  private final CountDownLatch unanswered = new CountDownLatch(CALLS);
  private final CompletableFuture<Long> unansweredAtTick = new CompletableFuture<>();

  @ParameterizedTest
  @ValueSource(ints = {CALLS, 1})
  void slowAnswer_letsTheLoopsTimersRunBeforeTheNext(int callsPerBatch) throws Exception {
    try {
      loop.execute(() -> answerAll(callsPerBatch));

      assertThat(unansweredAtTick.get(5, TimeUnit.MINUTES)).isEqualTo(CALLS - 1);
      assertThat(unanswered.await(5, TimeUnit.MINUTES)).isTrue();
    } finally {
      var _ = loop.parent().shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  private void answerAll(int callsPerBatch) {
    var batch = new ResponseBatch((_, _) -> {});
    for (int i = 1; i <= CALLS; i++) {
      batch.answer(new SlowIfFirst(), new Answer.ReadReady());
      if (i % callsPerBatch == 0) {
        batch.flush();
      }
    }
  }

  private void tick() {
    unansweredAtTick.complete(unanswered.getCount());
  }

  private final class SlowIfFirst extends PendingCall {
    @Override
    protected void answered(Answer answer) {
      if (unanswered.getCount() == CALLS) {
        var _ = loop.schedule(ResponseBatchTest.this::tick, 0, TimeUnit.NANOSECONDS);
        long began = System.nanoTime();
        while (System.nanoTime() - began < LoopRounds.RESPONSE_ROUND_NANOS) {
          Thread.onSpinWait();
        }
      }
      unanswered.countDown();
    }
  }
}
