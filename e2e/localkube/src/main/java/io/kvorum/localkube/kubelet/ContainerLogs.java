package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.localkube.api.WatchedResource;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.InetSocketAddress;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/// The kubelet's port, at which the API server fetches `kubectl logs`. It understands `--follow`,
/// `--tail` and `--previous`.
final class ContainerLogs implements AutoCloseable {

  static final int PORT = 16_250;

  private static final int BUFFER_BYTES = 64 << 10;

  /// The polling interval for `--follow`.
  private static final Duration FOLLOW = Duration.ofMillis(200);

  private final HttpsServer server;
  private final WatchedResource pods;
  private final Path stateDirectory;

  ContainerLogs(String address, SSLContext tls, WatchedResource pods, Path stateDirectory)
      throws IOException {
    this.pods = pods;
    this.stateDirectory = stateDirectory;
    this.server = HttpsServer.create(new InetSocketAddress(address, PORT), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(tls) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = tls.getDefaultSSLParameters();
            parameters.setNeedClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::handle);
    server.start();
  }

  /// The log of one run of a container. `3.log` is the output after the third restart.
  static Path file(Path stateDirectory, JsonNode pod, String container, long restart) {
    String directory = Json.namespace(pod) + "_" + Json.name(pod) + "_" + Json.uid(pod);
    return stateDirectory.resolve("logs", directory, container, restart + ".log");
  }

  /// The path is `/containerLogs/NAMESPACE/POD/CONTAINER`.
  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String[] path = exchange.getRequestURI().getPath().split("/", -1);
      if (path.length != 5 || !path[1].equals("containerLogs")) {
        reject(exchange, "the local Kubernetes has no exec, attach or port-forward");
        return;
      }
      Optional<ObjectNode> pod = pods.get(path[2], path[3]);
      if (pod.isEmpty()) {
        reject(exchange, "the node does not know the Pod " + path[3] + " yet");
        return;
      }
      serve(exchange, pod.get(), path[4]);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void serve(HttpExchange exchange, ObjectNode pod, String container)
      throws IOException, InterruptedException {
    Map<String, String> query = query(exchange);
    JsonNode status = PodJson.containerStatus(pod, container);
    boolean previous = query.containsKey("previous");
    long restart = Json.number(status, 0, "restartCount");
    // A container that waits for a restart has its last run as both its log and its previous one.
    boolean back = previous && !Json.has(status, "state", "waiting");
    Path file = file(stateDirectory, pod, container, back ? restart - 1 : restart);
    if (!file.toFile().exists()) {
      String reason = Json.text(status, "state", "waiting", "reason");
      String subject = "container \"%s\" in pod \"%s\"".formatted(container, Json.name(pod));
      reject(
          exchange,
          previous
              ? "previous terminated " + subject + " not found"
              : subject + " is waiting to start: " + reason);
      return;
    }
    boolean follow = query.containsKey("follow") && !previous;
    try (var log = new RandomAccessFile(file.toFile(), "r")) {
      log.seek(start(log, Long.parseLong(query.getOrDefault("tailLines", "-1"))));
      exchange.sendResponseHeaders(200, 0);
      copy(
          Channels.newInputStream(log.getChannel()),
          exchange.getResponseBody(),
          () -> follow && runs(pod, container, restart));
    }
  }

  /// The API server sends only the flags that are true.
  private static Map<String, String> query(HttpExchange exchange) {
    var parameters = new HashMap<String, String>();
    String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
    for (String parameter : query.split("&", -1)) {
      String[] parts = parameter.split("=", 2);
      parameters.put(parts[0], parts[parts.length - 1]);
    }
    return parameters;
  }

  private static void reject(HttpExchange exchange, String why) throws IOException {
    byte[] body = why.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(400, body.length);
    exchange.getResponseBody().write(body);
  }

  private boolean runs(ObjectNode pod, String container, long restart) {
    return pods.get(Json.namespace(pod), Json.name(pod))
        .filter(now -> Json.uid(now).equals(Json.uid(pod)))
        .map(now -> PodJson.containerStatus(now, container))
        .filter(status -> Json.number(status, 0, "restartCount") == restart)
        .filter(status -> Json.has(status, "state", "running"))
        .isPresent();
  }

  private static void copy(InputStream in, OutputStream out, BooleanSupplier grows)
      throws IOException, InterruptedException {
    while (grows.getAsBoolean()) {
      in.transferTo(out);
      out.flush();
      Thread.sleep(FOLLOW);
    }
    in.transferTo(out);
  }

  /// The offset of the last `wanted` lines; 0 if `wanted` is negative.
  private static long start(RandomAccessFile in, long wanted) throws IOException {
    if (wanted <= 0) {
      return wanted == 0 ? in.length() : 0;
    }
    byte[] buffer = new byte[BUFFER_BYTES];
    long end = in.length();
    long lines = 0;
    for (long block = end; block > 0; block -= BUFFER_BYTES) {
      long from = Math.max(0, block - BUFFER_BYTES);
      int length = (int) (block - from);
      in.seek(from);
      in.readFully(buffer, 0, length);
      for (int i = length - 1; i >= 0; i--) {
        boolean last = from + i == end - 1;
        if (buffer[i] == '\n' && !last && ++lines == wanted) {
          return from + i + 1;
        }
      }
    }
    return 0;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
