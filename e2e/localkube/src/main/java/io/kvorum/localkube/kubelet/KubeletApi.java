package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.WatchedResource;
import io.kvorum.localkube.json.Json;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The kubelet's view of the API: the resources that it watches, and a client for the rest.
record KubeletApi(
    ApiClient client,
    WatchedResource nodes,
    WatchedResource pods,
    WatchedResource services,
    WatchedResource claims,
    WatchedResource volumes)
    implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KubeletApi.class);

  static KubeletApi watch(ApiClient client, Runnable changed) {
    return new KubeletApi(
        client,
        new WatchedResource(client, "nodes", changed),
        new WatchedResource(client, "pods", changed),
        new WatchedResource(client, "services", changed),
        new WatchedResource(client, "persistentvolumeclaims", changed),
        new WatchedResource(client, "persistentvolumes", changed));
  }

  /// Records an Event about a Pod, if the API server takes it. It does not in a namespace that is
  /// being deleted.
  ///
  /// @param type `Normal` or `Warning`
  void event(ObjectNode pod, String type, String reason, String message) {
    ObjectNode event = Json.object();
    event.putObject("metadata").put("generateName", Json.name(pod) + ".");
    event.set("involvedObject", Json.reference("Pod", pod));
    event.put("type", type).put("reason", reason).put("message", message).put("count", 1);
    event.put("firstTimestamp", PodStatus.now()).put("lastTimestamp", PodStatus.now());
    event.putObject("source").put("component", "kubelet");
    try {
      client.create(ApiClient.path("events", Json.namespace(pod)), event);
    } catch (ApiException e) {
      LOG.debug("cannot record the Event {} of {}", reason, Json.name(pod), e);
    }
  }

  @Override
  public void close() {
    List.of(nodes, pods, services, claims, volumes).forEach(WatchedResource::close);
  }
}
