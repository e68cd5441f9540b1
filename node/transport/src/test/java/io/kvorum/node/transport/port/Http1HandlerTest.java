package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class Http1HandlerTest {

  private static final int REQUESTS = 50;
  private static final String REQUEST = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

  /// Opens a port that runs `work` on its event loop for each request.
  private static SocketAddress serve(EventLoops loops, Consumer<EventLoop> work)
      throws InterruptedException {
    var connections = new Http1Connections(ClientTimeouts.USUAL);
    return new ServerBootstrap()
        .group(loops.group().next())
        .channel(loops.serverChannel())
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel connection) {
                var first = new ChannelInboundHandlerAdapter();
                connection.pipeline().addLast(first);
                new ClientMemory(Machine.ofProcess(), Long.MAX_VALUE).open(connection);
                connections.install(
                    connection.pipeline().context(first),
                    _ -> {
                      work.accept(connection.eventLoop());
                      return CompletableFuture.completedFuture(HttpAnswer.text(200, "ok"));
                    });
              }
            })
        .bind(InetAddress.getLoopbackAddress(), 0)
        .sync()
        .channel()
        .localAddress();
  }

  private static void workForARound() {
    long began = System.nanoTime();
    while (System.nanoTime() - began < LoopRounds.ROUND_NANOS) {
      Thread.onSpinWait();
    }
  }

  @Test
  void requestsBehindOneAnother_leaveTheLoopToOthersAfterEach() throws Exception {
    var answered = new AtomicInteger();
    var answeredBeforeOthers = new CompletableFuture<Integer>();
    try (EventLoops loops = EventLoops.start("requests");
        var client = new Socket()) {
      client.connect(
          serve(
              loops,
              loop -> {
                if (answered.incrementAndGet() == 1) {
                  var _ =
                      loop.schedule(
                          () -> answeredBeforeOthers.complete(answered.get()),
                          0,
                          TimeUnit.NANOSECONDS);
                }
              }));
      client.getOutputStream().write(REQUEST.repeat(REQUESTS).getBytes(StandardCharsets.US_ASCII));
      assertThat(answeredBeforeOthers.get(2, TimeUnit.MINUTES)).isEqualTo(1);
    }
  }

  /// The loop may serve one request as it reads its sockets, and one as it runs its tasks.
  @Test
  void costlyRequestsOfManyConnections_leaveTheLoopToItsTimers() throws Exception {
    var sinceTimer = new AtomicInteger();
    var most = new AtomicInteger();
    var clients = new ArrayList<Socket>();
    try (EventLoops loops = EventLoops.start("requests")) {
      SocketAddress port =
          serve(
              loops,
              loop -> {
                most.accumulateAndGet(sinceTimer.incrementAndGet(), Math::max);
                var _ = loop.schedule(() -> sinceTimer.set(0), 0, TimeUnit.NANOSECONDS);
                workForARound();
              });
      for (int i = 0; i < REQUESTS; i++) {
        clients.add(new Socket());
        clients.getLast().connect(port);
        clients.getLast().getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
      }
      for (Socket client : clients) {
        assertThat(client.getInputStream().readNBytes(12))
            .asString(StandardCharsets.US_ASCII)
            .isEqualTo("HTTP/1.1 200");
      }
      assertThat(most.get()).isLessThanOrEqualTo(2);
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }
}
