package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SharedLoopGroupTest {

  @Test
  void crowd_leavesRaftsLoop_untilPlacesAreFree() throws Exception {
    var group = new SharedLoopGroup(new DefaultThreadFactory("trial"), LocalIoHandler.newFactory());
    try {
      List<Channel> first =
          Stream.generate(() -> connect(group))
              .limit(SharedLoopGroup.MAX_SHARING_CONNECTIONS)
              .toList();
      assertThat(first).allMatch(channel -> channel.eventLoop().equals(group.shared()));
      assertThat((Object) connect(group).eventLoop()).isNotSameAs(group.shared());

      first.getFirst().close().sync();
      // The place is free once the loop has told the listeners.
      group.shared().submit(() -> {}).sync();
      assertThat((Object) connect(group).eventLoop()).isSameAs(group.shared());
      assertThat((Object) connect(group).eventLoop()).isNotSameAs(group.shared());
    } finally {
      group.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
    }
  }

  private static Channel connect(SharedLoopGroup group) {
    return group.register(new LocalChannel()).syncUninterruptibly().channel();
  }
}
