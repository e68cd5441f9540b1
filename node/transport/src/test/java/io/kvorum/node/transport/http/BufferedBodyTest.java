package io.kvorum.node.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Machine;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class BufferedBodyTest {
  @Test
  void timeout_startsAgainWithEach64KiB() {
    var channel = new EmbeddedChannel();
    new ClientMemory(Machine.ofProcess(), 1 << 30).open(channel);
    var timeouts = new ArrayList<Object>();
    InvocationHandler recorder =
        (self, method, arguments) ->
            switch (method.getName()) {
              case "memory" -> ConnectionMemory.of(channel);
              case "bodyWithin" -> timeouts.add(arguments[0]);
              case "readMore" -> true;
              default -> InvocationHandler.invokeDefault(self, method, arguments);
            };
    var reply =
        (HttpReply)
            Proxy.newProxyInstance(
                HttpReply.class.getClassLoader(), new Class<?>[] {HttpReply.class}, recorder);
    var body =
        new BufferedBody(reply, 1 << 20) {
          @Override
          protected void whole(byte[] all) {}

          @Override
          protected void tooLong() {}
        };

    for (int i = 0; i < 20; i++) {
      body.chunk(new byte[10_000]);
    }

    assertThat(timeouts).containsExactly(60_000L, 60_000L, 60_000L);
  }
}
