package io.kvorum.operator.certificates;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What the Secrets of one plane should hold. It writes nothing.
record PlaneSecrets(
    KubernetesClient client, ClusterSettings settings, Secrets secrets, Plane plane, Instant now) {
  /// The Secret that members mount, as it is.
  Certificates bundle() throws CertificateException {
    return secrets.readOwn(plane.bundle(settings.naming()));
  }

  /// The operator's CA: the stored one, or a new one if that is missing or due.
  OperatorCa authority() throws GeneralSecurityException {
    return OperatorCa.of(own("ca"), now);
  }

  /// What the bundle is to become.
  Certificates source() throws GeneralSecurityException {
    TlsSpec.Issuance spec = settings.tls(plane);
    ObjectRef given = spec.secretRef();
    if (given != null) {
      return secrets.read(given.name());
    }
    return spec.issuerRef() != null
        ? own("cert-manager")
        : authority()
            .issue(
                own("members"),
                plane.commonName(),
                Stream.concat(
                        settings.dnsNames(plane).stream(), settings.ipAddresses(plane).stream())
                    .toList());
  }

  Certificates copyOfSource() throws GeneralSecurityException {
    return source().in(plane.bundle(settings.naming()));
  }

  CertManagerRequest request() {
    return new CertManagerRequest(
        client, settings, plane, plane.secret(settings.naming(), "cert-manager"));
  }

  boolean hasApplicationSecret() {
    return plane == Plane.CLIENT && settings.tls(plane).source() == TlsSpec.Source.OPERATOR;
  }

  /// The applications' certificate rotates in step with that of the members.
  Certificates application() throws GeneralSecurityException {
    Certificates stored = own("app");
    boolean mayChange =
        !stored.missing().isEmpty() || bundle().pem("tls.crt").equals(source().pem("tls.crt"));
    return (mayChange ? authority().issue(stored, "app", List.of()) : stored)
        .with("ca.crt", bundle().pem("ca.crt"));
  }

  @Nullable MetadataSpec applicationMetadata() {
    return settings.spec().tls().client().applicationSecretMetadata();
  }

  /// The annotation of a Pod whose kubelet was asked to deliver the present bundle.
  Map.Entry<String, String> refreshed() throws CertificateException {
    return Map.entry(
        Labels.AWAITED_BUNDLE + plane.text(),
        Integer.toHexString(Objects.hash(bundle().pem("ca.crt"), bundle().pem("tls.crt"))));
  }

  private Certificates own(String what) throws CertificateException {
    return secrets.readOwn(plane.secret(settings.naming(), what));
  }
}
