package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.json.Json;
import java.util.List;

/// The simulated nodes. All Pods run on one machine, but node names let users try out spreading and
/// node failures.
///
/// Nodes send no heartbeats, so a busy or suspended machine loses none by accident. A node that is
/// told to be lost reports the status that Kubernetes gives to a silent one.
public final class Nodes {

  /// Setting this annotation to `true` makes a node unreachable: its processes die, the status of
  /// its Pods is no longer updated, and it becomes NotReady.
  public static final String LOST = "localkube.kvorum.io/lost";

  static final String HOSTNAME = "kubernetes.io/hostname";

  private Nodes() {}

  /// Creates a node unless it exists.
  public static void register(ApiClient client, String name) {
    ObjectNode node = Json.object();
    ObjectNode metadata = node.putObject("metadata").put("name", name);
    metadata.putObject("labels").put(HOSTNAME, name).put("kubernetes.io/os", "linux");
    client.create(ApiClient.path("nodes", ""), node);
  }

  static boolean isLost(ObjectNode node) {
    return Json.text(node, "metadata", "annotations", LOST).equals("true");
  }

  /// Gives the node the status that matches its annotation.
  ///
  /// @param address where the [LogServer] listens
  static void fillStatus(ObjectNode node, String address) {
    ObjectNode status = Json.with(node, "status");
    PodStatus.condition(status, "Ready", isLost(node) ? "Unknown" : "True", "NodeStatusUnknown");
    Json.with(status, "nodeInfo")
        .put("kubeletVersion", "localkube")
        .put("osImage", System.getProperty("os.name"))
        .put("operatingSystem", "linux")
        .put("kernelVersion", System.getProperty("os.version"))
        .put("containerRuntimeVersion", "process://1");
    status.putArray("addresses").addObject().put("type", "InternalIP").put("address", address);
    Json.with(status, "daemonEndpoints", "kubeletEndpoint").put("Port", LogServer.PORT);
    // Nothing is reserved for a Pod, so a node has room for any reasonable request.
    for (String field : List.of("capacity", "allocatable")) {
      Json.with(status, field)
          .put("cpu", "64")
          .put("memory", "256Gi")
          .put("ephemeral-storage", "1Ti")
          .put("pods", "110");
    }
  }
}
