package io.kvorum.localkube.kubelet;

import io.kvorum.testkit.ControlGroup;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts child processes that die with this process.
///
/// The kernel kills a child when the thread that started it exits (`setpriv --pdeathsig`), so one
/// long-lived thread starts all of them. If a child survives anyway, the next start finds it
/// through `pids/`. Each child has its own session, so Ctrl-C reaches only this process, which then
/// stops the children gracefully.
public final class Processes implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Processes.class);

  private static final long KILL_TIMEOUT_SECONDS = 10;

  private static final int LAST_WORDS_LINES = 3;
  private static final int LAST_WORDS_BYTES = 4 << 10;

  private final Path pids;

  /// The `unshare` flags for a private mount namespace.
  private final String unsharing = "root".equals(System.getProperty("user.name")) ? "-m" : "-rm";

  private @Nullable Boolean mayMount;

  private final ExecutorService starter =
      Executors.newSingleThreadExecutor(
          task -> Thread.ofPlatform().daemon().name("process-starter").unstarted(task));

  /// @param stateDirectory the parent directory of `pids/`
  public Processes(Path stateDirectory) {
    this.pids = stateDirectory.resolve("pids");
    try {
      Files.createDirectories(pids);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create " + pids, e);
    }
  }

  /// A process to start.
  ///
  /// @param name the name of its file in `pids/`
  /// @param hosts a file to mount over `/etc/hosts`, or null
  /// @param readOnly the directories that it cannot write to
  /// @param cpuMillicores its CPU limit, or 0
  /// @param memoryBytes its memory limit, or 0
  record Start(
      String name,
      ContainerCommand line,
      @Nullable Path hosts,
      List<Path> readOnly,
      long cpuMillicores,
      long memoryBytes,
      Path directory,
      Path log) {}

  /// The variables for a program that `./kvorum` runs. It gets these JVM flags, and the user's.
  public static Map<String, String> launcherEnvironment(String flags) {
    String ofUser = System.getenv().getOrDefault("KVORUM_JAVA_OPTS", "");
    return Map.of("KVORUM_BUILD", "skip", "KVORUM_JAVA_OPTS", flags + " " + ofUser);
  }

  /// Starts a program that is not a container, in the directory of its log.
  public Process start(String name, List<String> command, Map<String, String> environment, Path log)
      throws IOException {
    var line = new ContainerCommand(command, environment);
    return start(new Start(name, line, null, List.of(), 0, 0, log.resolveSibling(""), log));
  }

  /// Starts it; standard output and error are appended to the log.
  Process start(Start start) throws IOException {
    return onStarter(start.line(), () -> startHere(start));
  }

  /// Starts another command in the directory and with the mounts of a container, but outside its
  /// limits. Its input and output are pipes.
  Process startBeside(Start container, ContainerCommand line) throws IOException {
    return onStarter(line, () -> builder(List.of(), container, line).start());
  }

  private Process onStarter(ContainerCommand line, Callable<Process> start) throws IOException {
    try {
      return starter.submit(start).get();
    } catch (ExecutionException e) {
      throw new IOException("cannot start " + line.arguments() + ": " + e.getCause(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while starting " + line.arguments(), e);
    }
  }

  private Process startHere(Start start) throws IOException {
    Files.createDirectories(start.log().getParent());
    Files.createDirectories(start.directory());
    ProcessBuilder builder = builder(limits(start), start, start.line());
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(start.log().toFile()));
    builder.redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
    Process process = builder.start();
    Files.writeString(pids.resolve(start.name()), process.pid() + " " + startTime(process.pid()));
    return process;
  }

  private ProcessBuilder builder(List<String> limits, Start start, ContainerCommand line)
      throws IOException {
    var command = new ArrayList<>(limits);
    command.addAll(mounts(start));
    command.addAll(List.of("setpriv", "--pdeathsig", "KILL", "setsid"));
    command.addAll(line.arguments());
    var builder = new ProcessBuilder(command).directory(start.directory().toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(List.of("PATH", "LANG", "TZ", "JAVA_HOME", "HOME"));
    environment.putAll(line.environment());
    return builder;
  }

  /// The words that run the command after them within the limits.
  private static List<String> limits(Start start) {
    var command = new ArrayList<String>();
    if (start.cpuMillicores() > 0) {
      command.addAll(maybeLimit(start, group -> group.limitCpu(start.cpuMillicores())));
    }
    if (start.memoryBytes() > 0) {
      command.addAll(maybeLimit(start, group -> group.limitMemory(start.memoryBytes())));
    }
    return command;
  }

  /// The words that run the command after them with the hosts file and the read-only directories.
  private List<String> mounts(Start start) throws IOException {
    var command = new ArrayList<String>();
    if ((start.hosts() != null || !start.readOnly().isEmpty()) && mayMount()) {
      command.addAll(List.of("unshare", unsharing));
      if (start.hosts() != null) {
        command.addAll(shellStep("mount --bind \"$0\" /etc/hosts", start.hosts()));
      }
      for (Path directory : start.readOnly()) {
        command.addAll(
            shellStep("mount --bind \"$0\" \"$0\" && mount -o remount,bind,ro \"$0\"", directory));
      }
    }
    return command;
  }

  private static List<String> maybeLimit(Start start, Function<ControlGroup, List<String>> limit) {
    try {
      return limit.apply(new ControlGroup(start.name()));
    } catch (UncheckedIOException e) {
      // Without root this is normal, and the user has nothing to do about it.
      LOG.debug("a limit of {} is not enforced", start.name(), e);
      return List.of();
    }
  }

  /// Runs a script with the path as `$0`, and then the rest of the command line.
  private static List<String> shellStep(String script, Path path) {
    return List.of("sh", "-c", script + " && exec \"$@\"", path.toString());
  }

  /// Whether mount namespaces are available. They are not in containers, or if the root directory
  /// is not a mount point. Checked once, by the thread that starts processes.
  private boolean mayMount() throws IOException {
    if (mayMount == null) {
      Process trial = new ProcessBuilder("unshare", unsharing, "true").start();
      mayMount = trial.onExit().join().exitValue() == 0;
      if (!mayMount) {
        LOG.warn(
            "mount namespaces are not available: programs other than Kvorum's cannot resolve the"
                + " names of Pods and Services, and read-only volumes are writable");
      }
    }
    return mayMount;
  }

  /// Says how a process has ended, with the last lines of its log.
  public static String describeExit(String name, Process process, Path log) {
    List<String> lines = TerminationMessage.tail(log, LAST_WORDS_BYTES).lines().toList();
    String exit = name + " exited with code " + process.exitValue() + ".";
    return lines.isEmpty()
        ? exit
        : lines.stream()
            .skip(Math.max(0, lines.size() - LAST_WORDS_LINES))
            .collect(Collectors.joining("\n  ", exit + " Its log " + log + " ends with:\n  ", ""));
  }

  /// Cleans up after a process that has exited. Its children die with it, as in a container.
  void ended(String name, Process process) {
    killChildren(process);
    try {
      new ControlGroup(name).close();
      Files.deleteIfExists(pids.resolve(name));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot clean up after the process " + name, e);
    }
  }

  /// Kills what is left of the process group that a process has led.
  static void killChildren(Process process) {
    try {
      new ProcessBuilder("sh", "-c", "kill -KILL -" + process.pid())
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start()
          .onExit()
          .join();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot kill the children of process " + process.pid(), e);
    }
  }

  /// Kills the processes that a previous run left behind.
  public void killOrphans() {
    try (Stream<Path> files = Files.list(pids)) {
      for (Path file : files.toList()) {
        String[] parts = Files.readString(file).trim().split(" ", -1);
        if (parts.length == 2 && startTime(Long.parseLong(parts[0])).equals(parts[1])) {
          ProcessHandle.of(Long.parseLong(parts[0])).ifPresent(Processes::kill);
        }
        new ControlGroup(file.getFileName().toString()).close();
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + pids, e);
    }
  }

  private static void kill(ProcessHandle process) {
    process.destroyForcibly();
    process.onExit().orTimeout(KILL_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  /// The start time of a process, which distinguishes it from a later process with the same PID.
  private static String startTime(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc/" + pid + "/stat"));
      return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19];
    } catch (IOException e) {
      return "gone";
    }
  }

  @Override
  public void close() {
    starter.shutdown();
  }
}
