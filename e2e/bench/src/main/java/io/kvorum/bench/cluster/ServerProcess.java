package io.kvorum.bench.cluster;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.LocalMember;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A member of a benchmark, with its CPU time, memory and writes.
public final class ServerProcess extends LocalMember {

  /// Enough for ten minutes of a Kubernetes' history at 130,000 nodes.
  private static final long QUOTA_BYTES = 32L << 30;

  private static final int LOG_LINES_SHOWN = 15;
  static final Duration EXIT_BOUND = Duration.ofMinutes(30);

  private static final Duration IDLE_WINDOW = Duration.ofMillis(4);
  private static final double IDLE_CPU_SECONDS = 0.0005;
  private static final int MAX_IDLE_POLLS = 30_000;
  private static final int PAGE_BYTES = 4096;

  private final SystemUnderTest system;
  private final Program.Launch launch;
  private final Map<Path, Long> compilerNanos = new HashMap<>();
  private long writtenBytes;
  private long dirtiedBefore;
  private long boundBefore;
  private long sentBefore;

  ServerProcess(
      SystemUnderTest system, String name, Path directory, @Nullable Certificates certificates) {
    super(name, directory, certificates);
    this.system = system;
    launch = launch(system.command());
  }

  /// The launcher's check for newer sources would distort start times.
  static Program.Launch launch(List<String> command) {
    return Program.command(command).asShipped().environment("KVORUM_BUILD", "skip");
  }

  /// Starts it for the first time.
  void join(String cluster, String state) {
    start(
        launch
            .with(flags(cluster, state).toArray(String[]::new))
            .with("--listen-metrics-urls=" + metricsUrl(), "--quota-backend-bytes=" + QUOTA_BYTES));
  }

  /// Starts it again with the same flags.
  void restart() {
    start(launch);
  }

  @Override
  protected String peerScheme() {
    return system.signsPeerCertificates() ? "https://" : scheme();
  }

  public ClientEndpoint clientEndpoint() {
    return new ClientEndpoint(address, CLIENT_PORT);
  }

  /// Fails with the tail of the log if the process has exited.
  public void checkAlive() {
    if (!program().isAlive()) {
      throw failure("a member exited with code " + program().awaitExit(EXIT_BOUND));
    }
  }

  /// The exit code and the tail of the log, if the process has exited by then.
  public Optional<String> exitWithin(Duration wait) {
    return program().endsWithin(wait)
        ? Optional.ofNullable(
            failure("it exited with code " + program().awaitExit(EXIT_BOUND)).getMessage())
        : Optional.empty();
  }

  IllegalStateException failure(String what) {
    List<String> lines = output();
    List<String> tail = lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
    return new IllegalStateException(what + "; its log ends with:\n" + String.join("\n", tail));
  }

  List<String> output() {
    return (program().output() + program().errors()).lines().toList();
  }

  /// User and system time of all its threads so far.
  public double cpuSeconds() {
    checkAlive();
    return CpuClock.seconds(program().pid());
  }

  /// The CPU time of the load generator so far.
  public static double ownCpuSeconds() {
    return CpuClock.seconds(ProcessHandle.current().pid());
  }

  /// Waits for that long, and then until its background work is done, or for about two minutes.
  public void awaitIdle(Duration least) {
    boolean _ = program().endsWithin(least);
    for (int poll = 0; poll < MAX_IDLE_POLLS; poll++) {
      double before = cpuSeconds();
      if (!program().endsWithin(IDLE_WINDOW)
          && cpuSeconds() - before < IDLE_CPU_SECONDS
          && isAsleep()) {
        return;
      }
    }
  }

  /// A thread that waits for a core or the disk uses no CPU time, but has work left. This also
  /// notes the time of the compilers' threads.
  private boolean isAsleep() {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + program().pid() + "/task"))) {
      boolean asleep = true;
      for (Path thread : threads.toList()) {
        String status = Files.readString(thread.resolve("stat"));
        asleep &= status.contains(") S ");
        if (status.contains(" CompilerThre")) {
          String times = Files.readString(thread.resolve("schedstat"));
          compilerNanos.put(thread, Long.parseLong(times.split(" ", 2)[0]));
        }
      }
      return asleep;
    } catch (IOException | UncheckedIOException _) {
      // A thread has just ended.
      return false;
    }
  }

  /// The part of its CPU time that a JVM's compilers took.
  public double compilerSeconds() {
    boolean _ = isAsleep();
    return compilerNanos.values().stream().mapToLong(Long::longValue).sum() / 1e9;
  }

  /// The bytes that it has written to files so far, in whole pages. Linux counts a whole folio,
  /// which may be megabytes, for a small write. So the sizes of the write calls bound each
  /// increase. Those include sockets, so what the machine has sent to its disks bounds it too.
  public long writtenBytes() {
    long dirtied = procValue("io", "write_bytes:");
    long bound = procValue("io", "wchar:") + PAGE_BYTES * procValue("io", "syscw:");
    long sent = 1024 * procValue("/proc/vmstat", "pgpgout ");
    writtenBytes +=
        Math.min(dirtied - dirtiedBefore, Math.min(bound - boundBefore, sent - sentBefore));
    sentBefore = sent;
    dirtiedBefore = dirtied;
    boundBefore = bound;
    return writtenBytes;
  }

  double residentMegabytes() {
    return procValue("status", "VmRSS:") / 1024.0;
  }

  private long procValue(String file, String label) {
    checkAlive();
    return read(Path.of("/proc/" + program().pid()).resolve(file)).stream()
        .filter(line -> line.startsWith(label))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D+", "")))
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
    program().signal("TERM");
    int _ = program().awaitExit(EXIT_BOUND);
  }
}
