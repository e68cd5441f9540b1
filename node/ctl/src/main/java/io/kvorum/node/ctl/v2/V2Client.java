package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// An HTTP client for API v2 that fails over between endpoints.
///
/// A *read* is retried at the next endpoint after any failure. A *write* is retried only if no
/// connection was made, because the outcome of an unanswered write is unknown.
final class V2Client implements AutoCloseable {

  private static final int SERVER_ERRORS = 500;

  /// An HTTP request. Its body is `json` or `form`; both are empty if it has none.
  record Request(
      String method,
      String path,
      Map<String, String> query,
      Map<String, String> form,
      String json) {

    static Request get(String path) {
      return json("GET", path, "");
    }

    static Request json(String method, String path, String json) {
      return new Request(method, path, Map.of(), Map.of(), json);
    }

    static Request key(String method, String key, Map<String, String> query) {
      return new Request(method, keyPath(key), query, Map.of(), "");
    }

    private boolean repeatable() {
      return method.equals("GET");
    }
  }

  private final V2CtlConfig settings;
  private final Console console;
  private final HttpClient http;
  private final long deadlineNanos;
  private List<String> endpoints;

  private V2Client(V2CtlConfig settings, Console console) throws ClientFailure {
    this.settings = settings;
    this.console = console;
    this.endpoints = settings.endpoints();
    this.deadlineNanos = System.nanoTime() + settings.totalTimeout().toNanos();
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(settings.timeout());
    if (settings.tls().wanted()) {
      builder.sslContext(ClientChannels.context(settings.tls()));
    }
    this.http = builder.build();
  }

  /// A client for exactly the configured endpoints.
  static V2Client unsynchronized(V2CtlConfig settings, Console console) throws ClientFailure {
    return new V2Client(settings, console);
  }

  /// A client for the cluster's advertised client URLs, unless `--no-sync` is set.
  static V2Client open(V2CtlConfig settings, Console console)
      throws ClientFailure, ConsoleOutput.Closed {
    var client = new V2Client(settings, console);
    if (settings.sync()) {
      client.synchronize();
    }
    return client;
  }

  private void synchronize() throws ClientFailure, ConsoleOutput.Closed {
    debug("start to sync cluster using endpoints(" + String.join(",", endpoints) + ")");
    var published = new ArrayList<String>();
    for (V2Member member : members()) {
      member.clientUrls().forEach(url -> published.add(V2CtlConfig.url(url)));
    }
    if (published.isEmpty()) {
      throw ClientFailure.of(
          ExitStatus.BAD_FEATURE,
          "the cluster advertises no client URLs; pass --no-sync to use only --endpoints");
    }
    endpoints = published;
    debug("got endpoints(" + String.join(",", endpoints) + ") after sync");
  }

  private void debug(String text) throws ConsoleOutput.Closed {
    if (settings.debug()) {
      console.errors().line(text);
    }
  }

  List<V2Member> members() throws ClientFailure, ConsoleOutput.Closed {
    HttpResponse<String> response = send(Request.get("/v2/members"), true);
    return JsonTrees.objects(json(response), "members").stream().map(V2Member::of).toList();
  }

  /// Sends a key request within the total timeout.
  V2KeyResponse key(Request request) throws ClientFailure, ConsoleOutput.Closed {
    return event(send(request, true));
  }

  /// Waits for a change without a timeout. An empty response repeats the request.
  V2KeyResponse await(Request request) throws ClientFailure, ConsoleOutput.Closed {
    while (true) {
      HttpResponse<String> response = send(request, false);
      if (response.statusCode() != 200 || !response.body().isEmpty()) {
        return event(response);
      }
    }
  }

  private V2KeyResponse event(HttpResponse<String> response) throws ClientFailure {
    ObjectNode json = json(response);
    if (response.statusCode() / 100 == 2) {
      return V2KeyResponse.of(json, response.headers().firstValueAsLong("X-Etcd-Index").orElse(0));
    }
    throw ClientFailure.of(ExitStatus.BAD_FEATURE, rejection(response));
  }

  /// The server's error: `100: Key not found (/a) [7]`, or its message.
  static String rejection(HttpResponse<String> response) throws ClientFailure {
    ObjectNode json = json(response);
    if (json.has("errorCode")) {
      return "%d: %s (%s) [%d]"
          .formatted(
              JsonTrees.number(json, "errorCode"),
              JsonTrees.text(json, "message"),
              json.has("cause") ? JsonTrees.text(json, "cause") : "",
              JsonTrees.number(json, "index"));
    }
    return json.has("message")
        ? JsonTrees.text(json, "message")
        : "unexpected status code " + response.statusCode();
  }

  private static ObjectNode json(HttpResponse<String> response) throws ClientFailure {
    try {
      return JsonTrees.parseObject(response.body());
    } catch (IllegalArgumentException e) {
      throw ClientFailure.of(
          ExitStatus.BAD_FEATURE,
          "%s returned %d without JSON: API v2 is not enabled (start the member with --enable-v2)"
              .formatted(response.uri(), response.statusCode()));
    }
  }

  /// Sends a request with failover. If `bounded`, the total timeout applies.
  HttpResponse<String> send(Request request, boolean bounded)
      throws ClientFailure, ConsoleOutput.Closed {
    var failures = new ArrayList<String>();
    for (String endpoint : endpoints) {
      try {
        HttpResponse<String> response = exchange(endpoint, request, bounded);
        if (response.statusCode() < SERVER_ERRORS || !request.repeatable()) {
          return response;
        }
        failures.add(
            endpoint + " returned " + response.statusCode() + " " + response.body().strip());
      } catch (HttpConnectTimeoutException | ConnectException e) {
        failures.add(endpoint + ": no connection" + why(e));
      } catch (HttpTimeoutException e) {
        throw ClientFailure.of(
            ExitStatus.BAD_CONNECTION, endpoint + " did not respond: context deadline exceeded");
      } catch (IOException e) {
        failures.add(endpoint + ": " + e.getMessage());
        if (!request.repeatable()) {
          break;
        }
      } catch (InterruptedException e) {
        throw ClientFailure.interrupted();
      }
    }
    throw ClientFailure.of(
        ExitStatus.BAD_CONNECTION,
        "client: etcd cluster is unavailable or misconfigured; " + String.join("; ", failures));
  }

  private static String why(IOException e) {
    return e.getMessage() == null ? "" : ": " + e.getMessage();
  }

  private HttpResponse<String> exchange(String endpoint, Request request, boolean bounded)
      throws IOException, InterruptedException, ConsoleOutput.Closed {
    String url = endpoint + request.path();
    if (!request.query().isEmpty()) {
      url += "?" + encoded(request.query());
    }
    boolean json = !request.json().isEmpty();
    String body = json ? request.json() : encoded(request.form());
    String data = json ? " -d '" + body + "'" : " -d \"" + body + "\"";
    debug(
        "cURL Command: curl -X %s %s%s"
            .formatted(request.method(), url, body.isEmpty() ? "" : data));
    var builder = HttpRequest.newBuilder(Hosts.dialable(URI.create(url)));
    if (!body.isEmpty()) {
      builder.header(
          "Content-Type", json ? "application/json" : "application/x-www-form-urlencoded");
    }
    return exchange(
        builder.method(
            request.method(),
            body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body)),
        bounded);
  }

  private HttpResponse<String> exchange(HttpRequest.Builder builder, boolean bounded)
      throws IOException, InterruptedException {
    if (!settings.credentials().user().isEmpty()) {
      String both = settings.credentials().user() + ":" + settings.credentials().password();
      builder.header(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(both.getBytes(StandardCharsets.UTF_8)));
    }
    if (bounded) {
      builder.timeout(Duration.ofNanos(Math.max(1_000_000, deadlineNanos - System.nanoTime())));
    }
    return http.send(builder.build(), BodyHandlers.ofString());
  }

  /// Gets a member's `/health` page.
  HttpResponse<String> health(String clientUrl) throws IOException, InterruptedException {
    return exchange(
        HttpRequest.newBuilder(Hosts.dialable(URI.create(V2CtlConfig.url(clientUrl) + "/health"))),
        true);
  }

  /// Encodes raw-text parameters as `a=1&b=2`.
  private static String encoded(Map<String, String> parameters) {
    return parameters.entrySet().stream()
        .map(entry -> entry.getKey() + "=" + percent(entry.getValue()))
        .collect(Collectors.joining("&"));
  }

  /// The path of a key given as raw text.
  static String keyPath(String key) {
    var path = new StringBuilder("/v2/keys");
    for (String part : key.split("/", -1)) {
      if (!part.isEmpty()) {
        path.append('/').append(percent(part));
      }
    }
    return path.toString();
  }

  /// Percent-encodes raw text (one character per byte) for URLs and forms.
  private static String percent(String raw) {
    var encoded = new StringBuilder();
    for (int i = 0; i < raw.length(); i++) {
      char c = raw.charAt(i);
      boolean plain =
          (c >= 'a' && c <= 'z')
              || (c >= 'A' && c <= 'Z')
              || (c >= '0' && c <= '9')
              || "-._~".indexOf(c) >= 0;
      encoded.append(plain ? Character.toString(c) : "%%%02X".formatted((int) c));
    }
    return encoded.toString();
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
