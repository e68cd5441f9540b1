package io.kvorum.node.agent.backupjob;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A run is given up for standing still, and never for its length.
final class RunProgressTest {
  @Test
  void child_keepsTheRunAlive_whileItsPercentageRises() throws IOException {
    var progress = new RunProgress();
    var errors = new ByteArrayOutputStream();
    ConsoleOutput child = progress.ofChild(new ConsoleOutput(errors));
    var stalled = new ArrayList<Boolean>();
    for (String line :
        List.of("restoring: 1%", "restoring: 2%", "restoring: 3%", "restoring: 3%", "Warning: x")) {
      child.line(line);
      child.flush();
      stalled.add(progress.hasStalled(RunProgress.STALL_LIMIT.multipliedBy(stalled.size())));
    }
    assertThat(stalled).containsExactly(false, false, false, true, true);
    assertThat(errors.toString(StandardCharsets.UTF_8)).isEqualTo("Warning: x\n");
  }
}
