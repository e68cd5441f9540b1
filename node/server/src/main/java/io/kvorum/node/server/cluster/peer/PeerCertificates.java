package io.kvorum.node.server.cluster.peer;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.kvorum.node.transport.tls.ServerTls;
import javax.net.ssl.SSLSession;

/// Checks each peer's certificate again after the handshake. A rejected connection stays open, but
/// every call on it fails.
final class PeerCertificates extends ServerTransportFilter {

  /// The reason for rejecting a connection's calls.
  static final Attributes.Key<String> REJECTION = Attributes.Key.create("certificate-rejection");

  private final ServerTls tls;
  private final boolean plain;

  /// @param plain whether the port also accepts plaintext connections
  PeerCertificates(ServerTls tls, boolean plain) {
    this.tls = tls;
    this.plain = plain;
  }

  @Override
  public Attributes transportReady(Attributes attributes) {
    SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null && plain) {
      return attributes;
    }
    String rejection =
        session == null
            ? "no TLS"
            : tls.rejection(session, attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    return rejection == null
        ? attributes
        : attributes.toBuilder().set(REJECTION, rejection).build();
  }
}
