package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.console.ConsoleOutput;
import java.time.Duration;
import java.util.function.Supplier;

/// Says on standard error how far a long command is, at most once a second.
final class ProgressReporter {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ConsoleOutput errors;
  private long lastNanos = System.nanoTime();

  ProgressReporter(ConsoleOutput errors) {
    this.errors = errors;
  }

  /// A line that is shown in any case.
  void say(String text) throws ConsoleOutput.Closed {
    errors.line(text);
    errors.flush();
    lastNanos = System.nanoTime();
  }

  /// A line that is shown when none was for a while.
  void maybeSay(Supplier<String> text) throws ConsoleOutput.Closed {
    if (System.nanoTime() - lastNanos >= PAUSE.toNanos()) {
      say(text.get());
    }
  }
}
