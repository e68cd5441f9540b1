package io.kvorum.node.net.tls;

import io.kvorum.node.net.dns.ReplacedNames;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// A trust manager that follows the rules of Go's `x509.Verify`, so that a CA file means the same
/// here as in etcd.
///
/// The JDK's trust managers do not check the CA certificates themselves. They would trust one that
/// has expired, or that is restricted to other names or purposes.
public final class Trust extends X509ExtendedTrustManager {

  private static final int HOST_NAME = 2;
  private static final int ADDRESS = 7;

  static {
    NamelessCertificates.install();
  }

  private final @Nullable Set<X509Certificate> authorities;
  private final Rule rule;

  /// An additional check of trusted certificates.
  @FunctionalInterface
  public interface Rule {
    void check(X509Certificate[] shown) throws CertificateException;
  }

  private Trust(@Nullable Set<X509Certificate> authorities, Rule rule) {
    this.authorities = authorities;
    this.rule = rule;
  }

  /// Trusts these certificates, and those that they have issued.
  public static Trust in(Collection<X509Certificate> authorities, Rule rule) {
    return new Trust(new LinkedHashSet<>(authorities), rule);
  }

  /// Trusts any certificate. The connection is encrypted but not authenticated.
  public static Trust anyCertificate(Rule rule) {
    return new Trust(null, rule);
  }

  /// Returns the rule for connections that are already open: their chains must still lead to one of
  /// these CAs. As in etcd, a certificate may have expired since its handshake.
  ///
  /// @param ofClients whether the chains are those of clients, and not of servers
  public static Rule ofOpenConnections(Collection<X509Certificate> authorities, boolean ofClients) {
    Set<X509Certificate> trusted = new LinkedHashSet<>(authorities);
    KeyPurpose purpose = ofClients ? KeyPurpose.CLIENT : KeyPurpose.SERVER;
    return shown -> new CertPathSearch(trusted, List.of(shown), purpose, Trust::start).require();
  }

  /// Returns when the last certificate of a path became valid.
  private static Instant start(List<X509Certificate> path) {
    return Collections.max(path.stream().map(each -> each.getNotBefore().toInstant()).toList());
  }

  /// Returns the CAs in the JVM's trust store. Reading them is slow.
  public static List<X509Certificate> machineAuthorities() {
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      for (TrustManager manager : factory.getTrustManagers()) {
        if (manager instanceof X509TrustManager authorities) {
          return List.of(authorities.getAcceptedIssuers());
        }
      }
      throw new IllegalStateException("the JDK has no X.509 trust manager");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot read the JVM's trust store", e);
    }
  }

  /// Whether a certificate's alternative names match a host. `*` matches one leading label. The
  /// subject and a trailing dot of the host are ignored.
  public static boolean isFor(String host, X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names != null && names.stream().anyMatch(name -> isFor(host, name));
    } catch (CertificateParsingException unreadable) {
      return false;
    }
  }

  private static boolean isFor(String host, List<?> name) {
    String value = String.valueOf(name.get(1));
    InetAddress address = address(host);
    if (address != null) {
      return name.getFirst().equals(ADDRESS) && address.equals(address(value));
    }
    String relative = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    int dot = relative.indexOf('.');
    return name.getFirst().equals(HOST_NAME)
        && (value.equalsIgnoreCase(host)
            || value.equalsIgnoreCase(relative)
            || (dot >= 0 && value.equalsIgnoreCase("*" + relative.substring(dot))));
  }

  /// Parses an IP address. Returns null if the host is a name.
  private static @Nullable InetAddress address(String host) {
    boolean enclosed = host.startsWith("[") && host.endsWith("]");
    try {
      return InetAddress.ofLiteral(enclosed ? host.substring(1, host.length() - 1) : host);
    } catch (IllegalArgumentException name) {
      return null;
    }
  }

  /// @param host the host that the certificate must match; null for any
  /// @throws CertificateException naming the invalid certificate and the reason
  void require(X509Certificate[] shown, KeyPurpose purpose, @Nullable String host)
      throws CertificateException {
    if (authorities != null) {
      if (host != null && !isFor(host, shown[0])) {
        throw new CertificateException(
            "certificate %s is not valid for %s, only for %s"
                .formatted(shown[0].getSubjectX500Principal(), host, names(shown[0])));
      }
      new CertPathSearch(authorities, List.of(shown), purpose, _ -> Instant.now()).require();
    }
    rule.check(shown);
  }

  private static List<String> names(X509Certificate certificate)
      throws CertificateParsingException {
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    return names == null
        ? List.of()
        : names.stream().map(name -> String.valueOf(name.get(1))).toList();
  }

  // ---- The JDK's callbacks

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    require(chain, KeyPurpose.CLIENT, null);
    if (Stream.of(chain).anyMatch(NamelessCertificates::includes)) {
      // The JDK could not read these back from a session ticket. A session with values gets none.
      engine.getHandshakeSession().putValue("nameless", true);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    require(chain, KeyPurpose.CLIENT, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    require(chain, KeyPurpose.CLIENT, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    require(
        chain,
        KeyPurpose.SERVER,
        asksForHost(engine.getSSLParameters()) ? dialled(engine, chain[0]) : null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    boolean asks = socket instanceof SSLSocket tls && asksForHost(tls.getSSLParameters());
    require(
        chain,
        KeyPurpose.SERVER,
        asks ? dialled(((SSLSocket) socket).getHandshakeSession().getPeerHost()) : null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    require(chain, KeyPurpose.SERVER, null);
  }

  /// Returns the engine's host, or a name that this address replaces. Any of those names may have
  /// been dialled, so the certificate must have them all.
  private static String dialled(SSLEngine engine, X509Certificate shown) {
    String host = dialled(engine.getPeerHost());
    InetAddress address = address(host);
    if (address == null || engine.getPeerPort() < 0) {
      return host;
    }
    List<String> names = ReplacedNames.at(new InetSocketAddress(address, engine.getPeerPort()));
    return !names.isEmpty() && names.stream().allMatch(name -> isFor(name, shown))
        ? names.getFirst()
        : host;
  }

  /// Replaces an unknown host by a placeholder that no certificate matches.
  private static String dialled(@Nullable String host) {
    return host == null ? "a host without a name" : host;
  }

  private static boolean asksForHost(SSLParameters parameters) {
    String identification = parameters.getEndpointIdentificationAlgorithm();
    return identification != null && !identification.isEmpty();
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities == null
        ? new X509Certificate[0]
        : authorities.toArray(new X509Certificate[0]);
  }
}
