package io.kvorum.node.transport.port;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs the costly steps of one listener's TLS handshakes away from the event loop, which also
/// serves other clients and Raft.
///
/// While many steps wait, the listener accepts nothing. New connections then wait in the kernel's
/// backlog, where they use no heap and their timeout has not begun. So handshakes finish one after
/// the other, and do not all time out together. A silent client has no step, and holds up nobody.
final class HandshakeSteps {

  /// The listener stops accepting at this many waiting steps. They keep the threads busy.
  static final int MAX_WAITING = 32;

  /// A pool starts a thread for each step until it has them all, even if the others are idle.
  private static final int MAX_THREADS = 4;

  private final Executor threads;

  /// The steps that have not finished. Invariant: at most one for each accepted connection.
  private int waiting;

  HandshakeSteps(Executor threads) {
    this.threads = threads;
  }

  /// Returns threads for the listeners of a member or proxy. They start with the first handshakes,
  /// and end after a minute without one.
  static Executor newThreads(int cpus) {
    int count = Math.clamp(cpus / 2, 1, MAX_THREADS);
    var threads =
        new ThreadPoolExecutor(
            count,
            count,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("handshake", true));
    threads.allowCoreThreadTimeOut(true);
    return threads;
  }

  /// Adds TLS to a connection's pipeline, before the handler of `next`.
  SslHandler addBefore(ChannelHandlerContext next, SslContext context) {
    var steps = new OfConnection(next.channel());
    SslHandler tls = context.newHandler(next.alloc(), steps);
    var _ = tls.handshakeFuture().addListener(_ -> steps.end());
    next.pipeline().addBefore(next.name(), null, steps).addBefore(next.name(), null, tls);
    return tls;
  }

  private synchronized void count(Channel listener, int change) {
    boolean accepted = waiting < MAX_WAITING;
    waiting += change;
    boolean accepts = waiting < MAX_WAITING;
    if (accepts != accepted) {
      listener.config().setAutoRead(accepts);
    }
  }

  /// The steps of one connection. It reads nothing while a step waits, because TLS would buffer
  /// that input without a limit. The fields are confined to its event loop.
  ///
  /// A client that hangs up after its hello costs no step. One that hangs up later stays half-open
  /// until its steps have run, so that its certificate is still checked and a rejection is logged.
  private final class OfConnection extends ChannelDuplexHandler implements Executor {
    private final Channel connection;
    private int unfinished;
    private boolean greeted;
    private boolean ended;

    /// This handler's context, once the client has hung up during a step.
    private @Nullable ChannelHandlerContext hungUp;

    OfConnection(Channel connection) {
      this.connection = connection;
    }

    @Override
    public void execute(Runnable step) {
      if (ended) {
        // A renegotiation. By now other handlers decide when the connection reads.
        step.run();
        return;
      }
      unfinished++;
      connection.config().setAutoRead(false);
      connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, greeted);
      greeted = true;
      count(connection.parent(), 1);
      threads.execute(() -> run(step));
    }

    private void run(Runnable step) {
      try {
        if (connection.isActive()) {
          step.run();
        }
        count(connection.parent(), -1);
        connection.eventLoop().execute(this::finished);
      } catch (RejectedExecutionException _) {
        // The event loop has stopped, and closed its connections.
      }
    }

    private void finished() {
      if (--unfinished > 0) {
        return;
      }
      if (hungUp != null) {
        // Not through gRPC's handler, which would wait for the client to confirm.
        var _ = hungUp.close();
      } else if (!ended) {
        readOn();
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event instanceof ChannelInputShutdownEvent && !ended) {
        // TLS would drop the input that it has buffered for the next step.
        hungUp = ctx;
      } else {
        ctx.fireUserEventTriggered(event);
      }
    }

    @Override
    public void read(ChannelHandlerContext ctx) {
      // Netty's epoll transport throws on a read after the end of input.
      if ((unfinished == 0 || ended) && hungUp == null) {
        ctx.read();
      }
    }

    void end() {
      ended = true;
      readOn();
    }

    private void readOn() {
      connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
      connection.config().setAutoRead(true);
    }
  }
}
