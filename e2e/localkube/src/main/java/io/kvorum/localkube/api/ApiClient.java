package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The administrator's connection to the API server. Requests that fail throw [ApiException].
public final class ApiClient implements AutoCloseable {

  private static final Duration BOUND = Duration.ofSeconds(60);

  /// The API server's answer while it fills its cache of a resource, such as that of a new CRD.
  private static final int COME_BACK_LATER = 429;

  private static final int MAX_RETRIES = 120;
  private static final Duration RETRY = Duration.ofMillis(500);

  /// Nothing renews a Pod's token, so it must outlast the Pod.
  private static final Duration TOKEN_LIFETIME = Duration.ofDays(365);

  private final String server;
  private final Credentials credentials;
  private final HttpClient http;

  public ApiClient(String server, Credentials credentials) throws IOException {
    this.server = server;
    this.credentials = credentials;
    this.http =
        HttpClient.newBuilder()
            .connectTimeout(BOUND)
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .sslContext(credentials.tls())
            .build();
  }

  /// The path of a resource of the core group, such as `pods`. An empty namespace stands for all or
  /// none.
  public static String path(String resource, String namespace) {
    return "/api/v1/" + (namespace.isEmpty() ? "" : "namespaces/" + namespace + "/") + resource;
  }

  public static String path(String resource, String namespace, String name) {
    return path(resource, namespace) + "/" + name;
  }

  /// Whether the API server listens, and says that it is ready.
  public boolean isReady() {
    try {
      return send(request("/readyz").timeout(BOUND), BodyHandlers.discarding()).statusCode() == 200;
    } catch (ApiException _) {
      return false;
    }
  }

  /// The object at a path, or empty if there is none.
  public Optional<ObjectNode> get(String path) {
    return unlessGone(request(path));
  }

  /// The objects of a list; none if the API server does not know the resource.
  public List<ObjectNode> list(String path) {
    return Json.items(get(path).orElse(null), "items").stream()
        .map(ObjectNode.class::cast)
        .toList();
  }

  /// Creates an object unless it exists.
  public void create(String path, ObjectNode object) {
    try {
      call(request("POST", path, object));
    } catch (ApiException e) {
      if (!e.isConflict()) {
        throw e;
      }
    }
  }

  /// Returns empty if the object is gone.
  Optional<ObjectNode> replace(String path, ObjectNode object) {
    return unlessGone(request("PUT", path, object));
  }

  public void mergePatch(String path, ObjectNode patch) {
    call(request("PATCH", path, patch).setHeader("Content-Type", "application/merge-patch+json"));
  }

  /// Deletes an object without a grace period, unless it is gone or has another UID by now.
  public void delete(String path, String uid) {
    ObjectNode options = Json.object().put("gracePeriodSeconds", 0);
    options.putObject("preconditions").put("uid", uid);
    try {
      call(request("DELETE", path, options));
    } catch (ApiException e) {
      if (!e.isNotFound() && !e.isConflict()) {
        throw e;
      }
    }
  }

  /// Writes a kubeconfig that authenticates as a service account.
  public void writeKubeconfig(Path file, String namespace, String account) throws IOException {
    ObjectNode request = Json.object();
    request.putObject("spec").put("expirationSeconds", TOKEN_LIFETIME.toSeconds());
    String path = path("serviceaccounts", namespace, account) + "/token";
    String token = Json.text(call(request("POST", path, request)), "status", "token");
    credentials.writeKubeconfig(file, server, namespace, Json.object().put("token", token));
  }

  /// Passes on each event after a resource version, until the server ends the watch.
  void watch(String path, String version, Consumer<JsonNode> events) {
    HttpResponse<Stream<String>> response =
        send(request(path + "?watch=true&resourceVersion=" + version), BodyHandlers.ofLines());
    try (Stream<String> lines = response.body()) {
      if (response.statusCode() != 200) {
        throw new ApiException(response.statusCode(), "cannot watch " + path);
      }
      lines.map(Json::parse).forEach(events);
    } catch (UncheckedIOException e) {
      throw new ApiException("the watch of " + path + " broke", new IOException(e));
    }
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(server + path)).header("User-Agent", "localkube");
  }

  private HttpRequest.Builder request(String method, String path, ObjectNode body) {
    return request(path)
        .header("Content-Type", "application/json")
        .method(method, BodyPublishers.ofString(body.toString()));
  }

  private Optional<ObjectNode> unlessGone(HttpRequest.Builder request) {
    try {
      return Optional.of(call(request));
    } catch (ApiException e) {
      if (e.isNotFound()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private ObjectNode call(HttpRequest.Builder request) {
    HttpResponse<String> response = send(request.timeout(BOUND), BodyHandlers.ofString());
    String body = response.body();
    if (response.statusCode() >= 300) {
      String message = body.startsWith("{") ? Json.text(Json.parse(body), "message") : body;
      throw new ApiException(response.statusCode(), response.uri().getPath() + ": " + message);
    }
    return (ObjectNode) Json.parse(body);
  }

  private <T> HttpResponse<T> send(HttpRequest.Builder request, BodyHandler<T> body) {
    try {
      HttpResponse<T> response = http.send(request.build(), body);
      for (int retry = 0;
          retry < MAX_RETRIES && response.statusCode() == COME_BACK_LATER;
          retry++) {
        Thread.sleep(RETRY);
        response = http.send(request.build(), body);
      }
      return response;
    } catch (IOException e) {
      throw new ApiException("cannot reach " + server + "; is ./kvorum up running?", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiException("stopped waiting for " + server, new InterruptedIOException());
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
