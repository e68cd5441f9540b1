package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// A machine that can lose its power. It has one member's disk, and runs one program at a time.
///
/// strace lists that program's syncs and delays each, so that a cut can aim at one of them.
final class PowerCutHost implements AutoCloseable {
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final Path trace;
  private final LoopDisk disk;
  private final MemberProcess member;
  private String injection = "delay_enter=30ms";

  PowerCutHost(Path directory, String name) throws IOException {
    trace = Files.createTempDirectory(directory, "trace").resolve("syncs");
    disk = new LoopDisk(directory);
    member = new MemberProcess(Product.KVORUM, name, disk.root(), null, false);
  }

  LoopDisk disk() {
    return disk;
  }

  MemberProcess member() {
    return member;
  }

  /// This member's part of `--initial-cluster`.
  String peer() {
    return member.name() + "=" + member.peerUrl();
  }

  /// In the programs that start from now on, a sync succeeds and does nothing.
  void omitSyncs() {
    injection = "retval=0";
  }

  void startMember(String cluster) throws IOException {
    start(
        member
            .launch()
            .with(member.flags("--", true, cluster, "new").toArray(String[]::new))
            .with("--snapshot-catchup-entries=50"));
  }

  void start(Program.Launch launch) throws IOException {
    Files.deleteIfExists(trace);
    Files.createFile(trace);
    member.start(
        launch.under(
            "strace",
            "--daemonize",
            "--follow-forks",
            "--seccomp-bpf",
            "--quiet=all",
            "--signal=none",
            "--decode-fds=path",
            "--output=" + trace,
            // strace stops a thread at every call until its first traced one. Each begins with
            // this.
            "--trace=set_robust_list,fsync,fdatasync",
            "--inject=fsync,fdatasync:" + injection));
  }

  /// The syncs on the disk that the program has begun, each with its file.
  List<String> syncs() throws IOException {
    return Files.readAllLines(trace).stream()
        .filter(line -> line.contains(disk.root().toString()))
        .toList();
  }

  /// Whether the last sync was of this file, and did not return. strace may print a result on a
  /// later line of the same thread.
  boolean diedInSyncOf(String file) throws IOException {
    List<String> lines = Files.readAllLines(trace);
    String last = lines.stream().filter(line -> line.contains("sync(")).toList().getLast();
    String thread = last.substring(0, last.indexOf(' ') + 1);
    return last.contains(file)
        && lines.subList(lines.lastIndexOf(last), lines.size()).stream()
            .noneMatch(line -> line.startsWith(thread) && line.contains("= 0"));
  }

  /// Returns as soon as the syncs meet the condition. Polling would be too late.
  void awaitSyncs(Predicate<List<String>> condition) throws IOException, InterruptedException {
    long end = System.nanoTime() + BOUND.toNanos();
    try (WatchService changes = trace.getFileSystem().newWatchService()) {
      WatchKey key =
          trace.resolveSibling("").register(changes, StandardWatchEventKinds.ENTRY_MODIFY);
      while (!condition.test(syncs())) {
        assertThat(changes.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS))
            .as(() -> "the awaited sync; the program says\n" + member.program().errors())
            .isNotNull();
        key.pollEvents();
        key.reset();
      }
    }
  }

  /// The paths in the data directory that match, relative to it.
  List<String> files(String regex) throws IOException {
    try (Stream<Path> files = Files.walk(disk.root())) {
      return files
          .map(file -> member.dataDirectory().relativize(file).toString())
          .filter(file -> file.matches(regex))
          .toList();
    }
  }

  /// Cuts the power of these hosts at once, and mounts their disks again. The programs are killed
  /// first, because none would see its disk fail.
  static void cut(List<PowerCutHost> hosts, boolean commitJournal) throws IOException {
    hosts.stream()
        .map(host -> host.member.program())
        .filter(Program::isAlive)
        .flatMap(program -> ProcessHandle.of(program.pid()).stream())
        .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
    for (PowerCutHost host : hosts) {
      if (commitJournal) {
        host.disk.commitJournal();
      }
      host.disk.shutDown();
    }
    for (PowerCutHost host : hosts) {
      var _ = host.member.program().awaitExit(BOUND);
      host.disk.remount();
    }
  }

  @Override
  public void close() {
    member.close();
    disk.close();
  }
}
