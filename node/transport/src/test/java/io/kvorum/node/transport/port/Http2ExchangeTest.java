package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.testkit.Loopback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class Http2ExchangeTest {

  private static final int PORT = 2379;
  private static final int REQUESTS = 50;

  private final AtomicInteger sinceTimer = new AtomicInteger();
  private final AtomicInteger most = new AtomicInteger();
  private final CountDownLatch unserved = new CountDownLatch(REQUESTS);

  /// The loop may serve one request as it reads its sockets, and one as it runs its tasks.
  @Test
  void costlyRequestsInOneRead_leaveTheLoopToItsTimers() throws Exception {
    var address = new InetSocketAddress(Loopback.next(PORT), PORT);
    var calls = new NodeConfig.Calls(REQUESTS, Duration.ZERO, Duration.ZERO, Duration.ZERO);
    var metrics = new GrpcMetrics(new PrometheusRegistry(), false, new Protections());
    try (EventLoops loops = EventLoops.start("requests")) {
      var ports =
          new Ports(
              Machine.ofProcess(), loops, metrics, null, new Ports.Limits(1 << 20, calls, false));
      HttpHandler pages = _ -> costlyPage();
      ports.listen(
          new Listener("test", address, true, false),
          new Ports.Content(List.of(), pages, BrowserGuard.DEFAULT));
      try (var client = new Socket()) {
        client.connect(address);
        client.getOutputStream().write(requests());
        assertThat(unserved.await(2, TimeUnit.MINUTES)).isTrue();
      } finally {
        ports.close(0);
      }
    }
    assertThat(most.get()).isLessThanOrEqualTo(2);
  }

  private CompletableFuture<HttpAnswer> costlyPage() {
    var loop = CurrentExecutor.orImmediate();
    most.accumulateAndGet(sinceTimer.incrementAndGet(), Math::max);
    var _ = loop.schedule(() -> sinceTimer.set(0), 0, TimeUnit.NANOSECONDS);
    LoopRounds.ofClients(loop).charge(LoopRounds.ROUND_NANOS);
    unserved.countDown();
    return CompletableFuture.completedFuture(HttpAnswer.text(200, "ok"));
  }

  /// The preface, empty settings, and a stream with `GET /` for each request.
  private static byte[] requests() {
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    bytes.writeBytes(HexFormat.of().parseHex("000000040000000000"));
    for (int i = 0; i < REQUESTS; i++) {
      bytes.writeBytes(HexFormat.of().parseHex("0000030105%08x828684".formatted(2 * i + 1)));
    }
    return bytes.toByteArray();
  }
}
