package io.kvorum.node.runtime.port;

import static io.kvorum.node.runtime.port.HandshakeSteps.MAX_WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Trust;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;

/// Real handshakes whose steps run only when the test says so.
final class HandshakeStepsTest {

  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private final HandshakeSteps steps = new HandshakeSteps(waiting::add);
  private final EmbeddedChannel listener = new EmbeddedChannel();
  private final SslContext dialling;
  private final SslContext accepting;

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
    accepting =
        SslContextBuilder.forServer(keys.getPrivate(), certificate)
            .clientAuth(ClientAuth.REQUIRE)
            .trustManager(Trust.anyCertificate(_ -> {}))
            .build();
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
}
