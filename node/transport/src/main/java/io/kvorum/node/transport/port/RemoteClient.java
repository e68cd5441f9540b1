package io.kvorum.node.transport.port;

import io.kvorum.node.net.tls.CertificateRole;
import io.kvorum.node.net.tls.CommonName;
import io.kvorum.node.transport.http.HttpCall;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import javax.net.ssl.SSLSession;

/// The address and certificate name of a connection's client, looked up once.
final class RemoteClient {

  private static final AttributeKey<HttpCall.Client> CLIENT =
      AttributeKey.valueOf(RemoteClient.class, "client");

  private RemoteClient() {}

  static HttpCall.Client of(ChannelHandlerContext ctx) {
    var kept = ctx.channel().attr(CLIENT);
    HttpCall.Client client = kept.get();
    if (client == null) {
      SslHandler tls = ctx.pipeline().get(SslHandler.class);
      SSLSession session = tls == null ? null : tls.engine().getSession();
      client =
          new HttpCall.Client(
              ctx.channel().remoteAddress(),
              tls != null,
              CommonName.of(session),
              CertificateRole.of(session));
      kept.set(client);
    }
    return client;
  }
}
