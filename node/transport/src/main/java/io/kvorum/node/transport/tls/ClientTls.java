package io.kvorum.node.transport.tls;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.node.config.DiscoveryConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.tls.CommonName;
import io.kvorum.node.net.tls.PemFile;
import io.kvorum.node.net.tls.Trust;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/// TLS for connections to a cluster in which this process is only a client.
public final class ClientTls {

  private ClientTls() {}

  /// Returns a proxy's TLS, which follows its files. A certificate that names a user is rejected,
  /// because every client of the proxy would act as that user.
  public static CurrentTls ofProxy(DiscoveryConfig.Tls files) {
    return new CurrentTls(
        List.of(files.certificate(), files.key(), files.authorities()),
        () -> {
          requireNoCommonName(files);
          return load("--", files);
        },
        Optional::empty);
  }

  /// Like [#ofProxy], as a JDK context for protocols other than gRPC.
  public static Supplier<SSLContext> contextOfProxy(DiscoveryConfig.Tls files) {
    CurrentTls current = ofProxy(files);
    return () -> ofJdk(current.context());
  }

  private static void requireNoCommonName(DiscoveryConfig.Tls files) {
    if (files.certificate().isEmpty()) {
      return;
    }
    var certificate =
        PemFile.read("--cert", files.certificate(), StartFailure::configuration)
            .certificates()
            .getFirst();
    if (CommonName.isIn(certificate.getSubjectX500Principal())) {
      throw StartFailure.configuration(
          ("cert has non empty Common Name (%s): %s; members would treat every client"
                  + " of the proxy as that user")
              .formatted(CommonName.of(certificate), files.certificate()));
    }
  }

  /// Returns a JDK context without a client certificate.
  ///
  /// @param authorities the CA file; empty for the JVM's trust store
  public static SSLContext context(String authorities) {
    return ofJdk(of("--", new DiscoveryConfig.Tls("", "", authorities, false)));
  }

  private static SSLContext ofJdk(SslContext context) {
    if (context instanceof JdkSslContext jdk) {
      return jdk.context();
    }
    throw new IllegalStateException("TLS is the JDK's here");
  }

  /// Returns a client context.
  ///
  /// @param flagPrefix the prefix of its flags' names, for messages
  public static SslContext of(String flagPrefix, DiscoveryConfig.Tls files) {
    return load(flagPrefix, files).context();
  }

  private static LoadedTls load(String flagPrefix, DiscoveryConfig.Tls files) {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    if (!files.certificate().isEmpty()) {
      KeyPairFiles pair =
          KeyPairFiles.read(
              flagPrefix + "cert", files.certificate(), flagPrefix + "key", files.key());
      builder.keyManager(pair.key(), pair.chain());
    }
    Authorities trusted =
        files.trustsAll()
            ? Authorities.NONE
            : Authorities.read(flagPrefix + "cacert", files.authorities());
    builder.trustManager(
        files.trustsAll()
            ? Trust.anyCertificate(_ -> {})
            : Trust.in(trusted.certificates(), _ -> {}));
    try {
      return new LoadedTls(builder.build(), trusted.forOpenConnections(/* ofClients= */ false));
    } catch (SSLException e) {
      throw StartFailure.configuration(
          "cannot set up TLS from " + flagPrefix + "cert and " + flagPrefix + "key: " + e);
    }
  }
}
