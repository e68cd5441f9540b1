package io.kvorum.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A cgroup, of version 1 or 2, that limits a member's memory and page cache as a container does.
public final class MemoryGroup implements AutoCloseable {

  private static final Path MOUNT = Path.of("/sys/fs/cgroup");

  private final Path directory;

  public MemoryGroup(long bytes) {
    try {
      directory = Files.createTempDirectory(parent(), "kvorum-bench-");
      // After a signal, this runs when the shutdown hooks have killed the member.
      directory.toFile().deleteOnExit();
      boolean unified = Files.exists(directory.resolve("memory.max"));
      Files.writeString(
          directory.resolve(unified ? "memory.max" : "memory.limit_in_bytes"),
          Long.toString(bytes));
      Path swap = directory.resolve(unified ? "memory.swap.max" : "memory.swappiness");
      if (Files.exists(swap)) {
        Files.writeString(swap, "0");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot create a memory cgroup (" + e + "); run as root, or with --memory 0", e);
    }
  }

  /// This process's group. In version 2 a group with processes cannot limit its children, so there
  /// it is the nearest group above that can.
  private static Path parent() throws IOException {
    Path own = MOUNT;
    for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (parts[1].equals("memory")) {
        return Path.of(MOUNT.toString(), "memory", parts[2]);
      } else if (parts[1].isEmpty()) {
        own = Path.of(MOUNT.toString(), parts[2]);
      }
    }
    for (Path at = own; at != null && at.startsWith(MOUNT); at = at.getParent()) {
      if (Files.readString(at.resolve("cgroup.subtree_control")).contains("memory")) {
        return at;
      }
    }
    throw new IOException("no group delegates the memory controller");
  }

  /// The words that run the command after them in this group.
  public List<String> commandPrefix() {
    return List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", directory + "/cgroup.procs");
  }

  @Override
  public void close() {
    boolean _ = directory.toFile().delete();
  }
}
