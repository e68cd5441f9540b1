package io.kvorum.node.agent.backupjob;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.net.limits.CpuLimit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Pattern;

/// The present step of a run. A run may take any time, as long as its step or percentage changes.
final class RunProgress {
  /// Some steps have no percentage. Each of those passes over the store once or twice.
  static final Duration STALL_LIMIT = CpuLimit.OF_PROCESS.stretch(Duration.ofHours(1));

  private static final Pattern CHILD_STEP = Pattern.compile("[a-z' ]+(: \\d+%)?\n");

  private volatile String step = "starting";
  private String seen = "";
  private Duration seenAt = Duration.ZERO;

  void set(String newStep) {
    step = newStep;
  }

  String step() {
    return step;
  }

  /// One thread calls this at intervals, with the age of the run.
  boolean hasStalled(Duration age) {
    if (!seen.equals(step)) {
      seen = step;
      seenAt = age;
    }
    return age.minus(seenAt).compareTo(STALL_LIMIT) >= 0;
  }

  /// Standard error for the member's program. Its steps become this run's, and the rest passes on.
  ConsoleOutput ofChild(ConsoleOutput errors) {
    return new ConsoleOutput(
        new ByteArrayOutputStream() {
          @Override
          public void flush() throws IOException {
            String text = toString(StandardCharsets.UTF_8);
            if (CHILD_STEP.matcher(text).matches()) {
              set(text.strip());
            } else {
              errors.bytes(toByteArray());
              errors.flush();
            }
            reset();
          }
        });
  }
}
