package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.tls.peer` or `spec.tls.client`: where the certificates come from.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "(self.source == 'Secret') == has(self.secretRef)",
    message =
        "tls secretRef: required when source is Secret, and not allowed otherwise; it"
            + " must name a Secret with tls.crt, tls.key and ca.crt")
@ValidationRule(
    value = "(self.source == 'CertManager') == has(self.issuerRef)",
    message = "tls issuerRef: required when source is CertManager, and not allowed otherwise")
public record TlsPlaneSpec(
    @Default("Operator")
        @Pattern("^(Operator|CertManager|Secret|None)$")
        @JsonPropertyDescription(
            "Where certificates come from. Operator: the operator issues and renews them"
                + " with its own CA. CertManager: cert-manager issues them, using issuerRef."
                + " Secret: you provide them in secretRef. None: traffic is not encrypted.")
        @Nullable String source,
    @JsonPropertyDescription(
            "Secret that contains tls.crt, tls.key and ca.crt. Required when source is Secret.")
        @Nullable SecretRef secretRef,
    @Pattern("^(Required|None)$")
        @JsonPropertyDescription(
            "Whether clients must present a certificate: Required or None. It is ignored"
                + " for peer, where certificates are always required. Default: Required.")
        @Nullable String clientAuth,
    @JsonPropertyDescription(
            "The cert-manager issuer. It must provide ca.crt. Required when source is CertManager.")
        @Nullable IssuerRef issuerRef) {

  /// A reference to an issuer, like `issuerRef` in a cert-manager Certificate.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record IssuerRef(
      @Required @Size(min = 1, max = 253) @JsonPropertyDescription("Name of the issuer.")
          @Nullable String name,
      @JsonPropertyDescription("Issuer or ClusterIssuer. Default: Issuer.") @Nullable String kind,
      @JsonPropertyDescription("API group of the issuer. Default: cert-manager.io.")
          @Nullable String group) {}

  /// A reference to a Secret in the cluster's namespace.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record SecretRef(
      @Required @Size(min = 1, max = 253) @JsonPropertyDescription("Name of the Secret.")
          @Nullable String name) {}
}
