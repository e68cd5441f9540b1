package io.kvorum.bench.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/// A program of `e2e/go` that answers lines with lines.
public final class GoProgram implements AutoCloseable {
  /// The programs bound their own calls, so this only ends a load that crawls.
  private static final Duration BOUND = Duration.ofHours(2);

  private final Program program;
  private int linesRead;

  /// Returns when the program has printed that it is ready.
  public GoProgram(Program.Launch launch) {
    program = launch.start();
    String _ = readLine();
  }

  public Program program() {
    return program;
  }

  public void writeLine(String line) {
    program.write((line + "\n").getBytes(StandardCharsets.UTF_8));
  }

  public String readLine() {
    program.awaitWhileAlive("an answer", BOUND, () -> lines().size() > linesRead + 1);
    return lines().get(linesRead++);
  }

  private List<String> lines() {
    return List.of(program.output().split("\n", -1));
  }

  /// Waits for the exit, and reads the next line as JSON.
  public <T> T result(Class<T> type) {
    int _ = program.awaitExit(BOUND);
    try {
      return new ObjectMapper().readValue(readLine(), type);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot parse " + program.output(), e);
    }
  }

  @Override
  public void close() {
    program.close();
  }
}
