package io.kvorum.operator.certificates;

import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/// Certificates for the operator's warm-up. Nothing trusts their CA.
public final class SampleCertificates {
  private static final List<String> HOSTS = List.of("sample.invalid");

  private SampleCertificates() {}

  /// Issues and checks them as those of a cluster.
  public static Certificates issue(Instant now) {
    var empty = new Certificates("sample", Map.of());
    try {
      Certificates issued = OperatorCa.of(empty, now).issue(empty, "sample", HOSTS);
      var _ = CertificateCheck.fault(issued, true, HOSTS);
      return issued;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot issue a certificate", e);
    }
  }
}
