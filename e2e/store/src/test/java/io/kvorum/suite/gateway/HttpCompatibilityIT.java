package io.kvorum.suite.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Kvorum accepts the same HTTP/1 variations as etcd: those of old clients, `nc`, proxies and
/// encoders.
@Timeout(1_800)
@Tag("store")
@SharedJvm
final class HttpCompatibilityIT {

  private static final int SEEDS = 150;
  private static final int CLIENT_PORT = 2_379;
  private static final int READ_MILLIS = 60_000;

  private static final List<String> METHODS =
      List.of("GET", "GET", "GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "PATCH", "get");

  private static final List<String> TARGETS =
      List.of(
          "/health",
          "/health?exclude=NOSPACE",
          "/version",
          "/v2/keys/a",
          "/v2/keys/a?quorum=true",
          "/v2/keys/a%20b",
          "/v2/keys/%zz",
          "/v2/keys/a?value=100%",
          "/v2/keys/a?value=b;c",
          "/v2/keys/a#b",
          "/health?a=%zz",
          "/v2/keys",
          "/v2/members",
          "/v2/machines",
          "/v3/kv/range",
          "/v3/kv/range/",
          "/v3/cluster/member/list",
          "/nothing",
          "/",
          "//health",
          "/./health",
          "/v2/../health",
          "/health/",
          "//v2/keys//a?wait=false",
          "/%68ealth",
          "http://a/health",
          "HTTP://a:2379/v2/keys/a",
          "http://a//health?a=b");

  private static final List<String> HEADERS =
      List.of(
          "Connection: keep-alive",
          "connection:Keep-Alive, TE",
          "Connection: close",
          "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAARAAAAA",
          "Proxy-Connection: keep-alive",
          "Accept: text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2",
          "Accept-Encoding: gzip, deflate",
          "X-Folded: a\r\n b",
          "X-Tab:\ta",
          "X-Blank : a",
          "X Blank: a",
          "Range: bytes=0-3",
          "If-None-Match: *",
          "Authorization: Basic cm9vdDp4");

  private static final List<String> TYPES =
      List.of(
          "Content-Type: application/json",
          "content-type: application/json; charset=utf-8",
          "Content-Type: application/x-www-form-urlencoded",
          "Content-Type: application/x-www-form-urlencoded; charset=UTF-8",
          "Content-Type: Application/X-WWW-Form-Urlencoded",
          "Content-Type: text/plain",
          "Content-Type: ");

  private static final List<String> BODIES =
      List.of(
          "",
          "{}",
          "{\"key\":\"YQ==\"}",
          " {\"key\" : \"YQ==\" }\n",
          "{\"key\":\"YQ==\",\"limit\":\"1\"}",
          "value=b",
          "value=b&ttl=100");

  private static final String NEXT =
      "GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

  /// Unclean paths are redirected before any API sees them.
  private static final Pattern API_V2 = Pattern.compile("[^/]/v2/\\w");

  private static final String NO_REQUEST = "400";

  private static final Pattern ANSWER =
      Pattern.compile("(HTTP/1\\.[01] \\d+)[^\r]*\r\n(.*?)\r\n\r\n", Pattern.DOTALL);

  @TempDir private Path etcdDirectory;
  @TempDir private Path v2Directory;
  @TempDir private Path ownDirectory;

  @Test
  void requests_areAnsweredAsByEtcd() throws IOException {
    try (var etcd = new MemberCluster(Product.ETCD, etcdDirectory, 1).start();
        var v2 = new MemberCluster(Product.OLD_ETCD, v2Directory, 1).start("--enable-v2");
        var own = new MemberCluster(Product.KVORUM, ownDirectory, 1).start("--enable-v2")) {
      Seeds.forEach(
          SEEDS,
          random -> {
            String request = request(random);
            MemberCluster reference = API_V2.matcher(request).find() ? v2 : etcd;
            assertThat(answers(own, request)).as(request).isEqualTo(answers(reference, request));
          });
      assertThat(halfClosed(own, "PUT /v2/keys/ä#1?value=ö#2 HTTP/1.0\r\n\r\n"))
          .contains("\"key\":\"/ä#1\",\"value\":\"ö#2\"");
    }
  }

  /// Sends a request without escapes and shuts down the output, as `printf | nc` does.
  private static String halfClosed(MemberCluster cluster, String request) throws IOException {
    try (var socket = new Socket(cluster.member(0).address(), CLIENT_PORT)) {
      socket.setSoTimeout(READ_MILLIS);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static String request(RandomGenerator random) {
    String version = random.nextInt(3) == 0 ? "HTTP/1.0" : "HTTP/1.1";
    String body = one(BODIES, random);
    var headers =
        new ArrayList<>(List.of(random.nextBoolean() ? "Host: a" : "host:127.0.0.1:2379"));
    for (int i = random.nextInt(3); i > 0; i--) {
      headers.add(one(HEADERS, random));
    }
    headers.add(one(TYPES, random));
    if (version.equals("HTTP/1.1") && random.nextInt(3) == 0) {
      headers.add("Transfer-Encoding: chunked");
      body = chunks(body, random);
    } else {
      headers.add("Content-Length: " + body.length());
    }
    Collections.shuffle(headers, new Random(random.nextLong()));
    String head =
        one(METHODS, random)
            + " "
            + one(TARGETS, random)
            + " "
            + version
            + "\r\n"
            + String.join("\r\n", headers)
            + "\r\n\r\n";
    return (random.nextInt(4) == 0 ? head.replace("\r", "") : head) + body + NEXT;
  }

  private static String chunks(String body, RandomGenerator random) {
    String chunk =
        body.isEmpty()
            ? ""
            : "%02X%s\r\n%s\r\n".formatted(body.length(), one(List.of("", ";a=b"), random), body);
    return chunk + one(List.of("0\r\n\r\n", "000\r\n\r\n", "0\r\nX-Trailer: a\r\n\r\n"), random);
  }

  private static String one(List<String> from, RandomGenerator random) {
    return from.get(random.nextInt(from.size()));
  }

  /// Of each answer until the server closes: version, status, where the client shall go, and
  /// whether a client of HTTP/1.0 is told that it may go on. Behind an answer to what is no request
  /// nobody should go on.
  private static List<String> answers(MemberCluster cluster, String request) throws IOException {
    String endpoint = cluster.endpoints();
    try (var socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(endpoint.substring(0, endpoint.lastIndexOf(':')), CLIENT_PORT),
          READ_MILLIS);
      socket.setSoTimeout(READ_MILLIS);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      Matcher found =
          ANSWER.matcher(
              new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1));
      var answers = new ArrayList<String>();
      while (found.find() && !answers.contains(NO_REQUEST)) {
        // A known difference: etcd answers a wrong method below /v3/ with 501.
        String status = found.group(1).replace("501", "405");
        answers.add(
            status.endsWith(NO_REQUEST)
                ? NO_REQUEST
                : status + header("location", found) + header("connection: keep-alive", found));
      }
      return answers;
    }
  }

  private static String header(String start, Matcher answer) {
    return answer
        .group(2)
        .lines()
        .filter(line -> line.regionMatches(true, 0, start, 0, start.length()))
        .map(line -> " " + line.toLowerCase(Locale.ROOT))
        .findFirst()
        .orElse("");
  }
}
