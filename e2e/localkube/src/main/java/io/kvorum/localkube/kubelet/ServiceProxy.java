package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does the work of kube-proxy. It listens on each Service's cluster IP, and passes each connection
/// on to one of the Service's ready Pods.
final class ServiceProxy implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceProxy.class);

  private static final int CONNECT_MILLIS = 5_000;
  private static final int BACKLOG = 1_024;

  /// One port of a Service.
  ///
  /// @param targetPort the name or number of the Pods' port
  private record Route(
      String namespace, String service, InetSocketAddress address, String targetPort) {}

  private final KubeletApi cluster;

  /// Empty for a route whose port is taken or privileged.
  private final Map<Route, Optional<ServerSocket>> listeners = new HashMap<>();

  ServiceProxy(KubeletApi cluster) {
    this.cluster = cluster;
  }

  /// A Service's address, or empty if it is headless.
  static Optional<String> clusterIp(JsonNode service) {
    return Optional.of(Json.text(service, "spec", "clusterIP")).filter(ip -> ip.startsWith("127."));
  }

  /// Opens and closes listeners, so that they match the Services.
  synchronized void update() {
    Set<Route> wanted = new HashSet<>();
    cluster.services().all().forEach(service -> wanted.addAll(routes(service)));
    listeners.forEach((route, listener) ->
        listener.filter(_ -> !wanted.contains(route)).ifPresent(ServiceProxy::discard));
    listeners.keySet().retainAll(wanted);
    wanted.forEach(route -> listeners.computeIfAbsent(route, this::listen));
  }

  private static List<Route> routes(ObjectNode service) {
    Optional<String> ip = clusterIp(service);
    if (ip.isEmpty() || !Json.has(service, "spec", "selector")) {
      return List.of();
    }
    return Json.items(service, "spec", "ports").stream()
        .filter(port -> Json.text(port, "protocol").equals("TCP"))
        .map(port ->
            new Route(
                Json.namespace(service),
                Json.name(service),
                new InetSocketAddress(ip.get(), port.path("port").asInt()),
                Json.text(port, "targetPort")))
        .toList();
  }

  private Optional<ServerSocket> listen(Route route) {
    try {
      InetSocketAddress address = route.address();
      var listener = new ServerSocket(address.getPort(), BACKLOG, address.getAddress());
      Thread.ofVirtual().start(() -> accept(listener, route));
      return Optional.of(listener);
    } catch (IOException e) {
      LOG.warn("cannot route {} of the Service {}: {}", route.address(), route.service(), e + "");
      return Optional.empty();
    }
  }

  private void accept(ServerSocket listener, Route route) {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.ofVirtual().start(() -> serve(client, route));
      }
    } catch (IOException _) {
      // The listener is closed.
    }
  }

  /// Without a Pod that answers, the client sees its connection close.
  private void serve(Socket client, Route route) {
    for (InetSocketAddress backend : backends(route)) {
      try (var pod = new Socket()) {
        pod.connect(backend, CONNECT_MILLIS);
        Thread requests = Thread.ofVirtual().start(() -> copy(client, pod));
        copy(pod, client);
        requests.join();
        break;
      } catch (IOException | InterruptedException e) {
        LOG.debug("cannot connect the Service {} to {}", route.service(), backend, e);
      }
    }
    discard(client);
  }

  /// The Service's Pods, in a random order.
  private List<InetSocketAddress> backends(Route route) {
    var backends = new ArrayList<InetSocketAddress>();
    Optional<ObjectNode> service = cluster.services().get(route.namespace(), route.service());
    for (ObjectNode pod : cluster.pods().all()) {
      String address = Json.text(pod, "status", "podIP");
      if (service.isPresent() && PodJson.serves(pod, service.get()) && !address.isEmpty()) {
        Json.items(pod, "spec", "containers").stream()
            .flatMap(container -> PodJson.port(container, route.targetPort()).stream())
            .findFirst()
            .ifPresent(port -> backends.add(new InetSocketAddress(address, port)));
      }
    }
    Collections.shuffle(backends);
    return backends;
  }

  /// Copies one direction. A failure ends both.
  private static void copy(Socket from, Socket to) {
    try {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException _) {
      discard(from);
      discard(to);
    }
  }

  private static void discard(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("cannot close {}", socket, e);
    }
  }

  @Override
  public synchronized void close() {
    listeners.values().forEach(listener -> listener.ifPresent(ServiceProxy::discard));
  }
}
