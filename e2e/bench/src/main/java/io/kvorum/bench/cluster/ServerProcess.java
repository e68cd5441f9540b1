package io.kvorum.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A child process: its log file, CPU time and memory.
public final class ServerProcess {

  private static final int LOG_LINES_SHOWN = 15;
  private static final long EXIT_TIMEOUT_SECONDS = 300;

  private final ProcessBuilder builder;
  private final Path log;
  private Process process;

  /// Starts the process.
  ServerProcess(List<String> command, Path log) {
    this.log = log;
    this.builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    // The launcher has just built everything. Its check for newer sources would distort start
    // times.
    builder.environment().put("KVORUM_BUILD", "skip");
    builder.environment().put("ETCDCTL_API", "3");
    this.process = launch(builder);
  }

  private static Process launch(ProcessBuilder builder) {
    try {
      return builder.start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + builder.command().getFirst(), e);
    }
  }

  /// Starts the process again after it has exited.
  void start() {
    process = launch(builder);
  }

  /// Sets a variable for the next start.
  void setVariable(String name, String value) {
    builder.environment().put(name, value);
  }

  /// Fails with the tail of the log if the process has exited.
  void checkAlive() {
    if (!process.isAlive()) {
      throw failure("a member exited with code " + process.exitValue());
    }
  }

  IllegalStateException failure(String what) {
    List<String> lines = output();
    List<String> tail = lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
    return new IllegalStateException(what + "; its log ends with:\n" + String.join("\n", tail));
  }

  List<String> output() {
    return read(log);
  }

  /// User and system time of all its threads so far.
  double cpuSeconds() {
    checkAlive();
    return cpuSeconds(process.toHandle());
  }

  /// The CPU time of the load generator so far.
  public static double ownCpuSeconds() {
    return cpuSeconds(ProcessHandle.current());
  }

  private static double cpuSeconds(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
  }

  double residentMegabytes() {
    checkAlive();
    return read(Path.of("/proc/" + process.pid() + "/status")).stream()
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D+", "")) / 1024.0)
        .sum();
  }

  private static List<String> read(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  /// Sends SIGTERM and waits for the exit.
  public void stop() {
    process.destroy();
    int _ = awaitExit();
  }

  /// Sends SIGKILL and waits for the exit.
  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  /// Returns the exit code.
  int awaitExit() {
    if (process
        .onExit()
        .completeOnTimeout(process, EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join()
        .isAlive()) {
      kill();
      throw failure(builder.command().getFirst() + " did not end in time");
    }
    return process.exitValue();
  }
}
