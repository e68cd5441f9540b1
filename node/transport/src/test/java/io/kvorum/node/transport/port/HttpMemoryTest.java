package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The port counts what an HTTP/1.1 client makes it hold, for a route that counts nothing.
final class HttpMemoryTest {
  private static final String HEAD = "GET / HTTP/1.1\r\nHost: a\r\n";

  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 1 << 30);
  private final CompletableFuture<HttpAnswer> page = new CompletableFuture<>();
  private int calls;

  @ParameterizedTest
  @ValueSource(strings = {"", "\r\n"})
  void headers_areCounted_whetherOrNotTheyEnd(String end) {
    sendWithoutReading(HEAD + "a:b\r\n".repeat(3_000) + end);

    assertThat(memory.usage().kept()).isGreaterThan(3_000 * 100);
  }

  @Test
  void pipelinedRequests_areCounted_andWaitUntilTheResponseIsTaken() {
    page.complete(HttpAnswer.text(200, "ok"));

    sendWithoutReading((HEAD + "\r\n").repeat(2_000));

    assertThat(calls).isOne();
    assertThat(memory.usage().kept()).isBetween(50_000L, 200_000L);
  }

  @Test
  void largestWebSocketFrame_staysCounted() {
    new Http1Input(memory.own()).taken(new TextWebSocketFrame(" ".repeat(60_000)));

    assertThat(memory.usage().kept()).isGreaterThan(2 * 60_000);
  }

  private void sendWithoutReading(String text) {
    var channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext ctx) {}
            });
    memory.open(channel);
    new Http1Connections(ClientTimeouts.USUAL)
        .install(
            channel.pipeline().lastContext(),
            _ -> {
              calls++;
              return page;
            });
    channel.writeInbound(Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.US_ASCII)));
    for (int round = 0; round < 1_000; round++) {
      channel.runPendingTasks();
    }
  }
}
