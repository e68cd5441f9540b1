package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One kubelet for all nodes. It runs a worker for each Pod, provisions volumes, routes Services
/// and answers the API server. Every change triggers a full sync, which is cheap for one machine
/// and cannot miss anything.
public final class Kubelet implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Kubelet.class);

  private static final Duration SHUTDOWN_BOUND = Duration.ofSeconds(40);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /// What the kubelet uses of this machine.
  ///
  /// @param s3Url where Pods find S3 unless they name another endpoint
  /// @param warmsUp whether members keep their warm-up, which takes a core each under load
  public record Machine(
      ImageCatalogue images,
      Addresses addresses,
      Processes processes,
      Path stateDirectory,
      String s3Url,
      boolean warmsUp) {}

  private final Semaphore changes = new Semaphore(0);
  private final KubeletApi cluster;
  private final PodWorker.Site site;
  private final Provisioner provisioner;
  private final ServiceProxy services;
  private final KubeletServer server;
  private final Map<String, PodWorker> workers = new ConcurrentHashMap<>();
  private final Thread loop;

  /// Starts the kubelet, and creates the default StorageClass and the `nodes` that do not exist.
  public Kubelet(ApiClient client, SSLContext tls, Machine machine, List<String> nodes)
      throws IOException {
    Path directory = machine.stateDirectory();
    Addresses addresses = machine.addresses();
    nodes.forEach(node -> Nodes.register(client, node));
    this.cluster = KubeletApi.watch(client, changes::release);
    var volumes = new Volumes(directory);
    var hosts = new HostsFiles(directory.resolve("pods"), addresses);
    this.site =
        new PodWorker.Site(
            cluster,
            machine.images(),
            addresses,
            hosts,
            volumes,
            machine.processes(),
            directory,
            machine.s3Url(),
            machine.warmsUp());
    this.provisioner = new Provisioner(cluster, volumes);
    this.services = new ServiceProxy(cluster);
    this.server = new KubeletServer(tls, site, workers);
    // The Pods of a previous run have no process yet.
    cluster.pods().all().forEach(pod -> reportUnready(pod, "KubeletStarted"));
    this.loop = Thread.ofVirtual().name("kubelet").start(this::work);
  }

  /// The Pods of all namespaces.
  public List<ObjectNode> pods() {
    return cluster.pods().all();
  }

  private void work() {
    try {
      while (true) {
        changes.acquire();
        changes.drainPermits();
        try {
          sync();
        } catch (ApiException | UncheckedIOException e) {
          Thread.sleep(RETRY);
          LOG.atLevel(ApiException.levelOf(e))
              .log("cannot sync the nodes, will retry: {}", e.getMessage());
          changes.release();
        }
      }
    } catch (InterruptedException _) {
      // The kubelet is being closed.
    }
  }

  private void sync() {
    List<ObjectNode> pods = pods();
    site.hosts().update(pods, cluster.services().all());
    services.update();
    pods.stream().filter(pod -> Json.has(pod, "spec", "nodeName")).forEach(this::assign);
    workers.values().removeIf(PodWorker::isDone);
    workers.values().forEach(PodWorker::wake);
    String address = site.addresses().controlPlane();
    for (ObjectNode node : cluster.nodes().all()) {
      cluster.nodes().updateStatus(node, next -> Nodes.fillStatus(next, address));
    }
    provisioner.reconcile();
  }

  /// A deleted node's processes are killed too, but its Pods keep their last status.
  private void assign(ObjectNode pod) {
    Optional<Boolean> lost =
        cluster.nodes().get("", Json.text(pod, "spec", "nodeName")).map(Nodes::isLost);
    workers
        .computeIfAbsent(Json.uid(pod), _ -> PodWorker.start(site, pod, lost.orElse(true)))
        .setLost(lost.orElse(true));
    if (lost.orElse(false)) {
      reportUnready(pod, "NodeLost");
    }
  }

  private void reportUnready(ObjectNode pod, String reason) {
    cluster
        .pods()
        .updateStatus(
            pod,
            next -> {
              if (Json.condition(next, "Ready") && !PodJson.isOver(next)) {
                PodStatus.condition(Json.with(next, "status"), "Ready", "False", reason);
              }
            });
  }

  /// Stops the processes of all Pods gracefully and in parallel. The Pod objects are kept.
  @Override
  public void close() {
    try {
      loop.interrupt();
      loop.join(SHUTDOWN_BOUND);
      workers.values().forEach(PodWorker::close);
      for (PodWorker worker : workers.values()) {
        worker.awaitEnd(SHUTDOWN_BOUND);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    services.close();
    server.close();
    cluster.close();
  }
}
