package io.kvorum.operator.certificates;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.TlsSpec;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.net.HttpURLConnection;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The Certificate with which a plane asks cert-manager. Its Secret has the same name.
final class CertManagerRequest {
  static final ResourceDefinitionContext CERTIFICATES =
      new ResourceDefinitionContext.Builder()
          .withGroup("cert-manager.io")
          .withVersion("v1")
          .withKind("Certificate")
          .withPlural("certificates")
          .withNamespaced(true)
          .build();

  private final ClusterSettings settings;
  private final Map<String, Object> spec;
  private final Resource<GenericKubernetesResource> resource;

  CertManagerRequest(KubernetesClient client, ClusterSettings settings, Plane plane, String name) {
    this.settings = settings;
    TlsSpec.IssuerRef issuer = Objects.requireNonNull(settings.tls(plane).issuerRef());
    MetadataSpec ofSecret =
        settings
            .inheritedMetadata()
            .and(
                new MetadataSpec(
                    Map.of(
                        Labels.CLUSTER,
                        settings.naming().cluster(),
                        Labels.CLUSTER_UID,
                        settings.uid()),
                    null));
    spec =
        Map.of(
            "secretName",
            name,
            "secretTemplate",
            ofSecret.allAnnotations().isEmpty()
                ? Map.of("labels", ofSecret.allLabels())
                : Map.of("labels", ofSecret.allLabels(), "annotations", ofSecret.allAnnotations()),
            "commonName",
            plane.commonName(),
            "dnsNames",
            settings.dnsNames(plane),
            "ipAddresses",
            settings.ipAddresses(plane),
            "usages",
            List.of("digital signature", "key encipherment", "server auth", "client auth"),
            "issuerRef",
            Map.of("name", issuer.name(), "kind", issuer.kind(), "group", issuer.group()));
    var certificate = new GenericKubernetesResource();
    certificate.setApiVersion(CERTIFICATES.getGroup() + "/" + CERTIFICATES.getVersion());
    certificate.setKind(CERTIFICATES.getKind());
    certificate.setMetadata(ClusterObjects.metadata(settings, name).build());
    certificate.setAdditionalProperty("spec", spec);
    resource =
        client
            .genericKubernetesResources(CERTIFICATES)
            .inNamespace(settings.naming().namespace())
            .resource(certificate);
  }

  /// Whether the Certificate asks for what the spec says. cert-manager may drop an empty list.
  boolean isCurrent() throws CertificateException {
    GenericKubernetesResource there = own();
    return there != null
        && Labels.areOf(settings, there.getMetadata().getLabels())
        && Labels.hasInherited(settings, there)
        && there.getAdditionalProperties().get("spec") instanceof Map<?, ?> has
        && spec.entrySet().stream()
            .allMatch(field ->
                field
                    .getValue()
                    .equals(Objects.requireNonNullElse(has.get(field.getKey()), List.of())));
  }

  /// Creates or updates the Certificate.
  void write() throws CertificateException {
    GenericKubernetesResource there = own();
    try {
      if (there == null) {
        resource.create();
      } else {
        resource.lockResourceVersion(there.getMetadata().getResourceVersion()).update();
      }
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        throw new CertificateException(
            "cert-manager is not installed (there is no Certificate CRD); install it, or use another certificate source",
            e);
      }
      throw e;
    }
  }

  private @Nullable GenericKubernetesResource own() throws CertificateException {
    GenericKubernetesResource there = resource.get();
    Secrets.requireOwn(settings, there);
    return there;
  }
}
