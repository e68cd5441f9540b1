package io.kvorum.images;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.cloud.tools.jib.hash.Digests;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// An in-memory registry over plain HTTP. It requires a token, which it issues for its password.
final class TinyRegistry implements AutoCloseable {

  /// User and password as `docker login` stores them.
  static final String LOGIN = Base64.getEncoder().encodeToString("me:secret".getBytes(UTF_8));

  private static final int TLS_HANDSHAKE = 22;

  /// Blobs and manifests, by their paths.
  private final Map<String, byte[]> stored = new ConcurrentHashMap<>();

  private final AtomicInteger uploads = new AtomicInteger();
  private final HttpServer server;
  private final ServerSocket listeners;

  TinyRegistry() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
    listeners = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(this::accept);
  }

  String address() {
    return "localhost:" + listeners.getLocalPort();
  }

  /// The blob or manifest at a path such as `team/store/manifests/1.0`.
  byte[] get(String path) {
    return Objects.requireNonNull(stored.get("/v2/" + path), path);
  }

  /// The number of blobs received.
  int uploads() {
    return uploads.get();
  }

  static String digest(byte[] content) throws IOException {
    return Digests.computeDigest(new ByteArrayInputStream(content)).getDigest().toString();
  }

  /// Clients try TLS first. A real registry rejects that at once; the JDK's server would wait.
  private void accept() {
    try {
      while (true) {
        Socket client = listeners.accept();
        Thread.startVirtualThread(() -> relay(client));
      }
    } catch (IOException _) {
      // The registry is closed.
    }
  }

  private void relay(Socket client) {
    try (client;
        var back = new Socket(InetAddress.getLoopbackAddress(), server.getAddress().getPort())) {
      int first = client.getInputStream().read();
      if (first == TLS_HANDSHAKE) {
        client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(UTF_8));
        client.getInputStream().readAllBytes();
      } else {
        back.getOutputStream().write(first);
        Thread.startVirtualThread(() -> pass(back, client));
        pass(client, back);
      }
    } catch (IOException _) {
      // The client has disconnected.
    }
  }

  private static void pass(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // One side has disconnected.
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    byte[] body = exchange.getRequestBody().readAllBytes();
    String shown = exchange.getRequestHeaders().getFirst("Authorization");
    if (path.equals("/token") && ("Basic " + LOGIN).equals(shown)) {
      send(exchange, 200, "{\"token\": \"pass\"}".getBytes(UTF_8));
    } else if (!"Bearer pass".equals(shown)) {
      String challenge = "Bearer realm=\"http://" + address() + "/token\",service=\"tiny\"";
      exchange.getResponseHeaders().set("WWW-Authenticate", challenge);
      send(exchange, 401, new byte[0]);
    } else {
      serve(exchange, path, body);
    }
  }

  private void serve(HttpExchange exchange, String path, byte[] body) throws IOException {
    String directory = path.replaceFirst("(/blobs/|/manifests/).*", "$1");
    switch (exchange.getRequestMethod()) {
      case "POST" -> {
        exchange.getResponseHeaders().set("Location", path + uploads.incrementAndGet());
        send(exchange, 202, new byte[0]);
      }
      case "PATCH" -> {
        stored.put(path, body);
        exchange.getResponseHeaders().set("Location", path);
        send(exchange, 202, new byte[0]);
      }
      case "PUT" -> {
        byte[] content = path.contains("/uploads/") ? stored.getOrDefault(path, body) : body;
        stored.put(path, content);
        stored.put(directory + digest(content), content);
        exchange.getResponseHeaders().set("Docker-Content-Digest", digest(content));
        send(exchange, 201, new byte[0]);
      }
      default -> {
        byte[] found = stored.get(path);
        send(exchange, found == null ? 404 : 200, found == null ? new byte[0] : found);
      }
    }
  }

  private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
    try (exchange) {
      if (body.length == 0 || exchange.getRequestMethod().equals("HEAD")) {
        exchange.getResponseHeaders().set("Content-Length", Integer.toString(body.length));
        exchange.sendResponseHeaders(status, -1);
      } else {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  @Override
  public void close() throws IOException {
    listeners.close();
    server.stop(0);
  }
}
