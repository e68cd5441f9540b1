package io.kvorum.localkube.fault;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.kubelet.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Injects machine failures into a local Kubernetes. Works from any process on the same machine.
public final class Faults implements AutoCloseable {

  private static final long SIGNAL_SECONDS = 10;

  private final KubeClient client;

  public Faults(Path kubeconfig) throws IOException {
    this.client = new KubeClient(kubeconfig);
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
  public void loseNode(String node) throws IOException, InterruptedException {
    mark(node, "true");
  }

  /// The node comes back with its volumes; its Pods start again.
  public void returnNode(String node) throws IOException, InterruptedException {
    mark(node, "false");
  }

  private void mark(String node, String lost) throws IOException, InterruptedException {
    ObjectNode patch = Json.object();
    Json.with(patch, "metadata", "annotations").put(Nodes.LOST, lost);
    client.mergePatch("/api/v1/nodes/" + node, patch);
  }

  /// Destroys a claim's volume. Its directory and its PersistentVolume are deleted, the claim
  /// becomes Lost, and the processes that used it are killed.
  public void loseVolume(String namespace, String claim) throws IOException, InterruptedException {
    String path = "/api/v1/namespaces/" + namespace + "/persistentvolumeclaims/" + claim;
    ObjectNode found =
        client
            .get(path)
            .orElseThrow(
                () -> new IOException("PVC " + claim + " not found in namespace " + namespace));
    String volume = Json.text(found, "spec", "volumeName");
    if (volume.isEmpty()) {
      throw new IOException("PVC " + claim + " has no volume yet");
    }
    String volumePath = "/api/v1/persistentvolumes/" + volume;
    Optional<ObjectNode> object = client.get(volumePath);
    if (object.isEmpty()) {
      throw new IOException("the volume of PVC " + claim + " is already destroyed");
    }
    ObjectNode unprotect = Json.object();
    unprotect.putObject("metadata").putNull("finalizers");
    client.mergePatch(volumePath, unprotect);
    client.delete(volumePath);
    var pids = new ArrayList<Long>();
    for (String pod : users(namespace, claim)) {
      pids.addAll(processes(namespace, pod));
    }
    signal("KILL", pids);
    remove(Path.of(Json.text(object.get(), "spec", "local", "path")));
  }

  private List<String> users(String namespace, String claim)
      throws IOException, InterruptedException {
    ObjectNode pods = client.get("/api/v1/namespaces/" + namespace + "/pods").orElse(Json.object());
    return Json.items(pods, "items").stream()
        .filter(pod ->
            Json.items(pod, "spec", "volumes").stream()
                .anyMatch(
                    each -> Json.text(each, "persistentVolumeClaim", "claimName").equals(claim)))
        .map(pod -> Json.text(pod, "metadata", "name"))
        .toList();
  }

  private List<Long> processes(String namespace, String pod)
      throws IOException, InterruptedException {
    ObjectNode found =
        client
            .get("/api/v1/namespaces/" + namespace + "/pods/" + pod)
            .orElseThrow(
                () -> new IOException("Pod " + pod + " not found in namespace " + namespace));
    var pids = new ArrayList<Long>();
    for (JsonNode container : Json.items(found, "status", "containerStatuses")) {
      String id = Json.text(container, "containerID");
      if (Json.has(container, "state", "running") && id.startsWith("process://")) {
        pids.add(Long.valueOf(id.substring("process://".length())));
      }
    }
    if (pids.isEmpty()) {
      throw new IOException("Pod " + pod + " has no running process");
    }
    return pids;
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
  private static void remove(Path folder) throws IOException {
    for (int attempt = 0; Files.exists(folder); attempt++) {
      try (Stream<Path> files = Files.walk(folder)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.deleteIfExists(file);
        }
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
