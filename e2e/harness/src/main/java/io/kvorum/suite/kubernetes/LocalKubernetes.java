package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The local Kubernetes, started as a user would, in its own directory. Closing it removes the
/// directory and stops all its processes.
class LocalKubernetes extends Kubernetes {

  private static final Duration START_BOUND = Duration.ofMinutes(8);
  private static final String DEFAULT = "default";
  private static final int NODES = 6;

  private final Path stateDirectory;
  private final String namespace;

  /// The API server, once a test has restarted it. `up` starts only the first.
  private @Nullable Program apiServer;

  private LocalKubernetes(Path stateDirectory, String namespace) {
    this.stateDirectory = stateDirectory;
    this.namespace = namespace;
  }

  /// Runs `up --detach` with these flags, which returns when all is ready.
  static LocalKubernetes start(Path stateDirectory, String... flags) {
    return start(stateDirectory, up -> up.with(flags));
  }

  /// The same with any change to the launch of `up`.
  static LocalKubernetes start(Path stateDirectory, UnaryOperator<Program.Launch> change) {
    KubernetesTools.directory();
    var kubernetes = new LocalKubernetes(stateDirectory, DEFAULT);
    Program.Result result = change.apply(kubernetes.up("--detach")).run(START_BOUND);
    if (result.exitCode() != 0) {
      kubernetes.down();
      throw new AssertionError("up failed:\n" + result.output() + result.errors());
    }
    return kubernetes;
  }

  /// This Kubernetes with a new namespace. Closing that deletes the namespace and repairs the
  /// nodes.
  LocalKubernetes withNamespace(String name) {
    kubectl("create", "namespace", name);
    // No Pod is admitted before it.
    kubectl(
        "wait", "--for=create", "serviceaccount/default", "--namespace=" + name, "--timeout=2m");
    return new LocalKubernetes(stateDirectory, name) {
      @Override
      public void close() {
        kubectl("delete", "namespace", name, "--wait=false");
        repairNodes();
        closeProxy();
      }
    };
  }

  void repairNodes() {
    for (int i = 1; i <= NODES; i++) {
      JsonNode node = get("/api/v1/nodes/node-" + i);
      if (!condition(node, "Ready").path("status").asText().equals("True")) {
        powerOn("node-" + i);
      }
      if (node.at("/spec/unschedulable").asBoolean()) {
        kubectl("uncordon", "node-" + i);
      }
    }
  }

  Path kubeconfig() {
    return stateDirectory.resolve("kubeconfig");
  }

  /// The file that points a shell at it.
  Path environment() {
    return stateDirectory.resolve("env");
  }

  /// The directory of the bucket `backups`.
  Path bucket() {
    return stateDirectory.resolve("buckets/backups");
  }

  /// Makes the images that have a release's version as their tag run that release's programs.
  void addImagesOf(Release release) throws IOException {
    Path tags = Files.createDirectories(stateDirectory.resolve("server/tags"));
    Files.createSymbolicLink(tags.resolve(release.version()), release.directory());
  }

  /// The API server's log of the requests of Pods.
  Path auditLog() {
    return stateDirectory.resolve("logs/audit.log");
  }

  /// `up` on this directory, to be started.
  Program.Launch up(String... flags) {
    closeProxy();
    return Program.kvorum("up", "--state-dir", stateDirectory.toString()).with(flags);
  }

  /// `down` on this directory.
  Program.Result down(String... flags) {
    return Program.kvorum("down", "--state-dir", stateDirectory.toString())
        .with(flags)
        .run(COMMAND_BOUND);
  }

  @Override
  String namespace() {
    return namespace;
  }

  @Override
  Program.Launch launch(String... arguments) {
    Program.Launch kubectl =
        KubernetesTools.kubectl("--kubeconfig=" + kubeconfig())
            .environment("KUBECACHEDIR", stateDirectory.resolve("server/cache").toString());
    // With the flag, kubectl rejects manifests that name other namespaces.
    return (namespace.equals(DEFAULT) ? kubectl : kubectl.with("--namespace=" + namespace))
        .with(arguments);
  }

  @Override
  Program.Launch helm(String... arguments) {
    return KubernetesTools.helm(arguments).with("--kubeconfig=" + kubeconfig());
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
    Program.command("rm", "-r", dataDirectory(member).toString()).run(COMMAND_BOUND);
  }

  @Override
  String inspect(Container container, String command) {
    return mustSucceed(Program.command("sh", "-c", "p=$0; " + command, container.id()));
  }

  @Override
  boolean canRestartApiServer() {
    return true;
  }

  /// Kills it, because a graceful stop would wait a minute for its watches.
  @Override
  void restartApiServer() {
    try {
      String first = Files.readString(stateDirectory.resolve("pids/kube-apiserver"));
      long pid = apiServer == null ? Long.parseLong(first.split(" ", 2)[0]) : apiServer.pid();
      String command = Files.readString(Path.of("/proc/" + pid + "/cmdline"));
      ProcessHandle process = ProcessHandle.of(pid).orElseThrow();
      process.destroyForcibly();
      Await.until("the API server has ended", COMMAND_BOUND, () -> !process.isAlive());
      apiServer = Program.command(command.split("\0")).start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot find the API server of " + stateDirectory, e);
    }
  }

  Path dataDirectory(String member) {
    String volume = kubectl("get", "pvc", member, "-o", "jsonpath={.spec.volumeName}");
    return stateDirectory.resolve("volumes").resolve(volume).resolve("data");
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

  /// `localkube fault` on this directory, which must succeed.
  private void fault(String kind, String object) {
    mustSucceed(
        Program.kvorum("localkube", "fault", "--state-dir", stateDirectory.toString())
            .with("--namespace", namespace, kind, object));
  }

  /// The process that runs it.
  long pid() {
    try {
      return Long.parseLong(Files.readString(stateDirectory.resolve("pid")).strip());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the pid of " + stateDirectory, e);
    }
  }

  /// The living processes that have this directory in their command line or environment, beside the
  /// proxy of this test.
  List<Long> processes() {
    long ours = proxyProcess();
    try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
      return all.map(ProcessHandle::pid)
          .filter(pid -> pid != ours && usesDirectory(pid))
          .sorted()
          .toList();
    }
  }

  private boolean usesDirectory(long pid) {
    String directory = stateDirectory.toString();
    try {
      Path process = Path.of("/proc", Long.toString(pid));
      return Files.readString(process.resolve("cmdline"), StandardCharsets.ISO_8859_1)
              .contains(directory)
          || Files.readString(process.resolve("environ"), StandardCharsets.ISO_8859_1)
              .contains(directory);
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    closeProxy();
    Program.Result result = down("--purge");
    if (apiServer != null) {
      apiServer.close();
    }
    if (result.exitCode() != 0) {
      throw new AssertionError("down failed:\n" + result.output() + result.errors());
    }
    awaitNothingRuns();
  }

  /// Waits until no process is left of it.
  void awaitNothingRuns() {
    Await.until(
        "no process is left of " + stateDirectory, COMMAND_BOUND, () -> processes().isEmpty());
  }
}
