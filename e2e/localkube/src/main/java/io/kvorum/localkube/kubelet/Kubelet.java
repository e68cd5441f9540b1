package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// One kubelet for all nodes. It schedules Pods, provisions volumes, and runs a worker for each
/// Pod. Every change triggers a full sync, which is cheap for one machine and cannot miss anything.
public final class Kubelet implements AutoCloseable {

  private static final Duration SHUTDOWN_BOUND = Duration.ofSeconds(40);
  private static final List<String> WATCHED =
      List.of("pods", "nodes", "services", "persistentvolumeclaims", "persistentvolumes");

  private final KubeletApi cluster;
  private final PodWorker.Site site;
  private final Provisioner provisioner;
  private final Processes processes;
  private final Map<String, PodWorker> workers = new HashMap<>();
  private final AutoCloseable watch;
  private boolean closed;

  /// Starts the kubelet, and creates the `nodes` that do not exist.
  public Kubelet(
      KubeletApi cluster,
      ImageCatalogue images,
      Addresses addresses,
      Path stateFolder,
      List<String> nodes) {
    this.cluster = cluster;
    this.processes = new Processes(stateFolder);
    processes.killOrphans();
    var volumes = new Volumes(stateFolder);
    this.site =
        new PodWorker.Site(
            cluster,
            images,
            addresses,
            new HostsFile(stateFolder.resolve("hosts"), addresses),
            volumes,
            processes,
            stateFolder);
    this.provisioner = new Provisioner(cluster, volumes);
    nodes.forEach(node -> cluster.create("nodes", Nodes.fresh(node)));
    this.watch = cluster.watch(WATCHED, this::look);
    look();
  }

  /// The log file of one run of a container, relative to the state directory.
  public static Path logFile(
      String namespace, String pod, String uid, String container, int restart) {
    return PodWorker.logFile(namespace, pod, uid, container, restart);
  }

  /// The directory of a container's log files, relative to the state directory.
  public static Path logFolder(String namespace, String pod, String uid, String container) {
    return PodWorker.logFolder(namespace, pod, uid, container);
  }

  private synchronized void look() {
    if (closed) {
      return;
    }
    List<ObjectNode> nodes = cluster.list("nodes");
    List<ObjectNode> pods = cluster.list("pods");
    List<ObjectNode> claims = cluster.list("persistentvolumeclaims");
    List<ObjectNode> volumes = cluster.list("persistentvolumes");
    nodes.forEach(this::report);
    site.hosts().update(pods, cluster.list("services"));
    for (ObjectNode pod : pods) {
      if (Json.text(pod, "spec", "nodeName").isEmpty()) {
        schedule(pod, nodes);
      }
    }
    provisioner.reconcile(claims, volumes, pods);
    run(pods, nodes);
  }

  private void report(ObjectNode node) {
    cluster.update("nodes", "", Json.text(node, "metadata", "name"), Nodes::withStatus);
  }

  private void schedule(ObjectNode pod, List<ObjectNode> nodes) {
    if (Json.has(pod, "metadata", "deletionTimestamp")) {
      abandon(pod);
      return;
    }
    // The choice for the previous Pod may have changed the claims, so they are read again.
    List<ObjectNode> claims =
        cluster.list("persistentvolumeclaims").stream()
            .filter(claim -> PodJson.uses(pod, claim))
            .toList();
    switch (Scheduler.choose(
        pod, nodes, cluster.list("pods"), claims, cluster.list("persistentvolumes"))) {
      case Scheduler.Node(String node) -> {
        claims.forEach(claim -> provisioner.selectNode(claim, node));
        assign(pod, node);
      }
      case Scheduler.Unschedulable(String why) -> unschedulable(pod, why);
    }
  }

  /// Ends a Pod that was deleted before it got a node.
  private void abandon(ObjectNode pod) {
    String namespace = Json.text(pod, "metadata", "namespace");
    String name = Json.text(pod, "metadata", "name");
    cluster.update(
        "pods",
        namespace,
        name,
        next -> {
          if (Json.has(next, "metadata", "deletionTimestamp")) {
            Json.with(next, "status").put("phase", "Failed");
          }
          return next;
        });
    cluster.remove("pods", namespace, name, Json.text(pod, "metadata", "uid"));
  }

  private void assign(ObjectNode pod, String node) {
    String namespace = Json.text(pod, "metadata", "namespace");
    String name = Json.text(pod, "metadata", "name");
    cluster.update(
        "pods",
        namespace,
        name,
        next -> {
          Json.with(next, "spec").put("nodeName", node);
          return next;
        });
    cluster.event(
        pod,
        "Normal",
        "Scheduled",
        "Successfully assigned " + namespace + "/" + name + " to " + node);
  }

  private void unschedulable(ObjectNode pod, String why) {
    cluster.update(
        "pods",
        Json.text(pod, "metadata", "namespace"),
        Json.text(pod, "metadata", "name"),
        next -> {
          ObjectNode status = Json.with(next, "status");
          status.put("phase", "Pending");
          PodStatus.condition(status, "PodScheduled", false, "Unschedulable");
          Json.withArray(status, "conditions")
              .forEach(condition -> {
                if (Json.text(condition, "type").equals("PodScheduled")) {
                  ((ObjectNode) condition).put("message", why);
                }
              });
          return next;
        });
  }

  private void run(List<ObjectNode> pods, List<ObjectNode> nodes) {
    Map<String, Boolean> lost =
        nodes.stream()
            .collect(Collectors.toMap(node -> Json.text(node, "metadata", "name"), Nodes::isLost));
    var present = new HashSet<String>();
    for (ObjectNode pod : pods) {
      String node = Json.text(pod, "spec", "nodeName");
      String uid = Json.text(pod, "metadata", "uid");
      if (node.isEmpty()) {
        continue;
      }
      present.add(uid);
      PodWorker worker = workers.computeIfAbsent(uid, _ -> PodWorker.start(site, pod));
      // A deleted node's processes are killed too, but its Pods' status is not updated.
      worker.setLost(lost.getOrDefault(node, true));
      if (lost.getOrDefault(node, false) && !PodJson.isOver(pod)) {
        reportLost(pod);
      }
      worker.wake();
    }
    workers.forEach((uid, worker) -> {
      if (!present.contains(uid)) {
        worker.wake();
      }
    });
    workers.values().removeIf(PodWorker::isDone);
  }

  /// Marks a Pod on an unreachable node as unready, as Kubernetes' node controller does.
  private void reportLost(ObjectNode pod) {
    cluster.update(
        "pods",
        Json.text(pod, "metadata", "namespace"),
        Json.text(pod, "metadata", "name"),
        next -> {
          PodStatus.condition(Json.with(next, "status"), "Ready", false, "NodeLost");
          return next;
        });
  }

  /// Stops the processes of all Pods gracefully and in parallel. The Pod objects are kept.
  @Override
  public void close() {
    try {
      watch.close();
    } catch (Exception e) {
      throw new IllegalStateException("cannot stop watching", e);
    }
    List<PodWorker> all;
    synchronized (this) {
      closed = true;
      all = List.copyOf(workers.values());
    }
    all.forEach(PodWorker::close);
    for (PodWorker worker : all) {
      try {
        worker.awaitEnd(SHUTDOWN_BOUND);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    processes.killOrphans();
    processes.close();
  }
}
