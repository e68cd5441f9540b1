package io.kvorum.node.net.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

/// Further checks of a trusted certificate: it must not be revoked, and must have an allowed name.
///
/// @param revocations rejects revoked certificates
/// @param commonNames the allowed common names; empty allows any, as for `hostnames`
public record CertificateRules(
    Trust.Rule revocations, List<String> commonNames, List<String> hostnames) {

  public void check(X509Certificate[] chain) throws CertificateException {
    revocations.check(chain);
    String own = CommonName.of(chain[0]);
    if (!commonNames.isEmpty() && !commonNames.contains(own)) {
      throw new CertificateException("common name " + own + " is not one of " + commonNames);
    }
    if (!hostnames.isEmpty() && hostnames.stream().noneMatch(name -> Trust.isFor(name, chain[0]))) {
      throw new CertificateException("the certificate contains none of " + hostnames);
    }
  }
}
