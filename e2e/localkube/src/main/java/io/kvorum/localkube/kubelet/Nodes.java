package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;

/// The simulated nodes. All Pods run on one machine, but node names let users try out spreading and
/// node failures.
public final class Nodes {

  /// Setting this annotation to `true` makes a node unreachable: its processes die, the status of
  /// its Pods is no longer updated, and it becomes NotReady.
  public static final String LOST = "localkube.kvorum.io/lost";

  private Nodes() {}

  static ObjectNode fresh(String name) {
    ObjectNode node = Json.object();
    node.put("apiVersion", "v1").put("kind", "Node");
    ObjectNode metadata = node.putObject("metadata").put("name", name);
    metadata
        .putObject("labels")
        .put("kubernetes.io/hostname", name)
        .put("kubernetes.io/os", "linux");
    node.putObject("spec");
    return withStatus(node);
  }

  static boolean isLost(ObjectNode node) {
    return Json.text(node, "metadata", "annotations", LOST).equals("true");
  }

  static boolean isReady(ObjectNode node) {
    return PodStatus.isReady(node);
  }

  /// A copy of the node with a status that matches its annotation.
  static ObjectNode withStatus(ObjectNode node) {
    ObjectNode next = node.deepCopy();
    ObjectNode status = Json.with(next, "status");
    PodStatus.condition(status, "Ready", !isLost(node), "NodeStatusUnknown");
    if (!status.has("nodeInfo")) {
      Json.with(status, "nodeInfo")
          .put("kubeletVersion", "v1.32.0-localkube")
          .put("osImage", System.getProperty("os.name"))
          .put("operatingSystem", "linux")
          .put("architecture", System.getProperty("os.arch"))
          .put("kernelVersion", System.getProperty("os.version"))
          .put("containerRuntimeVersion", "process://1");
      ObjectNode address = status.putArray("addresses").addObject();
      address.put("type", "InternalIP").put("address", "127.0.0.1");
      Json.with(status, "capacity")
          .put("cpu", Integer.toString(Runtime.getRuntime().availableProcessors()))
          .put("pods", "110");
      Json.with(status, "allocatable").put("pods", "110");
    }
    return next;
  }
}
