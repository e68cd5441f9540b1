package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Flags that say who is served over HTTP, where, and what.
@Tag("store")
final class HttpFlagsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final int HTTP_PORT = 2382;

  @Test
  void urlsForHttpAlone_takeHttpFromTheClientPort() {
    try (var listeners =
        new ListenersFixture("http", "--listen-client-http-urls=http://@address:" + HTTP_PORT)) {
      String apart = "http://" + listeners.address + ":" + HTTP_PORT;
      assertThat(curl(apart + "/health")).endsWith("200");
      assertThat(curl(apart + "/v3/kv/range", "-d", "{\"key\":\"YQ==\"}")).endsWith("200");
      assertThat(curl(listeners.url("http") + "/health")).as("gRPC alone").endsWith("000");
      assertThat(etcdctl(listeners.url("http"), "100s")).isEqualTo("OK\n");
      assertThat(etcdctl(apart, "2s")).as("HTTP alone").isNotEqualTo("OK\n");
    }
  }

  @Test
  void gateway_canBeSwitchedOff() {
    try (var listeners = new ListenersFixture("http", "--enable-grpc-gateway=false")) {
      assertThat(curl(listeners.url("http") + "/v3/kv/range", "-d", "{}"))
          .isEqualTo("404 page not found\n404");
      assertThat(curl(listeners.url("http") + "/health")).endsWith("200");
    }
  }

  @Test
  void metricsPort_hasNoCalls() {
    try (var listeners = new ListenersFixture("http")) {
      String metrics = "http://" + listeners.address + ":" + ListenersFixture.METRICS_PORT;
      assertThat(curl(metrics + "/v3/kv/range", "-d", "{}")).endsWith("404");
      assertThat(curl(metrics + "/debug/vars")).endsWith("404");
    }
  }

  @Test
  void origins_areThoseThatAreAllowed() {
    try (var listeners = new ListenersFixture("http", "--cors=http://a.example,http://b.example")) {
      String url = listeners.url("http") + "/v3/kv/range";
      assertThat(curl(url, "-i", "-X", "OPTIONS", "-H", "Origin: http://b.example"))
          .contains("access-control-allow-origin: http://b.example\r\n")
          .endsWith("200");
      assertThat(curl(url, "-i", "-d", "{}", "-H", "Origin: http://c.example"))
          .doesNotContain("access-control")
          .endsWith("403");
    }
  }

  @Test
  void webPages_reachNoPortByDefault() {
    try (var listeners = new ListenersFixture("http", "--enable-v2")) {
      String client = listeners.url("http");
      String metrics = "http://" + listeners.address + ":" + ListenersFixture.METRICS_PORT;
      for (String url :
          List.of(
              client + "/v3/kv/range",
              client + "/v2/keys/a",
              client + "/config/local/log",
              client + "/debug/vars",
              metrics + "/metrics")) {
        for (String version : List.of("--http1.1", "--http2-prior-knowledge")) {
          for (String method : List.of("GET", "POST", "PUT", "OPTIONS")) {
            assertThat(curl(url, version, "-X", method, "-d", "{}", "-H", "Origin: null"))
                .as("%s %s %s", version, method, url)
                .isEqualTo("The Origin header of this request is not in --cors.\n403");
          }
          assertThat(curl(url, version, "-H", "Host: page.example")).as(url).endsWith("421");
        }
      }
      assertThat(curl(client + "/health", "-i")).doesNotContain("access-control").endsWith("200");
    }
  }

  @Test
  void webPages_reachNoGrpcCall() {
    try (var listeners =
        new ListenersFixture("http", "--listen-client-http-urls=http://@address:" + HTTP_PORT)) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(listeners.address, ListenersFixture.PORT)
              .usePlaintext()
              .build();
      try {
        var origin = new Metadata();
        origin.put(Metadata.Key.of("origin", Metadata.ASCII_STRING_MARSHALLER), "null");
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(BOUND);
        PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
        assertThatThrownBy(() ->
                kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(origin)).put(put))
            .hasMessage("PERMISSION_DENIED: The Origin header of this request is not in --cors.");
        assertThat(kv.put(put).hasHeader()).as("the same connection").isTrue();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void hosts_areThoseThatAreAllowed() {
    try (var listeners = new ListenersFixture("http", "--host-whitelist=store.example")) {
      String url = listeners.url("http") + "/v3/kv/range";
      assertThat(curl(url, "-d", "{}", "-H", "Host: store.example:2379")).endsWith("200");
      assertThat(curl(url, "-d", "{}", "-H", "Host: evil.example")).endsWith("421");
    }
  }

  @Test
  void hosts_matchInAnyCase_andAddressesWithOrWithoutBrackets() {
    try (var listeners =
        new ListenersFixture("http", "--host-whitelist=::1,Etcd.Example,[FD00::2]")) {
      String url = listeners.url("http") + "/health";
      for (String host :
          List.of("[::1]:2379", "[::1]", "Etcd.Example", "etcd.example:1", "[fd00::2]:1")) {
        assertThat(curl(url, "-H", "Host: " + host)).as(host).endsWith("200");
      }
      for (String host :
          List.of("[::2]:2379", "[::1]evil", "etcd.example:1:2", "etcd.example.evil")) {
        assertThat(curl(url, "-H", "Host: " + host)).as(host).endsWith("421");
      }
    }
  }

  /// The body, or all of the answer with `-i`, and its status behind it; 000 for no answer.
  private static String curl(String url, String... arguments) {
    var command = new ArrayList<>(List.of("curl", "-s", "--max-time", "100", "-w", "%{http_code}"));
    command.addAll(List.of(arguments));
    command.add(url);
    return Program.command(command).run(BOUND).rawOutput();
  }

  private static String etcdctl(String endpoint, String timeout) {
    return Program.command("etcdctl", "--endpoints=" + endpoint, "--command-timeout=" + timeout)
        .with("put", "a", "b")
        .run(BOUND)
        .output();
  }
}
