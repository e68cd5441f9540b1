package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Limits a program's memory with a child cgroup, as a container does. If no cgroup can be created,
/// the limit is only passed to the JVM and is not enforced.
final class MemoryGroup implements AutoCloseable {

  private final int megabytes;
  private final Optional<Path> directory;

  MemoryGroup(int megabytes) {
    this.megabytes = megabytes;
    this.directory = make();
  }

  /// In version 1 only: in version 2 a group that has processes can't limit groups below it.
  private Optional<Path> make() {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
        String[] parts = line.split(":", 3);
        if (parts[1].equals("memory")) {
          Path group =
              Files.createTempDirectory(Path.of("/sys/fs/cgroup/memory", parts[2]), "kvorum");
          Files.writeString(group.resolve("memory.limit_in_bytes"), megabytes + "M");
          return Optional.of(group);
        }
      }
    } catch (IOException _) {
      // Not root, or in a container.
    }
    return Optional.empty();
  }

  /// The launcher with these words, within the limit.
  Program.Launch limit(List<String> words) {
    return directory
        .map(group ->
            Program.command("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", group + "/cgroup.procs"))
        .orElseGet(() -> Program.command("env", "KVORUM_JAVA_OPTS=-XX:MaxRAM=" + megabytes + "m"))
        .with(words.toArray(String[]::new))
        .asShipped()
        .environment("KVORUM_BUILD", "skip");
  }

  /// What a program takes. Pages of files do not count: the kernel takes them back.
  static long takenMegabytes(Program program) throws IOException {
    String status = Files.readString(Path.of("/proc/" + program.pid() + "/status"));
    assertThat(status).as("the state of the program").contains("RssAnon");
    return Long.parseLong(status.replaceFirst("(?s).*RssAnon:\\s*(\\d+).*", "$1")) >> 10;
  }

  @Override
  public String toString() {
    return megabytes
        + " MB"
        + (directory.isPresent() ? " in a control group" : " as the JVM is told");
  }

  @Override
  public void close() throws IOException {
    if (directory.isPresent()) {
      Files.delete(directory.get());
    }
  }
}
