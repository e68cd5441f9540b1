package io.kvorum.operator.standby;

import static io.kvorum.operator.standby.SourceObjects.name;

import io.fabric8.kubernetes.api.model.Service;
import io.kvorum.crds.AuthSpec;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.ConfigSpec;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.StoreClusterStatus.StandbyStatus;
import io.kvorum.operator.model.BuiltInUser;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds where a standby would serve or admit other clients than its source: by TLS, limits and
/// authentication. Each difference is the risk `ClientImpact`.
public final class ClientRules {
  private static final long DEFAULT_REQUEST_BYTES = 1_572_864;
  private static final long DEFAULT_TXN_OPS = 128;

  /// Matches a value that does not mean true: it begins with neither `t` nor `1`.
  private static final String NOT_TRUE = "(?i)(?![t1]).*";

  /// A limit on requests, by its names in etcd and in `spec.config`, and with the spec's value.
  public record Limit(String flag, String field, long byDefault, long own) {
    public static List<Limit> of(ConfigSpec config) {
      return List.of(
          of(
              "max-request-bytes",
              "maxRequestBytes",
              DEFAULT_REQUEST_BYTES,
              config.maxRequestBytes()),
          of("max-txn-ops", "maxTxnOps", DEFAULT_TXN_OPS, config.maxTxnOps()));
    }

    private static Limit of(String flag, String field, long byDefault, @Nullable Number own) {
      return new Limit(flag, field, byDefault, own == null ? byDefault : own.longValue());
    }

    /// etcd's value; empty if it is unknown.
    public OptionalLong in(SourceSettings etcd) {
      return etcd.limit(SourceSettings.variable(flag), byDefault);
    }
  }

  private final ClusterSettings settings;
  private final List<SourceSettings> members;
  private final List<String> endpoints;
  private final Findings found;

  ClientRules(ClusterSettings settings, List<SourceSettings> members, Findings found) {
    this.settings = settings;
    this.members = members;
    this.found = found;
    BootstrapSpec.Import from = settings.importFrom();
    endpoints = from == null ? List.of() : from.endpoints();
  }

  /// @param status null if the cluster takes writes already
  /// @param service the one that is redirected, if any
  void check(
      @Nullable StandbyStatus status, @Nullable Service service, @Nullable ClientTrust trust) {
    checkFlags();
    Limit.of(settings.spec().config()).forEach(this::checkLimit);
    if (service != null) {
      checkEncryption(service, trust);
    }
    if (settings.encrypts(Plane.CLIENT)) {
      found.warn(
          "Clients must trust this cluster's CA, and its certificate must have the name that they use. If the source has another CA for clients, set spec.tls.client.clientCASecretRef");
    }
    if (status != null) {
      checkAuthentication(status.sourceAuthEnabled());
      checkCommonNames(status.sourceAuthEnabled());
      checkTenants(Objects.requireNonNullElse(status.sourceTenants(), List.of()));
    }
  }

  private void risk(String message) {
    found.risk(CutOverRisk.CLIENT_IMPACT, message);
  }

  private void checkEncryption(Service service, @Nullable ClientTrust trust) {
    Scheme scheme = settings.scheme(Plane.CLIENT);
    if (hasSetting(
        "ETCD_LISTEN_CLIENT_URLS",
        "(?!" + scheme.text() + ":)https?://(?!127\\.|localhost:|\\[::1]).*")) {
      risk(
          "The source has a listener that does not serve %s, whose clients cannot connect to this cluster; use one scheme on both sides"
              .formatted(scheme.text()));
    }
    if (endpoints.stream().anyMatch(url -> Scheme.of(url) != scheme)) {
      risk(
          "This cluster serves %s and the source does not, so redirected clients cannot connect; change spec.tls.client"
              .formatted(scheme.text()));
    } else if (scheme == Scheme.HTTPS) {
      checkClientAuth();
      if (trust != null) {
        checkCertificates(service, trust);
      }
    }
  }

  private void checkCertificates(Service service, ClientTrust trust) {
    if (!trust.clientsTrustMembers()) {
      risk(
          "The members' certificate cannot be verified with importFrom.caSecretRef, so redirected clients would reject it; give spec.tls.client a certificate of their CA and a short caOverlap");
    }
    String missing =
        Findings.join(
            Naming.serviceHosts(
                    name(service), settings.naming().namespace(), settings.policy().clusterDomain())
                .stream()
                .filter(host -> !trust.covers(host)));
    if (!missing.isEmpty()) {
      risk(
          "The members' certificate lacks names of Service %s (%s); add them to %s"
              .formatted(
                  name(service),
                  missing,
                  settings.tls(Plane.CLIENT).secretRef() == null
                      ? "spec.tls.client.extraDNSNames or extraIPAddresses"
                      : "the certificate in spec.tls.client.secretRef"));
    }
    BootstrapSpec.Import from = settings.importFrom();
    if (settings.requiresClientCertificates()
        && from != null
        && from.certSecretRef() != null
        && !trust.membersTrustClients()) {
      risk(
          "The members do not trust the certificate in importFrom.certSecretRef, so they would reject redirected clients; name its CA in spec.tls.client.clientCASecretRef");
    }
  }

  private void checkClientAuth() {
    BootstrapSpec.Import from = settings.importFrom();
    if (settings.requiresClientCertificates() && from != null && from.certSecretRef() == null) {
      risk(
          "This cluster requires client certificates and the source does not; change spec.tls.client.clientAuth");
    } else if (!settings.requiresClientCertificates()
        && from != null
        && from.certSecretRef() != null) {
      risk(
          "The source takes client certificates, and this cluster would admit clients without one; change spec.tls.client.clientAuth");
    }
  }

  private boolean hasSetting(String name, String regex) {
    return members.stream()
        .flatMap(etcd -> Stream.of(etcd.partialValue(name).split(",", -1)))
        .anyMatch(value -> value.matches(regex));
  }

  private void checkFlags() {
    if (members.stream().anyMatch(etcd -> etcd.mayBeOn("ETCD_ENABLE_V2"))) {
      risk(
          "The source may serve API v2, whose keys are not copied; move its clients to v3, and remove enable-v2");
    }
    if (members.stream()
        .flatMap(etcd -> etcd.names().stream())
        .anyMatch(
            name -> name.matches("ETCD_(CLIENT_)?(CRL_FILE|(CERT_)?ALLOWED_(HOSTNAME|CN))"))) {
      risk(
          "The source has a list of revoked or allowed client certificates, which is not copied, so this cluster may admit more clients; replace the list with a new CA");
    }
  }

  private void checkLimit(Limit limit) {
    for (SourceSettings etcd : members) {
      OptionalLong source = limit.in(etcd);
      if (source.isEmpty()) {
        found.warn(
            "The source's %s is unknown; compare it with spec.config.%s"
                .formatted(limit.flag(), limit.field()));
      } else if (source.getAsLong() > limit.own()) {
        risk(
            "The source's %s is %d, so this cluster would reject requests that work today; raise spec.config.%s"
                .formatted(limit.flag(), source.getAsLong(), limit.field()));
      }
    }
  }

  private void checkAuthentication(boolean isEnabled) {
    AuthSpec auth = settings.spec().auth();
    BootstrapSpec.Import from = settings.importFrom();
    if (auth == null) {
      return;
    }
    if (settings.wantsAuth() != isEnabled) {
      risk(
          isEnabled
              ? "The source has authentication, and spec.auth would disable it; remove spec.auth"
              : "The source has no authentication, so spec.auth would lock its clients out; remove spec.auth until they have credentials");
    } else if (isEnabled && auth.rootPasswordSecretRef() == null) {
      found.warn(
          "The user root keeps the source's password; Secret %s is written once you set spec.auth.rootPasswordSecretRef"
              .formatted(settings.naming().secretOf(BuiltInUser.ROOT)));
    } else if (isEnabled
        && from != null
        && !(BuiltInUser.ROOT.username().equals(from.username())
            && Objects.equals(auth.rootPasswordSecretRef(), from.passwordSecretRef()))) {
      risk(
          "spec.auth.rootPasswordSecretRef may change root's password under its clients; remove it, or import as root with the same Secret");
    }
  }

  /// With only `trusted-ca-file`, etcd requires a certificate, but takes no user from it.
  private void checkCommonNames(boolean hasAuthentication) {
    if (hasAuthentication
        && settings.asksForCertificates(Plane.CLIENT)
        && endpoints.stream().anyMatch(url -> Scheme.of(url) == Scheme.HTTPS)
        && hasSetting("ETCD_CLIENT_CERT_AUTH", NOT_TRUE)) {
      risk(
          "This cluster takes a client certificate's common name as its user, without a password, and the source may not; check who can get such a certificate and set the source's client-cert-auth");
    }
  }

  /// A snapshot has a tenant's users, but not its limits.
  private void checkTenants(List<String> tenants) {
    var missing = new LinkedHashSet<>(tenants);
    Optional.ofNullable(settings.spec().auth()).map(AuthSpec::tenants).stream()
        .flatMap(List::stream)
        .forEach(each -> missing.remove(each.namespace() + ":" + each.prefix()));
    if (!missing.isEmpty()) {
      risk(
          "The source's tenant %s would have no quota, and could end the leases of others; copy the source's spec.auth.tenants"
              .formatted(missing.getFirst()));
    }
  }
}
