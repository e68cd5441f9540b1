package io.kvorum.bench.cluster;

import io.kvorum.bench.load.LoadEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// One member's process: its log file, CPU time and memory.
public final class ServerProcess {

  /// The unit of CPU time in `/proc`. It is always 100 ticks per second for user programs.
  private static final double TICKS_PER_SECOND = 100;

  private static final int STAT_USER_TICKS = 11;
  private static final int STAT_SYSTEM_TICKS = 12;
  private static final int LOG_LINES_SHOWN = 15;
  private static final long KILL_TIMEOUT_SECONDS = 10;
  private static final long STOP_TIMEOUT_SECONDS = 60;

  /// Below Linux's ephemeral range, where an outgoing connection could take the port first.
  private static final int FIRST_PORT = 10_000;

  private static final int PORTS = 20_000;
  private static final AtomicInteger nextPort =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(PORTS));

  private final List<String> command;
  private final LoadEndpoint endpoint;
  private final Path folder;
  private final Path log;
  private Process process;

  /// Starts the process.
  ServerProcess(List<String> command, LoadEndpoint endpoint, Path folder, Path log) {
    this.command = List.copyOf(command);
    this.endpoint = endpoint;
    this.folder = folder;
    this.log = log;
    this.process = launch(this.command, folder, log);
  }

  static ProcessBuilder builder(List<String> command) {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    // The launcher has just built everything. Its check for newer sources would distort start
    // times.
    builder.environment().put("KVORUM_BUILD", "skip");
    return builder;
  }

  private static Process launch(List<String> command, Path folder, Path log) {
    try {
      return builder(command)
          .directory(folder.toFile())
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + command.getFirst(), e);
    }
  }

  /// Restarts the process after it has exited.
  public void start() {
    process = launch(command, folder, log);
  }

  public LoadEndpoint endpoint() {
    return endpoint;
  }

  /// Fails with the tail of the log if the process has exited.
  void checkAlive() {
    if (!process.isAlive()) {
      throw new IllegalStateException(
          "a member exited with code %d; its log ends with:%n%s"
              .formatted(process.exitValue(), logTail()));
    }
  }

  String logTail() {
    try {
      List<String> lines = Files.readAllLines(log);
      return String.join(
          "\n", lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size()));
    } catch (IOException e) {
      return "(unreadable: " + e.getMessage() + ")";
    }
  }

  /// User and system time of all its threads so far.
  public double cpuSeconds() {
    String stat = read("stat");
    // The second field, the program's name in parentheses, may contain spaces.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[STAT_USER_TICKS]) + Long.parseLong(fields[STAT_SYSTEM_TICKS]))
        / TICKS_PER_SECOND;
  }

  public double residentMegabytes() {
    return residentKilobytes() / 1024.0;
  }

  private long residentKilobytes() {
    return read("status")
        .lines()
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D+", "")))
        .sum();
  }

  private String read(String file) {
    checkAlive();
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read /proc of process " + process.pid(), e);
    }
  }

  /// Sends SIGTERM and waits for the exit.
  public void stop() {
    process.destroy();
    if (!hasEndedWithin(STOP_TIMEOUT_SECONDS)) {
      kill();
      throw new IllegalStateException(
          "a member did not stop within " + STOP_TIMEOUT_SECONDS + " s of SIGTERM");
    }
  }

  /// SIGKILL.
  public void kill() {
    process.destroyForcibly();
    hasEndedWithin(KILL_TIMEOUT_SECONDS);
  }

  private boolean hasEndedWithin(long seconds) {
    try {
      return process.waitFor(seconds, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /// A free loopback port that no recent call has returned.
  static int freePort() {
    for (int attempt = 0; attempt < PORTS; attempt++) {
      int port = FIRST_PORT + Math.floorMod(nextPort.getAndIncrement(), PORTS);
      try (var socket = new ServerSocket()) {
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return port;
      } catch (IOException _) {
        // The port is in use.
      }
    }
    throw new IllegalStateException("no free port from %d on".formatted(FIRST_PORT));
  }
}
