package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/// One of a container's probes with Kubernetes' defaults.
///
/// @param check the probe's action
record Probe(
    Check check,
    int initialDelaySeconds,
    int periodSeconds,
    int timeoutSeconds,
    int successThreshold,
    int failureThreshold) {

  /// The action of a probe.
  sealed interface Check {}

  record HttpGet(URI uri) implements Check {}

  record TcpSocket(String address, int port) implements Check {}

  record Exec(List<String> command, ContainerExec inside) implements Check {}

  /// The container's probe of this kind, such as `startupProbe`, if it has one.
  static Optional<Probe> of(JsonNode container, String kind, String address, ContainerExec inside) {
    JsonNode probe = Json.at(container, kind);
    return probe == null
        ? Optional.empty()
        : Optional.of(
            new Probe(
                check(container, probe, address, inside),
                (int) Json.number(probe, 0, "initialDelaySeconds"),
                (int) Json.number(probe, 10, "periodSeconds"),
                (int) Json.number(probe, 1, "timeoutSeconds"),
                (int) Json.number(probe, 1, "successThreshold"),
                (int) Json.number(probe, 3, "failureThreshold")));
  }

  private static Check check(
      JsonNode container, JsonNode probe, String address, ContainerExec inside) {
    if (Json.has(probe, "httpGet")) {
      String scheme = Json.lower(Json.text(probe, "httpGet", "scheme"));
      String path = Json.text(probe, "httpGet", "path");
      return new HttpGet(
          URI.create(
              "%s://%s:%d%s%s"
                  .formatted(
                      scheme.isEmpty() ? "http" : scheme,
                      address,
                      port(container, Json.text(probe, "httpGet", "port")),
                      path.startsWith("/") ? "" : "/",
                      path)));
    }
    if (Json.has(probe, "tcpSocket")) {
      return new TcpSocket(address, port(container, Json.text(probe, "tcpSocket", "port")));
    }
    if (Json.has(probe, "exec")) {
      return new Exec(Json.texts(probe, "exec", "command"), inside);
    }
    throw new ContainerCommand.Missing("a probe needs httpGet, tcpSocket or exec");
  }

  private static int port(JsonNode container, String port) {
    return PodJson.port(container, port)
        .orElseThrow(() -> new ContainerCommand.Missing("a probe names the unknown port " + port));
  }

  /// Runs the probe once. Returns the failure, or empty on success.
  Optional<String> failure() {
    try {
      return switch (check) {
        case HttpGet http -> httpFailure(http.uri());
        case TcpSocket tcp -> tcpFailure(tcp);
        case Exec exec -> execFailure(exec);
      };
    } catch (IOException e) {
      return Optional.of(check + ": " + e.getMessage());
    }
  }

  private Optional<String> httpFailure(URI uri) throws IOException {
    var connection = (HttpURLConnection) uri.toURL().openConnection();
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(TrustingTls.CONTEXT.getSocketFactory());
      https.setHostnameVerifier((_, _) -> true);
    }
    connection.setConnectTimeout(timeoutSeconds * 1_000);
    connection.setReadTimeout(timeoutSeconds * 1_000);
    connection.setInstanceFollowRedirects(false);
    try {
      int status = connection.getResponseCode();
      return status >= 200 && status < 400
          ? Optional.empty()
          : Optional.of("HTTP probe failed with statuscode: " + status);
    } finally {
      connection.disconnect();
    }
  }

  private Optional<String> tcpFailure(TcpSocket tcp) throws IOException {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(tcp.address(), tcp.port()), timeoutSeconds * 1_000);
      return Optional.empty();
    }
  }

  private Optional<String> execFailure(Exec exec) throws IOException {
    Process process = exec.inside().start(exec.command());
    try {
      if (!process.waitFor(timeoutSeconds, TimeUnit.SECONDS)) {
        return Optional.of("exec probe timed out");
      }
      return process.exitValue() == 0
          ? Optional.empty()
          : Optional.of("exec probe exited with code " + process.exitValue());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of("exec probe interrupted");
    } finally {
      process.destroyForcibly();
    }
  }

  /// Kubernetes' probes don't check certificates.
  private static final class TrustingTls {
    static final SSLContext CONTEXT = context();

    private static SSLContext context() {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new TrustAll()}, new SecureRandom());
        return context;
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this JDK has no TLS", e);
      }
    }
  }

  private static final class TrustAll implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
