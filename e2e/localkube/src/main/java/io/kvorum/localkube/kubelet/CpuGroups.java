package io.kvorum.localkube.kubelet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Enforces containers' CPU limits with cgroups of version 1 or 2. That needs root.
final class CpuGroups {

  private static final Logger LOG = LoggerFactory.getLogger(CpuGroups.class);
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  /// The kernel's default period is 100 ms, and its smallest quota 1 ms.
  private static final long MICROS_PER_MILLICORE = 100;

  private static final long MIN_MILLICORES = 10;

  private CpuGroups() {}

  /// Returns the file through which a process joins the new group; empty if there can be none.
  static Optional<Path> create(String name, long millicores) {
    try {
      Path group = Files.createDirectories(folder(name));
      Files.writeString(
          group.resolve(Files.exists(group.resolve("cpu.max")) ? "cpu.max" : "cpu.cfs_quota_us"),
          Long.toString(Math.max(MIN_MILLICORES, millicores) * MICROS_PER_MILLICORE));
      return Optional.of(group.resolve("cgroup.procs"));
    } catch (IOException e) {
      LOG.warn("the CPU limit of {} is not enforced: {}", name, e.toString());
      return Optional.empty();
    }
  }

  static void remove(String name) {
    try {
      Files.deleteIfExists(folder(name));
    } catch (IOException _) {
      // An empty group that stays costs nothing.
    }
  }

  /// In version 2 a group with processes cannot limit its children, so the parent is the nearest
  /// group above that can.
  private static Path folder(String name) throws IOException {
    Path own = MOUNT;
    for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (List.of(parts[1].split(",", -1)).contains("cpu")) {
        return Path.of(MOUNT.toString(), "cpu", parts[2], "kvorum-" + name);
      } else if (parts[1].isEmpty()) {
        own = Path.of(MOUNT.toString(), parts[2]);
      }
    }
    for (Path at = own; at != null && at.startsWith(MOUNT); at = at.getParent()) {
      if (Files.readString(at.resolve("cgroup.subtree_control")).matches("(?s).*\\bcpu\\b.*")) {
        return at.resolve("kvorum-" + name);
      }
    }
    throw new IOException("no cgroup delegates the cpu controller");
  }
}
