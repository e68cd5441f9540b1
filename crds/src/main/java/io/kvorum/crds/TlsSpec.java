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

  /// `spec.tls.client`. The API server gives `source` and `clientAuth` no default, because a
  /// cluster keeps what its manifest leaves out. So both are null in a spec that is not completed
  /// yet.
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
      value = "has(self.source) || !(has(self.clientAuth) || has(self.applicationSecretMetadata))",
      message =
          "clientAuth and applicationSecretMetadata need a source; add source: Operator, or remove them")
  public record Client(
      @JsonPropertyDescription(
              "Where certificates come from. Operator: the operator issues and renews them with its own CA. CertManager: cert-manager issues them, using issuerRef. Secret: you provide them in secretRef. None: traffic is not encrypted. Without this field, a cluster keeps the TLS that it has. A new cluster then gets Operator, so that only clients with a certificate are served, and an import from http:// endpoints gets None.")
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
              "Secret whose key ca.crt holds the CAs that sign the clients' certificates. Members then admit only those clients, and not the ones with a certificate from the members' own CA. It needs the engine Kvorum and peer TLS. If you remove the field, the cluster keeps that Secret. Default: the ca.crt of the source.")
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
      if (Objects.nonNull(source)) {
        clientAuth = Objects.requireNonNullElse(clientAuth, ClientAuth.REQUIRED);
      }
    }

    public boolean hasSource() {
      return Objects.nonNull(source);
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
