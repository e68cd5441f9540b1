package io.kvorum.localkube.cluster;

import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.api.Credentials;
import io.kvorum.localkube.kubelet.Addresses;
import io.kvorum.localkube.kubelet.Processes;
import io.kvorum.localkube.programs.KubernetesPrograms;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Kubernetes' own API server, controller manager and scheduler, with a Kvorum member as their
/// store. They listen only on the instance's first loopback address.
final class ControlPlane implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ControlPlane.class);

  /// Not the usual ports, which a Kubernetes or an etcd of this machine may hold on all addresses.
  private static final int API_PORT = 16_443;

  private static final int STORE_PORT = 16_379;
  private static final int STORE_PEER_PORT = 16_380;

  private static final Duration START_BOUND = Duration.ofMinutes(3);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /// A program's connections break a moment before its exit is known.
  private static final long EXIT_NOTICE_MILLIS = 1_000;

  /// The endpoint controllers are not among them, because endpoints cannot be loopback addresses.
  private static final String CONTROLLERS =
      "clusterrole-aggregation,deployment,disruption,ephemeral-volume,garbagecollector,job,"
          + "namespace,nodelifecycle,persistentvolume-binder,podgc,pv-protection,pvc-protection,statefulset,"
          + "replicaset,resourcequota,root-ca-cert-publisher,serviceaccount,"
          + "taint-eviction-controller,ttl-after-finished";

  /// Logs what Pods ask of the API. All other clients use the administrator's certificate.
  private static final String AUDIT_POLICY =
      """
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules: [{level: Metadata, userGroups: ["system:serviceaccounts"]}]
      """;

  private final StateDir directory;
  private final Credentials credentials;
  private final Addresses addresses;
  private final Processes processes;
  private final List<Process> running = new CopyOnWriteArrayList<>();

  /// Describes the first program that has exited by itself.
  private final CompletableFuture<String> firstExit = new CompletableFuture<>();

  private volatile boolean supervising;
  private volatile boolean closed;

  ControlPlane(StateDir directory, Addresses addresses, Processes processes) {
    this.directory = directory;
    this.credentials = directory.credentials();
    this.addresses = addresses;
    this.processes = processes;
  }

  String url() {
    return url(API_PORT);
  }

  private String url(int port) {
    return "https://" + addresses.controlPlane() + ":" + port;
  }

  /// Starts the four programs. The API server is ready when this returns.
  void start(KubernetesPrograms programs, Path launcher, ApiClient client)
      throws IOException, InterruptedException {
    supervise(() -> startInOrder(programs, launcher, client));
  }

  private void startInOrder(KubernetesPrograms programs, Path launcher, ApiClient client)
      throws IOException, InterruptedException {
    Files.writeString(directory.server("audit.yaml"), AUDIT_POLICY);
    // This store is never busy for long enough to repay the optimizing compiler.
    run("store", store(launcher), Processes.launcherEnvironment("-XX:TieredStopAtLevel=1"));
    // The API server exits if it cannot reach its store in 20 seconds.
    awaitReady("store", this::storeListens);
    runKubernetes(programs, "kube-apiserver", apiServer());
    awaitReady("kube-apiserver", client::isReady);
    runKubernetes(programs, "kube-controller-manager", component(controllerManager()));
    runKubernetes(programs, "kube-scheduler", component(List.of()));
  }

  private List<String> store(Path launcher) {
    var command = new ArrayList<>(List.of(launcher.toString(), "node", "--name=kubernetes"));
    command.add("--data-dir=" + directory.server("store"));
    command.add("--listen-client-urls=" + url(STORE_PORT));
    command.add("--advertise-client-urls=" + url(STORE_PORT));
    command.add("--listen-peer-urls=" + url(STORE_PEER_PORT));
    command.add("--initial-advertise-peer-urls=" + url(STORE_PEER_PORT));
    command.add("--initial-cluster=kubernetes=" + url(STORE_PEER_PORT));
    for (String port : List.of("--", "--peer-")) {
      command.add(port + "client-cert-auth");
      command.add(port + "trusted-ca-file=" + credentials.authority());
      command.add(port + "cert-file=" + credentials.certificate());
      command.add(port + "key-file=" + credentials.key());
    }
    return command;
  }

  private List<String> apiServer() {
    return List.of(
        "--bind-address=" + addresses.controlPlane(),
        "--secure-port=" + API_PORT,
        "--advertise-address=" + addresses.controlPlane(),
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=" + addresses.serviceRange(),
        "--etcd-servers=" + url(STORE_PORT),
        "--etcd-cafile=" + credentials.authority(),
        "--etcd-certfile=" + credentials.certificate(),
        "--etcd-keyfile=" + credentials.key(),
        "--client-ca-file=" + credentials.authority(),
        "--tls-cert-file=" + credentials.certificate(),
        "--tls-private-key-file=" + credentials.key(),
        "--kubelet-certificate-authority=" + credentials.authority(),
        "--kubelet-client-certificate=" + credentials.certificate(),
        "--kubelet-client-key=" + credentials.key(),
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=" + credentials.certificate(),
        "--service-account-signing-key-file=" + credentials.key(),
        "--authorization-mode=RBAC",
        "--enable-priority-and-fairness=false",
        "--audit-policy-file=" + directory.server("audit.yaml"),
        "--audit-log-path=" + directory.logs().resolve("audit.log"),
        "--audit-log-maxsize=100",
        "--audit-log-maxbackup=1");
  }

  private List<String> controllerManager() {
    return List.of(
        "--controllers=" + CONTROLLERS,
        "--root-ca-file=" + credentials.authority(),
        // It would create a directory below /usr.
        "--flex-volume-plugin-dir=" + directory.server("plugins"),
        // The nodes send no heartbeats. They report by themselves when they are lost.
        "--node-monitor-grace-period=87600h",
        "--node-monitor-period=1s",
        "--node-eviction-rate=100");
  }

  /// Adds the flags of a client of the API server that runs only once and serves nothing.
  private List<String> component(List<String> flags) {
    var all = new ArrayList<>(flags);
    all.add("--kubeconfig=" + directory.kubeconfig());
    all.addAll(List.of("--leader-elect=false", "--secure-port=0"));
    all.addAll(List.of("--kube-api-qps=200", "--kube-api-burst=400"));
    return all;
  }

  private void runKubernetes(KubernetesPrograms programs, String name, List<String> flags)
      throws IOException {
    List<String> command =
        Stream.concat(Stream.of(programs.of(name).toString()), flags.stream()).toList();
    // Fewer collections leave more CPU time to the members.
    run(name, command, Map.of("GOGC", "200"));
  }

  private void run(String name, List<String> command, Map<String, String> environment)
      throws IOException {
    Files.deleteIfExists(log(name));
    Process process = processes.start(name, command, environment, log(name));
    running.add(process);
    var _ = process.onExit().thenRun(() -> exited(name, process));
  }

  private Path log(String name) {
    return directory.logs().resolve(name + ".log");
  }

  private void exited(String name, Process process) {
    if (closed) {
      return;
    }
    String exit = Processes.describeExit(name, process, log(name));
    if (!supervising) {
      LOG.error("{}\nStop './kvorum up' and start it again.", exit);
    }
    firstExit.complete(exit);
  }

  /// Runs work that needs the programs, and fails as soon as one of them exits. The work itself may
  /// not notice for minutes, as when another program has the API server's port and never answers.
  void supervise(Work work) throws IOException, InterruptedException {
    var task =
        new FutureTask<Boolean>(() -> {
          work.run();
          return true;
        });
    supervising = true;
    var _ = firstExit.thenRun(() -> task.cancel(/* mayInterruptIfRunning= */ true));
    Thread.ofVirtual().name("start-up").start(task);
    try {
      task.get();
    } catch (CancellationException | ExecutionException e) {
      throw new IOException(explain(e), e);
    }
    supervising = false;
  }

  /// The exit of a program says more than the failure that it has caused.
  private String explain(Exception failure) throws InterruptedException {
    try {
      return firstExit.get(EXIT_NOTICE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException _) {
      Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
      return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
  }

  private boolean storeListens() {
    try (var _ = new Socket(addresses.controlPlane(), STORE_PORT)) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private void awaitReady(String name, BooleanSupplier isReady)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + START_BOUND.toNanos();
    while (!isReady.getAsBoolean()) {
      if (System.nanoTime() > end) {
        throw new IOException(name + " did not become ready; see " + log(name));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /// Kills the programs, the store last. It has synced whatever it acknowledged, and the others
  /// keep no state. A graceful stop of the API server would wait a minute for its watches.
  @Override
  public void close() {
    closed = true;
    for (Process process : running.reversed()) {
      process.destroyForcibly().onExit().join();
    }
  }
}
