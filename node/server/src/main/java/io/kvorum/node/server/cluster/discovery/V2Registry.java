package io.kvorum.node.server.cluster.discovery;

import static io.kvorum.node.config.StartFailure.configuration;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;

/// Discovery through v2 API keys under a URL:
///
/// ```
/// <url>/_config/size           size of the initial cluster
/// <url>/<member id>            name=peerURL,name=peerURL of a candidate
/// ```
final class V2Registry implements DiscoveryBackend {

  private static final Duration BOUND = Duration.ofSeconds(5);

  /// How long one wait request lasts before it is reissued.
  private static final Duration WAIT = Duration.ofSeconds(60);

  private static final int KEY_NOT_FOUND = 100;
  private static final int KEY_EXISTS = 105;

  private final String base;
  private final HttpClient http;

  V2Registry(DiscoveryConfig.Http place) {
    base = place.url().toString().replaceAll("/+$", "");
    http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(BOUND)
            .followRedirects(HttpClient.Redirect.NORMAL)
            .proxy(
                place
                    .proxy()
                    .map(proxy -> ProxySelector.of(Hosts.place(proxy)))
                    .orElseGet(ProxySelector::getDefault))
            .build();
  }

  @Override
  public int size() throws IOException, InterruptedException {
    Answer answer = get("/_config/size", BOUND);
    if (answer.errorCode() == KEY_NOT_FOUND) {
      throw configuration(
          "discovery: size key not found: there is no "
              + base
              + "/_config/size: create the token first, for example with curl -X PUT "
              + base
              + "/_config/size -d value=3");
    }
    String text = JsonTrees.text(answer.require("node"), "value");
    try {
      int size = Integer.parseInt(text);
      if (size > 0) {
        return size;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    throw configuration(
        "discovery: size key is bad: "
            + base
            + "/_config/size holds \""
            + text
            + "\", which is not a positive number");
  }

  @Override
  public Listing list() throws IOException, InterruptedException {
    Answer answer = get("", BOUND);
    if (answer.errorCode() == KEY_NOT_FOUND) {
      throw configuration("discovery: token not found: " + base + " is gone");
    }
    JsonNode node = answer.require("node");
    var members = new ArrayList<Registered>();
    if (node.has("nodes")) {
      for (JsonNode member : JsonTrees.objects(node, "nodes")) {
        String key = JsonTrees.text(member, "key");
        String id = key.substring(key.lastIndexOf('/') + 1);
        if (!id.startsWith("_") && member.has("value")) {
          members.add(
              new Registered(
                  id, JsonTrees.text(member, "value"), JsonTrees.number(member, "createdIndex")));
        }
      }
    }
    members.sort(Comparator.comparingLong(Registered::created));
    return new Listing(members, answer.index());
  }

  @Override
  public boolean register(String id, String value) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(Hosts.dialable(URI.create(base + "/" + id + "?prevExist=false")))
            .timeout(BOUND)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .PUT(
                HttpRequest.BodyPublishers.ofString(
                    "value=" + URLEncoder.encode(value, StandardCharsets.UTF_8)))
            .build();
    Answer answer = answer(request);
    if (answer.errorCode() == KEY_EXISTS) {
      return false;
    }
    answer.require("node");
    return true;
  }

  @Override
  public boolean awaitChange(long index) throws IOException, InterruptedException {
    try {
      // After any response, even an error about a cleared index, the members are listed again. An
      // empty body means that the service ended the wait without a change.
      return !send(request("?wait=true&recursive=true&waitIndex=" + index, WAIT)).body().isBlank();
    } catch (HttpTimeoutException nothing) {
      return false;
    }
  }

  @Override
  public void close() {
    http.close();
  }

  private Answer get(String rest, Duration bound) throws IOException, InterruptedException {
    return answer(request(rest, bound));
  }

  private HttpRequest request(String rest, Duration bound) throws IOException {
    return HttpRequest.newBuilder(Hosts.dialable(URI.create(base + rest)))
        .timeout(bound)
        .GET()
        .build();
  }

  private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() >= 500) {
      throw new IOException("HTTP " + response.statusCode() + " " + shortened(response.body()));
    }
    return response;
  }

  private Answer answer(HttpRequest request) throws IOException, InterruptedException {
    HttpResponse<String> response = send(request);
    long index = response.headers().firstValueAsLong("X-Etcd-Index").orElse(0);
    try {
      return new Answer(JsonTrees.parseObject(response.body()), index);
    } catch (IllegalArgumentException _) {
      // Reported below.
    }
    throw configuration(
        "discovery: bad discovery endpoint: "
            + request.uri()
            + " answered HTTP "
            + response.statusCode()
            + " \""
            + shortened(response.body())
            + "\", not the JSON of API v2");
  }

  private static String shortened(String text) {
    String line = text.strip().replaceAll("\\s+", " ");
    return line.length() <= 100 ? line : line.substring(0, 100) + "...";
  }

  private record Answer(ObjectNode json, long index) {

    long errorCode() {
      return json.has("errorCode") ? JsonTrees.number(json, "errorCode") : 0;
    }

    JsonNode require(String field) {
      if (!json.path(field).isObject()) {
        throw configuration(
            "discovery: bad discovery endpoint: no \""
                + field
                + "\" in "
                + shortened(JsonTrees.write(json)));
      }
      return json.get(field);
    }
  }
}
