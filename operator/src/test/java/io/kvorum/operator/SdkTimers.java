package io.kvorum.operator;

import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.processing.Controller;
import io.javaoperatorsdk.operator.processing.event.source.timer.TimerEventSource;
import io.kvorum.testkit.Await;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Map;
import java.util.TimerTask;
import java.util.concurrent.Callable;

/// Lets the time pass that a running operator would wait until its next passes and retries.
///
/// Only a pass that the operator has scheduled begins, so a test still fails if none is. The SDK
/// takes no clock, so this class reaches into its timers.
public final class SdkTimers {
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// The SDK also schedules a pass in ten hours, on which no reconciler may rely.
  private static final Duration LONGEST_SKIP = Duration.ofMinutes(1);

  private SdkTimers() {}

  /// Begins the scheduled passes early, until the condition holds.
  public static void skipUntil(Operator operator, String what, Callable<Boolean> condition) {
    Await.until(
        what,
        BOUND,
        () -> {
          skip(operator);
          return condition.call();
        });
  }

  private static void skip(Operator operator) throws ReflectiveOperationException {
    Field tasks = TimerEventSource.class.getDeclaredField("onceTasks");
    tasks.setAccessible(true);
    long end = System.currentTimeMillis() + LONGEST_SKIP.toMillis();
    for (Object controller : operator.getRegisteredControllers()) {
      for (Object source : ((Controller<?>) controller).getEventSourceManager().allEventSources()) {
        if (source instanceof TimerEventSource<?>) {
          for (Object each : ((Map<?, ?>) tasks.get(source)).values()) {
            var task = (TimerTask) each;
            // The SDK lists a task just before it schedules it, and until then its time is 0.
            long due = task.scheduledExecutionTime();
            if (due > 0 && due < end && task.cancel()) {
              task.run();
            }
          }
        }
      }
    }
  }
}
