package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.tls.ClientTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Sends an HTTP GET to the first member that responds, and returns it unchanged.
final class UpstreamHttpClient {

  private static final Duration BOUND = Duration.ofSeconds(5);

  /// A member's metrics take a few hundred kilobytes.
  private static final long MAX_BYTES = 16 << 20;

  private final Supplier<List<Endpoint>> members;

  /// Supplies the current TLS context; null for plaintext.
  private final @Nullable Supplier<SSLContext> tls;

  /// The TLS context that `client` was built with.
  private @Nullable SSLContext clientTls;

  private @Nullable HttpClient client;

  /// @param secure whether connections to members use TLS
  UpstreamHttpClient(
      Supplier<List<Endpoint>> members, boolean secure, ProxyConfig.Dialling dialling) {
    this.members = members;
    this.tls = secure ? ClientTls.contextOfProxy(dialling.tls()) : null;
  }

  /// Tries the members in random order until one responds.
  CompletableFuture<HttpAnswer> fetch(String path) {
    var order = new ArrayList<>(members.get());
    Collections.shuffle(order);
    return fetch(path, order);
  }

  private CompletableFuture<HttpAnswer> fetch(String path, List<Endpoint> left) {
    if (left.isEmpty()) {
      return CompletableFuture.completedFuture(
          HttpAnswer.text(503, "no member responded to GET " + path + "\n"));
    }
    // If the JDK rejects one endpoint's URL, the next endpoint is still tried.
    return CompletableFuture.completedFuture(left.getFirst())
        .thenCompose(endpoint -> url(endpoint, path))
        .thenCompose(this::ask)
        .thenApply(UpstreamHttpClient::copied)
        .exceptionallyCompose(_ -> fetch(path, left.subList(1, left.size())));
  }

  private CompletableFuture<HttpResponse<byte[]>> ask(URI url) {
    return http()
        .sendAsync(
            HttpRequest.newBuilder(url).timeout(BOUND).build(),
            HttpResponse.BodyHandlers.limiting(HttpResponse.BodyHandlers.ofByteArray(), MAX_BYTES));
  }

  /// Returns an HTTP client with the current TLS files.
  private synchronized HttpClient http() {
    SSLContext now = tls == null ? null : tls.get();
    HttpClient open = client;
    if (open == null || (now != null && !now.equals(clientTls))) {
      HttpClient.Builder builder =
          HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(BOUND);
      if (now != null) {
        builder.sslContext(now);
      }
      open = builder.build();
      client = open;
      clientTls = now;
    }
    return open;
  }

  private CompletableFuture<URI> url(Endpoint endpoint, String path) {
    var members = new Endpoint(Endpoint.Scheme.NONE, hostOf(endpoint), endpoint.port());
    URI named = URI.create((tls == null ? "http://" : "https://") + members.authority() + path);
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Hosts.dialable(named);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        task -> Thread.ofVirtual().start(task));
  }

  private static String hostOf(Endpoint endpoint) {
    return endpoint.host().isEmpty() ? "127.0.0.1" : endpoint.host();
  }

  private static HttpAnswer copied(HttpResponse<byte[]> response) {
    return HttpAnswer.of(
        response.statusCode(),
        response.headers().firstValue("Content-Type").orElse(HttpAnswer.TEXT),
        ByteString.copyFrom(response.body()));
  }
}
