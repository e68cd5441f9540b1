package io.kvorum.node.runtime.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Counts the connections that some listeners have accepted together, and closes at once what comes
/// above the limit.
public final class ConnectionLimit {

  private static final Logger LOG = LoggerFactory.getLogger("front");

  /// How often refusals are told, at most.
  private static final long COMPLAINT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// What a connection with TLS takes while it is idle.
  private static final long CONNECTION_BYTES = 32 << 10;

  private final ConnectionMemory memory;
  private final String whose;
  private final int most;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicLong complainedNanos = new AtomicLong(System.nanoTime() - COMPLAINT_NANOS);

  /// @param whose connections these are
  /// @param files how many of them the limit of open files allows
  public ConnectionLimit(String whose, int files, ConnectionMemory memory) {
    this.whose = whose;
    this.most = (int) Math.min(files, Runtime.getRuntime().maxMemory() / CONNECTION_BYTES);
    this.memory = memory;
  }

  /// Makes listeners whose connections count.
  ///
  /// @param spare connections that they accept beyond the limit
  public ChannelFactory<ServerChannel> listeners(Class<? extends ServerChannel> kind, int spare) {
    var plain = new ReflectiveChannelFactory<>(kind);
    return () -> {
      ServerChannel listener = plain.newChannel();
      listener.pipeline().addLast(new Acceptor(spare));
      return listener;
    };
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {

    private final int spare;

    Acceptor(int spare) {
      this.spare = spare;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
      var connection = (Channel) accepted;
      if (open.incrementAndGet() - spare > most) {
        open.decrementAndGet();
        connection.unsafe().closeForcibly();
        complain();
        return;
      }
      connection.closeFuture().addListener(_ -> open.decrementAndGet());
      memory.open(connection);
      ctx.fireChannelRead(accepted);
    }
  }

  private void complain() {
    long now = System.nanoTime();
    long last = complainedNanos.get();
    if (now - last >= COMPLAINT_NANOS && complainedNanos.compareAndSet(last, now)) {
      LOG.warn(
          "refusing connections of {}: {} are open, and more would use up file"
              + " descriptors or memory that the store needs; raise the limit of open files"
              + " (ulimit -n, LimitNOFILE) or of memory",
          whose,
          most);
    }
  }
}
