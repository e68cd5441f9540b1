package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Kvorum frames HTTP/1.1 requests as etcd does, and rejects the same ambiguous ones. This prevents
/// request smuggling through a proxy.
@Timeout(1_800)
@Tag("store")
@SharedJvm
final class HttpFramingIT {

  private static final int SEEDS = 120;
  private static final int METRICS_PORT = 2_381;
  private static final int READ_MILLIS = 60_000;

  private static final List<String> FRAMES =
      List.of(
          "Transfer-Encoding: chunked",
          "transfer-encoding:Chunked ",
          "Transfer-Encoding: xchunked",
          "Transfer-Encoding: identity",
          "Transfer-Encoding: identity, chunked",
          "Transfer-Encoding: chunked, identity",
          "Transfer-Encoding: gzip",
          "Transfer-Encoding: ",
          "Content-Length: 15",
          "Content-Length: 15",
          "content-length:015",
          "Content-Length: 0",
          "Content-Length: 15, 15",
          "Content-Length: +15",
          "Content-Length: 0xF");

  /// 15 bytes, and a whole body in chunks.
  private static final String BODY = "5\r\nhello\r\n0\r\n\r\n";

  private static final String NEXT = "GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.[01] (\\d+)");

  /// By its first fault, and which one is first is each server's choice.
  private static final List<List<String>> REJECTIONS = List.of(List.of("400"), List.of("501"));

  private static final List<String> REJECTED = List.of("rejected");

  @TempDir private Path etcdDirectory;
  @TempDir private Path ownDirectory;

  @Test
  void requestsEnd_whereTheyDoInEtcd() {
    try (var etcd = new MemberCluster(Product.ETCD, etcdDirectory, 1);
        var own = new MemberCluster(Product.KVORUM, ownDirectory, 1)) {
      for (MemberCluster cluster : List.of(etcd, own)) {
        cluster.start("--listen-metrics-urls=http://" + host(cluster) + ":" + METRICS_PORT);
      }
      Seeds.forEach(
          SEEDS,
          random -> {
            String request = request(random);
            for (int port : new int[] {2_379, METRICS_PORT}) {
              List<String> usual = statuses(host(etcd), port, request);
              List<String> ours = statuses(host(own), port, request);
              // What etcd answers may be rejected: a length beside chunks, as RFC 9112 has it.
              assertThat(ours).as(request).isIn(usual, REJECTED);
            }
            assertThat(statuses(host(own), MemberProcess.PEER_PORT, request)).isEmpty();
          });
    }
  }

  private static String request(RandomGenerator random) {
    var lines = new ArrayList<String>();
    lines.add("POST /version HTTP/1." + (random.nextInt(4) == 0 ? 0 : 1));
    lines.add("Host: a");
    lines.add("Connection: keep-alive");
    for (int i = random.nextInt(3); i >= 0; i--) {
      lines.add(FRAMES.get(random.nextInt(FRAMES.size())));
    }
    String end = random.nextInt(4) == 0 ? "\n" : "\r\n";
    String body = random.nextInt(4) == 0 ? BODY.replace("\r", "") : BODY;
    return String.join(end, lines) + end + end + body + NEXT;
  }

  private static String host(MemberCluster cluster) {
    String endpoint = cluster.endpoints();
    return endpoint.substring(0, endpoint.lastIndexOf(':'));
  }

  /// The status of each answer until the server closes.
  private static List<String> statuses(String host, int port, String request) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), READ_MILLIS);
      socket.setSoTimeout(READ_MILLIS);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String answers =
          new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
      List<String> statuses =
          STATUS.matcher(answers).results().map(found -> found.group(1)).toList();
      return REJECTIONS.contains(statuses) ? REJECTED : statuses;
    }
  }
}
