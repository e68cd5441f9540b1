package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.transport.port.ClientTimeouts;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The clients people have, against one port: grpc-java, stock etcdctl and curl, in plaintext, with
/// TLS, and with client certificates.
@Tag("store")
final class RealClientsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private static final String PUT_DONE =
      "{\"header\":{\"cluster_id\":\"193\",\"member_id\":\"1\",\"revision\":\"7\"}}";

  @TempDir Path directory;

  @Test
  void plaintext() {
    try (var listeners = new ListenersFixture("http")) {
      assertThat(grpcPutAndGet(listeners, null)).isEqualTo("plaintext");
      assertThat(etcdctl(listeners, "http", "put", "a", "b")).isEqualTo("OK\n");
      assertThat(etcdctl(listeners, "http", "get", "a")).isEqualTo("a\nb\n");
      for (String version :
          List.of("--http1.0", "--http1.1", "--http2", "--http2-prior-knowledge")) {
        assertThat(curl(listeners, "http", version))
            .as(version)
            .startsWith("200 ")
            .endsWith("{\"health\":\"true\",\"reason\":\"\"}");
      }
      assertThat(curl(listeners, "http", "--http1.1")).startsWith("200 1.1 ");
      assertThat(curl(listeners, "http", "--http2-prior-knowledge")).startsWith("200 2 ");
    }
  }

  @Test
  void tls() throws Exception {
    var certificates = new Certificates(directory);
    try (var listeners =
        new ListenersFixture(
            "https",
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("server.key")) {
          @Override
          void prepare(String address) throws Exception {
            certificates.issue("server", "IP:" + address + ",DNS:localhost");
          }
        }) {
      String authority = "--cacert=" + certificates.file("ca.crt");
      assertThat(grpcPutAndGet(listeners, clientTls(certificates, ""))).isEqualTo("TLSv1.3 0");
      assertThat(etcdctl(listeners, "https", authority, "put", "a", "b")).isEqualTo("OK\n");
      assertThat(etcdctl(listeners, "https", authority, "get", "a")).isEqualTo("a\nb\n");
      assertThat(etcdctl(listeners, "https", authority, "get", "whoami")).endsWith("TLSv1.3 0\n");
      String[] trust = {"--cacert", certificates.file("ca.crt")};
      assertThat(curl(listeners, "https", trust)).as("it offers both").startsWith("200 2 ");
      assertThat(curl(listeners, "https", with(trust, "--http1.1"))).startsWith("200 1.1 ");
      assertThat(curl(listeners, "https", with(trust, "--http2"))).startsWith("200 2 ");
      assertThat(curl(listeners, "https", with(trust, "--no-alpn"))).startsWith("200 1.1 ");
      assertThat(curl(listeners, "https", with(trust, "--tlsv1.2", "--tls-max", "1.2")))
          .startsWith("200 2 ");
      assertThat(curlFailure(listeners, "https")).contains("certificate");
      assertThat(curlFailure(listeners, "http")).contains("Empty reply");
    }
  }

  @Test
  void clientCertificates() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issueRsa("alice", "DNS:alice.example");
    certificates.issue("bob", "DNS:bob.example");
    certificates.issue("carol", "DNS:carol.example");
    certificates.authority("other");
    certificates.issue("mallory", "other", "DNS:alice.example", "30");
    certificates.revoke("carol");
    try (var listeners =
        new ListenersFixture(
            "https",
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("server.key"),
            "--client-cert-auth",
            "--trusted-ca-file=" + certificates.file("ca.crt"),
            "--client-crl-file=" + certificates.file("revoked.crl"),
            "--client-cert-allowed-hostname=alice.example,carol.example") {
          @Override
          void prepare(String address) throws Exception {
            certificates.issue("server", "IP:" + address);
          }
        }) {
      assertThat(etcdctl(listeners, "https", credentials(certificates, "alice", "get", "whoami")))
          .endsWith("TLSv1.3 1\n");
      assertThat(curl(listeners, "https", curlCredentials(certificates, "alice")))
          .startsWith("200 2");
      for (String rejected : List.of("bob", "carol", "mallory")) {
        assertThat(curlFailure(listeners, "https", curlCredentials(certificates, rejected)))
            .as(rejected)
            .isNotEmpty();
      }
      assertThat(curlFailure(listeners, "https", "--cacert", certificates.file("ca.crt")))
          .isNotEmpty();
    }
  }

  /// etcd took revoked certificates on URLs for HTTP alone.
  @Test
  void revokedCertificate_isRejectedOnUrlsForHttpAlone() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("alice", "DNS:alice.example");
    certificates.issue("carol", "DNS:carol.example");
    certificates.revoke("carol");
    try (var listeners =
        new ListenersFixture(
            "https",
            "--listen-client-http-urls=https://@address:" + ListenersFixture.HTTP_PORT,
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("server.key"),
            "--client-cert-auth",
            "--trusted-ca-file=" + certificates.file("ca.crt"),
            "--client-crl-file=" + certificates.file("revoked.crl")) {
          @Override
          void prepare(String address) throws Exception {
            certificates.issue("server", "IP:" + address);
          }
        }) {
      String url = "https://" + listeners.address + ":" + ListenersFixture.HTTP_PORT + "/health";
      assertThat(exitCode(url, curlCredentials(certificates, "alice"))).isZero();
      assertThat(exitCode(url, curlCredentials(certificates, "carol"))).isNotZero();
      assertThat(exitCode(url, "--cacert", certificates.file("ca.crt"))).isNotZero();
    }
  }

  /// Of a session that is resumed the JDK asks no trust manager.
  @Test
  void revokedCertificate_isRejectedInAResumedSession() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("carol", "DNS:carol.example");
    for (String version : List.of("-tls1_2", "-tls1_3")) {
      certificates.issue("alice", "DNS:alice.example");
      certificates.revoke("carol");
      try (var listeners =
          secure(
              certificates,
              "--client-cert-auth",
              "--trusted-ca-file=" + certificates.file("ca.crt"),
              "--client-crl-file=" + certificates.file("revoked.crl"))) {
        String session = certificates.file("session" + version);
        assertThat(bodyHandler(listeners, certificates, version, "-sess_out", session))
            .contains("New, TLS", "\"health\":\"true\"");
        assertThat(bodyHandler(listeners, certificates, version, "-sess_in", session))
            .contains("Reused, TLS", "\"health\":\"true\"");
        certificates.revoke("alice");
        Await.until(
            "the session is rejected",
            BOUND,
            () ->
                !bodyHandler(listeners, certificates, version, "-sess_in", session)
                    .contains("health"));
      }
    }
  }

  /// What openssl prints of a TLS connection and the answer on it.
  private static String bodyHandler(
      ListenersFixture listeners, Certificates certificates, String version, String... more) {
    return Program.command(
            "openssl",
            "s_client",
            version,
            "-ign_eof",
            "-connect",
            listeners.address + ":" + ListenersFixture.PORT,
            "-CAfile",
            certificates.file("ca.crt"),
            "-cert",
            certificates.file("alice.crt"),
            "-key",
            certificates.file("alice.key"))
        .with(more)
        .run(
            "GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
                .getBytes(StandardCharsets.US_ASCII),
            BOUND)
        .output();
  }

  private static int exitCode(String url, String... arguments) {
    var command = new ArrayList<>(List.of("curl", "-sS", "--max-time", "100", url));
    command.addAll(List.of(arguments));
    return Program.command(command).run(BOUND).exitCode();
  }

  /// Whoever connects and says nothing does not keep a place.
  @Test
  void silentConnection_isClosed_withTlsAndWithout() throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("server", "DNS:localhost");
    for (String scheme : List.of("http", "https")) {
      try (var listeners =
              new ListenersFixture(
                  scheme,
                  "--cert-file=" + certificates.file("server.crt"),
                  "--key-file=" + certificates.file("server.key")) {
                @Override
                ClientTimeouts timeouts() {
                  return new ClientTimeouts(300, 15_000, 60_000, 2_000);
                }
              };
          var socket = new Socket()) {
        socket.connect(new InetSocketAddress(listeners.address, ListenersFixture.PORT));
        socket.setSoTimeout((int) BOUND.toMillis());
        assertThat(socket.getInputStream().read()).as(scheme).isEqualTo(-1);
      }
    }
  }

  @Test
  void json_overEveryProtocol() throws Exception {
    try (var listeners = new ListenersFixture("http")) {
      for (String version : List.of("--http1.0", "--http1.1", "--http2-prior-knowledge")) {
        assertThat(json(listeners, "http", version)).as(version).isEqualTo(PUT_DONE);
      }
    }
    var certificates = new Certificates(directory);
    try (var listeners = secure(certificates)) {
      assertThat(json(listeners, "https", "--cacert", certificates.file("ca.crt")))
          .isEqualTo(PUT_DONE);
    }
  }

  @Test
  void longJson_overHttp2() throws Exception {
    try (var listeners = new ListenersFixture("http")) {
      String value = Base64.getEncoder().encodeToString(new byte[1_500_000]);
      Path body = directory.resolve("body.json");
      Files.writeString(body, "{\"key\":\"YQ==\",\"value\":\"" + value + "\"}");
      String http2 = "--http2-prior-knowledge";
      assertThat(post(listeners, "http", "put", "@" + body, http2)).isEqualTo(PUT_DONE);
      assertThat(post(listeners, "http", "range", "{\"key\":\"YQ==\"}", http2)).contains(value);
      Files.writeString(body, "{\"value\":\"" + value.repeat(3));
      assertThat(post(listeners, "http", "put", "@" + body, http2))
          .contains("grpc: received message larger than max");
    }
  }

  /// The pair that a member makes itself encrypts, names the member's address, and stays.
  @Test
  void ownCertificate() throws Exception {
    Path fixtures = directory.resolve("data/fixtures/client");
    String first;
    try (var listeners =
        new ListenersFixture("https", "--auto-tls", "--data-dir=" + directory + "/data")) {
      assertThat(curl(listeners, "https", "-k")).startsWith("200 2 ");
      assertThat(curl(listeners, "https", "--cacert", fixtures + "/cert.pem")).startsWith("200 2 ");
      assertThat(curlFailure(listeners, "https")).contains("certificate");
      assertThat(
              etcdctl(
                  listeners,
                  "https",
                  "--insecure-transport=false",
                  "--insecure-skip-tls-verify",
                  "put",
                  "a",
                  "b"))
          .isEqualTo("OK\n");
      first = Files.readString(fixtures.resolve("cert.pem"));
    }
    assertThat(Files.getPosixFilePermissions(fixtures.resolve("key.pem")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    Program.Result shown =
        Program.command("openssl", "x509", "-in", fixtures + "/cert.pem", "-noout", "-text")
            .run(BOUND);
    assertThat(shown.output())
        .contains("Issuer: O = kvorum", "ecdsa-with-SHA256", "IP Address:127.")
        .contains("TLS Web Server Authentication, TLS Web Client Authentication");
    try (var listeners =
        new ListenersFixture("https", "--auto-tls", "--data-dir=" + directory + "/data")) {
      assertThat(curl(listeners, "https", "-k")).startsWith("200 2 ");
      assertThat(Files.readString(fixtures.resolve("cert.pem"))).isEqualTo(first);
    }
  }

  @Test
  void chosenVersionsAndCiphers() throws Exception {
    var certificates = new Certificates(directory);
    String[] trust = {"--cacert", certificates.file("ca.crt")};
    try (var listeners =
        secure(
            certificates,
            "--tls-max-version=TLS1.2",
            "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,"
                + "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305")) {
      for (String cipher :
          List.of("ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305")) {
        assertThat(curl(listeners, "https", with(trust, "--ciphers", cipher))).startsWith("200 ");
      }
      curlFailure(listeners, "https", with(trust, "--ciphers", "ECDHE-ECDSA-AES128-GCM-SHA256"));
      curlFailure(listeners, "https", with(trust, "--tlsv1.3"));
    }
    try (var listeners = secure(certificates, "--tls-min-version=TLS1.3")) {
      assertThat(curl(listeners, "https", trust)).startsWith("200 ");
      curlFailure(listeners, "https", with(trust, "--tls-max", "1.2"));
    }
  }

  /// Renewal is noticed by those who connect; who is connected goes on.
  @Test
  void renewedCertificate_isShownToNewConnections() throws Exception {
    var certificates = new Certificates(directory);
    try (var listeners = secure(certificates)) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(listeners.address, ListenersFixture.PORT)
              .sslContext(clientTls(certificates, ""))
              .build();
      try {
        var kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(BOUND);
        RangeRequest whoami =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("whoami")).build();
        assertThat(kv.range(whoami).getCount()).isEqualTo(1);
        certificates.authority("ca");
        certificates.issue("server", "IP:" + listeners.address);
        String[] trust = {"--cacert", certificates.file("ca.crt")};
        Await.until(
            "the new certificate is shown",
            BOUND,
            () -> runCurl(listeners, "https", trust).exitCode() == 0);
        assertThat(kv.range(whoami).getCount()).isEqualTo(1);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static ListenersFixture secure(Certificates certificates, String... flags) {
    return new ListenersFixture(
        "https",
        with(
            flags,
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("server.key"))) {
      @Override
      void prepare(String address) throws Exception {
        certificates.issue("server", "IP:" + address);
      }
    };
  }

  /// What a put by JSON answers.
  private static String json(ListenersFixture listeners, String scheme, String... arguments) {
    return post(listeners, scheme, "put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}", arguments);
  }

  private static String post(
      ListenersFixture listeners, String scheme, String path, String body, String... arguments) {
    var command = new ArrayList<>(List.of("curl", "-sS", "--max-time", "100", "-d", body));
    command.addAll(List.of(arguments));
    command.add(listeners.url(scheme) + "/v3/kv/" + path);
    Program.Result result = Program.command(command).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }

  private static String grpcPutAndGet(ListenersFixture listeners, @Nullable SslContext tls) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(listeners.address, ListenersFixture.PORT);
    ManagedChannel channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
    try {
      var client = KVGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
      ByteString key = ByteString.copyFromUtf8("grpc");
      client.put(PutRequest.newBuilder().setKey(key).setValue(key).build());
      assertThat(client.range(RangeRequest.newBuilder().setKey(key).build()).getKvs(0).getValue())
          .isEqualTo(key);
      return client
          .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("whoami")).build())
          .getKvs(0)
          .getValue()
          .toStringUtf8();
    } finally {
      channel.shutdownNow();
    }
  }

  private static SslContext clientTls(Certificates certificates, String name) throws Exception {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .trustManager(new File(certificates.file("ca.crt")))
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    "h2"));
    return (name.isEmpty()
            ? builder
            : builder.keyManager(
                new File(certificates.file(name + ".crt")),
                new File(certificates.file(name + ".key"))))
        .build();
  }

  private static String[] credentials(Certificates certificates, String name, String... command) {
    return with(
        new String[] {
          "--cacert=" + certificates.file("ca.crt"),
          "--cert=" + certificates.file(name + ".crt"),
          "--key=" + certificates.file(name + ".key")
        },
        command);
  }

  private static String[] curlCredentials(Certificates certificates, String name) {
    return new String[] {
      "--cacert", certificates.file("ca.crt"),
      "--cert", certificates.file(name + ".crt"),
      "--key", certificates.file(name + ".key")
    };
  }

  private static String[] with(String[] first, String... more) {
    var all = new ArrayList<>(List.of(first));
    all.addAll(List.of(more));
    return all.toArray(String[]::new);
  }

  private static String etcdctl(ListenersFixture listeners, String scheme, String... arguments) {
    var command = new ArrayList<>(List.of("etcdctl", "--endpoints=" + listeners.url(scheme)));
    command.addAll(List.of(arguments));
    Program.Result result = Program.command(command).withLongTimeouts().run(BOUND);
    return result.output() + result.errors();
  }

  /// Status, HTTP version and body of `/health`.
  private static String curl(ListenersFixture listeners, String scheme, String... arguments) {
    Program.Result result = runCurl(listeners, scheme, arguments);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }

  private static String curlFailure(
      ListenersFixture listeners, String scheme, String... arguments) {
    Program.Result result = runCurl(listeners, scheme, arguments);
    assertThat(result.exitCode()).as(result.output()).isNotZero();
    return result.errors();
  }

  private static Program.Result runCurl(
      ListenersFixture listeners, String scheme, String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                "curl",
                "-sS",
                "--max-time",
                "100",
                "-w",
                "%{stderr}%{http_code} %{http_version} "));
    command.addAll(List.of(arguments));
    command.add(listeners.url(scheme) + "/health");
    Program.Result result = Program.command(command).run(BOUND);
    return new Program.Result(
        result.exitCode(), result.rawErrors() + result.rawOutput(), result.rawErrors());
  }
}
