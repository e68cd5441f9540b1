package io.kvorum.suite.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.regex.Pattern;

/// An application on etcd's Go client that holds a lock, writes new keys and watches them.
public final class SteadyGoClient implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(3);

  private final Program program;

  /// Returns when it writes.
  public SteadyGoClient(String endpoint, String... flags) {
    program = Program.command("goclient", "steady", "--endpoints=" + endpoint).with(flags).start();
    program.awaitLine("writing to cluster", BOUND);
  }

  /// Returns its report. It must have lost no write, event or lock.
  public String finish() {
    program.signal("TERM");
    assertThat(program.awaitExit(BOUND)).as(program.output() + program.errors()).isZero();
    System.out.print(program.output());
    return program.output();
  }

  /// The sum of the pauses of half a second or more, once it has finished.
  public Duration timeWithoutWrites() {
    String line =
        program
            .output()
            .lines()
            .filter(each -> each.startsWith("pauses:"))
            .findFirst()
            .orElseThrow();
    return Pattern.compile("[0-9][0-9.ms]+")
        .matcher(line)
        .results()
        .map(pause -> Duration.parse("PT" + pause.group().replaceAll("(\\d{3})ms", "0.$1s")))
        .reduce(Duration.ZERO, Duration::plus);
  }

  @Override
  public void close() {
    program.close();
  }
}
