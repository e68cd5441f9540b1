package io.kvorum.node.net.limits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The CPU limit of a process, from its cgroup of version 1 or 2.
///
/// A JVM's first call loads gRPC and TLS, which takes about a second of CPU time. With a limit of
/// 100m that is ten seconds. So a timeout that covers such work is [stretched][#stretch(long)].
public final class CpuLimit {

  public static final int ONE_CPU_MILLICORES = 1_000;

  /// Throttling is measured over this many periods of the scheduler, which are usually 100 ms.
  private static final long WINDOW_PERIODS = 200;

  /// The shares of throttled periods above which throttling begins, and goes on.
  private static final double BEGIN_SHARE = 0.5;

  private static final double GO_ON_SHARE = 0.1;

  public static final CpuLimit OF_PROCESS = read(Path.of("/"));

  private final Path group;

  /// The limit at the start; 0 if there was none.
  private final int millicores;

  private long countedPeriods;
  private long countedThrottled;
  private boolean isThrottled;

  private CpuLimit(Path group) {
    this.group = group;
    this.millicores = millicores(group);
  }

  /// The lowest limit of the process's group and those above it. In a container, only the top of
  /// that path may exist.
  static CpuLimit read(Path root) {
    Path mount = root.resolve("sys/fs/cgroup");
    Path own = mount;
    for (String line : words(root.resolve("proc/self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (parts.length == 3 && List.of(parts[1].split(",", -1)).contains("cpu")) {
        own = Path.of(mount.toString(), "cpu", parts[2]);
        break;
      } else if (parts.length == 3 && parts[1].isEmpty()) {
        own = Path.of(mount.toString(), parts[2]);
      }
    }
    var lowest = new CpuLimit(own);
    for (Path at = own.getParent(); at != null && at.startsWith(mount); at = at.getParent()) {
      var above = new CpuLimit(at);
      if (above.millicores > 0
          && (lowest.millicores == 0 || above.millicores < lowest.millicores)) {
        lowest = above;
      }
    }
    return lowest;
  }

  public boolean isBelowOneCpu() {
    return millicores > 0 && millicores < ONE_CPU_MILLICORES;
  }

  /// How long the process needs for what one CPU does in this time, in the same unit.
  public long stretch(long time) {
    return isBelowOneCpu() ? time * ONE_CPU_MILLICORES / millicores : time;
  }

  public Duration stretch(Duration time) {
    return Duration.ofMillis(stretch(time.toMillis()));
  }

  /// The present limit if it has lately held the process back, and otherwise 0.
  public synchronized int throttlingMillicores() {
    List<String> stat = millicores == 0 ? List.of() : words(group.resolve("cpu.stat"));
    long periods = number(stat, stat.indexOf("nr_periods") + 1) - countedPeriods;
    long throttled = number(stat, stat.indexOf("nr_throttled") + 1) - countedThrottled;
    if (periods >= WINDOW_PERIODS) {
      isThrottled = throttled > periods * (isThrottled ? GO_ON_SHARE : BEGIN_SHARE);
      countedPeriods += periods;
      countedThrottled += throttled;
    }
    return isThrottled ? millicores(group) : 0;
  }

  private static int millicores(Path group) {
    List<String> max = words(group.resolve("cpu.max"));
    long quota = number(max.isEmpty() ? words(group.resolve("cpu.cfs_quota_us")) : max, 0);
    long period =
        max.isEmpty() ? number(words(group.resolve("cpu.cfs_period_us")), 0) : number(max, 1);
    return quota > 0 && period > 0 ? (int) (quota * ONE_CPU_MILLICORES / period) : 0;
  }

  /// Returns 0 for a word that is missing or no number, such as `max`.
  private static long number(List<String> words, int index) {
    try {
      return index < words.size() ? Long.parseLong(words.get(index)) : 0;
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  /// Returns no words if the file is unreadable, as on other systems than Linux.
  private static List<String> words(Path file) {
    try {
      return List.of(Files.readString(file).replace('\n', ' ').split(" ", -1));
    } catch (IOException _) {
      return List.of();
    }
  }
}
