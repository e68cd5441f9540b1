package io.kvorum.node.transport.port;

import static io.kvorum.node.transport.port.HandshakeSteps.MAX_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.testkit.Program;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Real handshakes whose steps run only when the test says so.
@Timeout(120)
final class HandshakeStepsTest {

  private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
  private final HandshakeSteps steps = new HandshakeSteps(waiting::add);
  private final EmbeddedChannel listener = new EmbeddedChannel();
  private final SslContext dialling;
  private final SslContext accepting;
  private final SslContext lenient;

  HandshakeStepsTest() throws GeneralSecurityException, IOException {
    KeyPair keys = CertificateIssuer.newKeys();
    var name = new X500Principal("CN=both");
    var subject =
        new CertificateIssuer.Subject(name, keys.getPublic(), Instant.now(), Instant.now());
    String pem = new CertificateIssuer(name, keys.getPrivate()).leaf(subject, List.of("both"));
    var certificate =
        (X509Certificate)
            CertificateFactory.getInstance("X.509")
                .generateCertificate(
                    new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII)));
    dialling =
        SslContextBuilder.forClient()
            .keyManager(keys.getPrivate(), certificate)
            .trustManager(Trust.anyCertificate(_ -> {}))
            .build();
    SslContextBuilder server =
        SslContextBuilder.forServer(keys.getPrivate(), certificate)
            .trustManager(Trust.anyCertificate(_ -> {}));
    accepting = server.clientAuth(ClientAuth.REQUIRE).build();
    lenient = server.clientAuth(ClientAuth.OPTIONAL).build();
  }

  /// Both ends of a connection whose client has sent its first message. As the server's first
  /// handler, it counts the reads that reach the socket.
  private final class Pair extends ChannelOutboundHandlerAdapter {
    final EmbeddedChannel client = new EmbeddedChannel();
    final EmbeddedChannel server =
        new EmbeddedChannel(
            listener,
            DefaultChannelId.newInstance(),
            true,
            false,
            this,
            new ChannelInboundHandlerAdapter());
    final SslHandler tls;
    int reads;

    Pair() {
      // No handshake times out on a busy machine.
      client.freezeTime();
      server.freezeTime();
      tls = steps.addBefore(server.pipeline().lastContext(), accepting);
      client.pipeline().addLast(dialling.newHandler(client.alloc()));
      exchange();
    }

    @Override
    public void read(ChannelHandlerContext ctx) {
      reads++;
    }

    void exchange() {
      server.runPendingTasks();
      deliver(server, client);
      deliver(client, server);
    }
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.pipeline().fireChannelRead(bytes).fireChannelReadComplete();
    }
  }

  @Test
  void connection_readsNothingWhileAStepWaits() {
    var pair = new Pair();
    assertThat(pair.server.outboundMessages()).as("a response without the step").isEmpty();

    while (!waiting.isEmpty()) {
      int before = pair.reads;
      pair.server.pipeline().fireChannelReadComplete().read();
      assertThat(pair.reads).isEqualTo(before);
      assertThat(pair.server.config().isAutoRead()).isFalse();
      waiting.remove().run();
      pair.exchange();
    }

    assertThat(pair.tls.handshakeFuture().isSuccess()).isTrue();
    assertThat(pair.server.config().isAutoRead()).isTrue();
  }

  @Test
  void listener_acceptsNothingWhileManyStepsWait() {
    for (int i = 1; i < MAX_WAITING; i++) {
      var _ = new Pair();
    }
    assertThat(listener.config().isAutoRead()).isTrue();

    var _ = new Pair();
    assertThat(listener.config().isAutoRead()).isFalse();

    waiting.remove().run();
    assertThat(listener.config().isAutoRead()).isTrue();
  }

  /// With TLS 1.3 a client is done before the server has checked it. `openssl s_client` without
  /// input then hangs up at once.
  @Test
  void clientHangsUpWhileItIsChecked_handshakeStillFailsWithItsCause() throws Exception {
    try (var port = new RealPort(accepting)) {
      port.greet().close();
      port.inputEnded.get();

      port.runStepsUntil(port.closed);
      assertThat(port.handshake.get().cause()).hasMessageContaining("certificate");
    }
  }

  /// HTTP/1.1 allows it, already during the last step if the request came with that.
  @Test
  void halfClosureThatTheNextProtocolAllows_reachesIt() throws Exception {
    try (var port = new RealPort(lenient);
        SSLSocket client = port.greet()) {
      port.runStepsUntil(port.handshake);
      client.shutdownOutput();
      assertThat(port.halfClosed.applyToEither(port.closed.thenApply(_ -> false), seen -> seen))
          .succeedsWithin(Duration.ofMinutes(1))
          .isEqualTo(true);
    }
  }

  @Test
  void clientHangsUpAfterItsHello_isClosedWithoutAStep() throws Exception {
    try (var port = new RealPort(accepting)) {
      var hello = new EmbeddedChannel(dialling.newHandler(ByteBufAllocator.DEFAULT));
      ByteBuf bytes = hello.readOutbound();
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), port.number)) {
        socket.getOutputStream().write(ByteBufUtil.getBytes(bytes));
        bytes.release();
        var _ = waiting.take();
      }
      port.closed.get();
      assertThat(port.handshake.get().cause()).isInstanceOf(ClosedChannelException.class);
    }
  }

  /// A listener for one connection. It needs epoll, which reports a hang-up even to a connection
  /// that does not read.
  private final class RealPort extends ChannelInboundHandlerAdapter implements AutoCloseable {
    final CompletableFuture<Void> inputEnded = new CompletableFuture<>();
    final CompletableFuture<Void> closed = new CompletableFuture<>();
    final CompletableFuture<SslHandshakeCompletionEvent> handshake = new CompletableFuture<>();
    final CompletableFuture<Boolean> halfClosed = new CompletableFuture<>();
    final int number;
    private final SslContext tls;
    private final EventLoops loops;

    RealPort(SslContext tls) {
      this.tls = tls;
      if (!Epoll.isAvailable()) {
        Program.skipTest("this machine has no epoll");
      }
      loops = EventLoops.start("handshake-test");
      Channel listening =
          new ServerBootstrap()
              .group(loops.group())
              .channel(loops.serverChannel())
              .childHandler(this)
              .bind(InetAddress.getLoopbackAddress(), 0)
              .syncUninterruptibly()
              .channel();
      number = ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /// Runs the first step for a client without a certificate, which then has sent all it has to.
    SSLSocket greet() throws Exception {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(null, new TrustManager[] {Trust.anyCertificate(_ -> {})}, null);
      var socket =
          (SSLSocket)
              context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), number);
      var client =
          new FutureTask<>(() -> {
            socket.startHandshake();
            return socket;
          });
      Thread.ofVirtual().start(client);
      waiting.take().run();
      return client.get();
    }

    void runStepsUntil(CompletableFuture<?> end) throws InterruptedException {
      var _ = end.thenRun(() -> waiting.add(() -> {}));
      while (!end.isDone()) {
        waiting.take().run();
      }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      ctx.pipeline().addLast(new Outcome());
      steps.addBefore(ctx.pipeline().lastContext(), tls).setHandshakeTimeoutMillis(0);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      ctx.fireUserEventTriggered(event);
      if (event instanceof ChannelInputShutdownEvent) {
        inputEnded.complete(null);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      ctx.fireChannelInactive();
      inputEnded.complete(null);
      closed.complete(null);
    }

    @Override
    public void close() {
      loops.close();
    }

    private final class Outcome extends ChannelInboundHandlerAdapter {
      @Override
      public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent completion) {
          ctx.channel()
              .config()
              .setOption(ChannelOption.ALLOW_HALF_CLOSURE, completion.isSuccess());
          handshake.complete(completion);
        } else if (event instanceof ChannelInputShutdownEvent) {
          halfClosed.complete(true);
        }
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        // The event of the handshake carries the cause.
      }
    }
  }
}
