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

/// Where a plane's certificates come from.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
@ValidationRule(
    value = "(self.source == 'Secret') == has(self.secretRef)",
    message =
        "tls secretRef: required with source Secret and with no other; name a Secret with tls.crt, tls.key, ca.crt")
@ValidationRule(
    value = "(self.source == 'CertManager') == has(self.issuerRef)",
    message = "tls issuerRef: required with source CertManager and with no other")
public record TlsPlaneSpec(
    @Default("Operator")
        @Pattern("^(Operator|CertManager|Secret|None)$")
        @JsonPropertyDescription(
            "Operator: a certificate authority that the operator makes and renews. CertManager: the issuer of issuerRef. Secret: the Secret of secretRef. None: plaintext.")
        @Nullable String source,
    @JsonPropertyDescription("The Secret with tls.crt, tls.key and ca.crt.")
        @Nullable SecretRef secretRef,
    @Pattern("^(Required|None)$")
        @JsonPropertyDescription(
            "Required: clients must present a certificate. None: they need none. It has"
                + " no effect on peer, where certificates are always required. Default:"
                + " Required.")
        @Nullable String clientAuth,
    @JsonPropertyDescription("The issuer of cert-manager. It must fill in ca.crt.")
        @Nullable IssuerRef issuerRef) {

  /// An issuer, as cert-manager's Certificate names it.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record IssuerRef(
      @Required @Size(min = 1, max = 253) @JsonPropertyDescription("Name of the issuer.")
          @Nullable String name,
      @JsonPropertyDescription("Issuer or ClusterIssuer. Default: Issuer.") @Nullable String kind,
      @JsonPropertyDescription("Its API group. Default: cert-manager.io.")
          @Nullable String group) {}

  /// A Secret of the cluster's namespace.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record SecretRef(
      @Required @Size(min = 1, max = 253) @JsonPropertyDescription("Name of the Secret.")
          @Nullable String name) {}
}
