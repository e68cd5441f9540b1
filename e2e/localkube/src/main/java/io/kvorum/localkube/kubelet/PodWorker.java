package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs one Pod in its own thread: compares the spec with the processes, acts, writes the status,
/// and waits for the next change.
final class PodWorker {

  private static final Logger LOG = LoggerFactory.getLogger(PodWorker.class);

  /// The resync interval, for changes that do not wake the worker, such as a claim that is bound
  /// late.
  private static final Duration IDLE_POLL = Duration.ofSeconds(10);

  private static final Duration SYNC = Duration.ofMinutes(1);
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final long DEFAULT_GRACE_SECONDS = 30;

  /// Where a container gets its service account's token. A process gets a kubeconfig instead.
  private static final String TOKEN_MOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

  /// What all workers share.
  record Site(
      KubeletApi cluster,
      ImageCatalogue images,
      Addresses addresses,
      HostsFiles hosts,
      Volumes volumes,
      Processes processes,
      Path stateDirectory,
      String s3Url,
      boolean warmsUp) {}

  private final Site site;
  private final String namespace;
  private final String name;
  private final String uid;
  private final String address;
  private final List<ContainerRun> init;
  private final List<ContainerRun> main;
  private final Semaphore wakeUps = new Semaphore(0);
  private final Thread thread;
  private volatile boolean closing;
  private volatile boolean lost;
  private String lastWarning = "";
  private String refreshedVersion = "";
  private long refreshedAt;

  private PodWorker(Site site, ObjectNode pod, boolean lost) {
    this.site = site;
    this.lost = lost;
    this.namespace = Json.namespace(pod);
    this.name = Json.name(pod);
    this.uid = Json.uid(pod);
    this.address = site.addresses().ofPod(pod);
    this.init = runs(pod, "initContainers");
    this.main = runs(pod, "containers");
    this.thread = Thread.ofVirtual().name("pod-" + name).unstarted(this::work);
  }

  static PodWorker start(Site site, ObjectNode pod, boolean lost) {
    var worker = new PodWorker(site, pod, lost);
    worker.thread.start();
    return worker;
  }

  private List<ContainerRun> runs(ObjectNode pod, String specs) {
    var runs = new ArrayList<ContainerRun>();
    for (JsonNode container : Json.items(pod, "spec", specs)) {
      String containerName = Json.text(container, "name");
      runs.add(
          new ContainerRun(
              container,
              PodJson.containerStatus(pod, containerName),
              new ContainerRun.Dependencies(
                  uid + "-" + containerName, site.processes(), this::wake, this::warn)));
    }
    return List.copyOf(runs);
  }

  boolean isDone() {
    return !thread.isAlive();
  }

  void wake() {
    wakeUps.release();
  }

  /// The way into a container of the Pod, while that runs.
  Optional<ContainerExec> exec(String container) {
    return Stream.concat(init.stream(), main.stream())
        .filter(run -> run.name().equals(container))
        .findFirst()
        .flatMap(ContainerRun::exec);
  }

  /// Marks the node as lost or recovered. On a lost node, processes die and no status is written.
  void setLost(boolean nodeLost) {
    if (lost != nodeLost) {
      lost = nodeLost;
      wake();
    }
  }

  /// Starts a graceful stop, without further status writes. `awaitEnd` waits for it to finish.
  void close() {
    closing = true;
    wake();
  }

  void awaitEnd(Duration bound) throws InterruptedException {
    thread.join(bound);
  }

  private Optional<ObjectNode> pod() {
    return site.cluster().pods().get(namespace, name).filter(now -> Json.uid(now).equals(uid));
  }

  /// A retry that fails the same way adds no Event.
  private synchronized void warn(String reason, String message) {
    if (!lastWarning.equals(reason + message)) {
      lastWarning = reason + message;
      pod().ifPresent(pod -> site.cluster().event(pod, "Warning", reason, message));
    }
  }

  private void work() {
    boolean more = true;
    while (more) {
      try {
        more = syncPod();
      } catch (RuntimeException e) {
        // The failure may come from a change in progress, so retry.
        LOG.atLevel(ApiException.levelOf(e))
            .log("cannot sync Pod {}/{}, will retry", namespace, name, e);
        await(RETRY);
      }
    }
  }

  /// Syncs the Pod once. Returns false when the worker is finished.
  private boolean syncPod() {
    Optional<ObjectNode> pod = pod();
    if (closing) {
      stopAll(Duration.ofSeconds(DEFAULT_GRACE_SECONDS));
      return false;
    }
    if (pod.isEmpty()) {
      stopAll(Duration.ZERO);
      site.volumes().remove(uid);
      return false;
    }
    if (lost) {
      stopAll(Duration.ZERO);
      await(IDLE_POLL);
    } else if (Json.has(pod.get(), "metadata", "deletionTimestamp")) {
      terminate(pod.get());
    } else {
      await(step(pod.get()));
    }
    return true;
  }

  private void await(Duration bound) {
    try {
      if (wakeUps.tryAcquire(Math.max(1, bound.toMillis()), TimeUnit.MILLISECONDS)) {
        wakeUps.drainPermits();
      }
    } catch (InterruptedException e) {
      closing = true;
    }
  }

  private void stopAll(Duration grace) {
    List<Thread> stopping =
        main.stream().map(run -> Thread.ofVirtual().start(() -> run.stop(grace))).toList();
    init.forEach(run -> run.stop(grace));
    for (Thread each : stopping) {
      try {
        each.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private void terminate(ObjectNode pod) {
    main.stream()
        .filter(run -> run.state() instanceof ContainerRun.Running)
        .forEach(run ->
            site.cluster().event(pod, "Normal", "Killing", "Stopping container " + run.name()));
    stopAll(
        Duration.ofSeconds(
            Json.number(pod, DEFAULT_GRACE_SECONDS, "metadata", "deletionGracePeriodSeconds")));
    publish(pod, true);
    site.volumes().remove(uid);
    site.cluster().client().delete(site.cluster().pods().path(pod), uid);
    await(IDLE_POLL);
  }

  /// Starts the containers that are due. Returns the delay until the next sync.
  private Duration step(ObjectNode pod) {
    if (PodJson.isOver(pod)) {
      site.volumes().remove(uid);
      return IDLE_POLL;
    }
    init.forEach(ContainerRun::poll);
    main.forEach(ContainerRun::poll);
    String policy = Json.text(pod, "spec", "restartPolicy");
    refreshVolumes(pod);
    Duration wait = stepInit(pod, policy);
    if (initDone()) {
      for (ContainerRun run : main) {
        wait = shorter(wait, maybeStart(run, pod, policy));
      }
    }
    publish(pod, false);
    return wait;
  }

  /// As with a real kubelet, a changed Secret or ConfigMap reaches the files within a minute, or
  /// when the Pod changes.
  private void refreshVolumes(ObjectNode pod) {
    String version = Json.text(pod, "metadata", "resourceVersion");
    if (version.equals(refreshedVersion) && System.nanoTime() - refreshedAt < SYNC.toNanos()) {
      return;
    }
    refreshedVersion = version;
    refreshedAt = System.nanoTime();
    try {
      site.volumes().refresh(new ContainerCommand.Place(pod, address, Map.of(), site.cluster()));
    } catch (Volumes.Unmountable _) {
      // Keep the files of a deleted Secret or ConfigMap.
    }
  }

  private boolean initDone() {
    return init.stream()
        .allMatch(run -> run.state() instanceof ContainerRun.Ended ended && ended.exitCode() == 0);
  }

  private Duration stepInit(ObjectNode pod, String policy) {
    for (ContainerRun run : init) {
      boolean succeeded = run.state() instanceof ContainerRun.Ended ended && ended.exitCode() == 0;
      if (!succeeded) {
        return maybeStart(run, pod, policy.equals("Never") ? "Never" : "OnFailure");
      }
    }
    return IDLE_POLL;
  }

  private static Duration shorter(Duration a, Duration b) {
    return a.compareTo(b) < 0 ? a : b;
  }

  private Duration maybeStart(ContainerRun run, ObjectNode pod, String policy) {
    boolean wanted =
        switch (run.state()) {
          case ContainerRun.Running _ -> false;
          case ContainerRun.Waiting _ -> true;
          case ContainerRun.Ended ended ->
              switch (policy) {
                case "Never" -> false;
                case "OnFailure" -> ended.exitCode() != 0;
                default -> true;
              };
        };
    if (!wanted) {
      return IDLE_POLL;
    }
    Duration pause = run.untilStart();
    if (pause.isPositive()) {
      run.waitFor(
          "CrashLoopBackOff", "back-off restarting failed container " + run.name() + " in " + name);
      return pause;
    }
    return start(run, pod);
  }

  private Duration start(ContainerRun run, ObjectNode pod) {
    String image = Json.text(run.spec(), "image");
    Optional<ImageCatalogue.Image> found = site.images().find(image);
    if (found.isEmpty()) {
      reject(
          run,
          "ImagePullBackOff",
          "the local Kubernetes has no image "
              + image
              + "; supported images: "
              + site.images().known());
      return IDLE_POLL;
    }
    try {
      var bare = new ContainerCommand.Place(pod, address, Map.of(), site.cluster());
      var place =
          new ContainerCommand.Place(
              pod, address, site.volumes().mounts(run.spec(), bare), site.cluster());
      run.start(launch(run, found.get(), place), found.get(), place);
      site.cluster().event(pod, "Normal", "Started", "Started container " + run.name());
      return IDLE_POLL;
    } catch (Volumes.Unmountable e) {
      run.waitFor("ContainerCreating", "");
      warn("FailedMount", String.valueOf(e.getMessage()));
    } catch (ContainerCommand.Missing e) {
      reject(run, "CreateContainerConfigError", e.getMessage());
    } catch (IOException e) {
      reject(run, "CreateContainerError", e.getMessage());
    }
    return RETRY;
  }

  private void reject(ContainerRun run, String reason, @Nullable String message) {
    String words = message == null ? "" : message;
    run.waitFor(reason, words);
    warn("Failed", words);
  }

  private Processes.Start launch(
      ContainerRun run, ImageCatalogue.Image image, ContainerCommand.Place place)
      throws IOException {
    ContainerCommand line = ContainerCommand.of(run.spec(), image, place);
    line.environment().putIfAbsent("HOSTNAME", name);
    // The variable for S3 would override the Pod's own for all services.
    if (!line.environment().containsKey("AWS_ENDPOINT_URL")) {
      line.environment().putIfAbsent("AWS_ENDPOINT_URL_S3", site.s3Url());
    }
    Path directory = site.stateDirectory().resolve("pods").resolve(uid);
    if (place.mounts().containsKey(TOKEN_MOUNT)) {
      Path kubeconfig = directory.resolve("kubeconfig");
      String account = Json.text(place.pod(), "spec", "serviceAccountName");
      site.cluster().client().writeKubeconfig(kubeconfig, namespace, account);
      line.environment().put("KUBECONFIG", kubeconfig.toString());
    }
    if (!site.warmsUp()) {
      line.environment().remove("ETCD_WARM_UP");
    }
    boolean mounted = image.namedHosts() == ImageCatalogue.NamedHosts.MOUNT;
    if (!mounted) {
      String hosts = "-Djdk.net.hosts.file=" + site.hosts().path(namespace);
      line.environment().putAll(Processes.launcherEnvironment(hosts + memoryFlag(run)));
    }
    String cpus = Json.text(run.spec(), "resources", "limits", "cpu");
    return new Processes.Start(
        uid + "-" + run.name(),
        line,
        mounted ? site.hosts().path(namespace) : null,
        Volumes.readOnly(run.spec(), place),
        cpus.isEmpty() ? 0 : Quantity.thousandths(cpus),
        memoryBytes(run),
        directory,
        ContainerLogs.file(site.stateDirectory(), place.pod(), run.name(), run.nextRestartCount()));
  }

  /// A JVM sizes its heap by its container's limit. Without root, no cgroup tells it that limit.
  private static String memoryFlag(ContainerRun run) {
    return memoryBytes(run) == 0 ? "" : " -XX:MaxRAM=" + memoryBytes(run);
  }

  private static long memoryBytes(ContainerRun run) {
    return Quantity.parse(run.spec().at("/resources/limits/memory").asText("0"));
  }

  private void publish(ObjectNode pod, boolean stopped) {
    var runs = new PodStatus.Runs(init, main, initDone(), stopped);
    site.cluster()
        .pods()
        .updateStatus(
            pod,
            next -> {
              if (!PodJson.isOver(next) && !lost) {
                PodStatus.fill(next, runs, address);
              }
            });
  }
}
