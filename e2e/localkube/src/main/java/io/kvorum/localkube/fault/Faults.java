package io.kvorum.localkube.fault;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.cluster.StateDir;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import io.kvorum.localkube.kubelet.Nodes;
import io.kvorum.node.net.files.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Injects machine failures into a local Kubernetes. Works from any process on the same machine.
public final class Faults implements AutoCloseable {

  private static final long SIGNAL_SECONDS = 10;

  private final ApiClient client;

  public Faults(StateDir directory) throws IOException {
    this.client = directory.connect();
  }

  /// Sends SIGKILL to a Pod's processes and returns their PIDs.
  public List<Long> kill(String namespace, String pod) throws IOException, InterruptedException {
    return signal("KILL", processes(namespace, pod));
  }

  /// Sends SIGSTOP to a Pod's processes. They keep their sockets open but do not respond.
  public List<Long> pause(String namespace, String pod) throws IOException, InterruptedException {
    return signal("STOP", processes(namespace, pod));
  }

  public List<Long> resume(String namespace, String pod) throws IOException, InterruptedException {
    return signal("CONT", processes(namespace, pod));
  }

  /// Makes a node unreachable: its processes die, its Pods become unready, and no new Pod starts on
  /// it.
  public void loseNode(String node) {
    mark(node, "true");
  }

  /// A lost or deleted node comes back with its volumes; its Pods start again.
  public void returnNode(String node) {
    Nodes.register(client, node);
    mark(node, "false");
  }

  private void mark(String node, String lost) {
    ObjectNode patch = Json.object();
    Json.with(patch, "metadata", "annotations").put(Nodes.LOST, lost);
    client.mergePatch(ApiClient.path("nodes", "", node), patch);
  }

  /// Destroys a claim's volume. Its directory and its PersistentVolume are deleted, the claim
  /// becomes Lost, and the processes that used it are killed.
  public void loseVolume(String namespace, String claim) throws IOException, InterruptedException {
    String path = ApiClient.path("persistentvolumeclaims", namespace, claim);
    ObjectNode found =
        client
            .get(path)
            .orElseThrow(
                () -> new IOException("PVC " + claim + " not found in namespace " + namespace));
    String volume = Json.text(found, "spec", "volumeName");
    if (volume.isEmpty()) {
      throw new IOException("PVC " + claim + " has no volume yet");
    }
    String volumePath = ApiClient.path("persistentvolumes", "", volume);
    Optional<ObjectNode> object = client.get(volumePath);
    if (object.isEmpty()) {
      throw new IOException("the volume of PVC " + claim + " is already destroyed");
    }
    // Kubernetes would put the finalizer back on a volume that is not being deleted.
    client.delete(volumePath, Json.uid(object.get()));
    ObjectNode unprotect = Json.object();
    unprotect.putObject("metadata").putNull("finalizers");
    client.mergePatch(volumePath, unprotect);
    signal(
        "KILL",
        client.list(ApiClient.path("pods", namespace)).stream()
            .filter(pod -> PodJson.uses(pod, found))
            .flatMap(pod -> processes(pod).stream())
            .toList());
    remove(Path.of(Json.text(object.get(), "spec", "hostPath", "path")));
  }

  private List<Long> processes(String namespace, String pod) throws IOException {
    List<Long> pids =
        client
            .get(ApiClient.path("pods", namespace, pod))
            .map(Faults::processes)
            .orElseThrow(
                () -> new IOException("Pod " + pod + " not found in namespace " + namespace));
    if (pids.isEmpty()) {
      throw new IOException("Pod " + pod + " has no running process");
    }
    return pids;
  }

  private static List<Long> processes(JsonNode pod) {
    return Json.items(pod, "status", "containerStatuses").stream()
        .filter(container -> Json.has(container, "state", "running"))
        .map(container ->
            Long.valueOf(Json.text(container, "containerID").replace("process://", "")))
        .toList();
  }

  /// Signals the processes and their descendants. Each process leads its own process group.
  private static List<Long> signal(String name, List<Long> pids)
      throws IOException, InterruptedException {
    for (long pid : pids) {
      Process kill =
          new ProcessBuilder("sh", "-c", "kill -" + name + " -" + pid)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!kill.waitFor(SIGNAL_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException("cannot send " + name + " to process " + pid);
      }
    }
    return pids;
  }

  /// Deletes a directory, retrying because a dying process may still be writing to it.
  private static void remove(Path directory) throws IOException {
    for (int attempt = 0; Files.exists(directory); attempt++) {
      try {
        FileTree.delete(directory);
      } catch (NoSuchFileException e) {
        if (attempt > 10) {
          throw e;
        }
      }
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
