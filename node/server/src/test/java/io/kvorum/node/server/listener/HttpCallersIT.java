package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.rpc.Methods;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Who may call each HTTP path while authentication is enabled.
@Tag("store")
final class HttpCallersIT {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Path SCRIPT = Path.of("src/test/resources/http-callers.txt");
  private static final Pattern SERVES_HTTP = Pattern.compile("\\b(HttpCall|HttpExchange)\\b");
  private static final Pattern PATH = Pattern.compile("\"(/[a-z][\\w/.-]*)\"");
  private static final Pattern REJECTION =
      Pattern.compile("user name is empty|invalid auth token|permission denied|PermissionDenied");

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir Path directory;

  /// A path is whatever looks like one in a class that handles HTTP requests.
  @Test
  void everyPath_isInTheScript() throws IOException {
    var paths = new TreeSet<String>();
    Methods.all().forEach(method -> method.jsonPaths().forEach(path -> paths.add("/v3/" + path)));
    for (String module : List.of("transport", "server", "proxy")) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String source = Files.readString(file);
          if (SERVES_HTTP.matcher(source).find()) {
            PATH.matcher(source).results().forEach(path -> paths.add(path.group(1)));
          }
        }
      }
    }
    // The first is a prefix, and the second stands below /v2/members.
    paths.removeAll(List.of("/v2/", "/leader"));
    assertThat(Files.readString(SCRIPT).split("\\s+", -1)).containsAll(paths);
  }

  @Test
  void everyPath_admitsItsCallersAlone() throws Exception {
    String address = Loopback.next(2379, 2380, 2381, 2382, 2383);
    String host = "http://" + address;
    String member = host + ":2379";
    Map<String, String> ports =
        Map.of(
            "member",
            member,
            "metrics",
            host + ":2381",
            "grpc-proxy",
            host + ":2382",
            "v2-proxy",
            host + ":2383");

    String cluster = "--initial-cluster=default=" + host + ":2380";
    try (Program running =
            Program.ofThisModule("node")
                .with(
                    "--data-dir=" + directory.resolve("member"),
                    cluster,
                    "--enable-v2",
                    "--bcrypt-cost=4")
                .with("--listen-client-urls=" + member, "--advertise-client-urls=" + member)
                .with(
                    "--listen-peer-urls=" + host + ":2380",
                    "--initial-advertise-peer-urls=" + host + ":2380")
                .with("--listen-metrics-urls=" + host + ":2381")
                .start();
        Program grpcProxy =
            Program.ofThisModule("node")
                .with(
                    "grpc-proxy",
                    "start",
                    "--endpoints=" + member,
                    "--listen-addr=" + address + ":2382")
                .in(directory)
                .start();
        Program v2Proxy =
            Program.ofThisModule("node")
                .with(
                    "--proxy=on",
                    "--name=proxy",
                    "--data-dir=" + directory.resolve("proxy"),
                    cluster)
                .with("--listen-client-urls=" + host + ":2383")
                .start()) {
      Http.awaitOk(running, member + "/health", BOUND);
      Http.awaitOk(grpcProxy, host + ":2382/health", BOUND);
      Http.awaitOk(v2Proxy, host + ":2383/health", BOUND);
      enableAuthentication(member);
      var tokens = new LinkedHashMap<String, String>();
      tokens.put("nobody", "");
      tokens.put("forger", "abcdefghijklmnop-1");
      tokens.put("user", token(member, "user"));
      tokens.put("root", token(member, "root"));
      Golden.script(
          SCRIPT,
          command -> {
            var admitted = new ArrayList<String>();
            String url = ports.get(command.name()) + command.args().get(1);
            for (String caller : tokens.keySet()) {
              String answer =
                  call(
                      command.args().getFirst(),
                      url,
                      command.input(),
                      tokens.getOrDefault(caller, ""));
              if (!answer.matches("(?s)40[13] .*|404 404 page.*")
                  && !REJECTION.matcher(answer).find()) {
                admitted.add(caller + ":" + answer.substring(0, 3));
              }
            }
            return admitted.isEmpty() ? "rejected" : String.join(" ", admitted);
          });
    }
  }

  private void enableAuthentication(String member) throws Exception {
    for (String step :
        List.of(
            "/v3/auth/user/add {'name':'root','password':'p'}",
            "/v3/auth/user/add {'name':'user','password':'p'}",
            "/v3/auth/user/grant {'user':'root','role':'root'}",
            "/v3/auth/enable {}")) {
      String[] parts = step.replace('\'', '"').split(" ", 2);
      assertThat(call("POST", member + parts[0], parts[1], "")).startsWith("200");
    }
  }

  private String token(String member, String user) throws Exception {
    String login = "{\"name\":\"%s\",\"password\":\"p\"}".formatted(user);
    return call("POST", member + "/v3/auth/authenticate", login, "")
        .replaceFirst(".*\"token\":\"([^\"]+)\".*", "$1");
  }

  /// Returns the status and the first line of the body, because some streams never end.
  private String call(String method, String url, String body, String token) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(url))
            .timeout(BOUND)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!token.isEmpty()) {
      request.header("Authorization", token);
    }
    HttpResponse<InputStream> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    try (var lines =
        new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
      return response.statusCode() + " " + lines.readLine();
    }
  }
}
