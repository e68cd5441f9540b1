package io.kvorum.localkube.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.api.Credentials;
import io.kvorum.localkube.kubelet.Addresses;
import io.kvorum.localkube.kubelet.ImageCatalogue;
import io.kvorum.localkube.kubelet.Kubelet;
import io.kvorum.localkube.kubelet.Processes;
import io.kvorum.localkube.programs.KubernetesPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// A Kubernetes for one machine: the real control plane, and nodes whose Pods are processes.
///
/// All its state is in one directory, and a later start resumes from there. Closing it stops all
/// its processes and keeps the state. They also end with this process, however that ends.
public final class LocalKube implements AutoCloseable {

  /// Two in each zone, so that a member whose node is lost can be replaced in its zone.
  public static final int DEFAULT_NODES = 6;

  private final StateDir directory;
  private final KubernetesPrograms programs;
  private final DirectoryLock lock;
  private final Processes processes;
  private final Addresses addresses;
  private final ControlPlane controlPlane;
  private final ObjectStorage storage;
  private final ApiClient api;
  private final Kubelet kubelet;

  /// Starts the cluster. The API is serving when this returns.
  public LocalKube(Path stateDirectory, KubernetesPrograms programs, int nodes, boolean warmsUp)
      throws IOException, InterruptedException {
    Path launcher = StateOption.root().resolve("kvorum");
    this.directory = StateDir.open(stateDirectory);
    this.programs = programs;
    this.lock = DirectoryLock.take(directory.pid());
    this.processes = new Processes(directory.root());
    processes.killOrphans();
    this.addresses = new Addresses(directory.server("addresses"), new SplittableRandom());
    this.controlPlane = new ControlPlane(directory, addresses, processes);
    this.storage = new ObjectStorage(directory, addresses.controlPlane(), processes);
    Credentials credentials = directory.credentials();
    credentials.issueIfAbsent(addresses.controlPlane());
    credentials.writeKubeconfig(directory.kubeconfig(), controlPlane.url());
    // The user's default namespace outlasts a restart.
    Path users = directory.userKubeconfig();
    if (!Files.exists(users) || !Files.readString(users).contains(controlPlane.url())) {
      credentials.writeKubeconfig(users, controlPlane.url());
    }
    writeEnvironment();
    this.api = directory.connect();
    controlPlane.start(programs, launcher, api);
    this.kubelet =
        new Kubelet(
            api,
            credentials.tls(),
            new Kubelet.Machine(
                new ImageCatalogue(launcher, directory.server("tags")),
                addresses,
                processes,
                directory.root(),
                storage.url(),
                warmsUp),
            IntStream.rangeClosed(1, nodes).mapToObj(i -> "node-" + i).toList());
  }

  private void writeEnvironment() throws IOException {
    Path plugin = StateOption.root().resolve("packaging", "kubectl");
    Files.writeString(
        directory.environment(),
        """
        # Points a shell at this Kubernetes, and adds kubectl, helm and `kubectl kvorum` to its PATH.
        export KUBECONFIG=%s
        export KUBECACHEDIR=%s
        export KVORUM_STATE_DIR=%s
        export PATH=%s:%s:"$PATH"
        """
            .formatted(
                quoted(directory.userKubeconfig()),
                quoted(directory.server("cache")),
                quoted(directory.root()),
                quoted(programs.directory()),
                quoted(plugin)));
  }

  private static String quoted(Path path) {
    String text = path.toAbsolutePath().toString();
    return text.matches("[\\w/.-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /// The shell command that makes kubectl and helm available, and points them at this cluster.
  public String shellLine() {
    return "source " + quoted(directory.environment());
  }

  /// The API's address.
  public String url() {
    return controlPlane.url();
  }

  public StateDir directory() {
    return directory;
  }

  public ApiClient api() {
    return api;
  }

  /// The Pods of all namespaces.
  public List<ObjectNode> pods() {
    return kubelet.pods();
  }

  /// Runs work, and fails as soon as a program of the control plane exits.
  public void supervise(Work work) throws IOException, InterruptedException {
    controlPlane.supervise(work);
  }

  /// Starts the console, and returns the log in which it prints its link.
  public Path startConsole() throws IOException {
    Path log = directory.logs().resolve("console.log");
    Files.deleteIfExists(log);
    List<String> command =
        List.of(
            StateOption.root().resolve("kvorum").toString(),
            "console",
            "--kubeconfig=" + directory.kubeconfig());
    var _ = processes.start("console", command, Processes.launcherEnvironment(""), log);
    return log;
  }

  /// Runs kubectl, which must succeed. Ctrl-C does not reach it, so that is never its failure.
  public void kubectl(String... arguments) throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(programs.of("kubectl").toString());
    command.addAll(List.of(arguments));
    command.add("--kubeconfig=" + directory.kubeconfig());
    command.add("--cache-dir=" + directory.server("cache"));
    command.add("--request-timeout=1m");
    Path log = directory.logs().resolve("kubectl.log");
    Files.deleteIfExists(log);
    Process kubectl = processes.start("kubectl", command, Map.of(), log);
    if (kubectl.waitFor() != 0) {
      String name = "kubectl " + String.join(" ", arguments);
      throw new IOException(Processes.describeExit(name, kubectl, log));
    }
  }

  /// Stops all Pods gracefully, and then the control plane. The state is kept.
  @Override
  public void close() {
    kubelet.close();
    storage.close();
    api.close();
    controlPlane.close();
    processes.killOrphans();
    processes.close();
    addresses.close();
    lock.close();
  }
}
