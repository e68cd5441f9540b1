package io.kvorum.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// A cgroup of version 1 or 2, which limits programs as a container does. Creating one needs root.
public record ControlGroup(String name) implements AutoCloseable {
  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  /// The kernel's default period is 100 ms, and its smallest quota 1 ms.
  private static final long MICROS_PER_MILLICORE = 100;

  private static final long MIN_MILLICORES = 10;

  /// A group with a new name. It exists from its first limit on.
  public ControlGroup() {
    this(UUID.randomUUID().toString());
  }

  /// Skips the test if this machine cannot enforce limits. With `CI=true` the test fails instead.
  public static void needsLimits() {
    try (var probe = new ControlGroup()) {
      var _ = probe.limitCpu(1_000);
      var _ = probe.limitMemory(1 << 30);
    } catch (UncheckedIOException e) {
      Program.skipTest(String.valueOf(e.getMessage()));
    }
  }

  /// Returns the words that run the command after them within the limit.
  public List<String> limitCpu(long millicores) {
    return limit(
        "cpu", "cpu.cfs_quota_us", Math.max(MIN_MILLICORES, millicores) * MICROS_PER_MILLICORE);
  }

  /// The same for memory. The limit includes the page cache, and allows no swap.
  public List<String> limitMemory(long bytes) {
    return limit("memory", "memory.limit_in_bytes", bytes);
  }

  /// One of Kvorum's commands within a memory limit, with the JVM flags that it ships with.
  public Program.Launch withinMemory(int megabytes, List<String> command) {
    return Program.command(limitMemory((long) megabytes << 20))
        .with(command.toArray(String[]::new))
        .asShipped()
        .environment("KVORUM_BUILD", "skip");
  }

  private List<String> limit(String controller, String version1File, long limit) {
    try {
      Path group = Files.createDirectories(directory(controller));
      // After a signal, this runs when the shutdown hooks have killed the programs.
      group.toFile().deleteOnExit();
      Files.writeString(either(group, controller + ".max", version1File), Long.toString(limit));
      Path swap = either(group, "memory.swap.max", "memory.swappiness");
      if (Files.exists(swap)) {
        Files.writeString(swap, "0");
      }
      return List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", group + "/cgroup.procs");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot enforce a %s limit, which needs root: %s".formatted(controller, e), e);
    }
  }

  /// Whether the kernel has killed a process of the group for lack of memory.
  public boolean hasOomKill() {
    try {
      return Files.readAllLines(either(directory("memory"), "memory.events", "memory.oom_control"))
          .stream()
          .anyMatch(line -> line.matches("oom_kill [1-9].*"));
    } catch (IOException _) {
      return false;
    }
  }

  private static Path either(Path group, String version2File, String version1File) {
    return group.resolve(Files.exists(group.resolve(version2File)) ? version2File : version1File);
  }

  /// In version 2 a group with processes cannot limit its children, so the parent is the nearest
  /// group above that can.
  private Path directory(String controller) throws IOException {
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

  @Override
  public void close() {
    for (String controller : List.of("cpu", "memory")) {
      try {
        Files.deleteIfExists(directory(controller));
      } catch (IOException _) {
        // An empty group that stays costs nothing.
      }
    }
  }
}
