package io.kvorum.node.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.net.tls.CertificateIssuer;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;

/// The cause that a member logs for a failed handshake.
final class ServerTlsTest {
  /// The alert `user_canceled`, not encrypted.
  private static final byte[] ALERT = {21, 3, 3, 0, 2, 1, 90};

  @Test
  void clientThatGivesUpAfterItsHello_isNamedAsTheCause() throws Exception {
    SslHandler tls = server();
    var channel = new EmbeddedChannel(tls);
    channel.writeInbound(Unpooled.wrappedBuffer(hello()));

    assertThatThrownBy(() -> channel.writeInbound(Unpooled.wrappedBuffer(ALERT)))
        .isInstanceOf(DecoderException.class);

    assertThat(ServerTls.describe(tls.handshakeFuture().cause())).contains("user_canceled");
    channel.finishAndReleaseAll();
  }

  private static ByteBuffer hello() throws Exception {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    return hello.flip();
  }

  private static SslHandler server() throws Exception {
    KeyPair keys = CertificateIssuer.newKeys();
    var name = new X500Principal("CN=server");
    var subject =
        new CertificateIssuer.Subject(name, keys.getPublic(), Instant.EPOCH, Instant.EPOCH);
    String pem = new CertificateIssuer(name, keys.getPrivate()).leaf(subject, List.of("server"));
    var text = new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII));
    var certificate =
        (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(text);
    return SslContextBuilder.forServer(keys.getPrivate(), certificate)
        .sslProvider(SslProvider.JDK)
        .build()
        .newHandler(ByteBufAllocator.DEFAULT);
  }
}
