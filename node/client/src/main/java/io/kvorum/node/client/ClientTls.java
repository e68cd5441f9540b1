package io.kvorum.node.client;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.node.net.tls.Trust;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a client trusts, and the certificate that it presents.
///
/// @param authorities empty for those of the machine
/// @param key null for no client certificate
public record ClientTls(
    Verification verification,
    List<X509Certificate> authorities,
    List<X509Certificate> chain,
    @Nullable PrivateKey key) {

  /// The rules by which a server's certificate is verified.
  public enum Verification {
    AS_ETCD,
    AS_JDK,
    NONE
  }

  public SslContext context(SslProvider provider) throws IOException, GeneralSecurityException {
    SslContextBuilder builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), provider);
    if (key != null) {
      builder.keyManager(key, chain);
    }
    SslContextBuilder trusting =
        switch (verification) {
          case AS_ETCD ->
              builder.trustManager(
                  Trust.in(
                      authorities.isEmpty() ? Trust.machineAuthorities() : authorities, _ -> {}));
          case AS_JDK -> authorities.isEmpty() ? builder : builder.trustManager(authorities);
          case NONE -> builder.trustManager(Trust.anyCertificate(_ -> {}));
        };
    return trusting.build();
  }
}
