package io.kvorum.operator.tls;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.operator.pods.ClusterObjects;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.Plane;
import java.net.HttpURLConnection;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Asks cert-manager for the certificate of a plane.
final class CertManagerRequest {

  static final ResourceDefinitionContext CERTIFICATES =
      new ResourceDefinitionContext.Builder()
          .withGroup("cert-manager.io")
          .withVersion("v1")
          .withKind("Certificate")
          .withPlural("certificates")
          .withNamespaced(true)
          .build();

  private CertManagerRequest() {}

  /// Creates or updates the Certificate if it differs.
  ///
  /// @param name the name of both the Certificate and its Secret
  static void ask(
      KubernetesClient client,
      ClusterSettings settings,
      Plane plane,
      TlsPlaneSpec.IssuerRef issuer,
      String name)
      throws CertificateException {
    Map<String, Object> spec =
        Map.of(
            "secretName",
            name,
            "secretTemplate",
            Map.of(
                "labels",
                Map.of(
                    Labels.CLUSTER,
                    settings.naming().cluster(),
                    Labels.CLUSTER_UID,
                    settings.uid())),
            "commonName",
            plane.commonName(),
            "dnsNames",
            plane.hosts(settings.naming()),
            "usages",
            List.of("digital signature", "key encipherment", "server auth", "client auth"),
            "issuerRef",
            Map.of(
                "name",
                Objects.requireNonNull(issuer.name()),
                "kind",
                Objects.requireNonNullElse(issuer.kind(), "Issuer"),
                "group",
                Objects.requireNonNullElse(issuer.group(), CERTIFICATES.getGroup())));
    var certificate = new GenericKubernetesResource();
    certificate.setApiVersion(CERTIFICATES.getGroup() + "/" + CERTIFICATES.getVersion());
    certificate.setKind(CERTIFICATES.getKind());
    certificate.setMetadata(ClusterObjects.metadata(settings, name).build());
    certificate.setAdditionalProperty("spec", spec);
    var resource =
        client
            .genericKubernetesResources(CERTIFICATES)
            .inNamespace(settings.naming().namespace())
            .resource(certificate);
    GenericKubernetesResource there = resource.get();
    Secrets.requireOwn(settings, there);
    try {
      if (there == null) {
        resource.create();
      } else if (!Labels.areOf(settings, there.getMetadata().getLabels()) || !holds(there, spec)) {
        resource.lockResourceVersion(there.getMetadata().getResourceVersion()).update();
      }
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        throw new CertificateException(
            "cert-manager is not installed (there is no Certificate CRD); install it,"
                + " or use another certificate source",
            e);
      }
      throw e;
    }
  }

  private static boolean holds(GenericKubernetesResource there, Map<String, Object> spec) {
    return there.getAdditionalProperties().get("spec") instanceof Map<?, ?> has
        && has.entrySet().containsAll(spec.entrySet());
  }
}
