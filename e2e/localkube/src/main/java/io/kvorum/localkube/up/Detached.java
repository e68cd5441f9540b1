package io.kvorum.localkube.up;

import io.kvorum.localkube.cluster.StateDir;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Starts the same program in the background, and waits until it is ready.
final class Detached {

  private static final String CHILD = "KVORUM_DETACHED";
  private static final long POLL_MILLIS = 200;

  /// The time allowed for startup, in addition to the wait for the clusters.
  private static final Duration START = Duration.ofMinutes(4);

  private Detached() {}

  /// True in the process that was started in the background.
  static boolean isChild() {
    return System.getenv(CHILD) != null;
  }

  /// Starts the background process and relays its output until it is ready. Returns 0 if it becomes
  /// ready, and 1 otherwise.
  static int start(
      StateDir chosen, List<String> arguments, Duration wait, PrintWriter out, PrintWriter err)
      throws IOException, InterruptedException {
    StateDir directory = StateDir.open(chosen.root());
    Path log = directory.logs().resolve("up.log");
    Path ready = directory.server("ready");
    Files.deleteIfExists(ready);
    Files.deleteIfExists(log);
    Process child = launch(arguments, log);
    long end = System.nanoTime() + wait.plus(START).toNanos();
    long shown = 0;
    while (System.nanoTime() < end) {
      boolean ended = child.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS);
      // The file is empty for a moment before the result is written.
      boolean done = Files.exists(ready) && Files.size(ready) > 0;
      shown = show(log, shown, out);
      if (done) {
        boolean available = Files.readString(ready).equals("yes");
        out.println(
            "Running in the background (PID " + child.pid() + "). Stop it with './kvorum down'.");
        out.flush();
        return available ? 0 : 1;
      }
      if (ended) {
        err.println(
            "kvorum: the background process exited with code "
                + child.exitValue()
                + "; see "
                + log);
        return 1;
      }
    }
    err.println(
        "kvorum: timed out while starting; see " + log + ", and stop it with './kvorum down'");
    return 1;
  }

  private static Process launch(List<String> arguments, Path log) throws IOException {
    var command = new ArrayList<String>();
    command.add("setsid");
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), "io.kvorum.localkube.Main"));
    command.addAll(arguments);
    var builder = new ProcessBuilder(command);
    builder.environment().put(CHILD, "1");
    builder.redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    return builder.start();
  }

  private static long show(Path log, long from, PrintWriter out) throws IOException {
    if (!Files.exists(log)) {
      return from;
    }
    byte[] all = Files.readAllBytes(log);
    out.print(new String(all, (int) from, all.length - (int) from, StandardCharsets.UTF_8));
    out.flush();
    return all.length;
  }
}
