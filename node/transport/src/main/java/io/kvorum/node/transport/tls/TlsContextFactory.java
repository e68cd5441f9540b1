package io.kvorum.node.transport.tls;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.TlsFiles;
import io.kvorum.node.net.tls.CertificateRules;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.Revocations;
import io.kvorum.node.net.tls.ServerNames;
import io.kvorum.node.net.tls.Trust;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Builds the TLS contexts for clients or for peers from their files.
final class TlsContextFactory {

  /// The ALPN protocols; the server's order decides. HTTP/2 comes first, because gRPC clients
  /// behind proxies may also offer HTTP/1.1.
  private static final List<String> CLIENT_PORT =
      List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1);

  private static final List<String> GRPC_ONLY = List.of(ApplicationProtocolNames.HTTP_2);

  private static final Logger LOG = LoggerFactory.getLogger(TlsContextFactory.class);

  private final String flagPrefix;
  private final TlsFiles files;
  private final Supplier<Optional<Revocations>> revocations;
  private final CertificateRules rules;

  /// @param flagPrefix the prefix of the flags' names: `--` or `--peer-`
  TlsContextFactory(String flagPrefix, TlsFiles files) {
    this.flagPrefix = flagPrefix;
    this.files = files;
    this.revocations = TlsReloader.ofRevocations(files.revocations());
    this.rules =
        new CertificateRules(
            this::requireNotRevoked, files.allowedCommonNames(), files.allowedHostnames());
  }

  private void requireNotRevoked(X509Certificate[] chain) throws CertificateException {
    Optional<Revocations> list = revocations.get();
    if (list.isPresent()) {
      list.get().check(chain);
    }
  }

  /// Follows the files with one of the contexts below.
  CurrentTls follow(Function<TlsContextFactory, LoadedTls> context) {
    return new CurrentTls(
        List.of(
            files.certificate(),
            files.key(),
            files.dialCertificate(),
            files.dialKey(),
            files.authorities(),
            files.revocations()),
        () -> context.apply(this),
        revocations);
  }

  /// Returns a context for a port that serves both gRPC and HTTP.
  LoadedTls acceptingClients() {
    return accepting(CLIENT_PORT, ClientAuth.REQUIRE);
  }

  /// The same, for clients that may come without a certificate.
  LoadedTls acceptingAnybody() {
    return accepting(CLIENT_PORT, ClientAuth.OPTIONAL);
  }

  /// Returns a context for a gRPC-only port.
  LoadedTls acceptingPeers() {
    return accepting(GRPC_ONLY, ClientAuth.REQUIRE);
  }

  /// Returns the rules for the other side's certificate.
  CertificateRules rules() {
    return rules;
  }

  LoadedTls dialling() {
    SslContextBuilder builder = SslContextBuilder.forClient();
    boolean own = !files.dialCertificate().isEmpty();
    if (own || files.canListen()) {
      KeyPairFiles pair = own ? dialPair() : listenPair();
      builder.keyManager(pair.key(), pair.chain());
    }
    boolean nobodyToTrust = files.isSelfSigned() && files.authorities().isEmpty();
    Authorities trusted = nobodyToTrust ? Authorities.NONE : authorities();
    Trust trust =
        nobodyToTrust
            ? Trust.anyCertificate(rules::check)
            : Trust.in(trusted.certificates(), rules::check);
    try {
      SslContext context =
          builder
              .sslProvider(SslProvider.JDK)
              .trustManager(trust)
              .protocols(versions())
              .ciphers(cipherSuites())
              .applicationProtocolConfig(alpn(GRPC_ONLY))
              .build();
      return new LoadedTls(context, trusted.forOpenConnections(/* ofClients= */ false));
    } catch (SSLException | IllegalArgumentException e) {
      throw cannotSetUp(e);
    }
  }

  /// It does without `SslContextBuilder`, whose first server context parses a sample key and so
  /// loads Bouncy Castle's whole provider. That was a tenth of the CPU time of a start.
  private LoadedTls accepting(List<String> protocols, ClientAuth demand) {
    ServerNames.ignore();
    KeyPairFiles pair = listenPair();
    boolean verifies = files.requireClientCertificate();
    Authorities trusted = verifies ? authorities() : Authorities.NONE;
    Trust trust = Trust.in(trusted.certificates(), rules::check);
    try {
      var context =
          new JdkSslContext(
              Pem.serverContext(pair.chain(), pair.key(), trust),
              /* isClient= */ false,
              cipherSuites(),
              IdentityCipherSuiteFilter.INSTANCE,
              alpn(protocols),
              verifies ? demand : ClientAuth.NONE,
              versions().toArray(String[]::new),
              /* startTls= */ false);
      return new LoadedTls(context, trusted.forOpenConnections(/* ofClients= */ true));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw cannotSetUp(e);
    }
  }

  private KeyPairFiles listenPair() {
    return KeyPairFiles.read(
        flagPrefix + "cert-file", files.certificate(), flagPrefix + "key-file", files.key());
  }

  private KeyPairFiles dialPair() {
    return KeyPairFiles.read(
        flagPrefix + "client-cert-file",
        files.dialCertificate(),
        flagPrefix + "client-key-file",
        files.dialKey());
  }

  private static ApplicationProtocolConfig alpn(List<String> protocols) {
    return new ApplicationProtocolConfig(
        Protocol.ALPN,
        SelectorFailureBehavior.NO_ADVERTISE,
        SelectedListenerFailureBehavior.ACCEPT,
        protocols);
  }

  private StartFailure cannotSetUp(Exception cause) {
    return StartFailure.configuration(
        "cannot set up TLS from %scert-file, %skey-file and --cipher-suites: %s"
            .formatted(flagPrefix, flagPrefix, cause.getMessage()));
  }

  private List<String> versions() {
    var versions = new ArrayList<String>();
    if (!files.minVersion().equals("TLS1.3")) {
      versions.add("TLSv1.2");
    }
    if (!files.maxVersion().equals("TLS1.2")) {
      versions.add("TLSv1.3");
    }
    return versions;
  }

  /// Returns the configured suites plus those of TLS 1.3, which are not configurable, or null for
  /// the JVM's defaults. Suites that the JVM has dropped, but guides still list, are skipped.
  private @Nullable Iterable<String> cipherSuites() {
    if (files.cipherSuites().isEmpty()) {
      return null;
    }
    List<String> known = supportedSuites();
    var suites =
        new ArrayList<>(files.cipherSuites().stream().map(TlsContextFactory::fullName).toList());
    List<String> unknown = suites.stream().filter(suite -> !known.contains(suite)).toList();
    suites.removeAll(unknown);
    if (suites.isEmpty()) {
      throw StartFailure.configuration(
          "--cipher-suites=%s names no cipher suite that this JVM supports"
              .formatted(String.join(",", unknown)));
    }
    if (!unknown.isEmpty()) {
      LOG.warn("--cipher-suites: ignoring {}, which this JVM does not support", unknown);
    }
    suites.addAll(
        List.of(
            "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"));
    return suites;
  }

  /// Returns a suite's IANA name. Go knows two suites by a shorter name as well.
  private static String fullName(String suite) {
    return suite.endsWith("_CHACHA20_POLY1305") ? suite + "_SHA256" : suite;
  }

  private static List<String> supportedSuites() {
    try {
      return List.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has TLS", e);
    }
  }

  private Authorities authorities() {
    return Authorities.read(flagPrefix + "trusted-ca-file", files.authorities());
  }
}
