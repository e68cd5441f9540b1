package io.kvorum.launcher;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// One Procfile entry as a background process.
///
/// The process inherits a file lock and holds it until it exits. The lock tells whether the member
/// is running; a PID file alone could name an unrelated process one day. It is a lock of `flock`,
/// because a child process does not inherit Java's locks.
///
/// @param base the directory of the Procfile, where the command runs
record LocalMember(Procfile.Entry entry, Path base) {

  private static final Duration POLL = Duration.ofMillis(100);
  private static final int LOG_LINES_SHOWN = 5;
  private static final int REACTION_MILLIS = 10_000;

  private interface Condition {
    boolean holds() throws IOException, InterruptedException;
  }

  /// Starts the process in a session of its own, unless it is running.
  void launch() throws IOException, InterruptedException {
    if (isRunning()) {
      System.out.println(entry.name() + " is already running");
      return;
    }
    Files.createDirectories(directory());
    // Logs name keys and users, and the directory may have been there before.
    Files.setPosixFilePermissions(directory(), PosixFilePermissions.fromString("rwx------"));
    // The previous run's PID may belong to another process by now.
    Files.deleteIfExists(file(".pid"));
    String script =
        "exec 8>\"$0.lock\"; flock -w 1 8 || exit; echo $$ >\"$0.pid\"; exec " + entry.command();
    Process process =
        new ProcessBuilder("setsid", "sh", "-c", script, file("").toString())
            .directory(base.toFile())
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(file(".log").toFile()))
            .start();
    await(10, () -> isRunning() || !process.isAlive());
  }

  void awaitServing() throws IOException, InterruptedException {
    if (!await(60, () -> isServing() || !isRunning()) || !isRunning()) {
      Path log = file(".log");
      List<String> lines =
          new String(Files.readAllBytes(log), StandardCharsets.UTF_8).lines().toList();
      lines.stream().skip(Math.max(0, lines.size() - LOG_LINES_SHOWN)).forEach(System.err::println);
      Path here = Path.of("").toAbsolutePath();
      throw new LauncherException(
          "%s failed to start; the lines above are the end of %s"
              .formatted(entry.name(), log.startsWith(here) ? here.relativize(log) : log));
    }
    System.out.println(entry.name() + " is serving at http://" + entry.address());
  }

  /// Sends SIGTERM, and SIGKILL if the process is still running after 30 seconds.
  void stop() throws IOException, InterruptedException {
    if (!isRunning()) {
      System.out.println(entry.name() + " is not running");
      return;
    }
    if (!await(10, () -> pid().isPresent())) {
      throw new LauncherException(entry.name() + " has not written " + file(".pid"));
    }
    Optional<ProcessHandle> process = pid().flatMap(ProcessHandle::of);
    process.ifPresent(ProcessHandle::destroy);
    if (!await(30, () -> !isRunning())) {
      process.ifPresent(ProcessHandle::destroyForcibly);
      if (!await(10, () -> !isRunning())) {
        throw new LauncherException(entry.name() + " is still running after SIGKILL");
      }
    }
    System.out.println(entry.name() + " stopped");
  }

  boolean isRunning() throws IOException, InterruptedException {
    Path lock = file(".lock");
    return Files.exists(lock)
        && new ProcessBuilder("flock", "-n", lock.toString(), "true").start().waitFor() != 0;
  }

  /// Whether the client port is served. A restarting member listens before it serves, so this waits
  /// for it to react to the end of the input.
  boolean isServing() {
    String address = entry.address();
    int colon = address.lastIndexOf(':');
    if (colon < 0) {
      return false;
    }
    try (var socket =
        new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)))) {
      socket.setSoTimeout(REACTION_MILLIS);
      socket.shutdownOutput();
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (IOException | IllegalArgumentException _) {
      return false;
    }
  }

  Optional<Long> pid() throws IOException {
    Path file = file(".pid");
    String text = Files.exists(file) ? Files.readString(file).strip() : "";
    return text.matches("\\d{1,18}") ? Optional.of(Long.valueOf(text)) : Optional.empty();
  }

  private Path directory() {
    return base.resolve(".kvorum/local");
  }

  private Path file(String suffix) {
    return directory().resolve(entry.name() + suffix);
  }

  private static boolean await(int seconds, Condition condition)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    while (!condition.holds()) {
      if (System.nanoTime() - end >= 0) {
        return false;
      }
      Thread.sleep(POLL);
    }
    return true;
  }
}
