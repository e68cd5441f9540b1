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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Does the work of kube-proxy. It listens on each Service's cluster IP, and passes each connection
/// on to one of the Service's ready Pods.
final class ServiceProxy implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceProxy.class);

  private static final int CONNECT_MILLIS = 5_000;
  private static final int BACKLOG = 1_024;

  /// The socket for one port of a Service, and the thread that accepts its connections.
  private record Listener(ServerSocket socket, Thread acceptor) {

    /// The port is free only when the thread has left `accept`.
    void close() {
      discard(socket);
      try {
        acceptor.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// One port of a Service.
  ///
  /// @param targetPort the name or number of the Pods' port
  private record Route(ObjectNode service, String targetPort) {}

  private final KubeletApi cluster;

  /// Empty for a port that is taken or privileged.
  private final Map<InetSocketAddress, Optional<Listener>> listeners = new HashMap<>();

  /// Each connection looks up its route, so that an edit of a Service needs no new listener.
  private volatile Map<InetSocketAddress, Route> routes = Map.of();

  ServiceProxy(KubeletApi cluster) {
    this.cluster = cluster;
  }

  /// A Service's address, or empty if it is headless.
  static Optional<String> clusterIp(JsonNode service) {
    return Optional.of(Json.text(service, "spec", "clusterIP")).filter(ip -> ip.startsWith("127."));
  }

  /// Opens and closes listeners, so that they match the Services.
  synchronized void update() {
    var wanted = new HashMap<InetSocketAddress, Route>();
    cluster.services().all().forEach(service -> addRoutes(service, wanted));
    routes = wanted;
    listeners.forEach((address, listener) ->
        listener.filter(_ -> !wanted.containsKey(address)).ifPresent(Listener::close));
    listeners.keySet().retainAll(wanted.keySet());
    wanted.keySet().forEach(address -> listeners.computeIfAbsent(address, this::listen));
  }

  private static void addRoutes(ObjectNode service, Map<InetSocketAddress, Route> routes) {
    Optional<String> ip = clusterIp(service);
    if (ip.isEmpty() || !Json.has(service, "spec", "selector")) {
      return;
    }
    for (JsonNode port : Json.items(service, "spec", "ports")) {
      if (Json.text(port, "protocol").equals("TCP")) {
        routes.put(
            new InetSocketAddress(ip.get(), port.path("port").asInt()),
            new Route(service, Json.text(port, "targetPort")));
      }
    }
  }

  private Optional<Listener> listen(InetSocketAddress address) {
    try {
      var socket = new ServerSocket(address.getPort(), BACKLOG, address.getAddress());
      return Optional.of(
          new Listener(socket, Thread.ofVirtual().start(() -> accept(socket, address))));
    } catch (IOException e) {
      LOG.warn(
          "a Service cannot listen on {}:{}: {}",
          address.getHostString(),
          address.getPort(),
          e.getMessage());
      return Optional.empty();
    }
  }

  private void accept(ServerSocket listener, InetSocketAddress address) {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.ofVirtual().start(() -> serve(client, address));
      }
    } catch (IOException _) {
      // The listener is closed.
    }
  }

  /// Without a Pod that answers, the client sees its connection close.
  private void serve(Socket client, InetSocketAddress address) {
    for (InetSocketAddress backend : backends(address)) {
      try (var pod = new Socket()) {
        pod.connect(backend, CONNECT_MILLIS);
        Thread requests = Thread.ofVirtual().start(() -> copy(client, pod));
        copy(pod, client);
        requests.join();
        break;
      } catch (IOException | InterruptedException e) {
        LOG.debug("cannot connect the Service at {} to {}", address, backend, e);
      }
    }
    discard(client);
  }

  /// The Pods behind a Service's port, in a random order.
  private List<InetSocketAddress> backends(InetSocketAddress address) {
    var backends = new ArrayList<InetSocketAddress>();
    Route route = routes.get(address);
    if (route == null) {
      return backends;
    }
    for (ObjectNode pod : cluster.pods().all()) {
      String podIp = Json.text(pod, "status", "podIP");
      if (PodJson.serves(pod, route.service()) && !podIp.isEmpty()) {
        Json.items(pod, "spec", "containers").stream()
            .flatMap(container -> PodJson.port(container, route.targetPort()).stream())
            .findFirst()
            .ifPresent(port -> backends.add(new InetSocketAddress(podIp, port)));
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
    listeners.values().forEach(listener -> listener.ifPresent(Listener::close));
  }
}
