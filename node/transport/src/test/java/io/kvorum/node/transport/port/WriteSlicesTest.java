package io.kvorum.node.transport.port;

import static io.kvorum.node.transport.port.WriteSlices.SLICE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.Flow;
import io.kvorum.testkit.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/// How much a connection sends in one time slice of its event loop.
final class WriteSlicesTest {

  /// Stands in for TLS and the socket. Only the test starts time slices, since nothing passes it.
  private static final class Wire extends ChannelOutboundHandlerAdapter {
    final EmbeddedChannel connection =
        new EmbeddedChannel(this, new WriteSlices(() -> Flow.of(this)));
    final ByteArrayOutputStream written = new ByteArrayOutputStream();
    int flushed;

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      var bytes = (ByteBuf) message;
      written.writeBytes(ByteBufUtil.getBytes(bytes));
      bytes.release();
      var _ = promise.setSuccess();
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
      flushed = written.size();
    }

    ChannelFuture send(byte[] bytes) {
      return connection.pipeline().writeAndFlush(Unpooled.wrappedBuffer(bytes));
    }
  }

  @Test
  void anyWrites_arriveInOrder_inBoundedSlices() {
    Seeds.forEach(
        50,
        random -> {
          var wire = new Wire();
          var expected = new ByteArrayOutputStream();
          var writes = new ArrayList<ChannelFuture>();
          while (writes.size() < 20 || !writes.getLast().isDone()) {
            int before = wire.flushed;
            if (writes.size() < 20 && random.nextBoolean()) {
              byte[] bytes = new byte[random.nextInt(1 << random.nextInt(21))];
              random.nextBytes(bytes);
              expected.writeBytes(bytes);
              writes.add(wire.send(bytes));
            } else {
              wire.connection.runScheduledPendingTasks();
            }
            assertThat(wire.flushed - before).isLessThan(2 * SLICE_BYTES);
          }
          assertThat(wire.flushed).isEqualTo(expected.size());
          assertThat(wire.written.toByteArray()).isEqualTo(expected.toByteArray());
          assertThat(writes).allMatch(ChannelFuture::isSuccess);
        });
  }

  @Test
  void smallResponse_isSentAtOnce() {
    assertThat(new Wire().send(new byte[1024]).isSuccess()).isTrue();
  }

  @Test
  void waitingOutput_makesTheChannelUnwritable_andIsSentBeforeAClose() {
    var wire = new Wire();
    ChannelFuture response = wire.send(new byte[10 * SLICE_BYTES]);
    assertThat(wire.connection.isWritable()).isFalse();
    var _ = wire.connection.pipeline().close();
    assertThat(response.isSuccess()).isTrue();
    assertThat(wire.flushed).isEqualTo(10 * SLICE_BYTES);
  }

  @Test
  void slice_waitsForTheNextRound_whenOthersHaveUsedThisOne() {
    var wire = new Wire();
    LoopRounds rounds = LoopRounds.ofResponses(wire.connection.eventLoop());
    rounds.enqueue(Flow.of("other"), () -> rounds.charge(LoopRounds.RESPONSE_ROUND_NANOS));
    var _ = wire.send(new byte[2 * SLICE_BYTES]);

    for (int round = 1; round <= 2; round++) {
      wire.connection.runScheduledPendingTasks();
      assertThat(wire.flushed).isEqualTo(round * SLICE_BYTES);
    }
  }
}
