package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The kubelet's port, to which the API server passes `kubectl logs`, `exec` and `port-forward`.
final class KubeletServer implements AutoCloseable {

  static final int PORT = 16_250;

  private static final Logger LOG = LoggerFactory.getLogger(KubeletServer.class);

  private final PodWorker.Site site;
  private final Map<String, PodWorker> workers;
  private final ContainerLogs logs;
  private final SSLServerSocket listener;

  /// @param workers the current workers, by the UIDs of their Pods
  KubeletServer(SSLContext tls, PodWorker.Site site, Map<String, PodWorker> workers)
      throws IOException {
    this.site = site;
    this.workers = workers;
    this.logs = new ContainerLogs(site.cluster().pods(), site.stateDirectory());
    this.listener = listen(tls, site.addresses().controlPlane());
    Thread.ofVirtual().name("kubelet-server").start(this::accept);
  }

  private static SSLServerSocket listen(SSLContext tls, String address) throws IOException {
    try {
      var listener =
          (SSLServerSocket)
              tls.getServerSocketFactory()
                  .createServerSocket(PORT, 0, InetAddress.ofLiteral(address));
      listener.setNeedClientAuth(true);
      return listener;
    } catch (BindException e) {
      throw new IOException(
          "the kubelet cannot listen on %s:%d: %s".formatted(address, PORT, e.getMessage()), e);
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        // A write to a process's input would block the carrier of a virtual thread.
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException _) {
      // The listener is closed.
    }
  }

  private void serve(Socket client) {
    try (client) {
      route(Exchange.read(client));
    } catch (IOException | InterruptedException e) {
      LOG.debug("a request to the kubelet ended early", e);
    }
  }

  /// The path is `/VERB/NAMESPACE/POD`, followed by `/CONTAINER` for all but `portForward`.
  private void route(Exchange exchange) throws IOException, InterruptedException {
    List<String> path = exchange.path();
    String verb = path.getFirst();
    boolean streams = verb.equals("exec") || verb.equals("portForward");
    if (path.size() < 3 || !(streams ? exchange.asksForSpdy() : verb.equals("containerLogs"))) {
      exchange.reject("the local Kubernetes serves only kubectl's logs, exec and port-forward");
      return;
    }
    Optional<ObjectNode> pod = site.cluster().pods().get(path.get(1), path.get(2));
    if (pod.isEmpty()) {
      exchange.reject("the node does not know the Pod " + path.get(2) + " yet");
      return;
    }
    switch (verb) {
      case "exec" -> exec(exchange, pod.get(), path.getLast());
      case "portForward" -> PortForwardSession.serve(exchange, site.addresses().ofPod(pod.get()));
      default -> logs.serve(exchange, pod.get(), path.getLast());
    }
  }

  private void exec(Exchange exchange, ObjectNode pod, String container) throws IOException {
    Optional<ContainerExec> running =
        Optional.ofNullable(workers.get(Json.uid(pod))).flatMap(worker -> worker.exec(container));
    if (running.isPresent()) {
      ExecSession.serve(exchange, running.get());
    } else {
      exchange.reject(
          "container \"%s\" in pod \"%s\" is not running".formatted(container, Json.name(pod)));
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the kubelet's port", e);
    }
  }
}
