package io.kvorum.node.transport.port;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.Flow;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// How long a connection has its event loop, by a clock that moves with each byte.
final class TimeSlicesTest {

  private static final int SENT_BYTES = 1 << 20;

  private final AtomicLong clock = new AtomicLong();
  private long read;

  private final EmbeddedChannel loop = new EmbeddedChannel();
  private final LoopRounds rounds =
      new LoopRounds(loop.eventLoop(), LoopRounds.ROUND_NANOS, clock::get);

  private EmbeddedChannel connection(long nanosPerByte) {
    return new EmbeddedChannel(
        new TimeSlices(clock::get, rounds, () -> Flow.of(this)),
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext ctx, Object message) {
            var bytes = (ByteBuf) message;
            read += bytes.readableBytes();
            clock.addAndGet(nanosPerByte * bytes.readableBytes());
            bytes.release();
          }
        });
  }

  @Test
  void costlyBytes_waitForTheNextSlice_andNothingIsLost() {
    long nanosPerByte = 1_000;
    EmbeddedChannel connection = connection(nanosPerByte);
    var _ = connection.writeOneInbound(Unpooled.wrappedBuffer(new byte[SENT_BYTES]));
    long longest = clock.get();
    assertThat(connection.config().isAutoRead()).as("more is read").isFalse();
    while (read < SENT_BYTES) {
      long before = clock.get();
      loop.runScheduledPendingTasks();
      assertThat(clock.get()).isGreaterThan(before);
      longest = read > SENT_BYTES / 2 ? Math.max(longest, clock.get() - before) : 0;
    }
    assertThat(longest)
        .isLessThanOrEqualTo(TimeSlices.SLICE_NANOS + TimeSlices.MIN_CHUNK_BYTES * nanosPerByte);
    assertThat(connection.config().isAutoRead()).isTrue();
  }

  @Test
  void starvedLoop_stillTakesAWholeRequestInEachSlice() {
    EmbeddedChannel connection = connection(1_000_000);
    for (int requests = 1; requests <= 10; requests++) {
      var _ = connection.writeOneInbound(Unpooled.wrappedBuffer(new byte[2_000]));
      loop.runScheduledPendingTasks();
      assertThat(read).isEqualTo(2_000L * requests);
    }
  }

  @Test
  void requestsThatEachFillARound_leaveTheLoopToOthersInBetween() {
    int connections = 20;
    for (int i = 0; i < connections; i++) {
      var _ = connection(LoopRounds.ROUND_NANOS).writeOneInbound(Unpooled.buffer().writeByte(0));
    }

    for (int served = 1; served <= connections; served++) {
      assertThat(read).isEqualTo(served);
      loop.runScheduledPendingTasks();
    }
  }

  @Test
  void shortSlice_overtakesAFloodOfLongOnes() {
    var served = new ArrayList<String>();
    rounds.charge(LoopRounds.ROUND_NANOS);
    for (int slice = 0; slice < 100; slice++) {
      rounds.enqueue(
          Flow.of(slice % 10),
          () -> {
            rounds.charge(LoopRounds.ROUND_NANOS);
            served.add("costly");
          });
    }
    while (served.size() < 25) {
      loop.runScheduledPendingTasks();
    }

    rounds.take(Flow.of("polite"), () -> served.add("cheap"));
    loop.runScheduledPendingTasks();

    assertThat(served.indexOf("cheap")).isEqualTo(25);
  }

  @Test
  void longSlice_costsItsOwnerLaterOnes_unlessTheProcessWasPaused() {
    long nanos = 200 * LoopRounds.ROUND_NANOS;
    assertThat(turnsOfAnotherAfter("paused", nanos, 0)).isLessThan(5);
    assertThat(turnsOfAnotherAfter("busy", nanos, nanos)).isEqualTo(100);
  }

  private int turnsOfAnotherAfter(String client, long nanos, long cpuNanos) {
    var served = new ArrayList<String>();
    Flow own = Flow.of(client);
    Flow another = Flow.of("beside " + client);
    rounds.enqueue(
        own,
        () -> {
          rounds.charge(nanos);
          clock.addAndGet(cpuNanos);
        });
    rounds.enqueue(own, () -> served.add(client));
    for (int slice = 0; slice < 100; slice++) {
      rounds.enqueue(
          another,
          () -> {
            rounds.charge(LoopRounds.ROUND_NANOS);
            served.add("another");
          });
    }
    while (served.size() <= 100) {
      loop.runScheduledPendingTasks();
    }
    return served.indexOf(client);
  }

  @Test
  void loneClient_neverQueues() {
    EmbeddedChannel connection = connection(LoopRounds.ROUND_NANOS / 3);
    for (int requests = 1; requests <= 10; requests++) {
      var _ = connection.writeOneInbound(Unpooled.buffer().writeByte(0));
      assertThat(read).isEqualTo(requests);
      loop.runScheduledPendingTasks();
    }
  }

  @Test
  void cheapBytes_areReadAtOnce() {
    EmbeddedChannel connection = connection(0);
    var _ = connection.writeOneInbound(Unpooled.wrappedBuffer(new byte[SENT_BYTES]));
    assertThat(read).isEqualTo(SENT_BYTES);
    assertThat(connection.config().isAutoRead()).isTrue();
  }

  @Test
  void whatAClientSent_isForgottenWhenItHasLeft() {
    EmbeddedChannel connection = connection(1_000);
    ByteBuf sent = Unpooled.wrappedBuffer(new byte[SENT_BYTES]);
    var _ = connection.writeOneInbound(sent);
    var _ = connection.close();
    loop.runScheduledPendingTasks();
    assertThat(read).isLessThan(SENT_BYTES);
    assertThat(sent.refCnt()).isZero();
  }
}
