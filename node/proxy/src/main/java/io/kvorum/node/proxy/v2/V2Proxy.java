package io.kvorum.node.proxy.v2;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Url;
import io.kvorum.node.config.V2ProxyConfig;
import io.kvorum.node.net.dns.Hosts;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.transport.http.BufferedBody;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Upload;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.port.Listener;
import io.kvorum.node.transport.port.Ports;
import io.kvorum.node.transport.tls.ServerTls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Forwards HTTP requests from the client ports to the members of a cluster, and keeps its member
/// list up to date.
public final class V2Proxy implements HttpHandler, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(V2Proxy.class);

  /// Enough for a v2 value and its form encoding.
  private static final int MAX_BODY_BYTES = 4 << 20;

  /// The memory of a forwarded request: its thread, and the buffers of its connection to a member.
  private static final int FORWARDING_BYTES = 64 << 10;

  /// The status with which a Kvorum member rejects a request for another cluster.
  private static final int MISDIRECTED = 421;

  private static final String OWN_PAGE = "/v2/config/local/proxy";
  private static final int BUFFER_BYTES = 8 << 10;

  /// Headers that are not forwarded: hop-by-hop headers, those that the HTTP client sets, and those
  /// of CORS, which the proxy decides itself.
  private static final Set<String> OWN =
      Set.of(
          "access-control-allow-headers",
          "access-control-allow-methods",
          "access-control-allow-origin",
          "connection",
          "content-length",
          "expect",
          "host",
          "keep-alive",
          "origin",
          "proxy-authenticate",
          "proxy-authorization",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade");

  private final V2ProxyConfig settings;
  private final ClusterFile file;
  private final V2Endpoints endpoints;
  private final HttpClient http;
  private final V2MemberLookup members;
  private final EventLoops loops = EventLoops.start("proxy-io");
  private final Ports ports;
  private final Thread refreshing;
  private volatile List<URI> peerUrls;

  /// The ID of the cluster that `peerUrls` belong to; empty while it is unknown.
  private volatile String clusterId = "";

  /// Set when another cluster has answered. It may be the successor of this one.
  private final BlockingQueue<Boolean> refreshIsDue = new ArrayBlockingQueue<>(1);

  private V2Proxy(
      NodeConfig config, List<URI> peerUrls, @Nullable ServerTls tls, V2MemberLookup.Probe probe) {
    Machine machine = Machine.ofProcess();
    this.ports =
        new Ports(
            machine,
            loops,
            new GrpcMetrics(new PrometheusRegistry(), false, machine.protections()),
            tls,
            new Ports.Limits(MAX_BODY_BYTES, config.calls(), false));
    this.settings = config.proxy();
    this.file = ClusterFile.in(config.dataDirectory());
    this.peerUrls = List.copyOf(peerUrls);
    this.endpoints = new V2Endpoints(settings.failureWait().toNanos());
    this.http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(settings.dialTimeout())
            .build();
    this.members = new V2MemberLookup(http, probe);
    this.refreshing = Thread.ofVirtual().name("proxy-refresh").unstarted(this::refresh);
  }

  /// Opens the client ports.
  ///
  /// @param peerUrls the peer URLs to fetch the member list from
  /// @param tls the TLS for secure listeners
  /// @param probe fetches the member list from Kvorum members
  public static V2Proxy start(
      NodeConfig config, List<URI> peerUrls, @Nullable ServerTls tls, V2MemberLookup.Probe probe) {
    var proxy = new V2Proxy(config, peerUrls, tls, probe);
    proxy.file.write(proxy.peerUrls);
    var urls = new ArrayList<Url>(config.listen().clientUrls());
    urls.addAll(config.listen().clientHttpUrls());
    var content = new Ports.Content(List.of(), proxy, config.browserGuard());
    Listener.of(urls).forEach(each -> proxy.ports.listen(each, content));
    proxy.refreshing.start();
    LOG.atInfo().addKeyValue("peer-urls", peerUrls).log("proxy: serving clients");
    return proxy;
  }

  /// Keeps the member list up to date.
  private void refresh() {
    try {
      while (true) {
        Optional<V2MemberLookup.Urls> found = members.ask(clusterId, peerUrls);
        found.ifPresent(this::follow);
        var _ =
            refreshIsDue.poll(
                found.isPresent()
                    ? settings.refreshInterval().toNanos()
                    : Math.min(settings.refreshInterval().toNanos(), TimeUnit.SECONDS.toNanos(1)),
                TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void follow(V2MemberLookup.Urls found) {
    clusterId = found.clusterId();
    endpoints.replace(found.clients());
    if (!found.peers().equals(peerUrls)) {
      peerUrls = found.peers();
      file.write(peerUrls);
      LOG.atInfo()
          .addKeyValue("client-urls", found.clients())
          .log("proxy: the member list changed");
    }
  }

  @Override
  public @Nullable HandlerFactory handlerFactory(HttpCall call) {
    boolean isAllowed =
        settings.mode() != V2ProxyConfig.Mode.READONLY || call.method().equals("GET");
    return isAllowed && call.rawPath().startsWith("/") && !call.path().equals(OWN_PAGE)
        ? reply -> new Forwarding(call, reply)
        : null;
  }

  @Override
  public CompletableFuture<HttpAnswer> answer(HttpCall call) {
    return CompletableFuture.completedFuture(
        call.path().equals(OWN_PAGE)
            ? HttpAnswer.of(call.method().equals("GET") ? 200 : 405, HttpAnswer.JSON, description())
            : HttpAnswer.text(501, "Not Implemented"));
  }

  private String description() {
    ObjectNode json = JsonTrees.newObject();
    ArrayNode urls = json.putArray("endpoints");
    endpoints.usable(System.nanoTime()).forEach(url -> urls.add(url.toString()));
    return JsonTrees.write(json) + "\n";
  }

  /// One request. A virtual thread talks to the members, and replies through the event loop.
  private final class Forwarding extends BufferedBody {
    private final HttpCall call;
    private final Permit bodyMemory = reply.memory().permit();
    private @Nullable Thread work;

    Forwarding(HttpCall call, HttpReply reply) {
      super(reply, call.maxBodyBytes(MAX_BODY_BYTES));
      this.call = call;
      read();
    }

    @Override
    protected void tooLong() {
      reply.answer(HttpAnswer.text(413, "httpproxy: the request is too large"));
    }

    @Override
    public boolean outlivesInput() {
      return !call.parameter("wait").equals("true");
    }

    @Override
    protected void whole(byte[] body) {
      bodyMemory.forceAcquire(Upload.COPIES * (long) body.length);
      reply.memory().keep(FORWARDING_BYTES);
      work = Thread.startVirtualThread(() -> run(body));
    }

    @Override
    protected void left() {
      if (work != null) {
        work.interrupt();
        work = null;
        bodyMemory.close();
        reply.memory().keep(-FORWARDING_BYTES);
      }
    }

    private void run(byte[] body) {
      try {
        forward(body);
      } catch (IllegalArgumentException _) {
        reject(400, "httpproxy: invalid URL or header");
      } catch (IOException | InterruptedException _) {
        // The member or the client has left.
      } catch (RuntimeException failure) {
        LOG.warn("proxy: a request has failed", failure);
      } finally {
        // This does nothing to a complete response.
        reply.memory().execute(reply::breakOff);
        reply.memory().execute(this::left);
      }
    }

    private void forward(byte[] body) throws IOException, InterruptedException {
      List<URI> usable = endpoints.usable(System.nanoTime());
      if (usable.isEmpty()) {
        reject(503, "httpproxy: zero endpoints currently available");
        return;
      }
      for (URI url : usable) {
        String meant = clusterId;
        HttpResponse<InputStream> response;
        try {
          response =
              http.send(request(call, url, body, meant), HttpResponse.BodyHandlers.ofInputStream());
        } catch (IOException e) {
          endpoints.failed(url, System.nanoTime());
          LOG.warn("proxy: {} does not answer: {}", url, e.toString());
          if (!mayRepeat(call.method(), e)) {
            break;
          }
          continue;
        }
        if (response.headers().firstValue(HttpAnswer.NO_EFFECT.getKey()).isPresent()
            && !url.equals(usable.getLast())) {
          response.body().close();
          continue;
        }
        String found = response.headers().firstValue(V2MemberLookup.CLUSTER_ID).orElse(meant);
        if (meant.isEmpty() || meant.equals(found)) {
          copy(response, body.length);
          return;
        }
        response.body().close();
        endpoints.failed(url, System.nanoTime());
        var _ = refreshIsDue.offer(true);
        LOG.warn(
            "proxy: {} leads to cluster {}, not to {}; check its DNS record", url, found, meant);
        // etcd ignores the header. After a restore, each of its members would apply the write.
        if (response.statusCode() != MISDIRECTED && !isRead(call.method())) {
          break;
        }
      }
      reject(502, "httpproxy: unable to get response from any endpoint");
    }

    /// Streams a response to the client as it arrives, because watch responses may never end.
    private void copy(HttpResponse<InputStream> response, long bodyBytes)
        throws IOException, InterruptedException {
      // The response refers to its request. A watch must not make others wait for that memory.
      reply.memory().execute(() -> reply.memory().keep(2 * bodyBytes));
      bodyMemory.close();
      try (InputStream in = response.body()) {
        reply.memory().execute(() -> reply.begin(head(response)));
        var written = new Semaphore(0);
        var buffer = new byte[BUFFER_BYTES];
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
          ByteBuf chunk = Unpooled.copiedBuffer(buffer, 0, read);
          reply.memory().execute(() -> reply.write(chunk, written::release));
          written.acquire();
        }
        reply.memory().execute(reply::end);
      } finally {
        reply.memory().execute(() -> reply.memory().keep(-2 * bodyBytes));
      }
    }

    private void reject(int status, String text) {
      reply.memory().execute(() -> reply.answer(HttpAnswer.text(status, text)));
    }
  }

  /// Whether a retry is safe. A write that was sent but not answered may have been applied.
  private static boolean mayRepeat(String method, IOException failure) {
    return isRead(method)
        || failure instanceof ConnectException
        || failure instanceof HttpConnectTimeoutException;
  }

  private static boolean isRead(String method) {
    return method.equals("GET") || method.equals("HEAD");
  }

  private HttpRequest request(HttpCall call, URI member, byte[] body, String meant)
      throws IOException {
    String query = call.rawQuery().isEmpty() ? "" : "?" + call.rawQuery();
    // Resolving a path that starts with two slashes would let the client choose the host.
    URI target = URI.create(member.resolve("/") + call.rawPath().substring(1) + query);
    var request =
        HttpRequest.newBuilder(Hosts.dialable(target))
            .method(
                call.method(),
                body.length == 0
                    ? HttpRequest.BodyPublishers.noBody()
                    : HttpRequest.BodyPublishers.ofByteArray(body));
    if (!settings.readTimeout().isZero()) {
      request.timeout(settings.readTimeout());
    }
    call.headers()
        .forEach((name, value) -> {
          if (!OWN.contains(name) && !name.startsWith(":")) {
            request.header(name, value);
          }
        });
    if (call.client().address() instanceof InetSocketAddress client) {
      request.header("X-Forwarded-For", client.getAddress().getHostAddress());
    }
    if (!meant.isEmpty()) {
      request.setHeader(V2MemberLookup.CLUSTER_ID, meant);
    }
    return request.build();
  }

  private static HttpAnswer head(HttpResponse<?> response) {
    return HttpAnswer.empty(response.statusCode())
        .with(
            response.headers().map().entrySet().stream()
                .map(each ->
                    Map.entry(
                        each.getKey().toLowerCase(Locale.ROOT), String.join(", ", each.getValue())))
                .filter(
                    each -> each.getKey().equals("content-length") || !OWN.contains(each.getKey()))
                .toList());
  }

  @Override
  public void close() {
    refreshing.interrupt();
    ports.close(0);
    http.shutdownNow();
    loops.close();
  }
}
