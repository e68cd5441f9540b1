package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.console.ConsoleOutput;
import java.time.Duration;
import java.util.function.Supplier;

/// Prints progress to standard error, at most once a second.
final class ProgressReporter {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final ConsoleOutput errors;
  private long lastNanos = System.nanoTime();

  ProgressReporter(ConsoleOutput errors) {
    this.errors = errors;
  }

  /// Always prints the line.
  void report(String text) throws ConsoleOutput.Closed {
    errors.line(text);
    errors.flush();
    lastNanos = System.nanoTime();
  }

  /// Prints the line unless another was printed in the last second.
  void maybeReport(Supplier<String> text) throws ConsoleOutput.Closed {
    if (System.nanoTime() - lastNanos >= PAUSE.toNanos()) {
      report(text.get());
    }
  }
}
