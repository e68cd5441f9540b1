package io.kvorum.bench.operator;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.node.net.files.FileTree;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// A new `./kvorum up` with the operator and no cluster. Closing it leaves only its logs.
final class LocalKubernetes implements AutoCloseable {

  /// It exceeds the timeout of `kubectl wait`, which says what has not happened.
  private static final Duration BOUND = Duration.ofMinutes(15);

  private static final String WAIT = "--timeout=10m";

  /// What `up` prints last.
  private static final String SERVES = "Press Ctrl-C to stop";

  private final Path directory;
  private final Path state;
  private final String kubectl;
  private final Program up;

  /// Replaces the directory. `up` runs in the foreground, so that it ends with this program.
  LocalKubernetes(Path directory) throws IOException {
    this.directory = directory;
    this.state = directory.resolve("state");
    this.kubectl = run(Program.kvorum("localkube", "programs"), "").strip() + "/kubectl";
    FileTree.delete(directory);
    this.up = Program.kvorum("up", "--no-sample", "--state-dir=" + state).asShipped().start();
  }

  void awaitOperator() {
    up.awaitLine(SERVES, BOUND);
  }

  void apply(String manifest) {
    var _ = run(launch("apply", "--filename=-"), manifest);
  }

  /// Merges JSON into an object's spec.
  void patch(String object, String spec) {
    var _ = run(launch("patch", object, "--type=merge", "--patch={\"spec\":" + spec + "}"), "");
  }

  /// Waits for a value of `kubectl wait --for`.
  void await(String object, String condition) {
    var _ = run(launch("wait", object, "--for=" + condition, WAIT), "");
  }

  JsonNode get(String object) {
    try {
      return new ObjectMapper().readTree(run(launch("get", object, "--output=json"), ""));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException("cannot parse " + object, e);
    }
  }

  /// Destroys a claim's volume, and kills the process that uses it.
  void loseVolume(String claim) {
    var _ =
        run(Program.kvorum("localkube", "fault", "--state-dir=" + state, "lose-volume", claim), "");
  }

  /// Writes a file that lasts as long as this Kubernetes.
  Path write(String name, byte[] content) throws IOException {
    return Files.write(state.resolve(name), content);
  }

  private Program.Launch launch(String... arguments) {
    return Program.command(kubectl, "--kubeconfig=" + state.resolve("kubeconfig"))
        .with("--cache-dir=" + state.resolve("server/cache"))
        .with(arguments);
  }

  private static String run(Program.Launch program, String input) {
    Program.Result result = program.run(input.getBytes(StandardCharsets.UTF_8), BOUND);
    if (result.exitCode() != 0) {
      throw new IllegalStateException(
          "%s has failed: %s".formatted(String.join(" ", program.words()), result.errors()));
    }
    return result.output();
  }

  @Override
  public void close() throws IOException {
    try (up) {
      up.terminate();
      int _ = up.awaitExit(BOUND);
    }
    Files.move(state.resolve("logs"), directory.resolve("logs"));
    FileTree.delete(state);
  }
}
