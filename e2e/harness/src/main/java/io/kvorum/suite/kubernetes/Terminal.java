package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// A user's bash, pointed at one namespace of a local Kubernetes. Variables and background jobs
/// last until it is closed. Its working directory has `manifests/` and `./kvorum`.
final class Terminal implements AutoCloseable {

  /// Longer than the manual lets `kubectl wait` take.
  private static final Duration BOUND = Duration.ofMinutes(20);

  /// @param output with the errors, as a terminal shows them
  record Result(int exitCode, String output) {}

  private final Path directory;
  private final Path work;
  private final Program bash;
  private int commands;

  /// Keeps its files in a new directory below `parent`.
  Terminal(LocalKubernetes kubernetes, Path parent) throws IOException {
    directory = Files.createTempDirectory(parent, "terminal");
    work = Files.createDirectory(directory.resolve("work"));
    bash =
        Program.command("bash")
            .environment("KVORUM_BUILD", "skip")
            .withLongTimeouts()
            .in(work)
            .start();
    mustSucceed(
        """
        source '%s' && cp "$KUBECONFIG" .. && KUBECONFIG=$PWD/../kubeconfig &&
        kubectl config set-context --current --namespace=%s &&
        cp -r '%s/manifests' . && ln -s '%3$s/kvorum'
        """
            .formatted(kubernetes.environment(), kubernetes.namespace(), ProjectRoot.find()));
  }

  /// Writes a file into the working directory.
  void save(String name, String text) throws IOException {
    Files.writeString(work.resolve(name), text);
  }

  /// Reads a file of the working directory.
  String read(String name) throws IOException {
    return Files.readString(work.resolve(name));
  }

  /// Returns the output.
  String mustSucceed(String command) {
    Result result = run(command);
    if (result.exitCode() != 0) {
      throw new AssertionError(command + "\n" + result.output());
    }
    return result.output();
  }

  /// Runs a command without input, and waits for its end.
  Result run(String command) {
    commands++;
    Path script = directory.resolve(commands + ".sh");
    Path output = directory.resolve(commands + ".txt");
    String end = "command " + commands + " exited with ";
    try {
      Files.writeString(script, command + "\n");
      bash.write(
          "source '%s' </dev/null >'%s' 2>&1; echo \"%s$?\"\n"
              .formatted(script, output, end)
              .getBytes(StandardCharsets.UTF_8));
      try {
        bash.awaitLine(end, BOUND);
      } catch (AssertionError e) {
        throw new AssertionError(command + "\n" + Files.readString(output), e);
      }
      String exitCode = bash.output().substring(bash.output().indexOf(end) + end.length());
      return new Result(
          Integer.parseInt(exitCode.strip()),
          new String(Files.readAllBytes(output), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run " + command, e);
    }
  }

  @Override
  public void close() {
    ProcessHandle.of(bash.pid()).stream()
        .flatMap(ProcessHandle::descendants)
        .forEach(ProcessHandle::destroyForcibly);
    bash.close();
  }
}
