package io.kvorum.node.transport.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.net.background.Timers;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/// Which failures on an event loop reach the handler that stops the program.
@Timeout(120)
@Isolated
final class TaskFailuresTest {
  private final BlockingQueue<Throwable> reported = new LinkedBlockingQueue<>();
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1,
          Thread.ofPlatform()
              .uncaughtExceptionHandler((_, failure) -> reported.add(failure))
              .factory(),
          NioIoHandler.newFactory());
  private final RuntimeException bug = new IllegalStateException("planted");
  private final Error error = new InternalError("planted");

  @AfterEach
  void stop() {
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  @Test
  void timer_reportsEveryFailure_butAStop() throws InterruptedException {
    Timers.every(
        loop,
        1,
        TimeUnit.NANOSECONDS,
        () -> {
          throw new BackgroundFailures.StoppedException("closed");
        });
    Timers.every(loop, 1, TimeUnit.NANOSECONDS, this::throwError);
    Timers.after(loop, 1, TimeUnit.NANOSECONDS, this::throwBug);
    assertThat(List.of(reported.take(), reported.take())).containsExactly(error, bug);
  }

  @Test
  void timerForAClient_reportsOnlyWhatIsFatal() throws InterruptedException {
    Timers.forClient(loop, 0, TimeUnit.NANOSECONDS, this::throwBug);
    Timers.forClient(
        loop,
        0,
        TimeUnit.NANOSECONDS,
        () -> {
          throw new StackOverflowError("planted");
        });
    Timers.forClient(loop, 0, TimeUnit.NANOSECONDS, this::throwError);
    assertThat(reported.take()).isSameAs(error);
  }

  @Test
  void plainTask_reportsOnlyWhatIsFatal() throws InterruptedException {
    Logs.reportFatalTaskFailures((LoggerContext) LoggerFactory.getILoggerFactory());
    loop.execute(this::throwBug);
    loop.execute(this::throwError);
    assertThat(reported.take()).isSameAs(error);
  }

  @Test
  void watchedFuture_reportsItsCause() throws InterruptedException {
    loop.execute(() -> BackgroundFailures.watch(CompletableFuture.runAsync(this::throwBug, loop)));
    assertThat(reported.take()).isSameAs(bug);
  }

  /// An upgrade that renames one of these classes would silently undo its logger's settings.
  @Test
  void loggersOfLibraries_nameExistingClasses() {
    assertThat(Logs.TASK_FAILURES).allSatisfy(name -> Class.forName(name));
    assertThat(Logs.NOISY).allSatisfy(name -> Class.forName(name));
  }

  private void throwBug() {
    throw bug;
  }

  private void throwError() {
    throw error;
  }
}
