package io.kvorum.localkube.kubelet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Enforces containers' CPU and memory limits with cgroups of version 1 or 2. That needs root.
final class ControlGroups {

  private static final Logger LOG = LoggerFactory.getLogger(ControlGroups.class);
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  /// The kernel's default period is 100 ms, and its smallest quota 1 ms.
  private static final long MICROS_PER_MILLICORE = 100;

  private static final long MIN_MILLICORES = 10;

  private ControlGroups() {}

  /// Returns the file through which a process joins the new group; empty if there can be none.
  static Optional<Path> limitCpu(String name, long millicores) {
    long micros = Math.max(MIN_MILLICORES, millicores) * MICROS_PER_MILLICORE;
    return create(name, "cpu", "cpu.cfs_quota_us", micros);
  }

  /// The limit includes the page cache, as in a container.
  static Optional<Path> limitMemory(String name, long bytes) {
    return create(name, "memory", "memory.limit_in_bytes", bytes);
  }

  private static Optional<Path> create(
      String name, String controller, String version1File, long limit) {
    try {
      Path group = Files.createDirectories(directory(name, controller));
      Path max = group.resolve(controller + ".max");
      Files.writeString(
          Files.exists(max) ? max : group.resolve(version1File), Long.toString(limit));
      return Optional.of(group.resolve("cgroup.procs"));
    } catch (IOException e) {
      LOG.warn("the {} limit of {} is not enforced: {}", controller, name, e.toString());
      return Optional.empty();
    }
  }

  /// Whether the kernel has killed a process of the group for lack of memory.
  static boolean hasOomKill(String name) {
    try {
      Path events = directory(name, "memory").resolve("memory.events");
      return Files.readAllLines(
              Files.exists(events) ? events : events.resolveSibling("memory.oom_control"))
          .stream()
          .anyMatch(line -> line.matches("oom_kill [1-9].*"));
    } catch (IOException _) {
      return false;
    }
  }

  static void remove(String name) {
    for (String controller : List.of("cpu", "memory")) {
      try {
        Files.deleteIfExists(directory(name, controller));
      } catch (IOException _) {
        // An empty group that stays costs nothing.
      }
    }
  }

  /// In version 2 a group with processes cannot limit its children, so the parent is the nearest
  /// group above that can.
  private static Path directory(String name, String controller) throws IOException {
    Path own = MOUNT;
    for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (List.of(parts[1].split(",", -1)).contains(controller)) {
        return Path.of(MOUNT.toString(), controller, parts[2], "kvorum-" + name);
      } else if (parts[1].isEmpty()) {
        own = Path.of(MOUNT.toString(), parts[2]);
      }
    }
    for (Path at = own; at != null && at.startsWith(MOUNT); at = at.getParent()) {
      if (Files.readString(at.resolve("cgroup.subtree_control"))
          .matches("(?s).*\\b" + controller + "\\b.*")) {
        return at.resolve("kvorum-" + name);
      }
    }
    throw new IOException("no cgroup delegates the controller");
  }
}
