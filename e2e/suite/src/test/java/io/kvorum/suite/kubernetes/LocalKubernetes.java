package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The embedded Kubernetes with the operator, started as a user would, in its own directory.
/// Closing it removes the directory and stops all its processes.
final class LocalKubernetes extends Kubernetes {

  private static final Duration START_BOUND = Duration.ofMinutes(4);
  private final Path stateFolder;

  /// Starts it and waits until its sample cluster, if wanted, is available.
  LocalKubernetes(Path stateFolder, boolean sample) {
    this.stateFolder = stateFolder;
    up(sample);
  }

  /// `up --detach`, which must succeed.
  void up(boolean sample) {
    Program.Result result =
        (sample ? up("--detach") : up("--detach", "--no-sample")).run(START_BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError("up failed:\n" + result.output() + result.errors());
    }
  }

  /// `up` on this folder, to be started.
  Program.Launch up(String... flags) {
    // The next start has another port and another token.
    closeProxy();
    return Program.kvorum("up", "--port", "0", "--state-dir", stateFolder.toString()).with(flags);
  }

  /// `down` on this folder.
  Program.Result down(String... flags) {
    return Program.kvorum("down", "--state-dir", stateFolder.toString())
        .with(flags)
        .run(COMMAND_BOUND);
  }

  @Override
  String namespace() {
    return "default";
  }

  @Override
  Program.Launch launch(String... arguments) {
    return Program.command("kubectl", "--kubeconfig", stateFolder.resolve("kubeconfig").toString())
        .with(arguments);
  }

  @Override
  String endpoint(JsonNode pod) {
    return pod.at("/status/podIP").asText() + ":" + CLIENT_PORT;
  }

  /// A container's ID is that of its process.
  @Override
  void signal(Container container, String signal) {
    Program.command("kill", "-" + signal, container.id()).run(COMMAND_BOUND);
  }

  @Override
  void removeData(String member, Container container) {
    String volume = kubectl("get", "pvc", member, "-o", "jsonpath={.spec.volumeName}");
    Program.command("rm", "-r", stateFolder.resolve("volumes").resolve(volume) + "/data")
        .run(COMMAND_BOUND);
  }

  /// Its image stands for the machine's program.
  @Override
  void needsUpstreamEtcd() {
    Program.needs("etcd");
  }

  @Override
  boolean canPowerOff() {
    return true;
  }

  @Override
  void powerOff(String node) {
    fault("lose-node", node);
  }

  @Override
  void powerOn(String node) {
    fault("return-node", node);
  }

  /// Destroys the volume of a claim.
  void loseVolume(String claim) {
    fault("lose-volume", claim);
  }

  /// `localkube fault` on this folder, which must succeed.
  private void fault(String kind, String object) {
    mustSucceed(
        Program.kvorum("localkube", "fault", "--state-dir", stateFolder.toString(), kind, object));
  }

  /// The process that runs it.
  long pid() {
    try {
      return Long.parseLong(Files.readString(stateFolder.resolve("pid")).strip());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the pid of " + stateFolder, e);
    }
  }

  /// The living processes that have this folder in their command line or environment, beside the
  /// proxy of this test.
  List<Long> processes() {
    long ours = proxyProcess();
    try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
      return all.map(ProcessHandle::pid)
          .filter(pid -> pid != ours && usesFolder(pid))
          .sorted()
          .toList();
    }
  }

  private boolean usesFolder(long pid) {
    String folder = stateFolder.toString();
    try {
      Path process = Path.of("/proc", Long.toString(pid));
      return Files.readString(process.resolve("cmdline"), StandardCharsets.ISO_8859_1)
              .contains(folder)
          || Files.readString(process.resolve("environ"), StandardCharsets.ISO_8859_1)
              .contains(folder);
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    closeProxy();
    Program.Result result = down("--purge");
    if (result.exitCode() != 0) {
      throw new AssertionError("down failed:\n" + result.output() + result.errors());
    }
    awaitNothingRuns();
  }

  /// Waits until no process is left of it.
  void awaitNothingRuns() {
    Await.until("no process is left of " + stateFolder, COMMAND_BOUND, () -> processes().isEmpty());
  }
}
