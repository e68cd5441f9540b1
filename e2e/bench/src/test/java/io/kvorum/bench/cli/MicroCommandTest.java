package io.kvorum.bench.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.bench.load.LibraryLogging;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/// Every measurement of the inner parts once, for some milliseconds: they work, whatever they show.
class MicroCommandTest {

  @Test
  void everyMeasurementRuns() {
    LibraryLogging.quiet();
    int code =
        new CommandLine(new MicroCommand())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(
                "--forks=0",
                "--warm-up-iterations=0",
                "--iterations=1",
                "--time=5",
                "--param=batch=10",
                "--param=keys=200",
                "--param=page=100");

    assertThat(code).isZero();
  }
}
