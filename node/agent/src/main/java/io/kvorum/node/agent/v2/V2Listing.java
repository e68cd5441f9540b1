package io.kvorum.node.agent.v2;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/// Looks for a key through API v2 itself, which is all that etcd and Kvorum 0.1.0 offer.
///
/// A listing omits the names that begin with `_`. Only the member's last events tell of those.
final class V2Listing implements AutoCloseable {

  /// How many events a member keeps.
  private static final int HISTORY = 1_000;

  /// A watch has a past event at once. Nothing but its silence shows that there is none.
  private static final Duration EVENT_WAIT = Duration.ofSeconds(1);

  /// The start of a listing shows whether it has a node. An event has two values.
  private static final int LISTING_BYTES = 1 << 10;

  private static final int EVENT_BYTES = 32 << 20;

  /// The status, the headers and the body of an answer to a request in HTTP/1.0.
  private static final Pattern ANSWER =
      Pattern.compile("(?s)HTTP/1\\.[01] (\\d{3})(.*?)\r\n\r\n(.*)");

  private static final Pattern INDEX = Pattern.compile("(?im)^x-etcd-index: (\\d+)");
  private static final int HEADER_BYTES = 8 << 10;

  private final ClientEndpoint endpoint;
  private final boolean isSecure;
  private final HttpClient http;
  private final String base;
  private final long deadlineNanos;

  /// @param index the tree's; -1 if the answer is not one of API v2
  private record Answer(int status, long index, String body) {
    static final Answer NO_HTTP = new Answer(404, -1, "");

    boolean isOff() {
      return status == 404 && index < 0;
    }
  }

  V2Listing(ClientEndpoint endpoint, ClientConfig.Tls tls, Duration timeout) throws ClientFailure {
    this.endpoint = endpoint;
    isSecure = endpoint.secure() || tls.wanted();
    HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    http = (isSecure ? builder.sslContext(ClientChannels.context(tls)) : builder).build();
    base = (isSecure ? "https://" : "http://") + endpoint.authority() + "/v2/keys";
    deadlineNanos = System.nanoTime() + timeout.plus(EVENT_WAIT).toNanos();
  }

  /// For a member that is known to store keys: none if it does not serve API v2.
  V2Keys keysUnlessOff() {
    try {
      return get("/", LISTING_BYTES, timeLeft()).isOff() ? new V2Keys.None() : new V2Keys.Some();
    } catch (IOException | TimeoutException _) {
      return new V2Keys.Some();
    }
  }

  V2Keys keys() {
    try {
      Answer root = get("/", LISTING_BYTES, timeLeft());
      if (root.isOff()) {
        return new V2Keys.None();
      }
      if (root.status() != 200) {
        return new V2Keys.Unknown("/v2/keys answers with the status " + root.status());
      }
      return root.body().contains("\"nodes\"") || hasHiddenKey(root.index())
          ? new V2Keys.Some()
          : new V2Keys.None();
    } catch (IOException | TimeoutException | IllegalArgumentException e) {
      return new V2Keys.Unknown("cannot read /v2/keys: " + e);
    }
  }

  private boolean hasHiddenKey(long index) throws IOException, TimeoutException {
    var asked = new HashSet<String>();
    for (long next = Math.max(1, index - HISTORY + 1); next <= index; ) {
      Answer event;
      try {
        event = get("/?wait=true&recursive=true&waitIndex=" + next, EVENT_BYTES, EVENT_WAIT);
      } catch (TimeoutException _) {
        return false;
      }
      if (event.status() != 200 || timeLeft().isNegative()) {
        throw new IOException("its events cannot be read from index " + next);
      }
      JsonNode node = JsonTrees.parse(event.body()).path("node");
      String name = node.path("key").asText().replaceFirst("(?s)^/([^/]*).*", "$1");
      if (name.startsWith("_") && asked.add(name) && exists(name)) {
        return true;
      }
      next = Math.max(next, node.path("modifiedIndex").asLong()) + 1;
    }
    return false;
  }

  private boolean exists(String name) throws IOException, TimeoutException {
    String escaped = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    return get("/" + escaped, LISTING_BYTES, timeLeft()).status() != 404;
  }

  private Duration timeLeft() {
    return Duration.ofNanos(deadlineNanos - System.nanoTime());
  }

  /// The client's own timeout ends with the headers, and a watch sends those at once.
  private Answer get(String key, int maxBytes, Duration timeout)
      throws IOException, TimeoutException {
    var call =
        new FutureTask<>(
            () -> endpoint.isUnix() ? sendToSocket(key, maxBytes) : send(key, maxBytes));
    Thread.startVirtualThread(call);
    try {
      return call.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure && refusesHttp(failure)) {
        return Answer.NO_HTTP;
      }
      throw new IOException(e.getCause());
    } catch (InterruptedException e) {
      throw new IllegalStateException("nobody interrupts this thread", e);
    } finally {
      call.cancel(true);
    }
  }

  private Answer send(String key, int maxBytes) throws IOException, InterruptedException {
    var address = URI.create(base + key);
    HttpResponse<InputStream> response =
        http.send(
            HttpRequest.newBuilder(Hosts.dialable(address)).build(),
            HttpResponse.BodyHandlers.ofInputStream());
    try (InputStream body = response.body()) {
      return new Answer(
          response.statusCode(),
          response.headers().firstValueAsLong("x-etcd-index").orElse(-1),
          new String(body.readNBytes(maxBytes), StandardCharsets.UTF_8));
    }
  }

  /// The JDK's HTTP client cannot dial a unix socket. In HTTP/1.0, the answer has no chunks.
  private Answer sendToSocket(String key, int maxBytes) throws IOException {
    if (isSecure) {
      throw new SSLException("TLS over a unix socket is not supported here; use a TCP endpoint");
    }
    try (SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(endpoint.host()))) {
      String request = "GET /v2/keys" + key + " HTTP/1.0\r\nHost: localhost\r\n\r\n";
      socket.write(StandardCharsets.UTF_8.encode(request));
      byte[] bytes = Channels.newInputStream(socket).readNBytes(HEADER_BYTES + maxBytes);
      Matcher answer = ANSWER.matcher(new String(bytes, StandardCharsets.UTF_8));
      if (!answer.matches()) {
        return Answer.NO_HTTP;
      }
      Matcher index = INDEX.matcher(answer.group(2));
      return new Answer(
          Integer.parseInt(answer.group(1)),
          index.find() ? Long.parseLong(index.group(1)) : -1,
          answer.group(3));
    }
  }

  /// A port that serves only gRPC takes the connection, and then ends it.
  private static boolean refusesHttp(IOException failure) {
    return !(failure instanceof ConnectException || failure instanceof SSLException);
  }

  /// Also ends the calls that have timed out.
  @Override
  public void close() {
    http.shutdownNow();
  }
}
