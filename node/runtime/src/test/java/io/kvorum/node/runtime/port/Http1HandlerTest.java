package io.kvorum.node.runtime.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.runtime.http.HttpAnswer;
import io.kvorum.node.runtime.limits.ConnectionMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class Http1HandlerTest {

  private static final int REQUESTS = 50;

  @Test
  void requestsBehindOneAnother_leaveTheLoopToOthersAfterEach() throws Exception {
    var answered = new AtomicInteger();
    var answeredBeforeOthers = new CompletableFuture<Integer>();
    var connections = new Http1Connections(ClientTimeouts.USUAL);
    try (EventLoops loops = EventLoops.start("requests")) {
      Channel port =
          new ServerBootstrap()
              .group(loops.group())
              .channel(loops.serverChannel())
              .childHandler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel connection) {
                      var first = new ChannelInboundHandlerAdapter();
                      connection.pipeline().addLast(first);
                      new ConnectionMemory(Long.MAX_VALUE).open(connection);
                      connections.install(
                          connection.pipeline().context(first),
                          _ -> {
                            if (answered.incrementAndGet() == 1) {
                              var _ =
                                  connection
                                      .eventLoop()
                                      .schedule(
                                          () -> answeredBeforeOthers.complete(answered.get()),
                                          0,
                                          TimeUnit.NANOSECONDS);
                            }
                            return CompletableFuture.completedFuture(HttpAnswer.text(200, "ok"));
                          });
                    }
                  })
              .bind(InetAddress.getLoopbackAddress(), 0)
              .sync()
              .channel();
      try (var client = new Socket()) {
        client.connect((InetSocketAddress) port.localAddress());
        client
            .getOutputStream()
            .write("GET / HTTP/1.1\r\n\r\n".repeat(REQUESTS).getBytes(StandardCharsets.US_ASCII));
        assertThat(answeredBeforeOthers.get(2, TimeUnit.MINUTES)).isEqualTo(1);
      }
    }
  }
}
