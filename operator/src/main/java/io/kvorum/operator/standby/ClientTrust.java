package io.kvorum.operator.standby;

import io.kvorum.crds.BootstrapSpec;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/// Whether the source's clients and the members would accept each other's certificates. Those of
/// `importFrom` stand for the clients'. A missing or damaged certificate is not trusted.
///
/// @param chain what the members present
record ClientTrust(
    boolean clientsTrustMembers, boolean membersTrustClients, List<X509Certificate> chain) {
  private static final String KEY_TYPE = "UNKNOWN";

  /// Reads the members' bundle, because it keeps the old certificate while two CAs overlap.
  ///
  /// @param secrets gives the text for a Secret's name and key; empty if there is none
  static ClientTrust read(ClusterSettings settings, BinaryOperator<String> secrets) {
    BootstrapSpec.Import from = settings.importFrom();
    var bundle = new BootstrapSpec.PemRef(Plane.CLIENT.bundle(settings.naming()), null);
    List<X509Certificate> chain = parse(secrets, bundle, "tls.crt");
    return new ClientTrust(
        from != null && trusts(parse(secrets, from.caSecretRef(), "ca.crt"), chain, false),
        from != null
            && trusts(
                parse(secrets, bundle, "ca.crt"),
                parse(secrets, from.certSecretRef(), "tls.crt"),
                true),
        chain);
  }

  boolean covers(String host) {
    return !chain.isEmpty() && Trust.isFor(host, chain.getFirst());
  }

  private static List<X509Certificate> parse(
      BinaryOperator<String> secrets, BootstrapSpec.@Nullable PemRef file, String defaultKey) {
    try {
      return file == null
          ? List.of()
          : Pem.certificates(
              secrets.apply(file.name(), Objects.requireNonNullElse(file.key(), defaultKey)));
    } catch (CertificateException _) {
      return List.of();
    }
  }

  private static boolean trusts(
      List<X509Certificate> authorities, List<X509Certificate> chain, boolean asClient) {
    if (authorities.isEmpty() || chain.isEmpty()) {
      return false;
    }
    Trust trust = Trust.in(authorities, _ -> {});
    X509Certificate[] shown = chain.toArray(new X509Certificate[0]);
    try {
      if (asClient) {
        trust.checkClientTrusted(shown, KEY_TYPE);
      } else {
        trust.checkServerTrusted(shown, KEY_TYPE);
      }
      return true;
    } catch (CertificateException _) {
      return false;
    }
  }
}
