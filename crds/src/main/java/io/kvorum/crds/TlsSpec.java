package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// `spec.tls`: separate TLS settings for peer traffic and client traffic.
@ApiType
@ValidationRule(
    value =
        "!has(self.peer.issuerRef) || !has(self.client.issuerRef) || self.peer.issuerRef.name != self.client.issuerRef.name || self.peer.issuerRef.kind != self.client.issuerRef.kind || self.peer.issuerRef.group != self.client.issuerRef.group",
    message =
        "peer and client need different issuers, because any certificate from the issuer of the peers gives full access to the data; give peer an issuer that signs nothing else, or the source Operator")
public record TlsSpec(
    @Default("{}")
        @JsonPropertyDescription(
            "Mutual TLS between members. It cannot be turned off once it is in use.")
        Peer peer,
    @Default("{}") @JsonPropertyDescription("TLS between clients and members.") Client client) {
  /// Where certificates come from.
  public enum Source implements ApiName {
    OPERATOR,
    CERT_MANAGER,
    SECRET,
    NONE
  }

  /// Whether clients must present a certificate.
  public enum ClientAuth implements ApiName {
    REQUIRED,
    OPTIONAL,
    NONE
  }

  /// When members present a certificate of another CA.
  public enum NewIssuer implements ApiName {
    SERVE,
    HOLD_BACK
  }

  /// What both kinds of traffic have.
  public sealed interface Issuance {
    Source source();

    @Nullable ObjectRef secretRef();

    @Nullable IssuerRef issuerRef();
  }

  /// `spec.tls.peer`.
  @ApiType
  @ValidationRule(
      value = "(self.source == 'Secret') == has(self.secretRef)",
      message = "secretRef is required when source is Secret, and not allowed otherwise")
  @ValidationRule(
      value = "(self.source == 'CertManager') == has(self.issuerRef)",
      message = "issuerRef is required when source is CertManager, and not allowed otherwise")
  public record Peer(
      @Default("Operator")
          @JsonPropertyDescription(
              "Where certificates come from. Operator: the operator issues and renews them with its own CA. CertManager: cert-manager issues them, using issuerRef. Secret: you provide them in secretRef. None: traffic is not encrypted.")
          Source source,
      @JsonPropertyDescription(
              "Secret that contains tls.crt, tls.key and ca.crt. It is required when source is Secret.")
          @Nullable ObjectRef secretRef,
      @JsonPropertyDescription(
              "The cert-manager issuer. It must provide ca.crt, and its CA must sign nothing else: each of its certificates gives full access to the data. It is required when source is CertManager.")
          @Nullable IssuerRef issuerRef)
      implements Issuance {}

  /// `spec.tls.client`. The API server gives `source` and `clientAuth` no default, because its
  /// rules see an object only with the defaults. They could not tell what a manifest leaves out.
  @ApiType
  @ValidationRule(
      value = "(has(self.source) && self.source == 'Secret') == has(self.secretRef)",
      message = "secretRef is required when source is Secret, and not allowed otherwise")
  @ValidationRule(
      value = "(has(self.source) && self.source == 'CertManager') == has(self.issuerRef)",
      message = "issuerRef is required when source is CertManager, and not allowed otherwise")
  @ValidationRule(
      value =
          "(has(self.source) && self.source in ['Operator', 'CertManager']) || !(has(self.extraDNSNames) || has(self.extraIPAddresses))",
      message = "extraDNSNames and extraIPAddresses need the source Operator or CertManager")
  @ValidationRule(
      value =
          "(has(self.source) && self.source in ['Secret', 'CertManager']) || !(has(self.clientCASecretRef) || has(self.newIssuer))",
      message = "clientCASecretRef and newIssuer need the source Secret or CertManager")
  @ValidationRule(
      value = "has(self.source) || !has(oldSelf.source) || oldSelf.source == 'None'",
      message =
          "this edit removes tls.client.source, which would turn off TLS for clients; keep tls.client as it is, or set tls.client.source to None to turn TLS off")
  @ValidationRule(
      value =
          "has(self.clientCASecretRef) || !has(oldSelf.clientCASecretRef) || (has(self.clientAuth) && self.clientAuth == 'None') || !has(self.source) || self.source in ['Operator', 'None']",
      message =
          "this edit removes clientCASecretRef, which would admit every client with a certificate from the CA of the members; keep the field, or to admit those clients, set it to the Secret that has the certificate of the members")
  @ValidationRule(
      value = "has(self.source) || !(has(self.clientAuth) || has(self.applicationSecretMetadata))",
      message =
          "clientAuth and applicationSecretMetadata do not turn TLS on; add source: Operator to encrypt the traffic of clients, or remove them")
  public record Client(
      @JsonPropertyDescription(
              "Where certificates come from. Operator: the operator issues and renews them with its own CA. CertManager: cert-manager issues them, using issuerRef. Secret: you provide them in secretRef. None: traffic is not encrypted. Default: None. Once TLS is on, the field cannot be removed: only an explicit None turns it off.")
          Source source,
      @JsonPropertyDescription(
              "Secret that contains tls.crt, tls.key and ca.crt. It is required when source is Secret.")
          @Nullable ObjectRef secretRef,
      @JsonPropertyDescription(
              "The cert-manager issuer. It must provide ca.crt. It is required when source is CertManager.")
          @Nullable IssuerRef issuerRef,
      @JsonPropertyDescription(
              "Whether clients must present a certificate, may, or are not asked for one. It has no effect when source is None. Default: Required.")
          ClientAuth clientAuth,
      @JsonPropertyDescription(
              "Secret whose key ca.crt holds the CAs that sign the clients' certificates. Members then admit only those clients, and not the ones with a certificate from the members' own CA. It needs the engine Kvorum and peer TLS. Default: the ca.crt of the source.")
          @Nullable ObjectRef clientCASecretRef,
      @JsonPropertyDescription(
              "What members do when their renewed certificate comes from a new CA. Serve: they present it at once, so applications that trust only the old CA cannot connect. HoldBack: they present the old one during caOverlap, so applications that trust only the new CA cannot connect. Default: Serve.")
          @Nullable NewIssuer newIssuer,
      @Default("168h")
          @Pattern(Api.DURATION)
          @Size(max = 28)
          @JsonPropertyDescription(
              "How long members go on trusting clients of a CA that was replaced. With the source Operator or newIssuer HoldBack, they also keep their old certificate, and the overlap ends sooner if that expires. Lower it if a key has leaked; that also shortens an overlap that has begun.")
          String caOverlap,
      @Size(max = 64)
          @JsonDeserialize(as = LinkedHashSet.class)
          @JsonPropertyDescription(
              "Further names in the members' certificate, for clients that connect by an outside name.")
          @Nullable
              Set<
                  @Pattern(
                      "^(\\*\\.)?([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\\.)*[a-z]([-a-z0-9]{0,61}[a-z0-9])?$")
                  String>
              extraDNSNames,
      @Size(max = 64)
          @JsonDeserialize(as = LinkedHashSet.class)
          @JsonPropertyDescription(
              "Further addresses in the members' certificate, such as those of nodes or of a load balancer.")
          @Nullable
              Set<
                  @Pattern(
                      "^((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(\\.(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F]{0,4})$")
                  String>
              extraIPAddresses,
      @JsonPropertyDescription(
              "Labels and annotations of the Secret for applications, which exists when source is Operator.")
          @Nullable MetadataSpec applicationSecretMetadata)
      implements Issuance {

    public Client {
      source = Objects.requireNonNullElse(source, Source.NONE);
      clientAuth = Objects.requireNonNullElse(clientAuth, ClientAuth.REQUIRED);
    }
  }

  /// A reference to an issuer, like `issuerRef` in a cert-manager Certificate.
  @ApiType
  public record IssuerRef(
      @Required @Size(min = 1, max = 253) @JsonPropertyDescription("Name of the issuer.")
          String name,
      @Default("Issuer")
          @Size(max = 63)
          @JsonPropertyDescription("Kind of the issuer, such as Issuer or ClusterIssuer.")
          String kind,
      @Default("cert-manager.io")
          @Size(max = 253)
          @JsonPropertyDescription("API group of the issuer.")
          String group) {}
}
