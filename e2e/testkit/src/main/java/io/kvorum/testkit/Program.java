package io.kvorum.testkit;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/// A child process of a test. The test can read its output, wait for a line or a condition, and
/// send it signals. It is killed when it is closed, or when the test's JVM exits.
///
/// ```
/// try (Program etcd = Program.command("etcd", "--data-dir", dir).start()) {
///   etcd.awaitLine("ready to serve client requests", Duration.ofSeconds(10));
///   etcd.kill();
/// }
/// ```
public final class Program implements AutoCloseable {

  /// Older output beyond this size is dropped. A test that needs more must read it as it arrives.
  private static final int CAPTURED_BYTES_MAX = 64 << 20;

  private static final Duration STOP_BOUND = Duration.ofMinutes(2);

  /// How long to wait for output after the program exits. A child process may keep the pipe open.
  private static final Duration LAST_OUTPUT = Duration.ofSeconds(10);

  /// These count only in [#tools], because the machine's own may be of another release.
  private static final Set<String> REFERENCE = Set.of("etcd", "etcdctl", "etcdutl");

  private static final String JAVA_OPTIONS = "KVORUM_JAVA_OPTS";

  /// The optimizing compiler takes 40 % of the CPU time of a member that lives for a minute. So the
  /// gate turns it off, and compiles nothing in advance. A soak runs the shipped flags.
  private static final String FIRST_TIER =
      "-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-AOTReplayTraining";

  private static final Set<Process> running = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> running.forEach(Process::destroyForcibly), "end-test-programs"));
  }

  /// The exit code and output of a finished program. The raw texts hold one character (0 to 255)
  /// per byte, so that binary output can be compared too.
  public record Result(int exitCode, String rawOutput, String rawErrors) {

    public String output() {
      return text(rawOutput);
    }

    public String errors() {
      return text(rawErrors);
    }

    private static String text(String raw) {
      return new String(raw.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }
  }

  /// A builder that starts a program.
  public static final class Launch {

    private final List<String> command = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private Path directory = Path.of("").toAbsolutePath();
    private OutputStream outputCopy = OutputStream.nullOutputStream();

    /// The words before the flags of a member that runs in this JVM; empty for a process.
    private List<String> embedded = List.of();

    /// A class that is named by hand may start programs under any runner.
    private boolean mayStart =
        !Boolean.getBoolean("kvorum.unit") || System.getProperty("test") != null;

    private Launch(List<String> command) {
      this.command.addAll(command);
      if (Effort.wanted() == Effort.GATE) {
        environment.put(
            JAVA_OPTIONS, FIRST_TIER + " " + System.getenv().getOrDefault(JAVA_OPTIONS, ""));
      }
    }

    /// Leaves Kvorum's programs the optimizing compiler in the gate too. Use it where the test
    /// depends on the JVM, as a limit of memory does.
    public Launch asShipped() {
      environment.remove(JAVA_OPTIONS);
      return this;
    }

    /// Lets a `*Test` start the program. That test must have the tag `fuzz`.
    public Launch fromUnitTest() {
      mayStart = true;
      return this;
    }

    /// Appends arguments.
    public Launch with(String... arguments) {
      command.addAll(List.of(arguments));
      return this;
    }

    /// Has another program, such as strace, run the command.
    public Launch under(String... wrapper) {
      command.addAll(0, List.of(wrapper));
      return this;
    }

    /// Sets an environment variable. An empty value removes it.
    public Launch environment(String name, String value) {
      environment.put(name, value);
      return this;
    }

    /// Gives etcdctl or `kvorum ctl` timeouts that are long enough for a loaded machine. Use it for
    /// calls that must succeed. Do not combine it with the timeout flags.
    public Launch withLongTimeouts() {
      return environment("ETCDCTL_COMMAND_TIMEOUT", "100s")
          .environment("ETCDCTL_DIAL_TIMEOUT", "100s");
    }

    /// Sets the working directory.
    public Launch in(Path directory) {
      this.directory = directory;
      return this;
    }

    /// Also writes the standard output to `copy`, as it arrives.
    public Launch copyingOutputTo(OutputStream copy) {
      outputCopy = copy;
      return this;
    }

    /// The command with all its arguments.
    public List<String> words() {
      return List.copyOf(command);
    }

    /// Starts the program. The caller must close it. Signal handling is reset to the default,
    /// because a child would inherit an ignored SIGHUP from `nohup`, or an ignored SIGINT and
    /// SIGQUIT from a shell without job control.
    ///
    /// If the program is not installed, the test is skipped. With `CI=true` it fails instead.
    public Program start() {
      if (!mayStart) {
        throw new AssertionError("only a class named *IT may start a program: " + command);
      }
      if (!embedded.isEmpty()) {
        return startEmbedded();
      }
      needs(command.getFirst());
      var words = new ArrayList<>(List.of("env", "--default-signal=HUP,INT,QUIT", "--"));
      words.addAll(command);
      var builder = new ProcessBuilder(words).directory(directory.toFile());
      builder.environment().put("PATH", path());
      environment.forEach((name, value) -> {
        if (value.isEmpty()) {
          builder.environment().remove(name);
        } else {
          builder.environment().put(name, value);
        }
      });
      // The last option counts, so a test or a developer can still choose another number.
      builder
          .environment()
          .merge(JAVA_OPTIONS, Processors.javaOption(), (own, cpus) -> cpus + " " + own);
      try {
        return new Program(String.join(" ", command), builder.start(), outputCopy);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot start " + command, e);
      }
    }

    private Program startEmbedded() {
      if (!command.subList(0, embedded.size()).equals(embedded)
          || environment.containsKey(JAVA_OPTIONS)) {
        throw new AssertionError(
            "a wrapper or an option of the JVM needs @SharedJvm(false): " + command);
      }
      List<String> flags = List.copyOf(command.subList(embedded.size(), command.size()));
      try {
        return new Program(
            "member " + flags,
            new EmbeddedProcess(flags, Map.copyOf(environment), Processors.cpus()),
            outputCopy);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot start " + command, e);
      }
    }

    /// Runs the program to completion, with `input` as its standard input.
    public Result run(byte[] input, Duration bound) {
      try (Program program = start()) {
        program.write(input);
        program.endInput();
        int exitCode = program.awaitExit(bound);
        return new Result(exitCode, program.output.raw(), program.errors.raw());
      }
    }

    /// Runs the program to completion without input.
    public Result run(Duration bound) {
      return run(new byte[0], bound);
    }
  }

  private final String name;
  private final Process process;
  private final Capture output;
  private final Capture errors;

  private Program(String name, Process process, OutputStream outputCopy) {
    this.name = name;
    this.process = process;
    running.add(process);
    this.output = new Capture(process.getInputStream(), outputCopy);
    this.errors = new Capture(process.getErrorStream(), OutputStream.nullOutputStream());
  }

  /// A program with its first arguments; the name is searched on the PATH.
  public static Launch command(String... command) {
    return new Launch(List.of(command));
  }

  /// Like `command`, from a list.
  public static Launch command(List<String> command) {
    return new Launch(command);
  }

  /// Skips the test if one of these programs is not installed, as `start` does. Use it for programs
  /// that a script calls. With `CI=true` the test fails instead.
  public static void needs(String... programs) {
    for (String program : programs) {
      if (isMissing(program)) {
        skipTest(program + " is missing; ./kvorum test --integration gets the tests' programs");
      }
    }
  }

  /// Skips a test that this machine cannot run. With `CI=true` the test fails instead.
  public static void skipTest(String reason) {
    if ("true".equals(System.getenv("CI"))) {
      throw new AssertionError(reason);
    }
    throw new TestAbortedException(reason);
  }

  /// The directory that `e2e/tools.sh` fills. It has the programs of `e2e/go`, with etcd 3.6 as the
  /// reference. `old-etcd` and `old-etcdctl` are 3.4, for API v2 and as a source of imports.
  public static Path tools() {
    return ProjectRoot.find().resolve("target/tools/bin");
  }

  /// The PATH of every child.
  public static String path() {
    return tools() + ":" + System.getenv("PATH");
  }

  private static boolean isMissing(String program) {
    if (REFERENCE.contains(program)) {
      return !Files.isExecutable(tools().resolve(program));
    }
    return !program.contains("/")
        && Stream.of(path().split(":"))
            .noneMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  /// A Kvorum program, started through the launcher with its AOT cache. The launcher execs the
  /// program, so signals and the exit code are the program's own.
  public static Launch kvorum(String... arguments) {
    return command(ProjectRoot.find().resolve("kvorum").toString())
        .with(arguments)
        .environment("KVORUM_BUILD", "skip");
  }

  /// `kvorum node`, which runs in this JVM if the test has [SharedJvm].
  public static Launch member() {
    Launch launch = kvorum("node");
    if (Processors.sharesJvm()) {
      launch.embedded = launch.words();
      launch.environment.clear();
    }
    return launch;
  }

  /// The program of the module under test, without an AOT cache. Maven assembles the launcher's
  /// programs only after the modules' own tests.
  public static Launch ofThisModule(String name) {
    String script =
        """
        root=$1; . "$root/packaging/programs.sh"
        [ -s "$2/$3.classpath" ] || { printf "classes:lib/*" >"$2/$3.$$" && mv "$2/$3.$$" "$2/$3.classpath"; }
        JAVA_HOME=$4 run "$2" "$3" -- "${@:5}"
        """;
    String target = Path.of("target").toAbsolutePath().toString();
    return command("bash", "-c", script, name, ProjectRoot.find().toString(), target, name)
        .with(System.getProperty("java.home"));
  }

  /// The `java` that runs this test.
  public static Launch java(String... arguments) {
    return command(javaExecutable()).with(arguments);
  }

  private static String javaExecutable() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }

  public long pid() {
    return process.pid();
  }

  /// Its resident memory without the pages of files, which the kernel takes back.
  public long anonymousMegabytes() throws IOException {
    String status = Files.readString(Path.of("/proc/" + pid() + "/status"));
    if (!status.contains("RssAnon")) {
      throw new AssertionError("has ended: " + describe());
    }
    return Long.parseLong(status.replaceFirst("(?s).*RssAnon:\\s*(\\d+).*", "$1")) >> 10;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /// What it has printed so far on standard output.
  public String output() {
    return new String(output.bytes(), StandardCharsets.UTF_8);
  }

  /// What it has printed so far on standard error.
  public String errors() {
    return new String(errors.bytes(), StandardCharsets.UTF_8);
  }

  /// Writes to the program's standard input. It is not an error if the program exits before reading
  /// all of it.
  public void write(byte[] input) {
    try {
      OutputStream in = process.getOutputStream();
      in.write(input);
      in.flush();
    } catch (IOException e) {
      Await.until(name + " ended", STOP_BOUND, () -> !process.isAlive());
    }
  }

  /// Closes its standard input.
  public void endInput() {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      Await.until(name + " ended", STOP_BOUND, () -> !process.isAlive());
    }
  }

  /// Waits for a line on either stream that contains the text. Fails immediately if the program
  /// exits.
  public void awaitLine(String text, Duration bound) {
    awaitLine("a line with \"" + text + "\"", line -> line.contains(text), bound);
  }

  /// Waits for a matching line on either stream. Fails immediately if the program exits.
  public void awaitLine(String what, Predicate<String> fits, Duration bound) {
    awaitWhileAlive(
        what, bound, () -> output().lines().anyMatch(fits) || errors().lines().anyMatch(fits));
  }

  /// Waits for a condition. Fails immediately if the program exits before it holds.
  public void awaitWhileAlive(String what, Duration bound, Callable<Boolean> condition) {
    var ended = new boolean[1];
    try {
      Await.until(
          what,
          bound,
          () -> {
            boolean alive = process.isAlive();
            if (!alive) {
              output.awaitEnd();
              errors.awaitEnd();
            }
            try {
              if (condition.call()) {
                return true;
              }
            } catch (Exception e) {
              if (alive) {
                throw e;
              }
            }
            ended[0] = !alive;
            return ended[0];
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + describe(), e.getCause());
    }
    if (ended[0]) {
      throw new AssertionError("ended before: " + what + "\n" + describe());
    }
  }

  /// Waits for the exit and the remaining output. Returns the exit code, which is 128 + the signal
  /// if the program was killed.
  public int awaitExit(Duration bound) {
    try {
      if (!process.waitFor(bound.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new AssertionError("still runs after " + bound.toMillis() + " ms\n" + describe());
      }
      output.awaitEnd();
      errors.awaitEnd();
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + name, e);
    }
  }

  /// Waits at most that long for the exit.
  public boolean endsWithin(Duration wait) {
    try {
      return process.waitFor(wait);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /// Sends SIGKILL and waits for the exit.
  public void kill() {
    process.destroyForcibly();
    awaitExit(STOP_BOUND);
  }

  /// SIGTERM; does not wait.
  public void terminate() {
    process.destroy();
  }

  /// Sends a signal by name, such as `INT` or `STOP`.
  public void signal(String signal) {
    Result sent = command("kill", "-" + signal, Long.toString(pid())).run(Duration.ofMinutes(2));
    if (sent.exitCode() != 0 && process.isAlive()) {
      throw new AssertionError("kill -" + signal + " " + name + ": " + sent.errors());
    }
  }

  /// Kills the program if it is still running.
  @Override
  public void close() {
    process.destroyForcibly();
    boolean _ = endsWithin(STOP_BOUND);
    running.remove(process);
  }

  private String describe() {
    return name
        + (process.isAlive() ? " (runs)" : " (exit code " + process.exitValue() + ")")
        + "\n-- output\n"
        + tail(output())
        + "\n-- errors\n"
        + tail(errors());
  }

  private static String tail(String text) {
    int shown = 8_000;
    return text.length() <= shown ? text : "...\n" + text.substring(text.length() - shown);
  }

  /// Drains one stream on a thread of its own, so that the program never blocks on a full pipe.
  private static final class Capture {

    private final ByteArrayOutputStream captured = new ByteArrayOutputStream();
    private final Thread thread;

    Capture(InputStream stream, OutputStream copy) {
      this.thread = Thread.ofPlatform().daemon().start(() -> drain(stream, copy));
    }

    private void drain(InputStream stream, OutputStream copy) {
      var buffer = new byte[8_192];
      try (stream;
          copy) {
        for (int n = stream.read(buffer); n >= 0; n = stream.read(buffer)) {
          synchronized (captured) {
            if (captured.size() > CAPTURED_BYTES_MAX) {
              captured.reset();
            }
            captured.write(buffer, 0, n);
          }
          copy.write(buffer, 0, n);
        }
      } catch (IOException closed) {
        // The program was killed, or the test closed the pipe. Keep the output so far.
        return;
      }
    }

    byte[] bytes() {
      synchronized (captured) {
        return captured.toByteArray();
      }
    }

    String raw() {
      return new String(bytes(), StandardCharsets.ISO_8859_1);
    }

    void awaitEnd() throws InterruptedException {
      thread.join(LAST_OUTPUT.toMillis());
    }
  }
}
