package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.json.Json;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The simulated nodes. All Pods run on one machine, but the nodes' names and zones let users try
/// out spreading and node failures.
///
/// Nodes send no heartbeats, so a busy or suspended machine loses none by accident. A node that is
/// told to be lost reports the status that Kubernetes gives to a silent one.
public final class Nodes {

  /// Setting this annotation to `true` makes a node unreachable: its processes die, the status of
  /// its Pods is no longer updated, and it becomes NotReady.
  public static final String LOST = "localkube.kvorum.io/lost";

  static final String HOSTNAME = "kubernetes.io/hostname";

  private static final String ZONE = "topology.kubernetes.io/zone";
  private static final List<String> ZONES = List.of("local-a", "local-b", "local-c");
  private static final Pattern NUMBERED = Pattern.compile("node-([1-9]\\d{0,8})");

  private Nodes() {}

  /// Creates a node unless it exists. `node-1`, `node-2` and so on take turns in the zones.
  public static void register(ApiClient client, String name) {
    ObjectNode node = Json.object();
    ObjectNode metadata = node.putObject("metadata").put("name", name);
    ObjectNode labels = metadata.putObject("labels");
    labels.put(HOSTNAME, name).put("kubernetes.io/os", "linux");
    Matcher numbered = NUMBERED.matcher(name);
    if (numbered.matches()) {
      labels.put(ZONE, ZONES.get((Integer.parseInt(numbered.group(1)) - 1) % ZONES.size()));
    }
    client.create(ApiClient.path("nodes", ""), node);
  }

  static boolean isLost(ObjectNode node) {
    return Json.text(node, "metadata", "annotations", LOST).equals("true");
  }

  /// Gives the node the status that matches its annotation.
  ///
  /// @param address where the [KubeletServer] listens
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
    Json.with(status, "daemonEndpoints", "kubeletEndpoint").put("Port", KubeletServer.PORT);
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
